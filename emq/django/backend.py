"""The task backend: enqueues Django tasks and reads their results."""

from __future__ import annotations

import functools
from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Any, Self
from urllib.parse import urlencode

from django.db import DEFAULT_DB_ALIAS
from django.utils import timezone
from django.utils.crypto import constant_time_compare

from ..durations import Duration
from ..errors import MalformedQueue
from ..ids import mint
from ..outbox.receipts import is_lost
from ..outbox.tracking import Tracker
from ..queue.outgoing import Outgoing
from ..queue.send_options import SendOptions
from ..queue.validation import to_unix_ms
from ..redirection import application_url, url_in_use
from ..support.background import run_now
from ..support.stamps import with_stamp
from ..support.trace_context import with_trace
from ..sync import Producer, Queue
from . import outbox_choice, records
from .calls import Call, ResultId, as_sent, check_queue_name
from .carry import carrier_of
from .checks import check_backend
from .commits import find_unsent, send_after_commits
from .declarations import (
    DEFAULT_ATTEMPTS,
    check_arguments,
    declare,
    discover,
    find,
    name_of,
    options_of,
    warn_if_in_script,
)
from .destinations import TaskJob, ToOutbox, ToServer, queue_of
from .error_reports import without_connection_frames
from .framework import BaseTaskBackend, InvalidTask, TaskResultDoesNotExist, check_version, signals
from .outbox.migrating import check_migration_order
from .outbox.store import DjangoOutbox
from .project import project_stamp
from .results import TaskResult, build_result
from .task_class import Task
from .under_test import is_testing

DEFAULT_RESULT_TTL = timedelta(days=1)


class _VersionChecked(BaseTaskBackend):  # type: ignore[misc]
    """Refuses a django-tasks that is too old, with an error that names the version.

    The check is in ``__new__``, because 0.11 has an abstract method that the backend lacks, so Python would raise its
    own error before ``__init__``. It is in a base class, because it would otherwise hide `EmqBackend`'s signature.
    """

    def __new__(cls, *args: Any, **kwargs: Any) -> Self:
        check_version()
        return super().__new__(cls)  # type: ignore[no-any-return]


