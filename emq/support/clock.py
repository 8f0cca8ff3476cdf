"""The monotonic clocks of leases and of event loops."""

import asyncio
import contextlib
import functools
import time
from collections.abc import Callable, Iterator
from types import BuiltinFunctionType

# macOS has no CLOCK_BOOTTIME; its CLOCK_MONOTONIC keeps running while the machine sleeps.
_CLOCK_ID: int | None = getattr(time, "CLOCK_BOOTTIME", getattr(time, "CLOCK_MONOTONIC", None))

# The clock of `time.monotonic`, which freezegun replaces.
_LOOP_CLOCK_ID: int | None = getattr(time, "CLOCK_UPTIME_RAW", getattr(time, "CLOCK_MONOTONIC", None))


now: Callable[[], float] = (
    time.monotonic if _CLOCK_ID is None else functools.partial(time.clock_gettime, _CLOCK_ID)
)
"""Return the time in seconds on a monotonic clock that, where possible, includes time spent suspended."""


def _find_loop_clock() -> Callable[[], float] | None:
    """Return the clock of `time.monotonic` in a form that freezegun cannot replace, if there is one."""
    if _LOOP_CLOCK_ID is not None:
        return functools.partial(time.clock_gettime, _LOOP_CLOCK_ID)
    # Windows has no `clock_gettime`. freezegun replaces the attributes of modules, but does not look inside a partial.
    return functools.partial(time.monotonic) if isinstance(time.monotonic, BuiltinFunctionType) else None


_loop_clock = _find_loop_clock()


@contextlib.contextmanager
def unfrozen(loop: asyncio.AbstractEventLoop) -> Iterator[None]:
    """Keep a loop's timers running in the block, even while a test has stopped the clock with freezegun."""
    if _loop_clock is None or not isinstance(loop, asyncio.BaseEventLoop) or "time" in vars(loop):
        yield
        return
    vars(loop)["time"] = _loop_clock
    try:
        yield
    finally:
        del vars(loop)["time"]
