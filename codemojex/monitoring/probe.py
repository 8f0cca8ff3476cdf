"""Run a check against a server that may hang."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable
from typing import Generic, TypeVar

import emq
from codemojex.store.errors import StoreError

T = TypeVar("T")

CACHE_TTL_S = 1.0
TIMEOUT_S = 2.0


class Probe(Generic[T]):
    """Checks a server and caches the result for a second.

    Concurrent callers share one check and wait a limited time, so checks cannot pile up behind a hung server.

    Args:
        check: performs the check and raises if it fails.
        explain: turns that exception into a message for operators.
        timeout_s: replaces `TIMEOUT_S`.

    Attributes:
        result: the last result, or None if the last check failed.
        error: why the last check failed, or empty.
        good_at: the monotonic time of the last success, if any.
        started_at: the monotonic time at which the last check began.
    """

    def __init__(
        self,
        check: Callable[[], Awaitable[T]],
        explain: Callable[[Exception], str],
        timeout_s: float | None = None,
    ) -> None:
        self.result: T | None = None
        self.error = ""
        self.good_at: float | None = None
        self._check = check
        self._explain = explain
        self._timeout_s = timeout_s
        self.started_at = float("-inf")
        self._task: asyncio.Task[None] | None = None

    @property
    def is_running(self) -> bool:
        """Whether a check has not finished yet."""
        return self._task is not None

    async def refresh(self) -> None:
        """Update ``result`` and ``error`` unless the last check began less than `CACHE_TTL_S` ago.

        A check that takes longer than the timeout counts as failed.
        """
        if self._task is None:
            if time.monotonic() - self.started_at < CACHE_TTL_S:
                return
            self.started_at = time.monotonic()
            self._task = asyncio.create_task(self._run_check(), name="ops: probe")
        task, deadline = self._task, self.started_at + (self._timeout_s or TIMEOUT_S)
        # Do not cancel a slow check: that would drop the driver's connection, and the next check would be no faster.
        await asyncio.wait([task], timeout=max(0.0, deadline - time.monotonic()))
        if not task.done():
            self.result = None
            self.error = f"no response for {time.monotonic() - self.started_at:.0f} s"

    async def close(self) -> None:
        """Cancel the running check."""
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)

    async def _run_check(self) -> None:
        try:
            self.result = await self._check()
        except Exception as error:
            self.result, self.error = None, self._explain(error)
        else:
            self.error, self.good_at = "", time.monotonic()
        finally:
            self._task = None


def explain_error(error: Exception) -> str:
    """Describe an error. For an unexpected error, give only the type, because its text may contain player data."""
    if isinstance(error, StoreError | emq.EmqError):
        return str(error)
    return f"the check failed: {type(error).__name__}"
