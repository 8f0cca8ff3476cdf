"""Marks jobs as started on the server, just before their handler is called.

If a job's lease expires and the job has not been marked, it is known not to have run. A job with a single attempt can
then be claimed again instead of being dead-lettered.

A job with ``process=True`` is marked before its child process starts, so a crash during that startup dead-letters it.
A Django task needs no separate request, because the checkpoint that it stores when it starts also marks it.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import chain

from ...app.job import HeldJob
from ...queue.base import QueueBase
from ...support.batcher import Batcher
from ..retries import Retries


class Starter:
    """Marks jobs as started. The jobs of all the handler calls that are about to start share one request."""

    def __init__(self, jobs: QueueBase, retries: Retries) -> None:
        self._jobs = jobs
        self._retries = retries
        self._batcher = Batcher(self._send)

    async def mark(self, jobs: Sequence[HeldJob]) -> bool:
        """Mark jobs as started, and return whether they may run.

        If they may not run, the caller must release them, and not just let their leases expire. The server may have
        stored the marks anyway, for example if only its reply was lost. After an expiry, it would then assume that the
        jobs had run.
        """
        marked_ids = await self._batcher.submit(jobs)
        return all(job.id in marked_ids and job.lease.held for job in jobs)

    async def _send(self, calls: list[Sequence[HeldJob]]) -> list[set[str]]:
        marked_ids = await self._retries.attempt(
            "starting jobs", self._jobs.mark_started([*chain(*calls)]), []
        )
        return [set(marked_ids)] * len(calls)
