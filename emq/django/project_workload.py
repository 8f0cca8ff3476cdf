"""Describes a Django project's tasks to emq's worker, which runs them as it runs an app's."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ..queue.priorities import DJANGO_RANKS
from ..queue.queue import Queue
from ..worker.tasks.runner import Runner
from ..worker.tasks.task_workload import TaskHandler
from ..worker.workload import Workload
from .declarations import discover, find
from .execution import DjangoRunner, take_signalled_failure
from .records import load


def project_workload(backends: Sequence[Any] = (), **details: Any) -> Workload:
    """Return the project's tasks, which a worker runs with the highest priority first.

    Args:
        backends: the backends that it works for. It relays the outbox of the first that has one.
        details: further attributes of its `Workload`.
    """
    workload = Workload(
        queues=sorted({name for backend in backends for name in backend.queue_names()}),
        outbox=lambda: next((backend.outbox for backend in backends if backend.outbox), None),
        ranks=DJANGO_RANKS,
        has_single_attempts=True,
        marks_start=True,
        **details,
    )
    return _ProjectHandler([DjangoRunner(task, workload) for task in discover().values()], workload).attach()


class _ProjectHandler(TaskHandler):
    """Imports a task that it does not know when its first job is claimed."""

    def __init__(self, runners: Iterable[Runner], workload: Workload) -> None:
        super().__init__(runners, workload)
        workload.report_death = self._report_death

    async def _report_death(self, queue: Queue, job_id: str, token: int) -> None:
        """Send ``task_finished`` for a known task whose attempt could not, as after a timeout or a crash."""
        if take_signalled_failure(job_id, token):
            return
        record = await load(queue, job_id)
        runner = record and record.status == "FAILED" and self.runners.get(record.task)
        if record is not None and isinstance(runner, DjangoRunner):
            async with self._workload.turn or contextlib.nullcontext():  # a receiver may write to SQLite
                await runner.report_death(queue.name, job_id, record)

    def has_policies(self) -> bool:
        return True

    def find(self, name: str) -> Runner | None:
        if name not in self.runners:
            with ThreadPoolExecutor(1) as thread:  # Django refuses a module's queries on an event loop
                if (declared := thread.submit(find, name).result()) is not None:
                    self.runners[name] = DjangoRunner(declared, self._workload)
        return super().find(name)
