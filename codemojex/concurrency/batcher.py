"""Combine concurrent calls into batches."""

from __future__ import annotations

import asyncio
import math
import time
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from typing import Generic, TypeVar

T = TypeVar("T")
R = TypeVar("R")

_CLOSE_TIMEOUT_S = 1.0
_STALLED_AFTER_S = 3.0


class Batcher(Generic[T, R]):
    """Combines single calls into batches of at most ``max_size`` items, and runs one batch at a time, in order.

    Args:
        serve: returns one result for each item, in order. If it raises, it must have had no effect.
        is_outage: returns whether an error affects all calls alike. After any other error, each call of the batch is
            retried separately, so that only the faulty one fails.
        interval_s: the minimum time between the starts of batches that are not full. Under load, this adds up to that
            much latency, but makes batches fewer and larger. A call after an idle period is served immediately.
    """

    def __init__(
        self,
        serve: Callable[[Sequence[T]], Awaitable[Sequence[R]]],
        max_size: int,
        is_outage: Callable[[Exception], bool] = lambda _: False,
        interval_s: float = 0.0,
    ) -> None:
        self._serve = serve
        self._max_size = max_size
        self._is_outage = is_outage
        self._interval_s = interval_s
        self._started_at = -math.inf
        self._waiting: deque[tuple[T, asyncio.Future[R], float]] = deque()  # with the time of each call
        self._served_at = -math.inf
        self._served_wait_s = 0.0  # how long the last batch that succeeded had waited
        self._serve_task: asyncio.Task[None] | None = None

    @property
    def waiting(self) -> int:
        """The number of calls that are not in a batch yet."""
        return len(self._waiting)

    @property
    def waited_s(self) -> float:
        """How long calls wait for a batch because there are too many of them.

        Calls also pile up behind a batch that hangs or fails. To leave that out, this is the age of the oldest waiting
        call only if the last batch waited as long, and succeeded recently.
        """
        now = time.monotonic()
        if not self._waiting or now - self._served_at > _STALLED_AFTER_S:
            return 0.0
        return min(self._served_wait_s, now - self._waiting[0][2])

    async def submit(self, item: T) -> R:
        """Add ``item`` to a batch and return its result.

        An outage error propagates to every caller in the batch. Any other error reaches only the caller that caused it.
        """
        future: asyncio.Future[R] = asyncio.get_running_loop().create_future()
        self._waiting.append((item, future, time.monotonic()))
        if self._serve_task is None or self._serve_task.done():
            self._serve_task = asyncio.create_task(self._serve_all(), name="batcher")
        return await future

    async def close(self) -> None:
        """Cancel the calls that are still waiting, and give the batch in flight a moment to finish."""
        for _, future, _ in self._waiting:
            future.cancel()
        self._waiting.clear()
        if self._serve_task is not None:
            await asyncio.wait([self._serve_task], timeout=_CLOSE_TIMEOUT_S)
            self._serve_task.cancel()
            await asyncio.gather(self._serve_task, return_exceptions=True)

    async def _serve_all(self) -> None:
        while self._waiting:
            remaining_s = self._started_at + self._interval_s - time.monotonic()
            if remaining_s > 0 and len(self._waiting) < self._max_size:
                await asyncio.sleep(remaining_s)
            self._started_at = time.monotonic()
            batch = [self._waiting.popleft() for _ in range(min(self._max_size, len(self._waiting)))]
            if pending_calls := [(item, future) for item, future, _ in batch if not future.done()]:
                has_succeeded = await self._serve_batch(pending_calls)
                self._served_at = time.monotonic()
                self._served_wait_s = self._started_at - batch[0][2] if has_succeeded else 0.0

    async def _serve_batch(self, batch: Sequence[tuple[T, asyncio.Future[R]]]) -> bool:
        """Settle every call of a batch, and return whether the batch succeeded as a whole."""
        try:
            results = await self._serve([item for item, _ in batch])
        except Exception as error:
            if len(batch) > 1 and not self._is_outage(error):
                for call in batch:
                    await self._serve_batch([call])
                return False
            for _, future in batch:
                if not future.done():
                    future.set_exception(error)
            return False
        except BaseException:
            for _, future in batch:
                future.cancel()  # otherwise the caller would wait forever
            raise
        for (_, future), result in zip(batch, results, strict=True):
            if not future.done():
                future.set_result(result)
        return True
