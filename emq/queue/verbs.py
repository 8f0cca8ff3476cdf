"""Methods shared by queues and lanes: settle jobs, extend their leases, and requeue due or expired ones."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import compress
from typing import Any, Literal, TypeVar

from ..connection.connector import Connector
from ..connection.resp import Call, Reply, checked, pack_script
from ..digits import short_repr
from ..durations import Milliseconds
from ..errors import (
    EmptyPipeline,
    Gone,
    Locked,
    MalformedArgument,
    NotActive,
    ServerRefused,
    Stale,
    WrongState,
)
from ..ids import gate, is_valid, surely_valid
from ..keys import Keyspace
from ..limits import KEY_CHARS, require_length
from ..results import Admission, Claim, Held, KeyVerdict, Refused, Settlement, Verdict
from ..scripts import Script, script
from .batches import (
    CHUNK,
    MAX_CHUNK,
    Source,
    claim_from,
    extend_all,
    flush_chunks,
    flush_each,
    read_key_verdict,
    read_settlement,
    read_verdict,
)
from .dead_letter_log import log_failed_parents
from .validation import (
    NOT_A_GROUP,
    encode_payload,
    encode_payloads,
    non_negative_ms,
    positive_ms,
    raise_if_refused,
    refuse_invalid_ids,
    require_non_negative,
    require_positive,
)

T = TypeVar("T")

MOVE_SLICE = 500
"""The maximum number of jobs that one script call reaps or promotes."""

ERROR_LENGTH = 2_000
"""The maximum number of characters of an error message that are stored on a job."""

TRACEBACK_LENGTH = 4_000
"""The maximum number of characters that are stored from the end of a traceback."""

NOT_AN_ID = Refused("kind", "not a valid job id")


class QueueBase:
    """The base class of :class:`emq.Queue` and :class:`emq.Lanes`, which differ in where new jobs wait.

    Args:
        conn: an open connector.
        queue: the queue's name, 1 to 128 characters from ``A-Za-z0-9._-``. The name ``emq`` is reserved.
        chunk: items per script call, 100 by default and at most 1,000. It does not affect the results.
        remember_ms: how long the id of a completed job stays reserved, in milliseconds. The default is the connector's
            setting.
    """

    def __init__(
        self,
        conn: Connector,
        queue: str,
        *,
        chunk: int | None = None,
        remember_ms: Milliseconds | None = None,
    ) -> None:
        self._chunk = CHUNK if chunk is None else require_positive(chunk, "chunk")
        if self._chunk > MAX_CHUNK:
            raise MalformedArgument(f"chunk must be at most {MAX_CHUNK}, not {chunk}")
        self._conn = conn
        self._keys = Keyspace(queue)
        self._remember_ms = non_negative_ms(
            conn.remember_ms if remember_ms is None else remember_ms, "remember_ms"
        )

    def __repr__(self) -> str:
        return f"<{type(self).__name__} of {self.name} on {self.conn.address}>"

    @property
    def name(self) -> str:
        """The queue's name."""
        return self._keys.queue

    @property
    def conn(self) -> Connector:
        """The queue's connector."""
        return self._conn

    @property
    def remember_ms(self) -> int:
        """How long the id of a completed job stays reserved, in milliseconds."""
        return self._remember_ms

    @property
    def queue(self) -> str:
        """Alias of :attr:`name`."""
        return self.name

    async def complete(self, id: str, token: int, result: str | bytes = b"") -> None:
        """Complete a claimed job. The job leaves the queue, and its id stays reserved for ``remember_ms``.

        If the reply is lost, it is safe to retry. The second call raises :class:`Gone` if the first call succeeded.

        Args:
            result: a value for :meth:`emq.Queue.result` and for the job's parent, kept for ``remember_ms``.

        Raises:
            Gone: the job was completed or removed.
            Stale: ``token`` is out of date, or the job was already settled.
            MalformedId, MalformedPayload: an argument is invalid; nothing was sent.
            ServerRefused, NotSent, Uncertain: the server returned an error, or the connection failed.

        Source: lua/complete.lua
        """
        k = self._keys
        args = (self._remember_ms, gate(id), _with_result(_format_token(token), encode_payload(result)))
        with about(id):
            (settlement,) = await self._conn.run(script("complete"), (k.active, k.base), args)
            if checked(settlement) == 0:
                raise Gone(_GONE_MESSAGE)

    async def complete_many(
        self, held: Iterable[tuple[str, int] | Held], results: Mapping[str, str | bytes] | None = None
    ) -> list[Settlement | Refused]:
        """Complete several jobs in one round trip. A stale or missing job does not affect the others.

        Args:
            held: claims, or (job id, fencing token) pairs.
            results: maps job ids to their results, for the jobs that have one.

        Returns:
            For each job, in input order: ``COMPLETED``, ``GONE``, ``STALE``, or :class:`Refused` for an error.

        Raises:
            EmptyPipeline: ``held`` is empty.
            NotSent: nothing was sent.
            Uncertain: some replies were lost; ``.settlements`` contains ``None`` for the affected jobs. It is safe to
                retry the call.

        Source: lua/complete.lua
        """
        ids, tokens, outcomes = _split_held_jobs(held, "complete")
        keys, leading_args = (self._keys.active, self._keys.base), (self._remember_ms,)
        if not results:
            return await self._flush(
                "complete", keys, (ids, tokens), outcomes, read_settlement, leading_args=leading_args
            )
        words = [
            _with_result(token, encode_payload(results.get(id, b"")))
            for id, token in zip(ids, tokens, strict=True)
        ]
        return await self._flush(
            "complete", keys, (ids, words), outcomes, read_settlement, words, leading_args
        )

    async def retry(
        self,
        id: str,
        token: int,
        *,
        delay_ms: Milliseconds = 1_000,
        max_attempts: int = 20,
        error: str = "",
        traceback: str = "",
    ) -> Literal["scheduled", "dead"]:
        """Record a failed attempt: schedule the job again, or dead-letter it if it has no attempts left.

        Args:
            id: the job id.
            token: its fencing token.
            delay_ms: milliseconds until the retry is due, 0 or more.
            max_attempts: the number of attempts after which the job is dead-lettered. Delays do not count as attempts.
            error: the error message. Its first 2,000 characters are stored, and the failure is added to the job's
                history.
            traceback: the traceback of the failure. The last 4,000 characters are kept until the next failure.

        Raises:
            Gone, Stale, ServerRefused, MalformedId, NotSent, Uncertain: as for :meth:`complete`.
            MalformedArgument: a number is out of range; nothing was sent.

        Source: lua/retry.lua
        """
        delay_ms = non_negative_ms(delay_ms, "delay_ms")
        require_positive(max_attempts, "max_attempts")
        k = self._keys
        text = error[:ERROR_LENGTH].encode(errors="replace")
        trace = traceback[-TRACEBACK_LENGTH:].encode(errors="replace")
        args = (id, _format_token(token), delay_ms, max_attempts, text, trace)
        with about(id):
            reply = await self._conn.run(
                script("retry"), (k.active, k.schedule, k.dead, k.job(id), k.base), args
            )
            if reply == 0:
                raise Gone(_GONE_MESSAGE)
        if isinstance(reply, list):
            log_failed_parents(self.name, reply)
        return "scheduled" if reply == b"scheduled" else "dead"

    async def delay(self, id: str, token: int, *, delay_ms: Milliseconds) -> None:
        """Postpone a claimed job by ``delay_ms`` milliseconds (0 or more), without using up an attempt.

        The job's token becomes stale, and the job no longer counts against its lane's limit.

        Raises:
            Gone, Stale, ServerRefused, MalformedId, NotSent, Uncertain: as for :meth:`complete`.
            MalformedArgument: ``delay_ms`` is out of range; nothing was sent.

        Source: lua/delay.lua
        """
        delay_ms = non_negative_ms(delay_ms, "delay_ms")
        await self._delay(id, token, delay_ms, 1, "", b"")

    async def defer(
        self,
        id: str,
        token: int,
        *,
        delay_ms: Milliseconds,
        wait_ms: Milliseconds | None = None,
        reason: str = "",
    ) -> bool:
        """Like :meth:`delay`, for a job that has not started: its claim no longer counts against the rate limit.

        Args:
            wait_ms: how long the job may be deferred in total. Its delays then grow, up to five minutes each.
            reason: with ``wait_ms``, stored as the job's last error.

        Returns:
            False, with the job still claimed, if it has already waited for ``wait_ms``.

        Source: lua/delay.lua
        """
        patience = "" if wait_ms is None else non_negative_ms(wait_ms, "wait_ms")
        text = reason[:ERROR_LENGTH].encode(errors="replace")
        return await self._delay(id, token, non_negative_ms(delay_ms, "delay_ms"), 0, patience, text)

    async def vacate(self, held: Iterable[tuple[str, int, str]], *, after_ms: Milliseconds = 0) -> None:
        """Free the lane places of jobs that were cancelled or removed after a claim with ``vacates``.

        Args:
            held: (job id, fencing token, group) triples. A job that kept no place is ignored.
            after_ms: keep the places for this long instead, unless a later call frees them.

        Raises:
            ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.

        Source: lua/vacate.lua
        """
        after_ms = non_negative_ms(after_ms, "after_ms")
        places = [f"{id} {token} {group}" for id, token, group in held]
        keys = (self._keys.stopping, self._keys.base)
        for start in range(0, len(places), self._chunk):
            await self._conn.run(script("vacate"), keys, (after_ms, *places[start : start + self._chunk]))

    async def release_many(
        self, held: Iterable[tuple[str, int] | Held], *, started: bool = False
    ) -> list[Settlement | Refused]:
        """Return claimed jobs to their original places in the queue or their lanes, without using up an attempt.

        Each job's token is invalidated, so the caller can no longer settle or extend that job.

        Args:
            held: claims, or (job id, fencing token) pairs.
            started: whether work on the jobs has begun. If false, their claims no longer count against the rate limit.

        Returns:
            For each job, in input order: ``RELEASED``, ``GONE``, ``STALE``, or :class:`Refused` for a server error.

        Raises:
            EmptyPipeline, NotSent, Uncertain: as for :meth:`complete_many`. It is safe to retry the call.

        Source: lua/release.lua
        """
        ids, tokens, outcomes = _split_held_jobs(held, "release")
        keys, leading_args = (self._keys.active, self._keys.pending, self._keys.base), (int(bool(started)),)
        return await self._flush(
            "release", keys, (ids, tokens), outcomes, _read_release, leading_args=leading_args
        )

    async def mark_started(self, held: Iterable[tuple[str, int] | Held]) -> list[str]:
        """Record that jobs claimed with ``marks`` are about to run. Return the ids of those that are still held.

        Raises:
            EmptyPipeline, ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.

        Source: lua/start.lua
        """
        ids, tokens, _ = _split_held_jobs(held, "start")
        keys = (self._keys.active, self._keys.base)
        answers: list[int] = await self._flush("start", keys, (ids, tokens), [None] * len(ids), checked)
        return list(compress(ids, answers))

    async def isolate(self, id: str, token: int) -> None:
        """Record that a claimed job will run alone in its process, so that a lease expiry counts as a failure.

        Raises:
            Gone, Stale, NotActive, MalformedId, ServerRefused, NotSent, Uncertain: as for :meth:`extend_lock`.
                It is safe to retry the call.

        Source: lua/isolate.lua
        """
        k = self._keys
        with about(id):
            if (
                await self._conn.run(
                    script("isolate"), (k.active, k.job(id), k.base), (id, _format_token(token))
                )
                == 0
            ):
                raise Gone(_GONE_MESSAGE)

    async def extend_lock(self, id: str, token: int, lease_ms: Milliseconds) -> None:
        """Extend one job's lease to ``lease_ms`` milliseconds from now, by the server's clock.

        Raises:
            Gone: the job was completed or removed.
            Stale: ``token`` is out of date.
            NotActive: the job's expired lease was reaped, or the job is scheduled or dead.
            MalformedId, MalformedArgument: an argument is invalid; nothing was sent.
            ServerRefused, NotSent, Uncertain: the server returned an error, or the connection failed.

        Source: lua/extend_lock.lua, natively EMQ.EXTEND of native/emq.c
        """
        k = self._keys
        args = (id, _format_token(token), positive_ms(lease_ms, "lease_ms"))
        with about(id):
            if await self._conn.run(script("extend_lock"), (k.active, k.job(id)), args) == -1:
                raise Gone(_GONE_MESSAGE)

    async def extend_locks(self, held: Iterable[tuple[str, int] | Held], lease_ms: Milliseconds) -> list[str]:
        """Extend the leases of several jobs to one deadline, and return the ids that were not extended.

        Args:
            held: any number of claims, or (job id, fencing token) pairs. Each native call extends up to 1,000 leases,
                and each script call up to 350.
            lease_ms: the new deadline, in milliseconds from now; at least 1.

        Returns:
            The ids of jobs that are gone, stale or no longer active, in input order and including duplicates. A job
                whose key has the wrong type counts as gone.

        Raises:
            MalformedId, MalformedArgument: an argument is invalid; nothing was sent.
            ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.

        Source: lua/extend_locks.lua, natively EMQ.EXTENDS of native/emq.c
        """
        pairs = _id_token_pairs(held)
        ids, tokens = [id for id, _ in pairs], _format_tokens(pairs)
        if not surely_valid(ids):
            ids = list(map(gate, ids))
        return await extend_all(self._conn, self._keys, (ids, tokens), positive_ms(lease_ms, "lease_ms"))

    async def checkpoint(self, id: str, token: int, data: str | bytes, lease_ms: Milliseconds) -> None:
        """Store a job's checkpoint and extend its lease to ``lease_ms`` milliseconds from now, atomically.

        Args:
            data: the checkpoint, which the next attempt reads with :meth:`restore`. It replaces the previous
                checkpoint.

        Raises:
            Gone, Stale, NotActive, MalformedId, MalformedArgument, ServerRefused, NotSent, Uncertain: as for
                :meth:`extend_lock`. It is safe to retry the call.
            MalformedPayload: ``data`` is invalid; nothing was sent.

        Source: lua/checkpoint.lua
        """
        call = checkpoint_call(self._keys, id, token, data, lease_ms)
        (reply,) = await self._conn.flush(script("checkpoint"), [call])
        require_checkpoint(id, reply)

    async def restore(self, id: str) -> bytes | None:
        """Return a job's last checkpoint, or ``None`` if it has none or is gone.

        Raises:
            MalformedId, ServerRefused, NotSent, Uncertain: the id is invalid, or the call failed.
        """
        checkpoint: bytes | None = await self._conn.command("HGET", self._keys.job(id), "checkpoint")
        return checkpoint

    async def promote(self, limit: int = 100) -> int:
        """Move up to ``limit`` due jobs from the schedule to their lanes or to pending, and return the number moved.

        Raises:
            MalformedArgument: ``limit`` is invalid; nothing was sent.
            ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.

        Source: lua/promote.lua
        """
        moved_count, _ = await self.promote_and_look(limit)
        return moved_count

    async def promote_and_look(self, limit: int = 100) -> tuple[int, int | None]:
        """Like :meth:`promote`, but also return the milliseconds until the next job or repeat is due, or ``None``.

        The returned delay is at most one day. It is 0 if more than ``limit`` jobs are due, or if a repeat is due; see
        :meth:`emq.queue.repeats.Repeats.fire`.

        Source: lua/promote.lua
        """
        moved_count, next_due_ms = await self._move(script("promote"), self._keys.schedule, limit)
        return moved_count, next_due_ms if next_due_ms >= 0 else None

    async def reap(self, limit: int = 100) -> int:
        """Requeue up to ``limit`` jobs whose leases have expired, and return the number requeued.

        Each expiry is counted in the job's ``lapses`` field. A job's token stays valid until its next claim.

        Raises:
            MalformedArgument: ``limit`` is invalid; nothing was sent.
            ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.

        Source: lua/reap.lua
        """
        moved_count, _ = await self._move(script("reap"), self._keys.active, limit)
        return moved_count

    async def _flush(
        self,
        script_name: str,
        keys: Sequence[str],
        columns: Sequence[Sequence[str] | Sequence[bytes]],
        outcomes: list[T | None],
        read: Callable[[Reply], T],
        payloads: Sequence[bytes] = (),
        leading_args: Sequence[int] = (),
    ) -> list[T]:
        """Call :func:`flush_chunks` with this queue's chunk size."""
        lua_script, chunk = script(script_name), self._chunk
        return await flush_chunks(
            self._conn,
            lua_script,
            keys,
            columns,
            outcomes,
            read,
            max_items=chunk,
            payloads=payloads,
            leading_args=leading_args,
        )

    async def _delay(
        self, id: str, token: int, delay_ms: int, started: int, patience: int | str, reason: bytes
    ) -> bool:
        k = self._keys
        args = (id, _format_token(token), delay_ms, started, patience, reason)
        with about(id):
            reply: int = await self._conn.run(
                script("delay"), (k.active, k.schedule, k.job(id), k.base), args
            )
            if reply == 0:
                raise Gone(_GONE_MESSAGE)
        return reply == 1

    async def _claim(self, source: Source, size: int, lease_ms: Milliseconds) -> list[Claim]:
        claims, _ = await claim_from(self._conn, self._keys, source, size, positive_ms(lease_ms, "lease_ms"))
        return claims

    async def _schedule(self, id: str, payload: str | bytes, mode: str, ms: int, *group: str) -> Admission:
        """Schedule one job, which enters the lane of ``group``, if given, when it is due."""
        require_non_negative(ms, "a time or delay in ms")
        verdicts = refuse_invalid_ids([id])
        if not all(map(is_valid, group)):
            verdicts = [NOT_A_GROUP]
        (body,) = encode_payloads([payload], verdicts)
        k, lua_script = self._keys, script("schedule")

        def build_frame(_: int) -> bytes:
            return pack_script(
                lua_script.sha, (k.row + id, k.schedule, k.base), (id, body, *(group or ("",)), mode, ms)
            )

        (verdict,) = await flush_each(self._conn, lua_script, k.base, build_frame, verdicts, read_verdict)
        return raise_if_refused(id, verdict)

    async def _enqueue_keyed(
        self,
        ids: Sequence[str],
        payloads: Sequence[object],
        verdicts: list[Verdict | None],
        keys: Sequence[str | None] | None,
        ttl_ms: Milliseconds | None,
        debounce_ms: Milliseconds | None,
        groups: Sequence[str] = (),
    ) -> list[KeyVerdict]:
        """Enqueue jobs with deduplication keys in one round trip, skipping those already refused in ``verdicts``."""
        if keys is None or isinstance(keys, str) or len(keys) != len(ids):
            raise MalformedArgument(
                f"keys must have one string for each of the {len(ids)} jobs, not {keys!r:.60}"
            )
        for key in keys:
            if not key or not isinstance(key, str):
                raise MalformedArgument(f"a key must be a non-empty string, not {key!r:.40}")
            require_length(key, KEY_CHARS, "a natural key")
        if ttl_ms is not None and debounce_ms is not None:
            raise MalformedArgument(
                "ttl_ms and debounce_ms cannot be combined: ttl_ms keeps the first job, and debounce_ms the last"
            )
        ttl = 0 if ttl_ms is None else positive_ms(ttl_ms, "ttl_ms")
        debounce = "" if debounce_ms is None else non_negative_ms(debounce_ms, "debounce_ms")
        bodies, names = encode_payloads(payloads, verdicts), list(map(encode_payload, keys))
        k, lua_script, lanes = self._keys, script("key_enqueue"), groups or [""] * len(ids)

        def build_frame(index: int) -> bytes:
            args = (ids[index], bodies[index], names[index], ttl, debounce, self._remember_ms, lanes[index])
            return pack_script(lua_script.sha, (k.row + ids[index], k.pending, k.schedule, k.base), args)

        answers = [None if verdict is None else KeyVerdict(verdict, "") for verdict in verdicts]
        return await flush_each(self._conn, lua_script, k.base, build_frame, answers, read_key_verdict)

    async def _move(self, lua_script: Script, source: str, limit: int) -> tuple[int, int]:
        """Run the reap or promote script until ``limit`` jobs are handled or none are left.

        Return the number of jobs moved, and the milliseconds until the next due job (-1 if the script reports none).
        """
        remaining, total, next_due_ms = require_positive(limit, "limit"), 0, -1
        while remaining > 0:
            slice_size = min(remaining, MOVE_SLICE)
            moved_count, dropped_count, *rest = await self._conn.run(
                lua_script, (source, self._keys.pending, self._keys.base), (slice_size,)
            )
            total += moved_count
            remaining -= moved_count + dropped_count
            next_due_ms = rest[0] if rest else -1
            if moved_count + dropped_count < slice_size:
                break
        return total, next_due_ms


