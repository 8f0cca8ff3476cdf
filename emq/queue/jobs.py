"""A queue and its methods to enqueue, claim and cancel jobs, and `send_until_landed` to retry a batch."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from functools import cached_property
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypeVar, cast, overload

from ..backoff import Outage
from ..durations import as_ms
from ..errors import Closed, EmptyPipeline, Gone, NotSent, ServerRefused, Uncertain, reason_of
from ..ids import is_valid, mint
from ..results import Admission, Claim, Counts, KeyVerdict, Refused, Verdict
from ..scripts import script
from .batches import read_verdict
from .events import Events
from .flow_outbox import finish_cancellations
from .lanes import Lanes
from .validation import admitted, encoded_all, half_an_item, misshapen, moment_ms, refusals
from .verbs import QueueVerbs, about

if TYPE_CHECKING:
    from .admin import Admin
    from .dead_letters import DeadLetters
    from .flows import Flows
    from .repeats import Repeats
    from .result_waiter import ResultWaiter

log: logging.Logger = logging.getLogger("emq.sending")


class Queue(QueueVerbs):
    """One queue, as returned by ``conn.queue("mail")``.

    Its other features are attributes: :attr:`lanes`, :attr:`flows`, :attr:`repeats`, :attr:`dead_letters`,
    :attr:`events` and :attr:`admin`.

    Args:
        conn: an open connector.
        queue: its name, 1-128 of ``A-Za-z0-9._-``, not ``emq``.
        chunk: items per script call, 100 by default and at most 1,000. It does not affect the verdicts.
        remember_ms: how long the id of a completed job stays taken. The default is the connector's.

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
        from .flows import Flows  # as `dead_letters`

        return Flows(self._conn, self.name)

    @cached_property
    def repeats(self) -> Repeats:
        """Periodic jobs."""
        from .repeats import Repeats  # as `admin`, nothing that a producer needs

        return Repeats(self._conn, self.name)

    @cached_property
    def dead_letters(self) -> DeadLetters:
        """Jobs that failed permanently, with their reasons."""
        from .dead_letters import DeadLetters  # as `admin`, nothing that a producer or a worker needs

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
        ttl_ms: int | None = None,
        debounce_ms: int | None = None,
    ) -> KeyVerdict: ...

    @overload
    async def enqueue(
        self,
        id: str,
        payload: str | bytes,
        /,
        *,
        key: str,
        ttl_ms: int | None = None,
        debounce_ms: int | None = None,
    ) -> KeyVerdict: ...

    async def enqueue(
        self,
        id: Any,
        payload: Any = None,
        *,
        key: str | None = None,
        ttl_ms: int | None = None,
        debounce_ms: int | None = None,
    ) -> Admission | KeyVerdict:
        """Enqueue one job. It is idempotent: a known id is a duplicate and changes nothing.

        With a ``key``, one job holds that key at a time, and the result names it. The id may then be omitted:
        ``await queue.enqueue("…", key="invoice:42")``. Give an id if a retry must not run a completed job again.

        Args:
            key: a deduplication key. It is freed when its job is completed, dead, cancelled or removed.
            ttl_ms: throttle instead: the first job holds the key for this long, even after it has ended.
            debounce_ms: debounce instead: a waiting job takes the new payload, and is due after this long without
                another. If the job is already running, the new one starts after it has ended.

        Raises:
            ServerRefused: the job was refused; ``code`` is that of :class:`emq.Refused`.
            MalformedArgument: an argument is invalid; nothing was sent.
            NotSent, Uncertain: the connection failed. Send the same id again.

        Source: lua/enqueue.lua
        Source: lua/key_enqueue.lua, with a key
        """
        keyed = not (key is None and ttl_ms is None and debounce_ms is None)
        if payload is None and (isinstance(id, tuple) or not (keyed or is_valid(id, "JOB"))):
            raise half_an_item(id)
        if not keyed:
            (verdict,) = await self.enqueue_many([(id, payload)])
            return admitted(id, verdict)
        if payload is None:
            id, payload = mint("JOB"), id
        verdicts = refusals([id])
        (answer,) = await self._enqueue_keyed([id], [payload], verdicts, [key], ttl_ms, debounce_ms)
        admitted(id, answer.verdict)
        return answer

    @overload
    async def enqueue_many(self, pairs: Iterable[tuple[str, str | bytes]]) -> list[Verdict]: ...

    @overload
    async def enqueue_many(
        self,
        pairs: Iterable[tuple[str, str | bytes]],
        /,
        *,
        keys: Sequence[str],
        ttl_ms: int | None = None,
        debounce_ms: int | None = None,
    ) -> list[KeyVerdict]: ...

    async def enqueue_many(
        self,
        pairs: Iterable[tuple[str, str | bytes]],
        *,
        keys: Sequence[str] | None = None,
        ttl_ms: int | None = None,
        debounce_ms: int | None = None,
    ) -> list[Verdict] | list[KeyVerdict]:
        """Enqueue jobs in one round trip. It is idempotent, so a batch can be sent again.

        It is not a transaction: a refused item does not affect the others.

        Args:
            pairs: any number of (JOB id, payload).
            keys: a deduplication key for each pair. Each verdict then comes with the id of the job that holds it.
            ttl_ms, debounce_ms: as for :meth:`enqueue`; they apply to all pairs.

        Returns:
            A verdict per pair, in input order: ``ENQUEUED``, ``DUPLICATE`` (the id is known, in any state) or
            ``Refused(code, message)``. The code is ``kind`` for an invalid id, ``payload`` for a payload that is
            neither text nor bytes, and ``size`` for one above 512 MiB.

        Raises:
            EmptyPipeline: ``pairs`` is empty.
            MalformedArgument: an item is not a pair, or ``keys`` has another length; nothing was sent.
            NotSent: nothing was sent. Send the same ids again.
            Uncertain: some replies were lost; ``.verdicts`` has ``None`` for those items. Send the same ids again:
                the jobs that were enqueued are then ``DUPLICATE``.

        Source: lua/enqueue.lua
        Source: lua/key_enqueue.lua, with keys
        """
        ids: list[str] = []
        payloads: list[object] = []
        for pair in pairs:
            try:
                id, payload = pair
            except (TypeError, ValueError) as error:
                raise misshapen(pair, "a pair of JOB id and payload") from error
            ids.append(id)
            payloads.append(payload)
        if not ids:
            raise EmptyPipeline("there is nothing to enqueue")
        verdicts = refusals(ids)
        if not (keys is None and ttl_ms is None and debounce_ms is None):
            return await self._enqueue_keyed(ids, payloads, verdicts, keys, ttl_ms, debounce_ms)
        bodies = encoded_all(payloads, verdicts)
        keys = (self._keys.pending, self._keys.base)
        return await self._flush("enqueue", keys, (ids, bodies), verdicts, read_verdict, bodies)

    async def enqueue_at(self, id: str, payload: str | bytes, at_ms: int | datetime) -> Admission:
        """Schedule a job for ``at_ms``, given as Unix milliseconds or a datetime. A past time is due at once.

        The job can be claimed after :meth:`promote`, which workers call, finds it due.

        Raises:
            ServerRefused: the job was refused; ``code`` is that of :class:`emq.Refused`.
            MalformedArgument: an argument is invalid; nothing was sent.
            NotSent, Uncertain: the connection failed. Send the same id again.

        Source: lua/schedule.lua
        """
        return await self._schedule(id, payload, "at", moment_ms(at_ms))

    async def enqueue_in(self, id: str, payload: str | bytes, delay_ms: int | timedelta) -> Admission:
        """Schedule a job ``delay_ms`` milliseconds from now, by the server's clock. See :meth:`enqueue_at`."""
        return await self._schedule(id, payload, "in", as_ms(delay_ms, "delay_ms"))

    async def claim(self, *, lease_ms: int = 30_000) -> Claim | None:
        """Claim the oldest pending job for ``lease_ms``. Return ``None`` if there is none or the queue is paused.

        Ids without a row are dropped and counted in ``metrics:dropped``.

        Raises:
            MalformedArgument: a number is out of range; nothing was sent.
            ServerRefused, NotSent: nothing was claimed.
            Uncertain: the reply was lost. Any jobs that it claimed return when their leases expire.

        Source: lua/claim.lua
        """
        claims = await self._claim("pending", 1, lease_ms)
        return claims[0] if claims else None

    async def claim_batch(self, size: int, *, lease_ms: int = 30_000) -> list[Claim]:
        """Claim up to ``size`` pending jobs for ``lease_ms``, oldest first. A paused queue returns none.

        Jobs are claimed 200 per call; if a later call fails, those already claimed are returned.

        Raises:
            MalformedArgument: a number is out of range; nothing was sent.
            ServerRefused, NotSent: nothing was claimed.
            Uncertain: the reply was lost. Any jobs that it claimed return when their leases expire.

        Source: lua/claim.lua
        """
        return await self._claim("pending", size, lease_ms)

    async def cancel(self, id: str) -> None:
        """Cancel a job. It leaves the queue at once, and its id stays taken for ``remember_ms``. It is safe to repeat.

        Its worker cancels a running handler; what the handler has already done stands. In a flow, the job follows its
        ``on_death``, and its unfinished descendants in all queues are cancelled before this returns.

        Raises:
            Gone: there is no such job, or it has completed.
            WrongState: it is a dead letter.
            Locked: an EchoMQ worker holds its lock.
            ServerRefused, NotSent, Uncertain: its queue or a descendant's is unavailable. Call it again.

        Source: lua/remove.lua
        """
        k = self._keys
        with about(id):
            reply = await self._conn.run(script("remove"), (k.job(id), k.base), (id, "", self._remember_ms))
            if not reply:
                raise Gone("there is no such job, or it was completed")
        await self.events.publish("cancelled", id)
        if reply == 2:
            await finish_cancellations(self._conn, k.queue)

    async def result(self, id: str, *, within_s: float | None = None) -> bytes:
        """Wait for a job to end, and return its :class:`emq.Result`, or empty bytes if it had none.

        The result is kept for the ``remember_ms`` of the worker that completed the job. It is safe to call again.

        Args:
            within_s: the most seconds to wait. By default there is no limit.

        Raises:
            Died: the job is a dead letter; ``reason`` says why.
            Cancelled: it was cancelled.
            Gone: it never existed, was removed, or its result has expired.
            TimeoutError: ``within_s`` has passed.
        """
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
Taken = TypeVar("Taken", contravariant=True)


