"""Marks jobs as started on the server, so that losing a claim before then does not cost a job its only attempt."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import chain

from ...queue.base import QueueBase
from ...support.batcher import Batcher
from ..job import HeldJob
from ..retries import Retries


class Starter:
    """Sends the marks of all calls that are about to start in one request."""

    def __init__(self, jobs: QueueBase, retries: Retries) -> None:
        self._jobs = jobs
        self._retries = retries
        self._batcher = Batcher(self._send)

    async def mark(self, jobs: Sequence[HeldJob]) -> bool:
        """Mark jobs as started, and return whether they may run. If not, release them: they may have the mark."""
        marked_ids = await self._batcher.submit(jobs)
        return all(job.id in marked_ids and job.lease.held for job in jobs)

    async def _send(self, calls: list[Sequence[HeldJob]]) -> list[set[str]]:
        marked_ids = await self._retries.attempt(
            "starting jobs", self._jobs.mark_started([*chain(*calls)]), []
        )
        return [set(marked_ids)] * len(calls)
