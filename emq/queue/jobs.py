"""A queue and its methods to enqueue, claim and cancel jobs, and `send_until_landed` to retry a batch."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Iterable, Sequence
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypeVar, cast, overload

from ..backoff import Outage
from ..connection.resp import pack_script
from ..durations import Duration, Milliseconds, as_ms, as_seconds
from ..errors import (
    Closed,
    EmptyPipeline,
    Gone,
    MalformedPayload,
    NotSent,
    ServerRefused,
    Uncertain,
    reason_of,
)
from ..ids import is_valid, mint
from ..results import Admission, Claim, Counts, KeyVerdict, Refused, Verdict
from ..scripts import script
from .batches import read_verdict
from .events import Events
from .flow_outbox import finish_cancellations
from .lanes import Lanes
from .validation import (
    encode_payload,
    encode_payloads,
    incomplete_item_error,
    item_shape_error,
    raise_if_refused,
    refuse_invalid_ids,
    to_unix_ms,
)
from .verbs import QueueBase, about

if TYPE_CHECKING:
    from .admin import Admin
    from .dead_letters import DeadLetters
    from .flows import Flows
    from .repeats import Repeats
    from .result_waiter import ResultWaiter

log: logging.Logger = logging.getLogger("emq.sending")


class Queue(QueueBase):
    """One queue, as returned by ``conn.queue("mail")``.

    Further features are available through these attributes: :attr:`lanes`, :attr:`flows`, :attr:`repeats`,
    :attr:`dead_letters`, :attr:`events` and :attr:`admin`.

    Args:
        conn: an open connector.
        queue: the queue's name, 1 to 128 characters from ``A-Za-z0-9._-``. The name ``emq`` is reserved.
        chunk: the number of items per script call, 100 by default and at most 1,000. The chunk size does not affect the
            verdicts.
        remember_ms: how long the id of a completed job stays reserved, in milliseconds. The default is the connector's
            setting.

    Raises:
        MalformedQueue: the name is invalid.
    """

    def __repr__(self) -> str:
        return f"<Queue {self.name} on {self.conn.address}>"

    @cached_property
    def lanes(self) -> Lanes:
        """Fair scheduling, with one lane per group."""
        return Lanes(self._conn, self.name, chunk=self._chunk, remember_ms=self._remember_ms)

    @cached_property
    def flows(self) -> Flows:
        """Jobs that run after other jobs have ended."""
        from .flows import Flows  # deferred: most programs do not need it

        return Flows(self._conn, self.name)

    @cached_property
    def repeats(self) -> Repeats:
        """Periodic jobs."""
        from .repeats import Repeats  # deferred: most producers do not need it

        return Repeats(self._conn, self.name)

    @cached_property
    def dead_letters(self) -> DeadLetters:
        """Jobs that failed permanently, with their reasons."""
        from .dead_letters import DeadLetters  # deferred: producers and workers do not need it

        return DeadLetters(self._conn, self.name)

    @cached_property
    def admin(self) -> Admin:
        """Inspect, pause, drain and repair the queue."""
        from .admin import Admin

        return Admin(self._conn, self.name)

    @cached_property
    def events(self) -> Events:
        """Publish and subscribe to job events."""
        return Events(self._conn, self.name)

    @cached_property
    def _results(self) -> ResultWaiter:
        from .result_waiter import ResultWaiter

        return ResultWaiter(self._conn, self.name)

    @overload
    async def enqueue(self, id: str, payload: str | bytes) -> Admission: ...

    @overload
    async def enqueue(
        self,
        payload: str | bytes,
        /,
        *,
        key: str,
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> KeyVerdict: ...

    @overload
    async def enqueue(
        self,
        id: str,
        payload: str | bytes,
        /,
        *,
        key: str,
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> KeyVerdict: ...

    async def enqueue(
        self,
        id: Any,
        payload: Any = None,
        *,
        key: str | None = None,
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> Admission | KeyVerdict:
        """Enqueue one job.

        This is idempotent: enqueueing an existing id changes nothing and is reported as a duplicate.

        If you pass a ``key``, only one job can hold that key at a time, and the result includes that job's id. You may
        then omit the id: ``await queue.enqueue("…", key="invoice:42")``. Pass an id if retrying the enqueue must not
        run a completed job again.

        Args:
            key: a deduplication key. The key is released when its job is completed, dead-lettered, cancelled or
                removed.
            ttl_ms: throttle by key. The first job holds the key for this many milliseconds, even if the job ends
                sooner.
            debounce_ms: debounce by key. The new payload replaces that of the waiting job, which becomes due once this
                many milliseconds pass without another enqueue. If the job is already running, a new job starts after it
                ends. An id whose payload went to the waiting job stands for that job in ``result`` and ``admin.state``,
                for ``remember_ms``.

        Raises:
            ServerRefused: the job was refused; ``code`` is one of the :class:`emq.Refused` codes.
            MalformedArgument: an argument is invalid; nothing was sent.
            NotSent, Uncertain: the connection failed. Retry with the same id.

        Source: lua/enqueue.lua
        Source: lua/key_enqueue.lua, with a key
        """
        is_keyed = not (key is None and ttl_ms is None and debounce_ms is None)
        if payload is None and (isinstance(id, tuple) or not (is_keyed or is_valid(id, "JOB"))):
            raise incomplete_item_error(id)
        if not is_keyed:
            return raise_if_refused(id, await self._enqueue_one(id, payload))
        if payload is None:
            id, payload = mint("JOB"), id
        verdicts = refuse_invalid_ids([id])
        (answer,) = await self._enqueue_keyed([id], [payload], verdicts, [key], ttl_ms, debounce_ms)
        raise_if_refused(id, answer.verdict)
        return answer

    async def _enqueue_one(self, id: str, payload: str | bytes) -> Verdict:
        """Enqueue a valid job without the bookkeeping of a batch, which takes as long as the rest of the call."""
        try:
            body = encode_payload(payload)
        except MalformedPayload:
            body = None
        if body is None or not is_valid(id, "JOB"):
            return (await self.enqueue_many([(id, payload)]))[0]  # which words the refusal
        k, lua_script = self._keys, script("enqueue")
        frame = pack_script(lua_script.sha, (k.pending, k.base), (id, body))
        try:
            (reply,) = await self._conn.flush_frames(lua_script, k.base, (frame,))
        except Uncertain as error:
            raise Uncertain(error.cause, verdicts=[None], replies=[None]) from error
        return read_verdict(reply[0] if type(reply) is list else reply)

    @overload
    async def enqueue_many(self, pairs: Iterable[tuple[str, str | bytes]]) -> list[Verdict]: ...

    @overload
    async def enqueue_many(
        self,
        pairs: Iterable[tuple[str, str | bytes]],
        /,
        *,
        keys: Sequence[str],
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> list[KeyVerdict]: ...

    async def enqueue_many(
        self,
        pairs: Iterable[tuple[str, str | bytes]],
        *,
        keys: Sequence[str] | None = None,
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> list[Verdict] | list[KeyVerdict]:
        """Enqueue jobs in one round trip. This is idempotent, so it is safe to resend a batch.

        The batch is not a transaction: a refused item does not affect the others.

        Args:
            pairs: any number of (JOB id, payload) pairs.
            keys: a deduplication key for each pair. Each verdict then comes with the id of the job that holds the key.
            ttl_ms, debounce_ms: as for :meth:`enqueue`; they apply to all pairs.

        Returns:
            A verdict per pair, in input order: ``ENQUEUED``, ``DUPLICATE`` (a job with this id exists, in any state) or
            ``Refused(code, message)``. The code is ``kind`` for an invalid id, ``payload`` for a payload that is
            neither text nor bytes, and ``size`` for a payload larger than 512 MiB.

        Raises:
            EmptyPipeline: ``pairs`` is empty.
            MalformedArgument: an item is not a pair, or the number of ``keys`` differs from the number of items;
                nothing was sent.
            NotSent: nothing was sent. Retry with the same ids.
            Uncertain: some replies were lost; ``.verdicts`` contains ``None`` for the affected items. Retry with the
                same ids; jobs that were already enqueued are then reported as ``DUPLICATE``.

        Source: lua/enqueue.lua
        Source: lua/key_enqueue.lua, with keys
        """
        ids: list[str] = []
        payloads: list[object] = []
        for pair in pairs:
            try:
                id, payload = pair
            except (TypeError, ValueError) as error:
                raise item_shape_error(pair, "a pair of JOB id and payload") from error
            ids.append(id)
            payloads.append(payload)
        if not ids:
            raise EmptyPipeline("there is nothing to enqueue")
        verdicts = refuse_invalid_ids(ids)
        if not (keys is None and ttl_ms is None and debounce_ms is None):
            return await self._enqueue_keyed(ids, payloads, verdicts, keys, ttl_ms, debounce_ms)
        bodies = encode_payloads(payloads, verdicts)
        keys = (self._keys.pending, self._keys.base)
        return await self._flush("enqueue", keys, (ids, bodies), verdicts, read_verdict, bodies)

    async def enqueue_at(self, id: str, payload: str | bytes, at_ms: int | datetime) -> Admission:
        """Schedule a job for ``at_ms``, given as Unix milliseconds or a datetime.

        If that time is in the past, the job is due immediately.

        Once the job is due, :meth:`promote` makes it claimable. Workers call that method automatically.

        Raises:
            ServerRefused: the job was refused; ``code`` is one of the :class:`emq.Refused` codes.
            MalformedArgument: an argument is invalid; nothing was sent.
            NotSent, Uncertain: the connection failed. Retry with the same id.

        Source: lua/schedule.lua
        """
        return await self._schedule(id, payload, "at", to_unix_ms(at_ms))

    async def enqueue_in(self, id: str, payload: str | bytes, delay_ms: Milliseconds) -> Admission:
        """Schedule a job ``delay_ms`` milliseconds from now, by the server's clock. See :meth:`enqueue_at`."""
        return await self._schedule(id, payload, "in", as_ms(delay_ms, "delay_ms"))

    async def claim(self, *, lease_ms: Milliseconds = 30_000) -> Claim | None:
        """Claim the oldest pending job under a lease of ``lease_ms`` milliseconds.

        Return ``None`` if no job is pending or the queue is paused.

        Ids whose job data is missing are dropped and counted in ``metrics:dropped``.

        Raises:
            MalformedArgument: a number is out of range; nothing was sent.
            ServerRefused, NotSent: nothing was claimed.
            Uncertain: the reply was lost. Any jobs that were claimed return to the queue when their leases expire.

        Source: lua/claim.lua
        """
        claims = await self._claim("pending", 1, lease_ms)
        return claims[0] if claims else None

    async def claim_batch(self, size: int, *, lease_ms: Milliseconds = 30_000) -> list[Claim]:
        """Claim up to ``size`` pending jobs, oldest first, under leases of ``lease_ms`` milliseconds.

        A paused queue returns no jobs.

        Each script call claims at most 200 jobs. If a later call fails, this method returns the jobs claimed so far.

        Raises:
            MalformedArgument: a number is out of range; nothing was sent.
            ServerRefused, NotSent: nothing was claimed.
            Uncertain: the reply was lost. Any jobs that were claimed return to the queue when their leases expire.

        Source: lua/claim.lua
        """
        return await self._claim("pending", size, lease_ms)

    async def cancel(self, id: str) -> None:
        """Cancel a job.

        The job leaves the queue immediately, and its id stays reserved for ``remember_ms``. This method is idempotent.

        If the job is running, its worker cancels the handler; work that the handler has already done is not undone. In
        a flow, the job's ``on_death`` policy is applied to its parent, and its unfinished descendants in all queues are
        cancelled before this method returns.

        Raises:
            Gone: there is no such job, it has completed, or debouncing passed its payload to another job.
            WrongState: the job is a dead letter.
            Locked: an EchoMQ worker holds the job's lock.
            ServerRefused, NotSent, Uncertain: the queue of the job or of a descendant is unavailable. Retry the call.

        Source: lua/remove.lua
        """
        k = self._keys
        with about(id):
            reply = await self._conn.run(script("remove"), (k.job(id), k.base), (id, "", self._remember_ms))
            if not reply:
                # The job that received a debounced payload is not cancelled, because it may hold a later one by now.
                if folded_into := await self._conn.command("HGET", k.job(id), "folded_into"):
                    raise Gone(f"debouncing passed its payload to {folded_into.decode()}; cancel that job")
                raise Gone("there is no such job, or it was completed")
        await self.events.publish("cancelled", id)
        if reply == 2:
            await finish_cancellations(self._conn, k.queue)

    async def result(self, id: str, *, within_s: Duration | None = None) -> bytes:
        """Wait for a job to end, and return its :class:`emq.Result`, or empty bytes if it returned no result.

        The ``remember_ms`` setting of the worker that completed the job determines how long the result is kept. It is
        safe to call this method more than once.

        Args:
            within_s: the maximum time to wait, in seconds. By default there is no limit.

        Raises:
            Died: the job is a dead letter; ``reason`` says why.
            Cancelled: the job was cancelled.
            Gone: the job never existed or was removed, or its result has expired.
            TimeoutError: the job did not end within ``within_s`` seconds.
        """
        within_s = as_seconds(within_s)
        try:
            async with asyncio.timeout(within_s):
                return await self._results.result(id)
        except TimeoutError:
            raise TimeoutError(f"job {id} of queue {self.name} did not finish within {within_s} s") from None

    async def pending_size(self) -> int:
        """Return the number of pending jobs, excluding those in lanes."""
        return int(await self._conn.command("ZCARD", self._keys.pending))

    async def counts(self) -> Counts:
        """Return the number of jobs in each state, including lanes, and the totals of finished jobs.

        Source: lua/counts.lua
        """
        return await self.admin.counts()


