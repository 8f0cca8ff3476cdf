"""`ProjectWorkload`: a Django project's tasks, which emq's worker runs as it runs an app's."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ..app.carry import applied
from ..keys import Keyspace
from ..outbox.store import RunBlocking, Store
from ..queue.priorities import DJANGO_RANKS
from ..queue.queue import Queue
from ..worker.carrying import about_job
from ..worker.tasks.runner import Runner
from ..worker.tasks.task_workload import TaskWorkload
from .carry import carrier_of
from .declarations import discover, find
from .due_times import dead_job
from .execution import DjangoRunner, take_signalled_failure
from .records import load


class ProjectWorkload(TaskWorkload):
    """Runs the project's tasks, the highest priority first. It imports an unknown task when its first job is claimed.

    Args:
        backends: the backends that it works for. It relays the outbox of the first that has one.
        turn: see `Workload`.
        in_test_thread: see `Runner`.
    """

    ranks = DJANGO_RANKS
    has_single_attempts = has_policies = marks_start = True

    def __init__(
        self,
        backends: Sequence[Any] = (),
        turn: asyncio.Lock | None = None,
        in_test_thread: RunBlocking | None = None,
    ) -> None:
        super().__init__()
        self.queues = sorted({name for backend in backends for name in backend.queue_names()})
        self.turn = turn
        self.read_carried = carrier.read if (carrier := carrier_of(backends)).variables else None
        self._backends = backends
        self._in_test_thread = in_test_thread
        for declared in discover().values():
            self.add(DjangoRunner(declared, in_test_thread))

    def outbox(self) -> Store | None:
        return next((backend.outbox for backend in self._backends if backend.outbox), None)

    def find(self, name: str) -> Runner | None:
        if name not in self.runners:
            with ThreadPoolExecutor(1) as thread:  # Django refuses a module's queries on an event loop
                if (declared := thread.submit(find, name).result()) is not None:
                    self.runners[name] = DjangoRunner(declared, self._in_test_thread)
        return super().find(name)

    async def report_death(self, queue: Queue, job_id: str, token: int) -> None:
        """Send ``task_finished`` for a known task whose attempt could not, as after a timeout or a crash."""
        if take_signalled_failure(job_id, token):
            return
        record = await load(queue, job_id)
        runner = record and record.status == "FAILED" and self.runners.get(record.task)
        if record is not None and isinstance(runner, DjangoRunner):
            payload = await queue.conn.command("HGET", Keyspace(queue.name).job(job_id), "payload")
            async with self.turn or contextlib.nullcontext():  # a receiver may write to SQLite
                with about_job(payload or b""), applied({dead_job: payload and (job_id, payload)}):
                    await runner.report_death(queue.name, job_id, record)
