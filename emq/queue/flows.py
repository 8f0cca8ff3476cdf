"""Flows: parent jobs that run after their children have ended, and can read the children's results."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from operator import length_hint
from typing import ClassVar, Literal, TypeAlias, cast

from ..connection.frames import LazySequence
from ..connection.resp import Reply, ServerError, Word, checked, pack_script, pairs
from ..connection.transport import Transport
from ..errors import (
    EmptyPipeline,
    EmqError,
    MalformedArgument,
    NotSent,
    Uncertain,
    reason_of,
)
from ..ids import is_valid
from ..keys import Keyspace
from ..limits import FLOW_DEPTH, FLOW_JOBS
from ..results import Admission, Children, Refused, Verdict, with_details
from ..scripts import script
from .batches import CHUNK, CHUNK_BYTES, MAX_UNANSWERED_CALLS, read_verdict
from .flow_signals import FlowSignals, finish_cancellations
from .lane_names import NO_LANE, Lane
from .validation import (
    NOT_A_JOB,
    encode_payloads,
    item_shape_error,
    place_in_lane,
    raise_if_refused,
    require_positive,
)

Item: TypeAlias = tuple[str, str | bytes]
OnDeath: TypeAlias = Literal["fail", "ignore", "remove"]

POLICY_CODES = {"fail": "fp", "ignore": "id", "remove": "rd"}
"""Maps each ``on_death`` value to its code in lua/flow_enqueue.lua."""

CHILD_OUTCOMES = ("processed", "unsuccessful", "failed")
"""The hashes in which a parent records its finished children."""

MAX_CALL_JOBS = 200
"""The maximum number of jobs per script call, which is also the size of the largest atomically enqueued flow."""

MAX_CALL_BYTES = 16 * CHUNK_BYTES
"""The maximum payload bytes per script call. A larger flow is sent in several calls."""


@dataclass(frozen=True, slots=True)
class Flow:
    """A job that runs after its children have ended, and can read their results.

    Attributes:
        job: a pair of JOB id and payload.
        children: one or more children. Each is a (JOB id, payload) pair, a nested ``Flow``, or a :class:`Child` with
            options.
        group: the lane in which the job waits once it can run. The default is its parent's lane.
    """

    job: Item
    children: Sequence[Item | Flow]
    group: Lane | None = field(default=None, kw_only=True)


@dataclass(frozen=True, slots=True)
class Child(Flow):
    """A child job in a flow, with its options.

    Attributes:
        children: its own children, if any.
        queue: the child's queue. The default is the parent's queue.
        on_death: what happens if the child is dead-lettered or cancelled. ``fail`` dead-letters the parent.
            ``ignore`` lets the parent run and read the child's error. ``remove`` lets the parent run as if it never had
            this child.

    Raises:
        MalformedQueue, MalformedArgument: ``queue`` or ``on_death`` is invalid.
    """

    children: Sequence[Item | Flow] = ()
    queue: str | None = None
    on_death: OnDeath = "fail"

    def __post_init__(self) -> None:
        if self.queue is not None:
            Keyspace(self.queue)
        if self.on_death not in POLICY_CODES:
            raise MalformedArgument(
                f"on_death must be 'fail', 'ignore' or 'remove', not {self.on_death!r:.40}"
            )


class Flows:
    """The flows whose root jobs are in one queue. Their children may be in any queue.

    Args:
        conn: an open connector.
        queue: the queue's name, 1 to 128 characters from ``A-Za-z0-9._-``. The name ``emq`` is reserved.
    """

    def __init__(self, conn: Transport, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)

    def __repr__(self) -> str:
        return f"<Flows of {self._keys.queue} on {self._conn.address}>"

    async def enqueue(self, flow: Flow) -> Admission:
        """Enqueue one flow.

        This is idempotent: an existing flow is reported as a duplicate, and only its missing jobs are added.

        Raises:
            ServerRefused: the flow was refused; ``code`` is one of the :class:`emq.Refused` codes.
            NotSent, Uncertain: the connection failed. Send the same flow again.

        Source: lua/flow_enqueue.lua
        Source: lua/flow_link.lua
        """
        (verdict,) = await self.enqueue_many([flow])
        return raise_if_refused(flow.job[0], verdict)

    async def enqueue_many(self, flows: Iterable[Flow]) -> list[Verdict]:
        """Enqueue flows independently of each other. Resending a flow does not restart any of its jobs.

        A flow is enqueued atomically if all its jobs are in this queue, and it has at most 200 jobs and 1 MiB of
        payloads. Any other flow is sent in steps, with the parents first. If such a call is interrupted or partly
        refused, repeat it; otherwise, the parents keep waiting for children that were never enqueued.

        Returns:
            A verdict per flow, in input order: ``ENQUEUED``, ``DUPLICATE`` (its root job already exists) or
            ``Refused(code, message)``. The codes of :meth:`emq.Queue.enqueue_many` apply here too. In addition, the
            code is ``children`` if a flow has no children, uses an id twice, or uses the id of an existing job outside
            the flow. It is ``size`` if a flow has more than 5,000 levels or 1,000,000 jobs; no part of such a flow is
            sent.

        Raises:
            EmptyPipeline: ``flows`` is empty.
            MalformedArgument: an item is not a flow, or a job is not a pair; nothing was sent.
            NotSent: nothing was sent. Send the same flows again.
            Uncertain: some replies were lost; ``.verdicts`` contains ``None`` for the affected flows. Send the same
                flows again.

        Source: lua/flow_enqueue.lua
        Source: lua/flow_link.lua
        """
        roots = [_build_tree(flow, self._keys.queue) for flow in flows]
        if not roots:
            raise EmptyPipeline("there is nothing to enqueue")
        verdicts: list[Verdict | None] = [root if isinstance(root, Refused) else None for root in roots]
        calls = [
            call
            for index, root in enumerate(roots)
            if isinstance(root, _Job)
            for call in _plan_calls(index, [root])
        ]
        # The calls are sent in rounds, one for each level of the flows, because a parent must exist before its
        # children.
        while calls:
            replies, failure = await self._send(calls)
            next_calls = []
            for call, reply in zip(calls, replies, strict=True):
                if call.is_first:
                    verdicts[call.flow] = read_verdict(reply)
                elif isinstance(reply, ServerError):
                    message = (
                        f"{reply.message}. {call.jobs[0].id} is missing from the flow, whose other jobs may run: "
                        "enqueue the same flow again, or cancel it"
                    )
                    verdicts[call.flow] = read_verdict(ServerError(reply.code, message))
                next_calls += _plan_calls(call.flow, call.next_jobs(reply))
            if failure:
                if isinstance(failure, NotSent) and calls[0].is_first:
                    raise failure
                unanswered_calls = [call for call, reply in zip(calls, replies, strict=True) if reply is None]
                for call in (*unanswered_calls, *next_calls):
                    verdicts[call.flow] = None
                raise Uncertain(
                    f"not all parts were sent: {reason_of(failure)}", verdicts=verdicts
                ) from failure
            calls = next_calls
        return cast("list[Verdict]", verdicts)

    async def children(self, id: str) -> Children:
        """Return the results and failures of a parent's children that have ended so far.

        Raises:
            MalformedId: ``id`` is not a branded id.
        """
        commands = [("HGETALL", self._keys.heard(id, outcome)) for outcome in CHILD_OUTCOMES]
        flag = ("HEXISTS", self._keys.job(id), "has_child_details")
        *replies, has_details = map(checked, await self._conn.pipeline([*commands, flag]))
        children = read_children(*map(pairs, replies))
        if not has_details:
            return children
        return Children(await self._add_details(id, children.results), children.failures)

    async def _add_details(self, id: str, results: Mapping[str, bytes]) -> dict[str, bytes]:
        """Return the results of a parent's children with their details, which are in the parent's row."""
        fields = [f"details:{child}" for child in results]
        pages = (fields[start : start + CHUNK] for start in range(0, len(fields), CHUNK))
        commands = [("HMGET", self._keys.job(id), *page) for page in pages]
        replies = await self._conn.pipeline(commands) if commands else ()
        details = (each for reply in replies for each in checked(reply))
        return dict(zip(results, map(with_details, results.values(), details), strict=True))

    async def deliver(self, limit: int = 1_000) -> int:
        """Deliver the outcomes of this queue's children to parents in other queues, and return the number delivered.

        This method also finishes interrupted cancellations, and is idempotent. Workers call it automatically. A program
        that settles jobs without a worker must call it itself, and must also call :meth:`emq.Queue.reap` and
        ``promote``.

        Raises:
            EmqError: some outcomes could not be delivered; the error explains why. All other outcomes were delivered.

        Source: lua/flow_deliver.lua
        Source: lua/flow_cancel.lua
        """
        async with contextlib.aclosing(FlowSignals(self._conn, self._keys.queue)) as signals:
            delivered_count = await signals.deliver(require_positive(limit, "limit"))
        await finish_cancellations(self._conn, self._keys.queue)
        return delivered_count

    async def _send(self, calls: Sequence[_Call]) -> tuple[list[Reply], EmqError | None]:
        """Send the calls. Return their replies, with ``None`` for each missing reply, and the error, if any."""
        replies: list[Reply] = [None] * len(calls)
        failure: EmqError | None = None
        for queue, name in dict.fromkeys((call.queue, call.script) for call in calls):
            keys, flow_script = Keyspace(queue), script(name)
            indexes = [
                index for index, call in enumerate(calls) if call.queue == queue and call.script == name
            ]
            packed_calls = [
                pack_script(
                    flow_script.sha, calls[index].keys(keys), calls[index].args(self._conn.link.database)
                )
                for index in indexes
            ]
            max_call_jobs = max(len(calls[index].jobs) for index in indexes)
            frames = LazySequence(
                len(packed_calls),
                packed_calls.__getitem__,
                max(MAX_UNANSWERED_CALLS, MAX_UNANSWERED_CALLS * MAX_CALL_JOBS // max_call_jobs),
                sizes=map(len, packed_calls),
            )
            try:
                batch_replies = await self._conn.flush_frames(flow_script, keys.base, frames)
            except Uncertain as error:
                batch_replies, failure = error.replies, error
            except EmqError as error:
                batch_replies, failure = [None] * len(indexes), error
            for index, reply in zip(indexes, batch_replies, strict=True):
                replies[index] = reply
        return replies, failure


def read_children(
    child_results: Mapping[str, bytes], ignored_errors: Mapping[str, bytes], fatal_errors: Mapping[str, bytes]
) -> Children:
    """Build the results and failures of a parent's children from the three hashes named in `CHILD_OUTCOMES`."""
    # If a child returned no result, EchoMQ stores the child's id in place of one. Report that as an empty result.
    results = {
        child: b"" if child_results[child] == child.encode() else child_results[child]
        for child in sorted(child_results)
    }
    failures = {
        child: error
        for child, error in {**ignored_errors, **fatal_errors}.items()
        if error and child not in child_results
    }
    return Children(results, {child: failures[child].decode(errors="replace") for child in sorted(failures)})