class Enqueues(Protocol[Taken]):
    """Anything with ``enqueue_many``: a queue, its lanes or its flows."""

    async def enqueue_many(self, items: Sequence[Taken], /) -> list[Verdict]: ...


async def send_until_landed(
    queue: Enqueues[Item], items: Iterable[Item], *, within_s: float | None = None
) -> list[Verdict]:
    """Enqueue a batch, and retry its unresolved items until each has a final verdict.

    An item is retried while its outcome is unknown, and while the server is unreachable, full, loading or failing
    over. The pauses grow to 2 s. It is safe to cancel the call and send the same items later.

    Args:
        queue: a queue for (JOB id, payload), or its lanes for (group, JOB id, payload).
        items: the argument of its ``enqueue_many``. Do not change them until this returns.
        within_s: seconds after which to give up. By default it never does.

    Returns:
        A verdict per item, in input order: ``ENQUEUED``, ``DUPLICATE`` (also a success) or a permanent ``Refused``.

    Raises:
        EmptyPipeline, MalformedArgument: as for ``enqueue_many``; nothing was sent.
        Closed: the connector was closed.
        NotSent: the time is up, and nothing was sent.
        Uncertain: the time is up. ``.verdicts`` has ``None`` for an unknown outcome, and a ``transient``
            ``Refused`` for an item that the server rejected.
    """
    burst = _Burst(queue, list(items))
    outage = Outage(f"a burst of {len(burst.items)} jobs", log)
    try:
        async with asyncio.timeout(within_s):
            while not await burst.send():
                pause_s = outage.failed("sending", burst.trouble)
                await asyncio.sleep(pause_s)
    except TimeoutError:
        raise burst.given_up(f"after {within_s:g} s") from burst.trouble
    outage.succeeded("sending")
    return cast("list[Verdict]", burst.verdicts)