class EmqBackend(_VersionChecked):
    """Runs Django tasks on emq. Start its workers with ``manage.py emq_worker``.

    A queue's name has at most 32 characters from ``A-Za-z0-9._-``. A failed task's result lasts as long as its dead
    letter. A task never gets the database connection that startup used, so configure connections in a receiver of
    ``connection_created``. The ``CARRY`` option lists the dotted paths of context variables that follow a call into
    its task and that task's signals, as ``carry`` does for an `emq.App`.

    Attributes:
        url: the ``URL`` option, which is the queue server. The default is ``$REDIS_URL``, or else the local server.
            The ``DB`` option, if it is set, replaces that URL's database number.
        test_url: the ``TEST_URL`` option, which is the server that tests use instead of a private one. It may equal
            ``URL``. Every `emq.App` uses it during tests too, and emq never empties it. The ``run_tasks`` fixture
            always uses a private server.
        result_ttl: the ``RESULT_TTL`` option, which is how long the result of a successful task is kept.
        outbox: the table in which ``enqueue`` writes, if the ``OUTBOX`` option is ``True`` or a database's alias.
            The option is required. With ``False``, this attribute is ``None``.
            A data migration that enqueues a task must depend on ``("emq_outbox", "0001_initial")``.
    """

    task_class = Task
    supports_async_task = True
    supports_defer = True
    supports_get_result = True
    supports_priority = True

    def __init__(self, alias: str, params: Mapping[str, Any]) -> None:
        super().__init__(alias, params)
        self.url: str = application_url(str(self.options.get("URL") or ""))
        if (db := self.options.get("DB")) is not None:
            self.url += ("&" if "?" in self.url else "?") + urlencode({"db": db})
        self.result_ttl: Duration = self.options.get("RESULT_TTL", DEFAULT_RESULT_TTL)
        self.test_url: str | None = str(url) if (url := self.options.get("TEST_URL")) else None
        self._with_stamp = self._with_values_and_stamp if self.options.get("CARRY") else with_stamp
        database = self.options.get("OUTBOX")
        self.outbox: DjangoOutbox | None = (
            DjangoOutbox(DEFAULT_DB_ALIAS if database is True else database) if database else None
        )

    @property
    def active_url(self) -> str:
        """The server in use: ``url``, except while Django's test environment is set up.

        Raises:
            ImproperlyConfigured: a test needs a private server, and none can be started.
        """
        return url_in_use(self.test_url or self.url, for_application=True) if is_testing() else self.url

    def validate_task(self, task: Any) -> None:
        """Raise ``InvalidTask`` if the backend cannot run the task. Django calls this when a task is declared."""
        super().validate_task(task)
        try:
            check_queue_name(task.queue_name)
        except MalformedQueue as error:
            raise InvalidTask(str(error)) from None
        declare(task)

    @without_connection_frames
    def enqueue(self, task: Any, args: Sequence[object], kwargs: Mapping[str, object]) -> TaskResult:
        """Enqueue a call, which is sent once every open transaction has committed, or at once if there is none.

        With an outbox, the call is written in the transaction of the outbox's database. Without one, a call that has to
        wait for a commit raises if the server evicts jobs, or if this process cannot make its first connection. An
        error after the commit is logged instead of raised.

        Raises:
            TypeError, ValueError: the function does not accept the arguments, or they are not JSON serializable.
            NotSent, ServerRefused: the task was not enqueued.
            Uncertain: the connection was lost, so the task may have been enqueued.
            OutboxError: the outbox table is missing.
        """
        outbox_choice.require_unless_checked(self)
        self.validate_task(task)
        check_arguments(task, args, kwargs)
        warn_if_in_script(task)
        path, run_after = name_of(task), task.run_after
        call = Call.of(task, self.alias, *as_sent(path, args, kwargs))
        if run_after is not None and timezone.is_naive(run_after):
            run_after = timezone.make_aware(run_after, timezone.get_default_timezone())
        payload = with_trace(self._with_stamp(call.payload(path), project_stamp()))
        job_id, producer = mint("JOB"), producer_for(self.active_url)
        options = SendOptions(id=job_id, at_ms=run_after and to_unix_ms(run_after), lane=call.lane)
        job = Outgoing(task.queue_name, job_id, payload, options)
        if self.outbox is not None:
            check_migration_order(self.outbox.database)
        send_after_commits(
            TaskJob(job, path, options_of(task).attempts or DEFAULT_ATTEMPTS),
            ToServer(producer) if self.outbox is None else ToOutbox(producer, self.outbox.database),
        )
        result = build_result(task, job_id, records.Record(path, call))
        signals.task_enqueued.send(type(self), task_result=result)
        return result

    def _with_values_and_stamp(self, payload: str, stamp: str) -> str:
        return carrier_of([self]).with_values_and_stamp(payload, stamp)

    @without_connection_frames
    def get_result(self, result_id: str) -> TaskResult:
        """Return the current state of an enqueued task.

        Raises:
            TaskResultDoesNotExist: the id is unknown, the result has expired, or the job was cancelled or deleted.
        """
        id = ResultId.parse(result_id)
        if id is None or (self.queues and id.queue not in self.queues):
            raise TaskResultDoesNotExist(result_id)
        record = self._load(id)
        if record is None:
            error = TaskResultDoesNotExist(result_id)
            error.add_note(
                "Until a task's transaction commits, the task is unknown outside that transaction."
            )
            raise error
        if record.call.backend != self.alias or not constant_time_compare(record.call.secret, id.secret):
            raise TaskResultDoesNotExist(result_id)
        if (declared := find(record.task)) is None:
            raise TaskResultDoesNotExist(
                f"{result_id} belongs to {record.task}, which is not a declared task"
            )
        return build_result(record.call.enqueued_task(declared, id.queue), id.job_id, record)

    @without_connection_frames
    def _cancel(self, id: ResultId) -> None:
        # The job's task needs no check, because `get_result` has already checked the secret in the id.
        if unsent := find_unsent(id.queue, id.job_id):
            unsent.cancel()
            return
        queue = _queue(self.active_url, id.queue)
        run_now(Tracker(queue, id.job_id, "", self.outbox, is_blocking=True).cancel())

    def _load(self, id: ResultId) -> records.Record | None:
        """Return a task's record, which comes from the outbox while its job is unsent or lost."""
        if unsent := find_unsent(id.queue, id.job_id):
            return records.of_unsent(unsent.task.job.payload) if unsent.is_waiting() else None
        found = self.outbox and self.outbox.find(id.job_id)
        row = found if found and found.queue == id.queue else None
        queue = _queue(self.active_url, id.queue)
        if row is not None and (row.sent_ms is None or queue.call(lambda queue: is_lost(queue.conn, row))):
            return records.of_unsent(row.payload or "")
        return queue.call(lambda queue: records.load(queue, id.job_id))

    def queue_names(self) -> list[str]:
        """Return the ``QUEUES`` setting or, if that is empty, the queues that the tasks declare."""
        declared = (task.queue_name for task in discover().values() if task.backend == self.alias)
        return sorted(self.queues or {"default", *declared})

    def check(self, **kwargs: Any) -> list[Any]:
        """Return the problems with the backend's settings. Django's system checks call this."""
        return [*super().check(**kwargs), *check_backend(self)]


@functools.cache
def producer_for(url: str) -> Producer:
    """Return the process's producer. Django creates a backend for each thread and each ASGI request."""
    return Producer(url)


def _queue(url: str, name: str) -> Queue:
    return queue_of(producer_for(url), name)