@dataclass(slots=True, eq=False)
class _Job:
    """One job of a flow, in the form in which it is sent."""

    id: str
    queue: str
    parent: _Job | None
    policy: str
    group: str
    lane: Lane | None
    depth: int
    payload: bytes = b""
    children: list[_Job] = field(default_factory=list)
    # This becomes true once the job has been registered with a parent that is in another queue.
    linked: bool = False

    def args(self) -> tuple[Word, ...]:
        link = ("", "", "")
        if parent := self.parent:
            link = (parent.id, "" if parent.queue == self.queue else parent.queue, self.policy)
        return self.id, self.payload, len(self.children), *link, self.group


@dataclass(slots=True)
class _Call:
    """A script call that adds some jobs of a flow to one queue, parents first."""

    script: ClassVar[str] = "flow_enqueue"

    flow: int
    queue: str
    jobs: list[_Job]
    # This is the total size, in bytes, of the payloads that have been added to the call.
    size: int = 0

    @property
    def is_first(self) -> bool:
        return self.jobs[0].parent is None

    def keys(self, keyspace: Keyspace) -> tuple[str, str]:
        return keyspace.pending, keyspace.base

    def args(self, database: int) -> list[Word]:
        return [database, *(word for job in self.jobs for word in job.args())]

    def next_jobs(self, reply: Reply) -> list[_Job]:
        """Return the jobs to send in the next round.

        If this call sent a parent without its children, return the children. If the flow is being resent, the reply
        lists the children that have already finished, and those are left out.
        """
        children = self.jobs[0].children
        if len(self.jobs) > 1 or reply is None or reply == 0 or isinstance(reply, ServerError):
            return []
        finished_ids = {child.decode() for child in reply} if isinstance(reply, list) else set()
        return [child for child in children if child.id not in finished_ids]


