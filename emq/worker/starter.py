"""Marks jobs as started on the server, so that losing a claim before then does not cost a job its only attempt."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable, Sequence

from ..backoff import Outage
from ..queue.verbs import QueueBase
from .job import HeldJob

log: logging.Logger = logging.getLogger("emq.worker")


class Starter:
    """Sends the marks of all calls that are about to start in one request.

    Args:
        jobs: the queue.
        pause: sleeps for some seconds, or less if the worker is stopping.
    """

    def __init__(self, jobs: QueueBase, pause: Callable[[float], Awaitable[None]]) -> None:
        self._jobs = jobs
        self._pause = pause
        self._outage = Outage(f"the worker of {jobs.name}", log)
        self._requests: list[tuple[Sequence[HeldJob], asyncio.Future[set[str]]]] = []
        self._wakeup = asyncio.Event()

    async def mark(self, jobs: Sequence[HeldJob]) -> bool:
        """Mark jobs as started, and return whether they may run. If not, release them: they may have the mark."""
        reply: asyncio.Future[set[str]] = asyncio.get_running_loop().create_future()
        self._requests.append((jobs, reply))
        self._wakeup.set()
        marked_ids = await reply
        return all(job.id in marked_ids and job.lease.held for job in jobs)

    async def run(self) -> None:
        """Send marks until cancelled."""
        while True:
            await self._wakeup.wait()
            self._wakeup.clear()
            requests, self._requests = self._requests, []
            marked_ids = await self._send([job for jobs, _ in requests for job in jobs])
            for _, reply in requests:
                if not reply.cancelled():
                    reply.set_result(marked_ids)

    async def _send(self, jobs: Sequence[HeldJob]) -> set[str]:
        try:
            marked_ids = await self._jobs.mark_started(jobs)
        except Exception as error:  # an error here must not stop the worker
            await self._pause(self._outage.failed("starting jobs", error))
            return set()
        self._outage.succeeded("starting jobs")
        return set(marked_ids)
