"""The probes that exceed each documented limit."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import NamedTuple, TypeAlias

import emq

HUGE_TEXT = "x" * 20_000_000


class Case(NamedTuple):
    """What a probe is given: the limit's value, an empty queue and its server's URL."""

    limit: int
    queue: emq.Queue
    url: str


Probe: TypeAlias = Callable[[Case], Awaitable[None]]

PROBES: dict[str, Probe] = {}


def exceeds(constant: str) -> Callable[[Probe], Probe]:
    """Register the probe for the limit with this dotted name."""
    return lambda probe: PROBES.setdefault(constant, probe)
