"""Prepared calls: the calls of an app's tasks as values, for batches and flows."""

from __future__ import annotations

import copy
import json
from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from ..errors import MalformedArgument
from ..ids import mint
from ..integration import check_send
from ..outbox.rows import new_row
from ..outbox.store import AppOutbox
from ..queue.dropped_calls import watched
from ..queue.flows import Child, OnDeath
from ..queue.lane_names import NO_LANE
from ..queue.outgoing import Answers, Batch, Outgoing, batch_refusal, send_calls
from ..queue.queue import Queue
from ..queue.send_options import SendOptions
from ..queue.validation import encode_payload
from ..results import DUPLICATE, ENQUEUED, Refused
from ..support.stamps import with_stamp
from ..support.trace_context import with_trace
from .handles import SyncTaskHandle, TaskHandle

if TYPE_CHECKING:
    from .app_task import AppTask
    from .application import App

R = TypeVar("R", covariant=True)
Handle = TypeVar("Handle", SyncTaskHandle[Any], TaskHandle[Any])


class PreparedCall(Generic[R]):
    """A call with its id, queue and options, which has not been enqueued. Create one with ``task.prepare(...)``.

    Enqueueing it again creates no second job, for as long as its id is remembered.

    Attributes:
        id: the id of its job.
    """

    _child_ids: Mapping[str, list[str]] = MappingProxyType({})
    _has_single_attempt_child = False
    _children_bytes = 0

    def __init__(
        self,
        task: AppTask[..., ..., R],
        payload: str,
        options: SendOptions,
        transaction: object = None,
        queue: str | None = None,
    ) -> None:
        self.id: str = options.id or mint("JOB")
        self._task = task
        self._queue_name = queue or task.queue_name
        self._options = options
        self._transaction = transaction
        self._payload = with_trace(with_stamp(payload, task._stamp))
        self._children: tuple[Child, ...] = ()
        self._arguments_end = len(payload) - 1

    def __repr__(self) -> str:
        return f"<PreparedCall {self.id} of task {self._task.name}>"

    def after(self, *children: PreparedCall[Any], on_death: OnDeath = "fail") -> PreparedCall[R]:
        """Return this call as a flow: enqueueing it enqueues ``children`` too, and it runs when they have finished.

        Each call keeps its own queue and lane. For a chain, nest the calls: ``third.after(second.after(first))``.

        Args:
            on_death: what happens if one of these children dies or is cancelled. ``fail`` dead-letters this job.
                ``ignore`` lets it run and read the reason. ``remove`` lets it run as if it never had the child.

        Raises:
            MalformedArgument: a call has a delay or a key, or belongs to another app.
        """
        require_calls(self._task.app, children, "after")
        for call in (self, *children):
            if call._options.is_delayed or call._options.key is not None:
                raise MalformedArgument(
                    f"a step of a flow cannot have a delay, a time or a key, as this call of {call._task.name} does; "
                    "give those options to a task that enqueues the flow"
                )
            if call._transaction is not None and call._transaction is not self._transaction:
                raise MalformedArgument(
                    f"a flow uses the transaction of its last step, so pass it to {self._task.name}.using(...)"
                )
        flow = copy.copy(self)
        flow._children += tuple(child._as_child(on_death) for child in children)
        flow._child_ids = child_ids = {name: [*ids] for name, ids in self._child_ids.items()}
        for child in children:
            child_ids.setdefault(child._task.name, []).append(child.id)
            flow._has_single_attempt_child |= has_single_attempt(child)
            flow._children_bytes += payload_bytes(child)
        return flow

    def enqueue(self) -> SyncTaskHandle[R]:
        """Enqueue the call, with its children if it has any, and return its handle.

        Raises:
            NotSent, ServerRefused: the job was not enqueued.
            Uncertain: a reply was lost and one resend failed. Enqueue this call again, or a flow may wait indefinitely.
        """
        return enqueue_calls([self])[0]

    @watched
    async def aenqueue(self) -> TaskHandle[R]:
        """Like `enqueue`, without blocking the event loop."""
        return (await aenqueue_calls([self]))[0]

    def _outgoing(self) -> Outgoing:
        payload = self._payload
        if self._children:  # a finished child no longer names its task, which `HeldJob.results` needs
            end, ids = self._arguments_end, json.dumps(self._child_ids, separators=(",", ":"))
            payload = f'{payload[:end]},"children":{ids}{payload[end:]}'
        return Outgoing(self._queue_name, self.id, payload, self._options, self._children)

    def _as_child(self, on_death: OnDeath) -> Child:
        job = self._outgoing()
        return Child(
            (job.id, job.payload), job.children, job.queue, on_death, group=job.options.lane or NO_LANE
        )