_GONE_MESSAGE = "there is no such job: it was completed or removed"


@contextlib.contextmanager
def about(id: str) -> Iterator[None]:
    """Prepend the job's id to the message of any job-related error that the block raises."""
    try:
        yield
    except (Gone, Stale, NotActive, WrongState, Locked) as error:
        raise type(error)(f"{id}: {error}") from None
    except ServerRefused as error:
        if error.code.startswith("EMQ"):
            raise type(error)(error.code, f"{id}: {error.message}") from None
        raise


def checkpoint_call(keys: Keyspace, id: str, token: int, data: str | bytes, lease_ms: Milliseconds) -> Call:
    """Return the keys and arguments of lua/checkpoint.lua."""
    args = (id, _format_token(token), positive_ms(lease_ms, "lease_ms"), encode_payload(data))
    return (keys.active, keys.job(id), keys.base), args


def require_checkpoint(id: str, reply: Reply) -> None:
    """Raise the error, if any, in a reply of lua/checkpoint.lua."""
    with about(id):
        if checked(reply) == 0:
            raise Gone(_GONE_MESSAGE)


def _split_held_jobs(
    held_jobs: Iterable[tuple[str, int] | Held], action: str
) -> tuple[list[str], list[str], list[Settlement | Refused | None]]:
    """Split held jobs into ids, tokens and initial outcomes: a refusal for a malformed id, otherwise ``None``."""
    pairs = _id_token_pairs(held_jobs)
    if not pairs:
        raise EmptyPipeline(f"there is nothing to {action}")
    ids = [id for id, _ in pairs]
    if surely_valid(ids):
        return ids, _format_tokens(pairs), [None] * len(pairs)
    outcomes: list[Settlement | Refused | None] = [None if is_valid(id) else NOT_AN_ID for id in ids]
    tokens = [
        "" if refusal else _format_token(token) for (_, token), refusal in zip(pairs, outcomes, strict=True)
    ]
    return ids, tokens, outcomes


def _read_release(reply: Reply) -> Settlement | Refused:
    return Settlement.RELEASED if reply == 1 else read_settlement(reply)


def _id_token_pairs(held_jobs: Iterable[tuple[str, int] | Held]) -> list[tuple[str, int]]:
    return [item if type(item) is tuple else _id_token_pair(item) for item in held_jobs]


def _id_token_pair(job: Any) -> tuple[str, int]:
    try:
        return (job.id, job.token) if hasattr(job, "token") else tuple(job)
    except TypeError as error:
        raise MalformedArgument(
            f"each item must be a claim or a (job id, fencing token) pair, not {job!r:.80}"
        ) from error


def _with_result(token: str, result: bytes) -> bytes:
    """Return the token, followed by a space and the result if there is one."""
    return b"%b %b" % (token.encode(), result) if result else token.encode()


def _format_tokens(pairs: Sequence[tuple[str, int]]) -> list[str]:
    return [f"{token}" if type(token) is int else _format_token(token) for _, token in pairs]


def _format_token(token: int) -> str:
    if type(token) is not int:
        raise MalformedArgument(
            f"a fencing token must be the integer that the claim returned, not {short_repr(token)}"
        )
    return str(token)
