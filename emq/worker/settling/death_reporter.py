"""Tells a workload of each job that the worker has dead-lettered, in a separate task so that settling never waits."""

from __future__ import annotations

import asyncio
import logging

from ...queue.queue import Queue
from ..helper import Helper
from ..workload import Workload

log: logging.Logger = logging.getLogger("emq.worker")


class DeathReporter(Helper):
    """Calls ``Workload.report_death`` for one job at a time. A report is lost if it fails or the process ends first."""

    def __init__(self, queue: Queue, workload: Workload) -> None:
        self._queue = queue
        self._workload = workload
        self._deaths: asyncio.Queue[tuple[str, int]] = asyncio.Queue()

    def add(self, id: str, token: int) -> None:
        """Report that the claim with this fencing token has dead-lettered a job."""
        self._deaths.put_nowait((id, token))

    async def run(self) -> None:
        """Make the reports until cancelled."""
        while True:
            id, token = await self._deaths.get()
            try:
                await self._workload.report_death(self._queue, id, token)
            except Exception:  # an error here must not stop the worker
                log.exception(
                    "cannot tell the application that %s has failed",
                    id,
                    extra={"event_key": "emq.worker.death_report_failed"},
                )
            finally:
                self._deaths.task_done()

    async def drain(self) -> None:
        """Wait until every report has been made."""
        await self._deaths.join()