def require_calls(app: App, calls: Sequence[object], method: str) -> None:
    """Raise ``MalformedArgument`` unless these are prepared calls of the app's tasks."""
    for call in calls:
        if not isinstance(call, PreparedCall):
            hint = "; unpack the list with *" if isinstance(call, list) and method == "after" else ""
            raise MalformedArgument(
                f"{method} takes calls from task.prepare(...), not {type(call).__name__}{hint}"
            )
        if call._task.app is not app:
            raise MalformedArgument(
                f"{method} takes the calls of one app, and task {call._task.name} belongs to another"
            )


def require_direct_call(app: App, call: PreparedCall[Any], taker: str) -> None:
    """Raise ``MalformedArgument`` unless this is a prepared call of the app's tasks that has no transaction."""
    require_calls(app, (call,), taker)
    if call._transaction is not None:
        raise MalformedArgument(
            f"{taker} takes calls without a transaction, but this call of {call._task.name} has one; "
            "write such calls to the outbox with app.enqueue_many"
        )


def task_name(call: PreparedCall[Any]) -> str:
    """Return the name of a call's task."""
    return call._task.name


def has_single_attempt(call: PreparedCall[Any]) -> bool:
    """Return whether a call, or any step of its flow, must not run twice."""
    return call._has_single_attempt_child or call._task.attempts == 1


def payload_bytes(call: PreparedCall[Any]) -> int:
    """Return the size of a call's payload, including those of its flow's other steps."""
    payload = call._payload
    return (len(payload) if payload.isascii() else len(encode_payload(payload))) + call._children_bytes


def as_batch(calls: Sequence[PreparedCall[Any]]) -> Batch:
    """Return calls in the form in which they are sent."""
    return Batch(
        [call._queue_name for call in calls],
        [call.id for call in calls],
        [call._outgoing().payload if call._children else call._payload for call in calls],
        [call._options for call in calls],
        [call._children for call in calls],
    )


def enqueue_calls(calls: Sequence[PreparedCall[R]]) -> list[SyncTaskHandle[R]]:
    """Write calls to the outbox if they have a transaction, and otherwise send them. There must be at least one."""
    task = calls[0]._task
    if (outbox := _outbox_of(calls)) is None:
        check_send(task.name)
        return _handles(SyncTaskHandle, calls, task.queue.call(lambda queue: _send(queue, calls)))
    outbox._insert(calls[0]._transaction, [new_row(call._outgoing()) for call in calls], task.app._producer)
    return _handles(SyncTaskHandle, calls, outbox=outbox)


async def aenqueue_calls(calls: Sequence[PreparedCall[R]]) -> list[TaskHandle[R]]:
    """Like `enqueue_calls`, without blocking the event loop."""
    task = calls[0]._task
    if (outbox := _outbox_of(calls)) is None:
        return _handles(TaskHandle, calls, await task.queue.acall(lambda queue: _send(queue, calls)))
    rows = [new_row(call._outgoing()) for call in calls]
    await outbox._ainsert(calls[0]._transaction, rows, task.app._producer)
    return _handles(TaskHandle, calls, outbox=outbox)


def _outbox_of(calls: Sequence[PreparedCall[Any]]) -> AppOutbox | None:
    transaction = calls[0]._transaction
    if [call for call in calls if call._transaction is not transaction]:
        raise MalformedArgument(
            "the calls of a batch must all have the same transaction, or none; split the batch"
        )
    return None if transaction is None else calls[0]._task.app.outbox


async def _send(any_queue: Queue, calls: Sequence[PreparedCall[Any]]) -> Answers:
    """Enqueue calls on the server of ``any_queue``. If a reply is lost, resend them once."""
    batch = as_batch(calls)
    return await send_calls(any_queue.conn, batch, lambda: any(map(has_single_attempt, calls)))


def _handles(
    kind: type[Handle],
    calls: Sequence[PreparedCall[Any]],
    answers: Answers | None = None,
    outbox: AppOutbox | None = None,
) -> list[Handle]:
    """Return the handles of calls that the server has answered, or that are in an outbox. Raise if any was refused."""
    verdicts, holders = answers or ([ENQUEUED] * len(calls), [call.id for call in calls])
    handles, queue_name, has_refusal = [], None, False
    for call, verdict, holder in zip(calls, verdicts, holders, strict=True):
        if call._queue_name != queue_name:
            queue = call._task.app._queue(queue_name := call._queue_name)
        handles.append(kind(queue, holder or call.id, call._task, verdict is DUPLICATE, outbox))
        if type(verdict) is Refused:
            handles[-1].refused, has_refusal = verdict, True
    if has_refusal:
        error = batch_refusal([call.id for call in calls], verdicts)
        error.handles = handles
        raise error
    return handles