class _LinkCall(_Call):
    """A call that registers children in other queues with their parent, before those children are enqueued."""

    script = "flow_link"

    def keys(self, keyspace: Keyspace) -> tuple[str, str]:
        return keyspace.parents, keyspace.base

    def args(self, database: int) -> list[Word]:
        parent = cast("_Job", self.jobs[0].parent)
        return [parent.id, *(word for job in self.jobs for word in (job.id, job.policy, job.queue))]

    def next_jobs(self, reply: Reply) -> list[_Job]:
        for job in self.jobs:
            job.linked = True
        return self.jobs if reply == 1 else []


def check_flow(flow: Flow, queue: str) -> Refused | None:
    """Validate a flow without sending it. Return the refusal that it would get, or ``None`` if it is valid."""
    root = _build_tree(flow, queue)
    return root if isinstance(root, Refused) else None


def _build_tree(flow: Flow, queue: str) -> _Job | Refused:
    """Return the root job of a flow with all its descendants, or the reason why the flow is invalid."""
    jobs: dict[str, _Job] = {}
    payloads: list[object] = []
    parts: list[tuple[Item | Flow, _Job | None]] = [(flow, None)]
    if not isinstance(flow, Flow):
        raise item_shape_error(flow, "an emq.Flow")
    if isinstance(flow, Child) and flow.queue not in (None, queue):
        raise MalformedArgument(
            f"the topmost job of a flow must be in the queue it is enqueued on, {queue}, not in {flow.queue}"
        )
    # Walk the tree breadth first: the loop also visits the children that it appends to the list.
    for part, parent in parts:
        item, children = (part.job, part.children) if isinstance(part, Flow) else (part, ())
        try:
            id, payload = item
        except (TypeError, ValueError) as error:
            raise item_shape_error(item, "a pair of JOB id and payload") from error
        if not is_valid(id, "JOB"):
            return NOT_A_JOB
        if id in jobs:
            return Refused("children", f"{id} occurs twice in the flow; a job can have only one parent")
        if not children and (parent is None or type(part) is Flow):
            return Refused("children", f"{id} has no children; enqueue it as a plain job")
        child_queue = part.queue if parent and isinstance(part, Child) else None
        policy = POLICY_CODES[part.on_death if isinstance(part, Child) else "fail"]
        lane, group = part.group if isinstance(part, Flow) else None, ""
        if lane is None and parent:
            lane = parent.lane
        if lane is not None and lane != NO_LANE:
            group, payload, refusal = place_in_lane(lane, payload)
            if refusal:
                return refusal
        job = _Job(
            id,
            child_queue or (parent.queue if parent else queue),
            parent,
            policy,
            group,
            lane,
            parent.depth + 1 if parent else 1,
        )
        if job.depth > FLOW_DEPTH:
            return Refused("size", f"a flow must be at most {FLOW_DEPTH:,} levels deep: split it")
        jobs[id] = job
        if parent:
            parent.children.append(job)
        payloads.append(payload)
        if len(parts) + length_hint(children) > FLOW_JOBS:
            return Refused("size", f"a flow must have at most {FLOW_JOBS:,} jobs: split it")
        parts += [(child, job) for child in children]
    verdicts: list[Verdict | None] = [None] * len(jobs)
    for job, body in zip(jobs.values(), encode_payloads(payloads, verdicts), strict=True):
        job.payload = body
    refusal = next((verdict for verdict in verdicts if isinstance(verdict, Refused)), None)
    return refusal or jobs[flow.job[0]]


