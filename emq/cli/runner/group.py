"""Runs several workers in one process, one for each queue named on the command line."""

from __future__ import annotations

import asyncio
import contextlib
from collections import Counter
from collections.abc import Callable, Coroutine, Sequence
from typing import Any, TypeAlias

from ...errors import EmqError
from ...monitoring.metrics import Metric, of_queue, of_worker
from ...queue.queue import Queue
from ...support.background import start_task, wait_at_most
from ...worker.running.health import Stuck
from ...worker.worker import GroupedWorker

COUNTED_STATS = ("claimed", "completed", "retried", "dead")

RECHECK_INTERVAL_S = 0.25
"""How often a drained queue is checked for new jobs while another queue is busy."""

MAX_STARTING = 16
"""How many workers start at once. If hundreds did, their connections would wait for each other until they timed out."""

MAX_START_S = 1.0
"""A worker stops counting as starting after this long, so that a queue that stalls does not hold back the others."""

Totals: TypeAlias = dict[str, Counter[str]]
"""For each queue, the number of jobs by outcome."""


class WorkerGroup:
    """Workers that start and stop together. If one fails, the others shut down gracefully.

    Attributes:
        totals: the job counts of the workers that have ended.
        is_stopping: whether a shutdown has begun.
    """

    def __init__(self, queues: Sequence[Queue], make_worker: Callable[[Queue], GroupedWorker]) -> None:
        self.totals: Totals = {queue.name: Counter() for queue in queues}
        self._queues = queues
        self._make_worker = make_worker
        self._workers: dict[str, GroupedWorker] = {}
        self._busy_queues: set[str] = set()
        self._starts = asyncio.Semaphore(MAX_STARTING)
        self._has_progressed = True
        self.is_stopping: bool = False

    async def run(self, *, until_empty: bool) -> None:
        """Process jobs until ``stop()``, or with ``until_empty`` until no queue has a job to claim."""
        if not until_empty or len(self._queues) == 1:
            await self._for_each_queue(lambda queue: self._run_worker(queue, until_empty=until_empty))
            return
        # A job, a flow's signal or a hook can add work to a drained queue, so repeat until a pass does nothing.
        while self._has_progressed:
            self._has_progressed = False
            await self._for_each_queue(self._drain)

    @property
    def has_running_jobs(self) -> bool:
        """Whether any handler is running that has not timed out or been cancelled."""
        return any(worker.stats.running for worker in self._workers.values())

    def count_finishing(self) -> int:
        """Return the number of running jobs that a shutdown waits for. Thread-safe."""
        return sum(worker.count_finishing() for worker in list(self._workers.values()))

    def stop(self, *, grace_ms: int | None = None) -> None:
        """Start a graceful shutdown of every worker."""
        self.is_stopping = True
        for worker in self._workers.values():
            worker.stop(grace_ms=grace_ms)

    def stop_claiming(self) -> None:
        """Let every worker finish its running jobs, however long they take, and start no others."""
        self.is_stopping = True
        for worker in self._workers.values():
            worker.stop_claiming()

    def stuck(self) -> str | None:
        """Return why a worker is stuck, or ``None``. A blocked event loop is reported first. Thread-safe."""
        reasons = {worker.stuck for worker in list(self._workers.values())}
        return next((reason for reason in Stuck if reason in reasons), None)

    async def metrics(self) -> list[Metric]:
        """Return the metrics of the workers, and of their queues if the server is reachable."""
        metrics = [
            metric for name, worker in self._workers.items() for metric in of_worker(name, worker.stats)
        ]
        with contextlib.suppress(EmqError):
            for queue in self._queues:
                metrics += await of_queue(queue)
        return metrics

    async def _for_each_queue(self, work: Callable[[Queue], Coroutine[Any, Any, None]]) -> None:
        tasks = [start_task(work(queue)) for queue in self._queues]
        done, running = await asyncio.wait(tasks, return_when=asyncio.FIRST_EXCEPTION)
        if running:
            self.stop()
            await asyncio.gather(*running, return_exceptions=True)
        await asyncio.gather(*done)

    async def _drain(self, queue: Queue) -> None:
        """Process a queue until it is empty, then keep checking it for new jobs while other workers are busy.

        A job that is running in another queue may enqueue a job in this one and wait for it.
        """
        await self._run_worker(queue, until_empty=True)
        while self._busy_queues:
            await asyncio.sleep(RECHECK_INTERVAL_S)
            if self._busy_queues and not self.is_stopping and await _has_jobs(queue):
                await self._run_worker(queue, until_empty=True)

    async def _run_worker(self, queue: Queue, *, until_empty: bool) -> None:
        await self._starts.acquire()
        if self.is_stopping:
            self._starts.release()
            return
        worker = self._workers[queue.name] = self._make_worker(queue)
        starting = start_task(wait_at_most(MAX_START_S, worker.answered))
        starting.add_done_callback(lambda _: self._starts.release())
        self._busy_queues.add(queue.name)
        try:
            await worker.run(until_empty=until_empty)
        finally:
            starting.cancel()
            self._busy_queues.discard(queue.name)
            self._has_progressed |= worker.has_progressed
            self.totals[queue.name].update({name: getattr(worker.stats, name) for name in COUNTED_STATS})


async def _has_jobs(queue: Queue) -> bool:
    try:
        counts = await queue.counts()
    except (EmqError, OSError):  # the running workers already log the outage
        return False
    return bool(counts.waiting or counts.scheduled)
