"""Flows: parent jobs that run after their children have ended, and can read the children's results."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from operator import length_hint
from typing import Literal, TypeAlias, cast

from ..connection.connector import Connector
from ..connection.delivery import OnDemand
from ..connection.resp import Reply, ServerError, Word, checked, pack_script, pairs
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
from ..results import Admission, Children, Refused, Verdict
from ..scripts import script
from .batches import CHUNK_BYTES, UNANSWERED, read_verdict
from .flow_outbox import Outbox
from .validation import NOT_A_GROUP, NOT_A_JOB, admitted, encoded_all, misshapen, positive

Item: TypeAlias = tuple[str, str | bytes]
OnDeath: TypeAlias = Literal["fail", "ignore", "remove"]

POLICIES = {"fail": "fp", "ignore": "id", "remove": "rd"}
"""What the death of a child means to its parent, as lua/flow_enqueue.lua has it."""

CHILD_OUTCOMES = ("processed", "unsuccessful", "failed")
"""The hashes in which a parent records its finished children."""

FAMILY = 200
"""Jobs in one call, so of a flow that is there whole or not at all."""

FAMILY_BYTES = 16 * CHUNK_BYTES
"""Bytes of payloads in one call; the jobs of a flow with more travel one after the other."""


@dataclass(frozen=True, slots=True)
class Flow:
    """A job that runs once its children have ended, and can read what they came to.

    Attributes:
        job: (JOB id, payload), as every enqueue takes it.
        children: at least one: (JOB id, payload), a ``Flow`` where it has children of its own, or a :class:`Child`
            where there is more to say.
        group: whose lane it waits in, once it can run; by default that of its parent, and outside of lanes without one.
    """

    job: Item
    children: Sequence[Item | Flow]
    group: str | None = field(default=None, kw_only=True)


@dataclass(frozen=True, slots=True)
class Child(Flow):
    """A child of which there is more to say than its id and payload.

    Attributes:
        children: its own, if it has any.
        queue: where it waits; by default in the queue of its parent.
        on_death: ``fail``: its parent dies as well. ``ignore``: its parent goes on without it, and can read why it
            died. ``remove``: its parent goes on as if it had never had this child.

    Raises:
        MalformedQueue, MalformedArgument: one of them cannot be.
    """

    children: Sequence[Item | Flow] = ()
    queue: str | None = None
    on_death: OnDeath = "fail"

    def __post_init__(self) -> None:
        if self.queue is not None:
            Keyspace(self.queue)
        if self.on_death not in POLICIES:
            raise MalformedArgument(f"on_death is {self.on_death!r:.40}: give 'fail', 'ignore' or 'remove'")


class Flows:
    """The flows of one queue: their topmost jobs wait in it, and the children here or elsewhere.

    Args:
        conn: an open connector.
        queue: 1-128 of ``A-Za-z0-9._-``, not ``emq``.
    """

    def __init__(self, conn: Connector, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)

    def __repr__(self) -> str:
        return f"<Flows of {self._keys.queue} on {self._conn.address}>"

    async def enqueue(self, flow: Flow) -> Admission:
        """Put one flow in; a known one is a duplicate, and what was missing of it is added. Safe to repeat.

        Raises:
            ServerRefused: it was not put in; ``code`` says why, as that of :class:`emq.Refused` does.
            NotSent, Uncertain: as their names say; send the same again.

        Source: lua/flow_enqueue.lua
        """
        (verdict,) = await self.enqueue_many([flow])
        return admitted(flow.job[0], verdict)

    async def enqueue_many(self, flows: Iterable[Flow]) -> list[Verdict]:
        """Put flows in, each on its own; sent again they converge: what runs or was handled does not begin anew.

        A flow of up to 200 jobs, all in this queue, is there whole or not at all. Of any other the parents are there
        first, and wait for all their children: one that was cut off must be sent again.

        Returns:
            A verdict per flow, in input order: ``ENQUEUED``, ``DUPLICATE`` (its topmost job is known) or
            ``Refused(code, message)``: as for :meth:`emq.Queue.enqueue_many`, or ``refused:children`` when it has
            none, has a job twice, or has one that is there already and not of this flow. ``refused:size`` also
            means more than 5,000 levels or 1,000,000 jobs; nothing of that flow was sent.

        Raises:
            EmptyPipeline: there are none.
            MalformedArgument: one is no flow, or a job of it no pair; nothing was sent.
            NotSent: no byte left; send the same flows again.
            Uncertain: bytes left and not every reply came back; ``.verdicts`` has the known ones and ``None``
                elsewhere. Send the same flows again.

        Source: lua/flow_enqueue.lua
        """
        roots = [_laid_out(flow, self._keys.queue) for flow in flows]
        if not roots:
            raise EmptyPipeline("there is nothing to enqueue")
        verdicts: list[Verdict | None] = [root if isinstance(root, Refused) else None for root in roots]
        calls = [
            call for at, root in enumerate(roots) if isinstance(root, _Job) for call in _calls(at, [root])
        ]
        while calls:  # those of children when their parents are there
            replies, trouble = await self._send(calls)
            next_calls = []
            for call, reply in zip(calls, replies, strict=True):
                if call.is_first or isinstance(reply, ServerError):
                    verdicts[call.flow] = read_verdict(reply)
                next_calls += _calls(call.flow, call.left(reply))
            if trouble:
                if isinstance(trouble, NotSent) and calls[0].is_first:
                    raise trouble
                unknown = [call for call, reply in zip(calls, replies, strict=True) if reply is None]
                for call in (*unknown, *next_calls):
                    verdicts[call.flow] = None
                raise Uncertain(
                    f"not all parts were sent: {reason_of(trouble)}", verdicts=verdicts
                ) from trouble
            calls = next_calls
        return cast("list[Verdict]", verdicts)

    async def children(self, id: str) -> Children:
        """What a parent has heard of its children so far; of all, once it runs.

        Raises:
            MalformedId, ServerRefused, NotSent, Uncertain: as their names say.
        """
        asked = [("HGETALL", self._keys.heard(id, outcome)) for outcome in CHILD_OUTCOMES]
        return read_children(*(pairs(checked(reply)) for reply in await self._conn.pipeline(asked)))

    async def deliver(self, limit: int = 1_000) -> int:
        """Tell parents in other queues what their children in this one came to; returns how many were told.

        Workers do so; who settles jobs without one calls this, as :meth:`emq.Queue.reap` and ``promote``.

        Raises:
            MalformedArgument, ServerRefused, NotSent, Uncertain: as their names say. Repeating is safe.

        Source: lua/flow_deliver.lua
        """
        async with contextlib.aclosing(Outbox(self._conn, self._keys.queue)) as outbox:
            return await outbox.deliver(positive(limit, "limit"))

    async def _send(self, calls: Sequence[_Call]) -> tuple[list[Reply], EmqError | None]:
        """The reply to each call, ``None`` where there is none, and then why."""
        replies: list[Reply] = [None] * len(calls)
        trouble: EmqError | None = None
        how = script("flow_enqueue")
        for queue in dict.fromkeys(call.queue for call in calls):
            keys = Keyspace(queue)
            places = [at for at, call in enumerate(calls) if call.queue == queue]
            packed = [pack_script(how.sha, (keys.pending, keys.base), calls[at].words()) for at in places]
            longest = max(len(calls[at].jobs) for at in places)
            frames = OnDemand(
                len(packed), packed.__getitem__, max(UNANSWERED, UNANSWERED * FAMILY // longest)
            )
            try:
                some = await self._conn.flush_frames(how, keys.base, frames)
            except Uncertain as error:
                some, trouble = error.replies, error
            except EmqError as error:
                some, trouble = [None] * len(places), error
            for at, reply in zip(places, some, strict=True):
                replies[at] = reply
        return replies, trouble


def read_children(
    done: Mapping[str, bytes], ignored: Mapping[str, bytes], fatal: Mapping[str, bytes]
) -> Children:
    """Build a parent's view of its children from the hashes of `CHILD_OUTCOMES`."""
    # EchoMQ writes the child's id where there was no result.
    results = {child: b"" if done[child] == child.encode() else done[child] for child in sorted(done)}
    died = {child: words for child, words in {**ignored, **fatal}.items() if words and child not in done}
    return Children(results, {child: died[child].decode(errors="replace") for child in sorted(died)})


