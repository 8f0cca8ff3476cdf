"""Enqueue jobs, singly or in batches. Each job gets a verdict, and enqueueing the same id again changes nothing."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import overload

from ..connection.resp import pack_text
from ..durations import Milliseconds, Span, as_ms, one_duration, remaining
from ..errors import EmptyPipeline, MalformedPayload, Uncertain
from ..ids import is_valid
from ..keys import keys_of
from ..results import Admission, KeyVerdict, Verdict
from ..scripts import script
from .admission import enqueue_keyed
from .base import QueueBase
from .batches import read_verdict
from .validation import (
    encode_payload,
    encode_payloads,
    item_shape_error,
    raise_if_refused,
    refuse_invalid_ids,
    to_unix_ms,
)


class Enqueueing(QueueBase):
    """The methods of :class:`emq.Queue` that add jobs."""

    @overload
    async def enqueue(self, id: str, payload: str | bytes) -> Admission: ...

    @overload
    async def enqueue(
        self,
        id: str,
        payload: str | bytes,
        *,
        key: str,
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> KeyVerdict: ...

    async def enqueue(
        self,
        id: str,
        payload: str | bytes,
        *,
        key: str | None = None,
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> Admission | KeyVerdict:
        """Enqueue one job.

        This is idempotent: enqueueing an existing id changes nothing and is reported as a duplicate.

        If you pass a ``key``, only one job can hold that key at a time, and the result includes that job's id.

        Args:
            key: a deduplication key. The key is released when its job is completed, dead-lettered, cancelled or
                removed.
            ttl_ms: throttle by key. The first job holds the key for this many milliseconds, even if the job ends
                sooner.
            debounce_ms: debounce by key. The new payload replaces that of the waiting job, which becomes due once
                this many milliseconds pass without another enqueue. If the job is already running, a new job starts
                after it ends. If the payload went to a waiting job, the id that you passed becomes an alias of that
                job for ``remember_ms`` milliseconds, which you can pass to ``result`` and ``admin.state``.

        Raises:
            ServerRefused: the job was refused; ``code`` is one of the :class:`emq.Refused` codes.
            MalformedArgument: an argument is invalid; nothing was sent.
            NotSent, Uncertain: the connection failed. Retry with the same id.

        Source: lua/enqueue.lua
        Source: lua/key_enqueue.lua, with a key
        """
        if key is None and ttl_ms is None and debounce_ms is None:
            return raise_if_refused(id, await enqueue_one(self, id, payload))
        verdicts = refuse_invalid_ids([id])
        (answer,) = await enqueue_keyed(self, [id], [payload], verdicts, [key], ttl_ms, debounce_ms)
        raise_if_refused(id, answer.verdict)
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
        """Enqueue a batch of jobs. This is idempotent, so it is safe to resend a batch.

        Each round trip carries up to 200 small jobs. The batch is not a transaction: a refused item does not affect the
        others.

        Args:
            pairs: any number of (JOB id, payload) pairs.
            keys: a deduplication key for each pair. Each verdict then comes with the id of the job that holds the key.
            ttl_ms, debounce_ms: as for :meth:`enqueue`; they apply to all pairs.

        Returns:
            A verdict per pair, in input order: ``ENQUEUED``, ``DUPLICATE`` (a job with this id exists, in any state) or
            ``Refused(code, message)``. The code is ``kind`` for an invalid id, ``payload`` for a payload that is
            neither text nor bytes, and ``size`` for a payload above 512 MiB or the server's limit.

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
            return await enqueue_keyed(self, ids, payloads, verdicts, keys, ttl_ms, debounce_ms)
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

    async def enqueue_in(
        self,
        id: str,
        payload: str | bytes,
        delay: Span | None = None,
        *,
        delay_ms: Milliseconds | None = None,
    ) -> Admission:
        """Schedule a job after ``delay`` or ``delay_ms``, by the server's clock. See :meth:`enqueue_at`."""
        delay_ms = one_duration(delay, delay_ms, "enqueue_in", "delay_ms")
        return await self._schedule(id, payload, "in", as_ms(remaining(delay_ms), "delay_ms"))


async def enqueue_one(queue: Enqueueing, id: str, payload: str | bytes) -> Verdict:
    """Enqueue one job without the bookkeeping of a batch, which would double the time that the call takes."""
    try:
        body = encode_payload(payload)
    except MalformedPayload:
        body = None
    if body is None or not is_valid(id, "JOB"):
        # The id or the payload is invalid. `enqueue_many` builds the refusal that explains why.
        return (await queue.enqueue_many([(id, payload)]))[0]
    k, lua_script = keys_of(queue.name), script("enqueue")
    frame = pack_text(("EVALSHA", lua_script.sha, "2", k.pending, k.base, id, body))
    try:
        (reply,) = await queue.conn.flush_frames(lua_script, k.base, (frame,))
    except Uncertain as error:
        raise Uncertain(error.cause, verdicts=[None], replies=[None]) from error
    return read_verdict(reply[0] if type(reply) is list else reply)
