"""Let concurrent requests share a transaction, so that they need only one disk flush."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from typing import Generic, TypeVar

from codemojex.concurrency.batcher import Batcher
from codemojex.store.engine import StoreDown, StoreLocked, is_outage

T = TypeVar("T")
R = TypeVar("R")

MAX_WAITING_REQUESTS = 2_000
"""The maximum backlog. Further requests are refused immediately, because their clients would time out waiting."""


class SharedTransactions(Generic[T, R]):
    """Commits requests in batches. A request that fails, or that needs a locked row, does not hold up the others.

    Batches run in their own task, so cancelling a request cannot stop a committed batch's effects from being
    dispatched.

    Args:
        commit: applies requests in one transaction, and returns a result for each.
        batch_size: the maximum number of requests in a transaction.
        interval_s: see `Batcher`.
        concurrency: the maximum number of batches in flight. One player's requests stay in order.
    """

    def __init__(
        self,
        commit: Callable[[Sequence[T]], Awaitable[Sequence[R]]],
        batch_size: int,
        interval_s: float = 0.0,
        concurrency: int = 1,
    ) -> None:
        self._batchers = [Batcher(commit, batch_size, is_outage, interval_s) for _ in range(concurrency)]
        self._single_batcher = Batcher(commit, 1, is_outage)
        self._blocked: set[int] = set()  # players whose last request timed out waiting for a lock

    @property
    def waited_s(self) -> float:
        """The longest `Batcher.waited_s`. Requests that wait for a locked row do not count."""
        return max(batcher.waited_s for batcher in self._batchers)

    async def run(self, player_id: int, request: T) -> R:
        """Return the result of a player's request once it is committed.

        Raises:
            StoreError: the database failed or is too far behind. The request may have been committed.
        """
        if player_id not in self._blocked:
            try:
                return await _submit(self._batchers[player_id % len(self._batchers)], request)
            except StoreLocked:
                self._blocked.add(player_id)
        result = await _submit(self._single_batcher, request)
        self._blocked.discard(player_id)
        return result

    async def close(self) -> None:
        """Cancel the waiting requests, and give those in flight a moment to commit."""
        await asyncio.gather(*(batcher.close() for batcher in (*self._batchers, self._single_batcher)))


async def _submit(batcher: Batcher[T, R], request: T) -> R:
    if batcher.waiting >= MAX_WAITING_REQUESTS:
        raise StoreDown(f"The database is too busy: {MAX_WAITING_REQUESTS} requests are waiting for it.")
    return await batcher.submit(request)