def _plan_calls(flow_index: int, siblings: Sequence[_Job]) -> list[_Call]:
    """Return the calls that enqueue ``siblings``. A job is sent with all its descendants if they fit in one call."""
    calls: list[_Call] = []
    open_calls: dict[str, _Call] = {}
    for job in siblings:
        if job.parent and job.parent.queue != job.queue and not job.linked:
            link = open_calls.get("")
            if link is None or len(link.jobs) == MAX_CALL_JOBS:
                link = open_calls[""] = _LinkCall(flow_index, job.parent.queue, [])
                calls.append(link)
            link.jobs.append(job)
            continue
        subtree = _subtree(job)
        size = sum(len(member.payload) for member in subtree)
        if len(subtree) == 1 and job.children:
            calls.append(_Call(flow_index, job.queue, subtree))
            continue
        call = open_calls.get(job.queue)
        if call is None or len(call.jobs) + len(subtree) > MAX_CALL_JOBS or call.size + size > MAX_CALL_BYTES:
            call = open_calls[job.queue] = _Call(flow_index, job.queue, [])
            calls.append(call)
        call.jobs += subtree
        call.size += size
    return calls


def _subtree(job: _Job) -> list[_Job]:
    """Return ``job`` and its descendants, parents first, if one script call can enqueue them all.

    A call writes to one queue, and is limited by `MAX_CALL_JOBS` and `MAX_CALL_BYTES`. If the subtree does not fit,
    return only ``job``; later calls enqueue its children.
    """
    subtree = [job]
    # Walk the tree breadth first: the loop also visits the children that it appends to the list.
    for member in subtree:
        subtree += member.children
        if len(subtree) > MAX_CALL_JOBS or any(child.queue != job.queue for child in member.children):
            return [job]
    return subtree if sum(len(member.payload) for member in subtree) <= MAX_CALL_BYTES else [job]
