"""The task backend: enqueues Django tasks and reads their results."""

from __future__ import annotations

import functools
import json
import os
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any

from django.utils import timezone
from django.utils.crypto import constant_time_compare

from ..durations import Duration
from ..errors import EmqError, MalformedQueue, Uncertain
from ..ids import mint
from ..queue.jobs import Queue
from ..sync import Producer
from ..worker.tasks import Task
from . import records
from .calls import Call, ResultId, check_queue_name, to_json
from .checks import check_backend
from .declarations import check_arguments, declare, discover, find
from .framework import BaseTaskBackend, InvalidTask, TaskResultDoesNotExist, signals
from .handler import adapt
from .isolation import is_testing, private_url
from .results import TaskResult, build_result

DEFAULT_URL = "redis://127.0.0.1:6379"
DEFAULT_RESULT_TTL = timedelta(days=1)


class EmqBackend(BaseTaskBackend):  # type: ignore[misc]
    """Runs Django tasks on emq. Start its workers with ``manage.py emq_worker``.

    Attributes:
        url: the ``URL`` option, which is the queue server. The default is ``$REDIS_URL``, or else the local server.
        test_url: the ``TEST_URL`` option, which is the server that tests use instead of a private one.
        result_ttl: the ``RESULT_TTL`` option, which is how long the result of a successful task is kept.
    """

    supports_async_task = True
    supports_defer = True
    supports_get_result = True
    supports_priority = False  # use separate queues and workers instead

    def __init__(self, alias: str, params: Mapping[str, Any]) -> None:
        super().__init__(alias, params)
        self.url: str = self.options.get("URL") or os.environ.get("REDIS_URL") or DEFAULT_URL
        self.result_ttl: Duration = self.options.get("RESULT_TTL", DEFAULT_RESULT_TTL)
        self.test_url: str | None = self.options.get("TEST_URL")

    @property
    def active_url(self) -> str:
        """The server in use: ``url``, except while Django's test environment is set up.

        Raises:
            ImproperlyConfigured: a test needs a private server, and none can be started.
        """
        return (self.test_url or private_url()) if is_testing() else self.url

    def validate_task(self, task: Any) -> None:
        """Raise ``InvalidTask`` if the backend cannot run the task. Django calls this when a task is declared."""
        super().validate_task(task)
        try:
            check_queue_name(task.queue_name)
        except MalformedQueue as error:
            raise InvalidTask(str(error)) from None
        declare(task)

    def enqueue(self, task: Any, args: Sequence[object], kwargs: Mapping[str, object]) -> TaskResult:
        """Enqueue a call now. To wait for a transaction, use ``transaction.on_commit``.

        Raises:
            TypeError, ValueError: the function does not accept the arguments, or they are not JSON serializable.
            NotSent, ServerRefused: the task was not enqueued.
            Uncertain: the connection was lost, so the task may have been enqueued.
        """
        self.validate_task(task)
        check_arguments(task, args, kwargs)
        run_after = task.run_after
        json_args, json_kwargs = json.loads(to_json([args, kwargs]))
        call = Call(self.alias, json_args, json_kwargs, run_after and run_after.isoformat())
        if run_after is not None and timezone.is_naive(run_after):
            run_after = timezone.make_aware(run_after, timezone.get_default_timezone())
        job_task = adapt(find(task.module_path))
        job_id = (
            _producer(self.active_url)
            .queue(task.queue_name)
            .call(lambda queue: _send(queue, job_task, call, run_after))
        )
        result = build_result(task, job_id, records.Record(task.module_path, call))
        signals.task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult:
        """Return the current state of an enqueued task.

        Raises:
            TaskResultDoesNotExist: the id is unknown, the result has expired, or the job was cancelled or deleted.
        """
        id = ResultId.parse(result_id)
        if id is None or (self.queues and id.queue not in self.queues):
            raise TaskResultDoesNotExist(result_id)
        record = _producer(self.active_url).queue(id.queue).call(lambda queue: records.load(queue, id.job_id))
        if (
            record is None
            or record.call.backend != self.alias
            or not constant_time_compare(record.call.secret, id.secret)
        ):
            raise TaskResultDoesNotExist(result_id)
        if (declared := find(record.task)) is None:
            raise TaskResultDoesNotExist(
                f"{result_id} belongs to {record.task}, which is not a declared task"
            )
        return build_result(record.call.enqueued_task(declared, id.queue), id.job_id, record)

    def queue_names(self) -> list[str]:
        """Return the ``QUEUES`` setting or, if that is empty, the queues that the tasks declare."""
        declared = (task.queue_name for task in discover().values() if task.backend == self.alias)
        return sorted(self.queues or {"default", *declared})

    def check(self, **kwargs: Any) -> list[Any]:
        """Return the problems with the backend's settings. Django's system checks call this."""
        return [*super().check(**kwargs), *check_backend(self)]


async def _send(queue: Queue, job_task: Task[..., ..., Any], call: Call, at: datetime | None) -> str:
    """Enqueue a job and return its id. Django's caller cannot resend with the same id, so resend once here."""
    job_id = mint("JOB")
    sender = job_task.using(id=job_id, at=at)
    try:
        await sender.enqueue(queue, call)
    except Uncertain:
        try:
            await sender.enqueue(queue, call)
        except EmqError as error:
            raise Uncertain(
                f"job {job_id} may have been enqueued, and resending it failed: {error}"
            ) from error
    return job_id


@functools.cache
def _producer(url: str) -> Producer:
    """Return the process's producer. Django creates a backend for each thread and each ASGI request."""
    return Producer(url)
