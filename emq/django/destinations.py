"""The two places to which the backend can send a task: the queue server, or the outbox's table."""

from __future__ import annotations

import functools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple, TypeAlias

from django.db import transaction

from ..errors import ServerRefused
from ..queue.outgoing import Batch, Outgoing, send_calls, send_one
from ..results import Refused
from ..sync import Producer, Queue
from ..sync.blocking import call_directly
from .outbox.store import DjangoOutbox


class TaskJob(NamedTuple):
    """A job, with the module path and the attempt limit of its task."""

    job: Outgoing
    path: str
    attempts: int


@dataclass(frozen=True)
class ToServer:
    """Sends tasks to the queue server.

    Attributes:
        database: ``None``, because a send is part of no transaction.
    """

    producer: Producer
    database = None

    def check(self, task: TaskJob) -> None:
        """Raise if a later send is already known to fail. This makes no request, once the producer has connected."""
        call_directly(
            queue_of(self.producer, task.job.queue), lambda queue: queue.conn.link.require_no_eviction()
        )

    def send(self, task: TaskJob) -> None:
        """Send one task."""
        name, _, payload, options, _ = task.job
        call_directly(queue_of(self.producer, name), send_one, payload, options, attempts=task.attempts)

    def send_all(self, tasks: Sequence[TaskJob]) -> Mapping[str, Exception]:
        """Send tasks as one batch, and return the error of each that the server has refused, by its job's id."""
        if len(tasks) == 1:  # a single job can be sent from the caller's thread, which is faster
            self.send(tasks[0])
            return {}
        batch = Batch._make(zip(*(each.job for each in tasks), strict=True))
        verdicts, _ = queue_of(self.producer, batch.queues[0]).call(
            lambda queue: send_calls(queue.conn, batch, lambda: any(each.attempts == 1 for each in tasks))
        )
        answers = zip(batch.ids, verdicts, strict=True)
        return {
            id: ServerRefused(each.code, each.message) for id, each in answers if isinstance(each, Refused)
        }


@dataclass(frozen=True)
class ToOutbox:
    """Writes tasks to the outbox of ``database``, as part of that database's transaction if one is open."""

    producer: Producer
    database: str

    def check(self, task: TaskJob) -> None:
        """Do nothing, because a row does not need the queue server."""

    def send(self, task: TaskJob) -> None:
        """Write one task."""
        DjangoOutbox(self.database).insert(task.job, self.producer)

    def send_all(self, tasks: Sequence[TaskJob]) -> Mapping[str, Exception]:
        """Write all the tasks or none. A failure does not break the transaction that is open."""
        with transaction.atomic(self.database):
            for task in tasks:
                self.send(task)
        return {}


Destination: TypeAlias = ToServer | ToOutbox


@functools.lru_cache(maxsize=1_000)
def queue_of(producer: Producer, name: str) -> Queue:
    """Return a producer's queue. Reusing it is faster than creating it for each call."""
    return producer.queue(name)
