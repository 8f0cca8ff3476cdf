"""`Call`: a prepared call's contents, and the functions that enqueue several calls together."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, TypeVar

from ..errors import MalformedArgument
from ..ids import mint
from ..integration import check_send
from ..outbox.rows import new_row
from ..outbox.store import AppStore, store_of
from ..queue.due_times import scheduled_member
from ..queue.flows import Child, OnDeath
from ..queue.lane_names import NO_LANE
from ..queue.outgoing import Answers, Batch, Outgoing, batch_refusal, send_calls
from ..queue.queue import Queue
from ..queue.validation import encode_payload
from ..results import DUPLICATE, ENQUEUED, Refused
from ..support.trace_context import with_trace
from .context import AppContext
from .handles import SyncTaskHandle, TaskHandle
from .prepared import PreparedCall
from .route import DelayedRoute, Route

R = TypeVar("R", covariant=True)
Handle = TypeVar("Handle", SyncTaskHandle[Any], TaskHandle[Any])


class Call(PreparedCall[R]):
    """The implementation of `emq.PreparedCall`.

    Attributes:
        route: its task and options.
        payload: its payload, which does not list its children yet.
        arguments_end: the index in the payload at which the children are listed.
        children: the steps of a flow that must finish before this call runs.
    """

    children: tuple[Child, ...] = ()

    def __init__(self, route: Route, args: tuple[object, ...], kwargs: Mapping[str, object]) -> None:
        payload = route.encode(args, kwargs)
        self.id: str = route.options.id or mint("JOB")
        self.route = route
        self.payload: str = with_trace(route.context.with_stamp(payload, route.context.stamp))
        self.arguments_end: int = len(payload) - 1

    def _task_name(self) -> str:
        return self.route.task.name

    def _after(self, children: Sequence[PreparedCall[Any]], on_death: OnDeath) -> PreparedCall[R]:
        steps = require_calls(self.route.context, children, "after")
        for route in (call.route for call in (self, *steps)):
            if route.options.is_delayed or route.options.key is not None:
                raise MalformedArgument(
                    f"a step of a flow cannot have a delay, a time or a key, as this call of {route.task.name} does; "
                    "give those options to a task that enqueues the flow"
                )
            if route.transaction is not None and route.transaction is not self.route.transaction:
                raise MalformedArgument(
                    f"a flow uses the transaction of its last step, so pass it to {self.route.task.name}.using(...)"
                )
        return _FlowCall(self, steps, on_death)

    def _enqueue(self) -> SyncTaskHandle[R]:
        return enqueue_calls([self])[0]

    async def _aenqueue(self) -> TaskHandle[R]:
        return (await aenqueue_calls([self]))[0]

    def child_ids(self) -> dict[str, list[str]]:
        """Return a new dict of the ids of the call's children, by the names of their tasks."""
        return {}

    def has_single_attempt(self) -> bool:
        """Return whether the call, or any step of its flow, must not run twice."""
        return self.route.task.attempts == 1

    def size(self) -> int:
        """Return the bytes in the call's payload, including those of its flow's other steps."""
        payload = self.payload
        return len(payload) if payload.isascii() else len(encode_payload(payload))

    def outgoing(self) -> Outgoing:
        """Return the call in the form in which it is sent alone."""
        return Outgoing(self.route.queue_name, self.id, self.payload, self.route.options, self.children)

    def as_child(self, on_death: OnDeath) -> Child:
        """Return the call as a step of a flow."""
        job = self.outgoing()
        return Child(
            (job.id, job.payload), job.children, job.queue, on_death, group=job.options.lane or NO_LANE
        )


class DelayedCall(Call[R]):
    """A call whose payload says when it is due. A delay counts from the enqueue, so each read gives a later time."""

    route: DelayedRoute

    @property
    def payload(self) -> str:
        payload, end = self._payload, self.arguments_end
        return payload[:end] + scheduled_member(self.route.due_ms()) + payload[end:]

    @payload.setter
    def payload(self, payload: str) -> None:
        self._payload = payload


class _FlowCall(Call[R]):
    """A copy of ``call`` that also waits for ``steps``."""

    def __init__(self, call: Call[R], steps: Sequence[Call[Any]], on_death: OnDeath) -> None:
        self.id, self.route, self.payload = call.id, call.route, call.payload
        self.arguments_end = call.arguments_end
        self.children = (*call.children, *(step.as_child(on_death) for step in steps))
        self._child_ids = call.child_ids()
        for step in steps:
            self._child_ids.setdefault(step.route.task.name, []).append(step.id)
        self._has_single_attempt = any(each.has_single_attempt() for each in (call, *steps))
        self._size = sum(each.size() for each in (call, *steps))

    def child_ids(self) -> dict[str, list[str]]:
        return {name: [*ids] for name, ids in self._child_ids.items()}

    def has_single_attempt(self) -> bool:
        return self._has_single_attempt

    def size(self) -> int:
        return self._size

    def outgoing(self) -> Outgoing:
        job = super().outgoing()
        if not self.children:
            return job
        # A finished child no longer names its task, which `HeldJob.results` needs.
        end, ids = self.arguments_end, json.dumps(self._child_ids, separators=(",", ":"))
        return job._replace(payload=f'{job.payload[:end]},"children":{ids}{job.payload[end:]}')


