"""Lets callers that must stay responsive shorten the wait for a migrating slot."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Iterator
from contextvars import ContextVar

INSPECTION_WAIT_S = 0.25
"""How long the console and the inspection commands wait before they report a migration."""

longest_wait_s: ContextVar[float] = ContextVar("longest_wait_s", default=math.inf)


@contextlib.contextmanager
def migration_wait(seconds: float) -> Iterator[None]:
    """Cap ``migration_timeout`` for the calls in this block, and in the tasks that it starts."""
    token = longest_wait_s.set(seconds)
    try:
        yield
    finally:
        longest_wait_s.reset(token)
