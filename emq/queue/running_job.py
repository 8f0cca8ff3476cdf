"""Tracks the job that a task's code is running for, so that the task cannot wait for a job of its own queue."""

from __future__ import annotations

from collections.abc import Sequence
from contextvars import ContextVar
from typing import NamedTuple, Protocol

from ..connection.transport import Transport
from ..keys import Keyspace
from ..results import Dead, Held
from .core import QueueCore


class JobOfWorker(Held, Protocol):
    """A job that a worker holds, such as an `emq.HeldJob`."""

    @property
    def source(self) -> QueueCore: ...


class RunningJob(NamedTuple):
    """A running job, in a form that can be sent to a child process. ``address`` is that of the worker's server."""

    address: str
    queue: str
    id: str
    token: int


current_job: ContextVar[Sequence[JobOfWorker | RunningJob]] = ContextVar("emq_job")
"""A list that holds the job while its task runs. The worker then empties the list, so that coroutines which the task
has started, and which share its context, are no longer taken for the job.
"""


def running_job() -> RunningJob | None:
    """Return the job that the calling code is running for, if any."""
    job = next(iter(current_job.get(())), None)
    if job is None or isinstance(job, RunningJob):
        return job
    return RunningJob(job.source.conn.address, job.source.name, job.id, job.token)


async def require_other_queue(conn: Transport, queue: str, awaited_id: str) -> None:
    """Raise ``Dead`` if the caller is a task that is running in this queue, on this server and in this database.

    The error is ``Dead``, because a retry would repeat the task's work, enqueue its job again and fail in the same way.

    Args:
        awaited_id: the unfinished job that the caller is about to wait for.
    """
    if (job := running_job()) is None or job.queue != queue:
        return
    # One server can have many URLs, so the queue counts as the caller's own if it holds the caller's claim. Only if the
    # caller waits for its own id are the addresses compared too, because it may have reused that id on another server.
    if awaited_id == job.id and conn.address != job.address:
        return
    state, token = await conn.command("HMGET", Keyspace(queue).job(job.id), "state", "attempts")
    if (state, token) == (b"active", b"%d" % job.token):
        raise Dead(
            f"a task must not wait for {awaited_id}, an unfinished job of its own queue {queue}, because the queue "
            "stops once every slot waits. Use a flow, as in parent.prepare().after(child.prepare()).enqueue(), "
            "or give the two tasks different queues"
        )