def require_calls(context: AppContext, calls: Iterable[PreparedCall[R]], taker: str) -> list[Call[R]]:
    """Return the calls as a list. Raise ``MalformedArgument`` unless they are prepared calls of this app's tasks."""
    return [_require_call(context, call, taker) for call in calls]


def _require_call(context: AppContext, call: object, taker: str) -> Call[Any]:
    if not isinstance(call, Call):
        hint = "; unpack the list with *" if isinstance(call, list) and taker == "after" else ""
        raise MalformedArgument(
            f"{taker} takes calls from task.prepare(...), not {type(call).__name__}{hint}"
        )
    if call.route.context is not context:
        raise MalformedArgument(
            f"{taker} takes the calls of one app, and task {call.route.task.name} belongs to another"
        )
    return call


def require_direct_call(context: AppContext, prepared: PreparedCall[R], taker: str) -> Call[R]:
    """Like `require_calls`, for one call, which must have no transaction."""
    call = _require_call(context, prepared, taker)
    if call.route.transaction is not None:
        raise MalformedArgument(
            f"{taker} takes calls without a transaction, but this call of {call.route.task.name} has one; "
            "write such calls to the outbox with app.enqueue_many"
        )
    return call


def as_batch(calls: Sequence[Call[Any]]) -> Batch:
    """Return calls in the form in which they are sent together."""
    routes = [call.route for call in calls]
    queue_names = {route: route.queue_name for route in set(routes)}
    return Batch(
        [*map(queue_names.__getitem__, routes)],
        [call.id for call in calls],
        [call.outgoing().payload if call.children else call.payload for call in calls],
        [route.options for route in routes],
        [call.children for call in calls],
    )


def enqueue_calls(calls: Sequence[Call[R]]) -> list[SyncTaskHandle[R]]:
    """Write calls to the outbox if they have a transaction, and otherwise send them. There must be at least one."""
    route = calls[0].route
    if (store := _store_of(calls)) is None:
        check_send(route.task.name)
        return _handles(SyncTaskHandle, calls, route.queue().call(lambda queue: _send(queue, calls)))
    store.insert(route.transaction, [new_row(call.outgoing()) for call in calls], route.context.producer)
    return _handles(SyncTaskHandle, calls, store=store)


async def aenqueue_calls(calls: Sequence[Call[R]]) -> list[TaskHandle[R]]:
    """Like `enqueue_calls`, without blocking the event loop."""
    route = calls[0].route
    if (store := _store_of(calls)) is None:
        return _handles(TaskHandle, calls, await route.queue().acall(lambda queue: _send(queue, calls)))
    rows = [new_row(call.outgoing()) for call in calls]
    await store.ainsert(route.transaction, rows, route.context.producer)
    return _handles(TaskHandle, calls, store=store)


def _store_of(calls: Sequence[Call[Any]]) -> AppStore | None:
    transaction = calls[0].route.transaction
    if [call for call in calls if call.route.transaction is not transaction]:
        raise MalformedArgument(
            "the calls of a batch must all have the same transaction, or none; split the batch"
        )
    outbox = None if transaction is None else calls[0].route.task.app.outbox
    return None if outbox is None else store_of(outbox)


async def _send(any_queue: Queue, calls: Sequence[Call[Any]]) -> Answers:
    """Enqueue calls on the server of ``any_queue``. If a reply is lost, resend them once."""
    batch = as_batch(calls)
    return await send_calls(any_queue.conn, batch, lambda: any(call.has_single_attempt() for call in calls))


def _handles(
    kind: type[Handle],
    calls: Sequence[Call[Any]],
    answers: Answers | None = None,
    store: AppStore | None = None,
) -> list[Handle]:
    """Return the handles of calls that the server has answered, or that are in an outbox. Raise if any was refused."""
    verdicts, holders = answers or ([ENQUEUED] * len(calls), [call.id for call in calls])
    handles, route, has_refusal = [], calls[0].route, False
    queue = route.queue()
    for call, verdict, holder in zip(calls, verdicts, holders, strict=True):
        if call.route is not route:
            queue = (route := call.route).queue()
        handles.append(kind(queue, holder or call.id, route.task, verdict is DUPLICATE, store))
        if type(verdict) is Refused:
            handles[-1].refused, has_refusal = verdict, True
    if has_refusal:
        error = batch_refusal([call.id for call in calls], verdicts)
        error.handles = handles
        raise error
    return handles
