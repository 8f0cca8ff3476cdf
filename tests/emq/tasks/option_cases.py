"""Declares, sends and runs the tasks of test_task_options.py, in an app or in a Django project."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import itertools
import time
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from types import FunctionType
from unittest import mock

import sqlalchemy as sa
from django.db import transaction

import emq
from tests.emq.django.in_process import DATABASE, django_handler, django_project, django_task, in_view
from tests.support.waiting import running, until

WORKER_OPTIONS = emq.WorkerOptions(max_attempts=1, backoff=emq.fixed(ms=1), beat_ms=20)


class Case(contextlib.ExitStack):
    """One kind of task, and one way to send it.

    Attributes:
        jobs: the queue of the tasks.
        elsewhere: a second queue for a task.
    """

    def __init__(self, jobs: emq.Queue, folder: Path, way: str, function: Callable) -> None:
        super().__init__()
        self.jobs, self.elsewhere = jobs, jobs.conn.queue(f"{jobs.name}-2")
        self._steps = jobs.conn.queue(f"{jobs.name}-3")  # holds the other step of each flow
        self._folder, self._way, self._function = folder, way, function
        self._database = sa.make_url(f"sqlite:///{folder}/outbox.sqlite3") if way == "transaction" else None
        (folder / "started").touch()
        (folder / "holding").touch()

    @property
    def started(self) -> list[str]:
        """The label of each attempt so far."""
        return (self._folder / "started").read_text().splitlines()

    def release(self, label: str) -> None:
        (self._folder / label).touch()

    async def send(self, task, *labels: str, **arguments) -> list[str]:
        """Send a call for each label. Return the ids once the jobs are pending in their queue."""
        ids = self._enqueue(task, labels, arguments)
        if self._way in ("flow parent", "transaction"):  # run the children, or relay the rows
            await self.work(self._steps)
        return ids

    async def work(self, jobs: emq.Queue | None = None, **options) -> None:
        """Run a worker until its queue is empty."""
        await asyncio.wait_for(self._worker(jobs or self.jobs, options).run(until_empty=True), 60)

    @contextlib.asynccontextmanager
    async def working(self, **options) -> AsyncIterator[emq.Worker]:
        """Run a worker during the block, and then release every call."""
        async with running(self._worker(self.jobs, options)) as worker:
            try:
                yield worker
            finally:
                (self._folder / "holding").unlink()

    async def until_started(self, *labels: str) -> None:
        await until(lambda: set(labels) <= set(self.started))

    async def until_states(self, ids: list[str], *states: str) -> None:
        await until(lambda: self.jobs.admin.states(ids), f"the jobs are {states}", holds=list(states).__eq__)

    async def can_claim(self) -> bool:
        """Return whether a further worker would get a job."""
        return bool(await self.jobs.claim() or await self.jobs.lanes.claim())

    async def make_due(self) -> None:
        """Skip the wait for the queue's only schedule."""
        (repeat,) = await self.jobs.repeats.browse()
        due_ms = time.time_ns() // 1_000_000 - 1
        await self.jobs.conn.command("ZADD", emq.Keyspace(self.jobs.name).repeat, due_ms, repeat.name)

    def _worker(self, jobs: emq.Queue, options: dict) -> emq.Worker:
        return emq.Worker(jobs, self._handler(), options=dataclasses.replace(WORKER_OPTIONS, **options))


class AppCase(Case):
    def __init__(self, *args, function: Callable, process: bool = False) -> None:
        super().__init__(*args, function)
        self._app, self._process = emq.App(self.jobs.conn.url), process
        self._step = self._app.task(queue=self._steps.name, name="step")(lambda: None)
        self.callback(lambda: self._app._producer.close())
        if self._database:
            self._engine, metadata = sa.create_engine(self._database), sa.MetaData()
            self._app.outbox = emq.sqlalchemy.Outbox(self._engine, metadata)
            metadata.create_all(self._engine)
            self.callback(self._engine.dispose)

    def task(self, **options):
        defaults = {"queue": self.jobs.name, "name": f"task{len(self._app.tasks)}", "process": self._process}
        return self._app.task(**defaults | options)(self._function)

    def _handler(self):
        return emq.tasks(self._app)

    def _enqueue(self, task, labels, arguments) -> list[str]:
        calls = (task.prepare(label, **arguments) for label in labels)
        match self._way:
            case "single":
                sent = [task.enqueue(label, **arguments) for label in labels]
            case "batch":  # another task comes first, whose options must not spread
                _, *sent = self._app.enqueue_many([self._step.prepare(), *calls])
            case "flow parent":
                sent = [call.after(self._step.prepare()).enqueue() for call in calls]
            case "flow child":
                sent = list(calls)
                self._step.prepare().after(*sent).enqueue()
            case "transaction":
                with self._engine.begin() as connection:
                    sent = [
                        task.using(transaction=connection).enqueue(label, **arguments) for label in labels
                    ]
        return [each.id for each in sent]


class DjangoCase(Case):
    def __init__(self, *args, function: Callable) -> None:
        super().__init__(*args, function)
        queues = [self.jobs.name, self.elsewhere.name, self._steps.name]
        self.enter_context(django_project(self.jobs.conn.url, queues, self._database))
        self.enter_context(mock.patch.dict("emq.django.declarations._path_by_name"))
        self._numbers = itertools.count()

    def task(self, *, queue: str | None = None, priority: int = 0, **options):
        from emq.django import options as emq_options

        # A function can belong to only one Django task, so each task gets a copy with a new name.
        original, name = self._function, f"task{next(self._numbers)}"
        function = FunctionType(original.__code__, original.__globals__, name, original.__defaults__)
        function.__qualname__ = name
        return django_task(
            emq_options(**options)(function), queue_name=queue or self.jobs.name, priority=priority
        )

    def _handler(self):
        return django_handler()

    def _enqueue(self, task, labels, arguments) -> list[str]:
        def view() -> list[str]:
            return [task.enqueue(label, **arguments).id.split("-")[-2] for label in labels]

        return in_view(transaction.atomic(DATABASE)(view) if self._database else view)
