"""Cancels or deletes one job."""

from __future__ import annotations

from ..connection.transport import Transport
from ..errors import Gone
from ..keys import Keyspace
from ..scripts import script
from .core import QueueCore
from .events import Events
from .flow_signals import finish_cancellations
from .job_lookup import NotInQueue
from .tokens import about, require_row


async def cancel_job(queue: QueueCore, id: str, task: str = "", expected: str = "") -> None:
    """Cancel a job, as `emq.Queue.cancel` does, with two conditions, each of which is ignored if it is empty.

    A job is unknown if it calls another task than ``task``. ``WrongState`` is raised unless the job's `State` is
    ``expected``.
    """
    conn, k = queue.conn, Keyspace(queue.name)
    with about(id):
        args = (id, "", queue.remember_ms, task, conn.link.database, expected)
        if (reply := await conn.run(script("remove"), (k.job(id), k.base), args)) <= 0:
            # Debouncing may have passed this id's payload to another job. That job is not cancelled
            # automatically, because a later enqueue may have replaced its payload by now.
            if reply == 0 and (folded_into := await conn.command("HGET", k.job(id), "folded_into")):
                raise Gone(f"debouncing passed its payload to {folded_into.decode()}; cancel that job")
            other_task = f", or it is not a call of task {task}" if task else ""
            raise (NotInQueue if reply < 0 else Gone)(
                f"queue {k.queue} has no such job, or it was completed{other_task}; "
                "a job in an outbox is unknown until it is sent"
            )
    await Events(conn, queue.name).publish("cancelled", id)
    if reply == 2:
        await finish_cancellations(conn, k.queue)


async def remove_job(conn: Transport, queue: str, id: str, dedup_id: str = "", expected: str = "") -> None:
    """Delete a job, as `emq.Admin.remove` does.

    Raise ``WrongState`` unless the job's `State` is ``expected``, or that is empty.
    """
    k = Keyspace(queue)
    with about(id):
        args = (id, dedup_id, "", "", conn.link.database, expected)
        reply = await conn.run(script("remove"), (k.job(id), k.base), args)
    require_row(reply, id)