Jobs = Queue
"""``emq.Jobs(conn, "mail")`` is ``conn.queue("mail")``."""


Item = TypeVar("Item")
ItemContra = TypeVar("ItemContra", contravariant=True)


class Enqueues(Protocol[ItemContra]):
    """Anything with ``enqueue_many``: a queue, its lanes or its flows."""

    async def enqueue_many(self, items: Sequence[ItemContra], /) -> list[Verdict]: ...


async def send_until_landed(
    queue: Enqueues[Item], items: Iterable[Item], *, within_s: Duration | None = None
) -> list[Verdict]:
    """Enqueue a batch, and retry its unresolved items until each has a final verdict.

    An item is retried while its outcome is unknown, and while the server is unreachable, full, loading or failing
    over. The delay between retries increases up to 2 seconds. It is safe to cancel the call and send the same items
    later.

    Args:
        queue: a queue, if the items are (JOB id, payload) pairs, or a queue's lanes, if they are (group, JOB id,
            payload) triples.
        items: the items to pass to ``enqueue_many``. Do not modify them until this function returns.
        within_s: the number of seconds after which to give up. By default, there is no time limit.

    Returns:
        A verdict per item, in input order: ``ENQUEUED``, ``DUPLICATE`` (also a success) or a permanent ``Refused``.

    Raises:
        EmptyPipeline, MalformedArgument: as for ``enqueue_many``; nothing was sent.
        Closed: the connector was closed.
        NotSent: the time limit expired, and nothing was sent.
        Uncertain: the time limit expired. ``.verdicts`` contains ``None`` for an unknown outcome, and a ``transient``
            ``Refused`` for an item that the server rejected.
    """
    within_s = as_seconds(within_s)
    burst = _RetriedBatch(queue, list(items))
    outage = Outage(f"a burst of {len(burst.items)} jobs", log)
    try:
        async with asyncio.timeout(within_s):
            while not await burst.send():
                pause_s = outage.failed("sending", burst.last_error)
                await asyncio.sleep(pause_s)
    except TimeoutError:
        raise burst.timeout_error(f"after {within_s:g} s") from burst.last_error
    outage.succeeded("sending")
    return cast("list[Verdict]", burst.verdicts)