class _Burst(Generic[Item]):
    """The items of a batch, and the verdict of each so far."""

    def __init__(self, queue: Enqueues[Item], items: Sequence[Item]) -> None:
        self.items = items
        self.verdicts: list[Verdict | None] = [None] * len(items)
        self.trouble: Exception = NotSent("no server has answered")
        self._queue = queue
        self._left = False

    async def send(self) -> bool:
        """Send the unresolved items. Return whether all are resolved; if not, ``trouble`` says why."""
        places = self._open()
        known = [self.verdicts[place] for place in places]
        left, self._left = self._left, True
        self._note(places, [None] * len(places))  # whoever cuts this off does not know what the server did
        try:
            answers: Sequence[Verdict | None] = await self._queue.enqueue_many(
                [self.items[place] for place in places]
            )
        except Closed:
            raise
        except NotSent as error:
            answers, self._left, self.trouble = known, left, error
        except Uncertain as error:
            answers, self.trouble = error.verdicts, error
        else:
            for answer in answers:
                if isinstance(answer, Refused) and answer.transient:
                    self.trouble = ServerRefused(answer.code, answer.message)
        self._note(places, answers)
        return not self._open()

    def given_up(self, when: str) -> NotSent | Uncertain:
        """Return the error to raise when the time is up."""
        reason = reason_of(self.trouble)
        if not self._left:
            return NotSent(f"{when} no byte of the burst has left: {reason}; send the same items again")
        cause = f"{when} {len(self._open())} of {len(self.items)} items have not surely landed: {reason}"
        return Uncertain(cause, verdicts=self.verdicts)

    def _open(self) -> list[int]:
        return [
            place
            for place, verdict in enumerate(self.verdicts)
            if verdict is None or (isinstance(verdict, Refused) and verdict.transient)
        ]

    def _note(self, places: Sequence[int], answers: Sequence[Verdict | None]) -> None:
        for place, answer in zip(places, answers, strict=True):
            self.verdicts[place] = answer
