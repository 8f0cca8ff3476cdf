"""A file in which the handlers of all processes record their runs. Times are in seconds of `emq.support.clock.now`."""

from __future__ import annotations

import json
import os
from dataclasses import dataclass
from functools import cache
from pathlib import Path

VARIABLE = "EMQ_TEST_JOURNAL"


@dataclass
class Run:
    """One call of the handler.

    Attributes:
        serial: identifies the payload, which debouncing replaces.
        confirmed_at: when the worker sent the last claim or extension that the server granted before the start.
        cancelled_at_start: whether the worker knew of a cancellation when it started the job.
        outcome: ``done``, ``failed``, ``postponed`` or ``interrupted``; ``None`` if the process died first.
        was_cancelled: whether the worker cancelled a def task, whose thread goes on regardless.
        service: the `emq work` command that the process belongs to.
        padding: the length of the filler in a large payload.
    """

    id: str
    token: int
    attempt: int
    serial: int
    queue: str
    pid: int
    started_at: float
    confirmed_at: float
    held_at_start: bool
    cancelled_at_start: bool
    service: str
    padding: int
    ended_at: float | None = None
    held_at_end: bool = False
    outcome: str | None = None
    was_cancelled: bool = False


@cache
def _descriptor() -> int:
    return os.open(os.environ[VARIABLE], os.O_WRONLY | os.O_APPEND)


def record(run: Run) -> None:
    """Append the current state of a run. One unbuffered write is atomic and survives a crash."""
    os.write(_descriptor(), json.dumps(vars(run)).encode() + b"\n")


def is_first_time(id: str) -> bool:
    """Return true for one call with this job id, among all processes."""
    marker = Path(os.environ[VARIABLE]).with_name(id)
    is_first = not marker.exists()
    marker.touch()
    return is_first


def read(path: Path) -> list[Run]:
    """Return the last state of every run, in order of their starts."""
    # The text after the last newline is skipped, because that line may be unfinished.
    latest: dict[tuple[str, int, float], Run] = {}
    for line in path.read_text().split("\n")[:-1]:
        run = Run(**json.loads(line))
        # A def task's thread and the event loop both record its run, and their lines can arrive in either order.
        earlier = latest.setdefault(key := (run.id, run.pid, run.started_at), run)
        latest[key] = earlier if earlier.ended_at and not run.ended_at else run
        latest[key].was_cancelled = earlier.was_cancelled or run.was_cancelled
    return sorted(latest.values(), key=lambda run: run.started_at)
