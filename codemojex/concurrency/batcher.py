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

_LAST_BATCH_S = 1.0


class Batcher(Generic[T, R]):
    """Combines single calls into batches of at most ``most`` items, and runs one batch at a time, in order.

    Args:
        serve: returns one result for each item, in order. If it raises, it must have had no effect.
        is_outage: returns whether an error affects all calls alike. After any other error, each call of the batch is
            retried separately, so that only the faulty one fails.
        interval_s: the minimum time between the starts of batches that are not full. Under load, it trades that much
            latency for fewer and larger batches. A call after a quiet interval is served at once.
    """

    def __init__(
        self,
        serve: Callable[[Sequence[T]], Awaitable[Sequence[R]]],
        most: int,
        is_outage: Callable[[Exception], bool] = lambda _: False,
        interval_s: float = 0.0,
    ) -> None:
        self._serve = serve
        self._most = most
        self._is_outage = is_outage
        self._interval_s = interval_s
        self._started_at = -math.inf
        self._waiting: deque[tuple[T, asyncio.Future[R]]] = deque()
        self._serving: asyncio.Task[None] | None = None

    @property
    def waiting(self) -> int:
        """The number of calls that are not in a batch yet."""
        return len(self._waiting)

    async def ask(self, item: T) -> R:
        """Add ``item`` to a batch and return its result.

        An outage is raised to every caller in the batch, and any other error only to the caller that caused it.
        """
        answer: asyncio.Future[R] = asyncio.get_running_loop().create_future()
        self._waiting.append((item, answer))
        if self._serving is None or self._serving.done():
            self._serving = asyncio.create_task(self._serve_all(), name="gathering")
        return await answer

    async def close(self) -> None:
        """Cancel the calls that are still waiting, and give the batch in flight a moment to finish."""
        for _, answer in self._waiting:
            answer.cancel()
        self._waiting.clear()
        if self._serving is not None:
            await asyncio.wait([self._serving], timeout=_LAST_BATCH_S)
            self._serving.cancel()
            await asyncio.gather(self._serving, return_exceptions=True)

    async def _serve_all(self) -> None:
        while self._waiting:
            early_s = self._started_at + self._interval_s - time.monotonic()
            if early_s > 0 and len(self._waiting) < self._most:
                await asyncio.sleep(early_s)
            self._started_at = time.monotonic()
            batch = [self._waiting.popleft() for _ in range(min(self._most, len(self._waiting)))]
            if wanted := [call for call in batch if not call[1].done()]:
                await self._serve_batch(wanted)

    async def _serve_batch(self, batch: Sequence[tuple[T, asyncio.Future[R]]]) -> None:
        try:
            results = await self._serve([item for item, _ in batch])
        except Exception as error:
            if len(batch) > 1 and not self._is_outage(error):
                for call in batch:
                    await self._serve_batch([call])
                return
            for _, answer in batch:
                if not answer.done():
                    answer.set_exception(error)
        except BaseException:
            for _, answer in batch:
                answer.cancel()  # otherwise the caller would wait forever
            raise
        else:
            for (_, answer), result in zip(batch, results, strict=True):
                if not answer.done():
                    answer.set_result(result)