@dataclass(slots=True, eq=False)
class _Job:
    """One job of a flow as it travels."""

    id: str
    queue: str
    parent: _Job | None
    policy: str
    group: str
    depth: int
    payload: bytes = b""
    children: list[_Job] = field(default_factory=list)

    def words(self) -> tuple[Word, ...]:
        if self.parent is None:
            return self.id, self.payload, len(self.children), "", "", "", self.group
        elsewhere = "" if self.parent.queue == self.queue else self.parent.queue
        return self.id, self.payload, len(self.children), self.parent.id, elsewhere, self.policy, self.group


@dataclass(slots=True)
class _Call:
    """Jobs of one flow that are put into one queue together, parents first."""

    flow: int
    queue: str
    jobs: list[_Job]
    size: int = 0  # bytes of payloads, where more are to be added

    @property
    def is_first(self) -> bool:
        return self.jobs[0].parent is None

    def words(self) -> list[Word]:
        return [word for job in self.jobs for word in job.words()]

    def left(self, reply: Reply) -> list[_Job]:
        """The children to be sent now: of a parent that was sent alone, those that it has not heard of."""
        children = self.jobs[0].children
        if len(self.jobs) > 1 or reply is None or reply == 0 or isinstance(reply, ServerError):
            return []
        heard = {child.decode() for child in reply} if isinstance(reply, list) else set()
        return [child for child in children if child.id not in heard]


