"""One queue: jobs in, jobs out under a lease, jobs settled.

Sending a burst until the queue has it: the same items, in the same order, for as long as their outcome is open.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Iterable, Sequence
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypeVar, cast, overload

from ..backoff import Outage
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
    """One queue, with the verbs of its jobs; ``conn.queue("mail")`` makes it.

    Its other sides are attributes: :attr:`lanes`, :attr:`flows`, :attr:`repeats`, :attr:`dead_letters`,
    :attr:`events`, and :attr:`admin` to look at it and to steer it.

    Args:
        conn: an open connector.
        queue: its name, 1-128 of ``A-Za-z0-9._-``, not ``emq``.
        chunk: items of a burst in one script call, at most 1,000; 1 sends a call for each, and means the same. By
            default 100.
        remember_ms: milliseconds that the id of a completed job stays taken; what the connector says, if not given.

    Raises:
        MalformedQueue: the name cannot be used.
    """

    def __repr__(self) -> str:
        return f"<Queue {self.name} on {self.conn.address}>"

    @cached_property
    def lanes(self) -> Lanes:
        """The same queue with a lane for each group, so that none waits for another's flood."""
        return Lanes(self._conn, self.name, chunk=self._chunk, remember_ms=self._remember_ms)

    @cached_property
    def flows(self) -> Flows:
        """Jobs that run once others have ended."""
        from .flows import Flows  # as `dead_letters`

        return Flows(self._conn, self.name)

    @cached_property
    def repeats(self) -> Repeats:
        """Payloads that are enqueued again and again."""
        from .repeats import Repeats  # as `admin`, nothing that a producer needs

        return Repeats(self._conn, self.name)

    @cached_property
    def dead_letters(self) -> DeadLetters:
        """The jobs that were set aside, with what went wrong."""
        from .dead_letters import DeadLetters  # as `admin`, nothing that a producer or a worker needs

        return DeadLetters(self._conn, self.name)

    @cached_property
    def admin(self) -> Admin:
        """Counts, ages, states and single jobs; to pause, drain and remove."""
        from .admin import Admin

        return Admin(self._conn, self.name)

    @cached_property
    def events(self) -> Events:
        """What becomes of jobs, told as it happens."""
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
        """Put one job in; a known id changes nothing and is a duplicate. Safe to repeat.

        With a ``key``, such as ``invoice:42``, there is one job of that key at a time, and the answer says which one
        has it. The id may be left out then, and is minted: ``await queue.enqueue("…", key="invoice:42")``.

        Args:
            key: what the job is about. It is free again when its job is completed, dead or removed.
            ttl_ms: instead, it is taken for so many milliseconds, whatever becomes of the job: the first wins.
            debounce_ms: the last wins, and is due once no other came for so long: a job that waits is given the new
                payload. One that is worked on already ends as it began, and the new one is a job of its own.

        Raises:
            ServerRefused: it was not put in; ``code`` says why, as that of :class:`emq.Refused` does.
            MalformedArgument: there is no payload, or the key or a time cannot be; nothing was sent.
            NotSent, Uncertain: as their names say; send the same again, and under the same id where it matters that
                a job which was completed meanwhile is not done twice.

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
        """Put jobs in with one flush, each on its own; a burst sent again converges.

        It is never a transaction: a refused item costs its neighbours nothing, and nothing is undone.

        Args:
            pairs: (JOB id, payload), any number.
            keys: a natural key for each, in the same order; then each verdict comes with the id of the job that has
                the key.
            ttl_ms, debounce_ms: for all of them, as for :meth:`enqueue`.

        Returns:
            A verdict per pair, in input order: ``ENQUEUED``, ``DUPLICATE`` (the row exists, whatever its
            state) or ``Refused(code, message)``. An id that is no JOB id is ``refused:kind`` and never becomes
            a key; a payload that is no text or bytes is ``refused:payload``, one above 512 MiB ``refused:size``.

        Raises:
            EmptyPipeline: there are none.
            MalformedArgument: an item is no pair, or there is not a key for each; nothing was sent.
            NotSent: no byte left; send the same ids again.
            Uncertain: bytes left and not every reply came back; ``.verdicts`` has the known ones and ``None``
                elsewhere. Send the same ids again: those that landed answer ``DUPLICATE``.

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
        """Put one job in that is due at ``at_ms``, unix milliseconds or a datetime; a past time is due at once.

        ``ENQUEUED`` means that it is scheduled: it is claimed once :meth:`promote` found it due.

        Raises:
            ServerRefused: as for :meth:`enqueue`.
            MalformedArgument: nothing was sent.
            NotSent, Uncertain: as their names say; send the same again.

        Source: lua/schedule.lua
        """
        return await self._schedule(id, payload, "at", moment_ms(at_ms))

    async def enqueue_in(self, id: str, payload: str | bytes, delay_ms: int) -> Admission:
        """Put one job in that is due ``delay_ms`` milliseconds (0 or more) from now, by the server's clock.

        Raises and source: as for :meth:`enqueue_at`.
        """
        return await self._schedule(id, payload, "in", delay_ms)

    async def claim(self, *, lease_ms: int = 30_000) -> Claim | None:
        """Take the oldest waiting job for ``lease_ms`` milliseconds; ``None`` when there is none or in a pause.

        Members without a row are dropped on the way and counted in ``metrics:dropped``. A claim whose reply
        was lost is not repeated: its job returns when the lease lapses.

        Raises:
            MalformedArgument: ``lease_ms`` is out of range; nothing was sent.
            ServerRefused, NotSent, Uncertain: as their names say.

        Source: lua/claim.lua
        """
        claims = await self._claim("pending", 1, lease_ms)
        return claims[0] if claims else None

    async def claim_batch(self, size: int, *, lease_ms: int = 30_000) -> list[Claim]:
        """Take up to ``size`` of the oldest waiting jobs, oldest first; none in a pause.

        Args:
            size: how many at most; claimed by 200 on the wire, each slice under one lease deadline.
            lease_ms: milliseconds until the leases lapse.

        Raises:
            MalformedArgument: a number is out of range; nothing was sent.
            ServerRefused, NotSent: as their names say.
            Uncertain: the jobs of a lost reply return when their leases lapse.
            Once a slice was claimed, later trouble is not raised: what is in hand is returned.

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
        """What came of a job: what its handler returned as :class:`emq.Result`, empty where it did not.

        It waits until the job has ended, without asking again and again: the worker's event says when. The result is
        kept for as long as the id stays taken, ``remember_ms`` of whoever completes the job.

        Args:
            within_s: seconds to wait at most; by default there is no limit.

        Raises:
            Died: it is a dead letter; ``reason`` says why.
            Cancelled: it was cancelled.
            Gone: there is no such job: it was removed, or completed and is forgotten, or never was.
            TimeoutError: the time is over; ask again when you like.
            MalformedId, ServerRefused, NotSent, Uncertain: as their names say; repeating is safe.
        """
        async with asyncio.timeout(within_s):
            return await self._results.result(id)

    async def pending_size(self) -> int:
        """How many jobs wait in ``pending``, those in lanes not counted."""
        return int(await self._conn.command("ZCARD", self._keys.pending))

    async def counts(self) -> Counts:
        """How many jobs are in each state, lanes included, and what became of the others; as ``Admin.counts``.

        Raises:
            ServerRefused, NotSent, Uncertain: as their names say.

        Source: lua/counts.lua
        """
        return await self.admin.counts()


Jobs = Queue
"""``emq.Jobs(conn, "mail")`` is ``conn.queue("mail")``."""


Item = TypeVar("Item")
Taken = TypeVar("Taken", contravariant=True)


class Enqueues(Protocol[Taken]):
    """Whatever takes a burst: a queue takes (id, payload), its lanes (group, id, payload)."""

    async def enqueue_many(self, items: Sequence[Taken], /) -> list[Verdict]: ...


async def send_until_landed(
    queue: Enqueues[Item], items: Iterable[Item], *, within_s: float | None = None
) -> list[Verdict]:
    """Enqueue a burst, and what has no verdict that stands again, until the queue has said what became of each item.

    An item goes again while its outcome is unknown, while no server can be reached, and while the server is full,
    loading or failing over; longer pauses each time, 2 s at most. Cancelling it is safe: send the same items
    another time.

    Args:
        queue: a queue for (JOB id, payload), its lanes for (group, JOB id, payload).
        items: what its ``enqueue_many`` takes; keep them until this returns.
        within_s: seconds after which it gives up; by default it never does.

    Returns:
        A verdict for each item, in input order: ``ENQUEUED``, ``DUPLICATE``, which has landed as well, or a
        ``Refused`` that sending again would not cure.

    Raises:
        EmptyPipeline, MalformedArgument: as ``enqueue_many``; nothing was sent.
        Closed: the connector was closed; what was not sent never will be.
        NotSent: the time is over, and no byte has left in it.
        Uncertain: the time is over; ``.verdicts`` has ``None`` where the outcome is unknown, and a ``Refused`` that is
            ``transient`` where the server would not take an item.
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
    """Items on their way, and what is known of each."""

    def __init__(self, queue: Enqueues[Item], items: Sequence[Item]) -> None:
        self.items = items
        self.verdicts: list[Verdict | None] = [None] * len(items)
        self.trouble: Exception = NotSent("no server has answered")
        self._queue = queue
        self._left = False

    async def send(self) -> bool:
        """Send what is open; whether nothing is any more. ``trouble`` is why not."""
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
        """What to raise when there is no more time."""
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
