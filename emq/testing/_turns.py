"""Lets the workers of different tasks share a test's queue, without touching each other's jobs."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Sequence

from ..queue.jobs import Queue
from ..results import Claim
from ..worker.handlers import EachHandler
from ..worker.options import WorkerOptions, WorkerStats
from . import _sum_stats
from ._parts import LoneWorker


class SelectiveWorker(LoneWorker):
    """Runs only its own jobs. It holds the others until it ends, and then returns them to their places.

    Their leases are not extended. They never get a start mark, so an expired lease uses none of their attempts.

    Args:
        owns: returns whether a payload is for this worker.
    """

    def __init__(
        self, queue: Queue, handler: EachHandler, options: WorkerOptions, owns: Callable[[bytes], bool]
    ) -> None:
        super().__init__(queue, handler, options=options)
        self._owns = owns
        self._foreign: list[Claim] = []

    async def run(self, *, until_empty: bool = False) -> None:
        """Run, and then release the foreign jobs."""
        try:
            await super().run(until_empty=until_empty)
        finally:
            if self._foreign:
                await self._jobs.release_many(self._foreign)

    def _dispatch(self, claims: Sequence[Claim], leased_at: float) -> None:
        self._foreign += [claim for claim in claims if not self._owns(claim.payload)]
        super()._dispatch([claim for claim in claims if self._owns(claim.payload)], leased_at)


class Turns:
    """Acts as one worker, but runs a new one from each factory in turn, until none of them finds a job."""

    def __init__(self, factories: Sequence[Callable[[], SelectiveWorker]]) -> None:
        self._factories = factories
        self.stats = WorkerStats()
        self._has_progressed = False

    async def run(self, *, until_empty: bool) -> None:
        """Return once every factory's worker has run since the last job."""
        turns, turns_left = itertools.cycle(self._factories), len(self._factories)
        while turns_left:
            worker = next(turns)()
            await worker.run(until_empty=until_empty)
            self.stats = _sum_stats(self.stats, worker.stats)
            self._has_progressed |= worker._has_progressed
            turns_left = (len(self._factories) if worker._has_progressed else turns_left) - 1
