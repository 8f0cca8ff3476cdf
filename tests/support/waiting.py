"""Wait for a condition, instead of sleeping for as long as it ought to take.

The timeout only ends a test that has already failed, so it is far longer than a busy machine needs.
"""

from __future__ import annotations

import asyncio
import inspect
import time
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from typing import Any, Protocol, TypeVar

WITHIN_S = 90.0


async def until(
    read: Callable[[], Any],
    description: str = "the condition holds",
    *,
    holds: Callable[[Any], object] = bool,
    within_s: float = WITHIN_S,
) -> Any:
    """Call ``read``, which may be async, until ``holds`` accepts its result. Return that result."""
    __tracebackhide__ = True
    started_at, value = time.monotonic(), None
    try:
        async with asyncio.timeout(within_s) as timeout:
            while not holds(value := await found if inspect.iscoroutine(found := read()) else found):
                await asyncio.sleep(_pause_s(started_at))
    except TimeoutError:
        if not timeout.expired():
            raise
        raise _timed_out(within_s, description, value) from None
    return value


def eventually(
    read: Callable[[], Any], description: str = "the condition holds", *, within_s: float = WITHIN_S
) -> Any:
    """Like `until`, but block the thread, and with it any event loop."""
    __tracebackhide__ = True
    started_at = time.monotonic()
    while not (value := read()):
        if time.monotonic() > started_at + within_s:
            raise _timed_out(within_s, description, value)
        time.sleep(_pause_s(started_at))
    return value


def _pause_s(started_at: float) -> float:
    """Poll less often as the wait grows, so that a long one costs little CPU time."""
    return min(0.001 + (time.monotonic() - started_at) / 20, 0.05)


def _timed_out(within_s: float, description: str, value: object) -> AssertionError:
    return AssertionError(f"waited {within_s:g} s until {description}; the last reading was {value!r:.500}")


class _Service(Protocol):
    async def run(self) -> None: ...
    def stop(self) -> None: ...


Service = TypeVar("Service", bound=_Service)


@asynccontextmanager
async def running(service: Service) -> AsyncIterator[Service]:
    """Run a worker or another background part during the block. Then stop it, and raise its exception if it failed."""
    run = asyncio.create_task(service.run())
    try:
        yield service
    finally:
        service.stop()
        await asyncio.wait_for(run, WITHIN_S)