def _laid_out(flow: Flow, queue: str) -> _Job | Refused:
    """The topmost job of a flow with all below it, or why it cannot be."""
    jobs: dict[str, _Job] = {}
    payloads: list[object] = []
    parts: list[tuple[Item | Flow, _Job | None]] = [(flow, None)]
    if not isinstance(flow, Flow):
        raise misshapen(flow, "an emq.Flow")
    if isinstance(flow, Child) and flow.queue not in (None, queue):
        raise MalformedArgument(
            f"the topmost job of a flow waits where the flow is enqueued, in {queue}, not in {flow.queue}"
        )
    for part, parent in parts:  # which grows meanwhile
        item, children = (part.job, part.children) if isinstance(part, Flow) else (part, ())
        try:
            id, payload = item
        except (TypeError, ValueError) as error:
            raise misshapen(item, "a pair of JOB id and payload") from error
        if not is_valid(id, "JOB"):
            return NOT_A_JOB
        if id in jobs:
            return Refused(
                "children", f"{id} is in its flow twice, and is one job; emq.mint('JOB') makes ids"
            )
        if not children and (parent is None or type(part) is Flow):
            return Refused(
                "children", f"there are no children for {id} to wait for: enqueue it as a job of its own"
            )
        where = part.queue if parent and isinstance(part, Child) else None
        policy = POLICIES[part.on_death if isinstance(part, Child) else "fail"]
        group = part.group if isinstance(part, Flow) else None
        if group is not None and not is_valid(group):
            return NOT_A_GROUP
        job = _Job(
            id,
            where or (parent.queue if parent else queue),
            parent,
            policy,
            group or (parent.group if parent else ""),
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
    for job, body in zip(jobs.values(), encoded_all(payloads, verdicts), strict=True):
        job.payload = body
    refused = next((verdict for verdict in verdicts if isinstance(verdict, Refused)), None)
    return refused or jobs[flow.job[0]]


def _calls(flow: int, siblings: Sequence[_Job]) -> list[_Call]:
    """The calls that put jobs of a flow in: each job with all that is below it, where one call can have that."""
    calls: list[_Call] = []
    unfilled: dict[str, _Call] = {}
    for job in siblings:
        family = _family(job)
        size = sum(len(one.payload) for one in family)
        if len(family) == 1 and job.children:
            calls.append(_Call(flow, job.queue, family))
            continue
        call = unfilled.get(job.queue)
        if call is None or len(call.jobs) + len(family) > FAMILY or call.size + size > FAMILY_BYTES:
            call = unfilled[job.queue] = _Call(flow, job.queue, [])
            calls.append(call)
        call.jobs += family
        call.size += size
    return calls


def _family(job: _Job) -> list[_Job]:
    """A job with all below it, parents first; or it alone, where some are in other queues or they are too many."""
    family = [job]
    for one in family:  # which grows meanwhile
        family += one.children
        if len(family) > FAMILY or any(child.queue != job.queue for child in one.children):
            return [job]
    return family if sum(len(one.payload) for one in family) <= FAMILY_BYTES else [job]