class _RetriedBatch(Generic[Item]):
    """A batch that is being retried: its items and their latest verdicts."""

    def __init__(self, queue: Enqueues[Item], items: Sequence[Item]) -> None:
        self.items = items
        self.verdicts: list[Verdict | None] = [None] * len(items)
        self.last_error: Exception = NotSent("no server has answered")
        self._queue = queue
        self._was_sent = False

    async def send(self) -> bool:
        """Send the unresolved items. Return whether all are resolved; if not, ``last_error`` says why."""
        indexes = self._unresolved_indexes()
        known_verdicts = [self.verdicts[index] for index in indexes]
        was_sent, self._was_sent = self._was_sent, True
        self._record(indexes, [None] * len(indexes))  # if the call is cancelled, the outcomes are unknown
        try:
            answers: Sequence[Verdict | None] = await self._queue.enqueue_many(
                [self.items[index] for index in indexes]
            )
        except Closed:
            raise
        except NotSent as error:
            answers, self._was_sent, self.last_error = known_verdicts, was_sent, error
        except Uncertain as error:
            answers, self.last_error = error.verdicts, error
        else:
            for answer in answers:
                if isinstance(answer, Refused) and answer.transient:
                    self.last_error = ServerRefused(answer.code, answer.message)
        self._record(indexes, answers)
        return not self._unresolved_indexes()

    def timeout_error(self, when: str) -> NotSent | Uncertain:
        """Return the error to raise when the time limit has expired."""
        reason = reason_of(self.last_error)
        if not self._was_sent:
            return NotSent(f"{when}, nothing has been sent: {reason}; send the same items again")
        cause = (
            f"{when}, {len(self._unresolved_indexes())} of {len(self.items)} items are unconfirmed: {reason}"
        )
        return Uncertain(cause, verdicts=self.verdicts)

    def _unresolved_indexes(self) -> list[int]:
        return [
            index
            for index, verdict in enumerate(self.verdicts)
            if verdict is None or (isinstance(verdict, Refused) and verdict.transient)
        ]

    def _record(self, indexes: Sequence[int], answers: Sequence[Verdict | None]) -> None:
        for index, answer in zip(indexes, answers, strict=True):
            self.verdicts[index] = answer
