"""Splits large batches into short script calls, and converts each reply to a verdict, settlement or claim."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from functools import partial
from itertools import accumulate
from typing import Literal, TypeAlias, TypeVar, cast

from ..connection.frames import Frames, LazySequence
from ..connection.resp import Call, Reply, ServerError, checked, is_error, pack_items
from ..connection.transport import Transport
from ..errors import EmqError, NotSent, Uncertain
from ..keys import Keyspace
from ..results import DUPLICATE, ENQUEUED, Claim, KeyVerdict, Refused, Settlement, Suspect, Verdict
from ..scripts import Script, script
from .validation import require_positive

T = TypeVar("T")

CHUNK = 100
"""The default number of items per script call. A call of this size blocks other clients for only 1 or 2 ms."""

MAX_CHUNK = 1_000
CHUNK_BYTES = 1 << 16
"""The maximum total payload size per script call, in bytes, so that one call does not block other clients for long. A
payload above this size is sent in a call of its own."""

MAX_UNANSWERED_CALLS = 2
"""The maximum number of calls in flight: the call that the server is running, and the next one."""

Progress: TypeAlias = Callable[[int], object]
"""Called after each step of a long operation, with the number of jobs handled so far."""

Send: TypeAlias = Callable[[Frames], Awaitable[list[Reply]]]


async def flush_each(
    conn: Transport,
    lua_script: Script,
    key: str,
    build_frame: Callable[[int], bytes],
    outcomes: list[T | None],
    read: Callable[[Reply], T],
    sizes: Sequence[int] = (),
) -> list[T]:
    """Call a script once for each ``None`` in ``outcomes``, and store ``read(reply)`` in its place.

    Args:
        key: any one of the queue's keys. It selects the server in a cluster.
        build_frame: encodes the call for an index. It runs while earlier calls are being sent, so it must not raise.
        sizes: the size of each call's payload, if it has one.

    Raises:
        NotSent: nothing was sent.
        Uncertain: some replies were lost; ``.verdicts`` has the known outcomes.
    """
    indexes = _unresolved_indexes(outcomes)
    frames = LazySequence(
        len(indexes),
        lambda position: build_frame(indexes[position]),
        sizes=[sizes[index] for index in indexes] if sizes else (),
    )
    return await _flush(partial(conn.flush_frames, lua_script, key), frames, indexes, outcomes, read)


async def flush_chunks(
    conn: Transport,
    lua_script: Script,
    keys: Sequence[str],
    columns: Sequence[Sequence[str] | Sequence[bytes]],
    outcomes: list[T | None],
    read: Callable[[Reply], T],
    max_items: int = CHUNK,
    payloads: Sequence[bytes] = (),
    leading_args: Sequence[int | str] = (),
) -> list[T]:
    """Like :func:`flush_each`, for a script that takes many items and returns a list with one reply per item.

    Args:
        keys: the KEYS of every call.
        columns: the items' arguments, as one sequence per argument, such as all the ids and then all the payloads. A
            sequence must be either all text or all bytes.
        max_items: the maximum number of items per call.
        payloads: the column that counts towards `CHUNK_BYTES`, if any.
        leading_args: arguments that precede the items in every call.
    """
    indexes = _unresolved_indexes(outcomes)
    if len(indexes) < len(outcomes):
        columns = [cast("Sequence[str]", [column[index] for index in indexes]) for column in columns]
        payloads = [payloads[index] for index in indexes] if payloads else ()
    chunks = list(_chunks(len(indexes), max_items, payloads))

    def build_frame(chunk_index: int) -> bytes:
        items = [column[chunks[chunk_index]] for column in columns]
        return pack_items(("EVALSHA", lua_script.sha), keys, leading_args, items)

    async def send_all(frames: Frames) -> list[Reply]:
        try:
            return _replies_per_item(await conn.flush_frames(lua_script, keys[0], frames), chunks)
        except Uncertain as error:
            error.replies = _replies_per_item(error.replies, chunks)
            raise

    # The connection uses `sizes` only to recognize large calls. A large payload is always alone in its chunk, so the
    # size of each chunk's first payload is enough for that.
    sizes = [len(payloads[chunk.start]) for chunk in chunks] if payloads else ()
    frames = LazySequence(len(chunks), build_frame, MAX_UNANSWERED_CALLS if max_items > 1 else None, sizes)
    return await _flush(send_all, frames, indexes, outcomes, read)


async def _flush(
    send: Send, frames: Frames, indexes: Sequence[int], outcomes: list[T | None], read: Callable[[Reply], T]
) -> list[T]:
    try:
        replies = await send(frames) if indexes else []
    except Uncertain as error:
        for index, reply in zip(indexes, error.replies, strict=True):
            outcomes[index] = None if reply is None else read(reply)
        raise Uncertain(error.cause, verdicts=outcomes, replies=error.replies) from error
    if len(indexes) == len(outcomes):
        return _read_all(replies, read)
    for index, reply in zip(indexes, replies, strict=True):
        outcomes[index] = read(reply)
    return cast("list[T]", outcomes)


def _read_all(replies: list[Reply], read: Callable[[Reply], T]) -> list[T]:
    """Convert each reply with ``read``. If all replies are equal, as is usual, convert the first and reuse it."""
    first_reply = replies[0]
    if type(first_reply) is int and replies.count(first_reply) == len(replies):
        return [read(first_reply)] * len(replies)
    return [read(reply) for reply in replies]


def _unresolved_indexes(outcomes: Sequence[object]) -> Sequence[int]:
    if outcomes.count(None) == len(outcomes):
        return range(len(outcomes))
    return [index for index, outcome in enumerate(outcomes) if outcome is None]


def _chunks(count: int, max_items: int, payloads: Sequence[bytes]) -> Iterator[slice]:
    start = 0
    while start < count:
        end = min(start + max_items, count)
        if payloads and sum(map(len, payloads[start:end])) > CHUNK_BYTES:
            sizes = accumulate(map(len, payloads[start:end]))
            end = start + max(1, sum(size <= CHUNK_BYTES for size in sizes))
        yield slice(start, end)
        start = end


def _replies_per_item(replies: Sequence[Reply], chunks: Sequence[slice]) -> list[Reply]:
    """Return one reply per item. If a whole call failed or got no reply, each of its items gets that error or None."""
    item_replies: list[Reply] = []
    for reply, chunk in zip(replies, chunks, strict=True):
        applies_to_all = reply is None or isinstance(reply, ServerError)
        item_replies += [reply] * (chunk.stop - chunk.start) if applies_to_all else reply
    return item_replies


_REFUSAL_CODES = {"EMQKIND": "kind", "EMQFLOW": "children"}


def read_verdict(reply: Reply) -> Verdict:
    """Convert the reply for one enqueued item."""
    if reply == 1:
        return ENQUEUED
    return read_refusal(reply) if isinstance(reply, ServerError) else DUPLICATE


def read_refusal(error: ServerError) -> Refused:
    """Convert the error for one item."""
    return Refused(_REFUSAL_CODES.get(error.code, error.code), error.message)


def read_key_verdict(reply: Reply) -> KeyVerdict:
    """Convert the reply for one item that was enqueued with a deduplication key."""
    if isinstance(reply, ServerError):
        return KeyVerdict(read_verdict(reply), "")
    verdict_reply, holder = reply
    return KeyVerdict(read_verdict(verdict_reply), holder.decode())


def read_settlement(reply: Reply) -> Settlement | Refused:
    """Convert the reply for one completed item."""
    if isinstance(reply, ServerError):
        return Settlement.STALE if reply.code == "EMQSTALE" else Refused(reply.code, reply.message)
    return Settlement.COMPLETED if reply == 1 else Settlement.GONE


Source: TypeAlias = Literal["pending", "lanes", "turn", "lanes+pending", "pending+lanes"]
"""The values of the ``source`` argument of lua/claim.lua, which says where jobs are claimed from."""

MAX_LANE_JOBS = 100
"""The maximum number of jobs that one claim call takes from lanes, except in `Lanes.claim_turn`. This limit is lower
than the limit for jobs without a lane, because claiming a job from a lane takes twice as much server time."""

CLAIM_SLICE: Mapping[Source, int] = {
    "pending": 200,
    "lanes": MAX_LANE_JOBS,
    "turn": 1_000,
    "lanes+pending": 200,
    "pending+lanes": 200,
}
"""The maximum number of jobs per claim call, by source, so that other clients wait a few milliseconds at most."""

# The claim script drops invalid entries, such as an id whose job data is missing. It stops after this many, and must
# then be called again.
_MAX_INVALID_ENTRIES = 1_000

# `tuple.__new__` builds a `Claim` in half the time that `Claim(...)` takes. This matters, because every job needs one.
_new_tuple = tuple.__new__


async def claim_from(
    conn: Transport,
    keys: Keyspace,
    source: Source,
    size: int,
    lease_ms: int,
    review: bool = False,
    max_bytes: int | None = None,
    vacates: bool = False,
    marks: bool = False,
    ranks: str = "",
    generation: str = "",
    fill_ms: int = 0,
) -> tuple[list[Claim], int | None]:
    """Claim up to ``size`` jobs. Return the claims and a time to wait.

    A large claim takes several script calls. If a call after the first fails, the jobs already claimed are returned.

    If the last call claimed nothing because of a rate limit or of ``fill_ms``, the time to wait is the milliseconds
    until that allows another job. Otherwise it is ``None``.

    Raises:
        MalformedArgument: a number is out of range; nothing was sent.
        ServerRefused, NotSent, Uncertain: the first call failed.
    """
    require_positive(size, "size")
    require_positive(lease_ms, "lease_ms")
    if max_bytes is not None:
        require_positive(max_bytes, "max_bytes")
    claims: list[Claim] = []
    wait_ms = None
    while len(claims) < size:
        slice_size = min(size - len(claims), CLAIM_SLICE[source])
        args = (lease_ms, slice_size, source, int(review), max_bytes or 0, int(vacates), int(marks), ranks)
        filling = (0 if claims else fill_ms, size)  # later slices take the rest of that batch
        try:
            new_claims, wait_ms = await _claim_slice(conn, keys, (*args, generation, *filling), lease_ms)
        except EmqError:
            if not claims:
                raise
            break
        claims += new_claims
        if len(new_claims) < min(slice_size, MAX_LANE_JOBS):
            break
        if max_bytes is not None and len(claims) < size:
            max_bytes -= sum(len(claim.payload) for claim in new_claims)
            if max_bytes <= 0:
                break
    return claims, wait_ms


async def _claim_slice(
    conn: Transport, keys: Keyspace, args: Sequence[int | str], lease_ms: int
) -> tuple[list[Claim], int | None]:
    """Run the claim script. Run it again if it claimed nothing because it reached its limit of invalid entries."""
    script_keys = (keys.pending, keys.ring, keys.active, keys.base)
    while True:
        # If the queue's cluster slot is being migrated, wait for at most a quarter of the lease. A caller measures the
        # lease from the moment before it sent the claim, so the wait counts against the lease. After a long wait, the
        # caller would treat the new leases as already expired.
        reply = await conn.run(script("claim"), script_keys, args, migration_timeout_s=lease_ms / 4_000)
        if isinstance(reply, list):
            if reply and type(reply[0]) is int:
                return [], reply[0]
            return _read_claims(reply), None
        if reply < _MAX_INVALID_ENTRIES:
            return [], None


def _read_claims(reply: Sequence[bytes]) -> list[Claim]:
    return [
        _new_tuple(Claim, (id, payload, 1, None, 0)) if terms == b"1" else _read_claim(id, payload, terms)
        for id, payload, terms in zip(map(bytes.decode, reply[::3]), reply[1::3], reply[2::3], strict=True)
    ]


def _read_claim(id: str, payload: bytes, terms: bytes) -> Claim:
    if terms.isdigit():
        return _new_tuple(Claim, (id, payload, int(terms), None, 0))
    token, group, uncounted_claims, *expiries = terms.split(b" ")
    fields = (id, payload, int(token), group.decode() or None, int(uncounted_claims or 0))
    if not expiries:
        return _new_tuple(Claim, fields)
    suspect = Suspect(*fields)
    suspect.strikes, suspect.excused = map(int, expiries[:2])
    suspect.may_have_run = expiries[2] == b"1"
    return suspect


EXTEND_SLICE = 350
"""The maximum number of leases per script call. Calls are sent one at a time, so other clients wait only briefly."""

NATIVE_EXTEND_SLICE = 1_000
"""The maximum number of leases per call of EMQ.EXTENDS, the native command that replaces the script on some servers."""

IdsAndTokens = tuple[Sequence[str], Sequence[str]]
"""Two parallel sequences: job ids and their fencing tokens."""


async def extend_all(conn: Transport, keys: Keyspace, held_jobs: IdsAndTokens, lease_ms: int) -> list[str]:
    """Extend leases to one deadline, and return the ids that were not extended, in input order.

    If several calls are needed, they all compute the deadline from a single reading of the server's clock.

    If a job's key has the wrong type, the server rejects the whole call. That job is reported as not extended, and the
    others are resent.

    Raises:
        ServerRefused, NotSent, Uncertain: the server returned an error, or the connection failed.
    """
    batch_size, count = EXTEND_SLICE, len(held_jobs[0])
    if count > batch_size and await conn.look_for_native():
        batch_size = NATIVE_EXTEND_SLICE
    slices = [_slice_pairs(held_jobs, start, start + batch_size) for start in range(0, count, batch_size)]
    lease = str(lease_ms) if len(slices) < 2 else await _shared_deadline(conn, keys, lease_ms)
    failed_ids: list[str] = []
    for pairs, reply in zip(slices, await _send_extensions(conn, keys, slices, lease), strict=True):
        if is_error(reply, "WRONGTYPE"):
            if len(slices) == 1:
                lease = await _shared_deadline(conn, keys, lease_ms)
            failed_ids += await _extend_valid_rows(conn, keys, pairs, lease, reply)
        else:
            failed_ids += _decode_ids(reply)
    return failed_ids


def _slice_pairs(pairs: IdsAndTokens, start: int, end: int) -> IdsAndTokens:
    ids, tokens = pairs
    return ids[start:end], tokens[start:end]


async def _shared_deadline(conn: Transport, keys: Keyspace, lease_ms: int) -> str:
    """Return a lease argument that includes the server's current time, so that every call gets the same deadline."""
    return f"{lease_ms}@{await conn.clock(keys.base)}"


async def _send_extensions(
    conn: Transport, keys: Keyspace, batches: Sequence[IdsAndTokens], lease: str
) -> list[Reply]:
    if not batches:
        return []
    calls: list[Call] = [((keys.active, keys.base), (lease,), pairs) for pairs in batches]
    return await conn.flush(script("extend_locks"), calls, unanswered=1)


async def _extend_valid_rows(
    conn: Transport, keys: Keyspace, pairs: IdsAndTokens, lease: str, refusal: ServerError
) -> list[str]:
    ids, _ = pairs
    try:
        rows = await conn.pipeline([("HGET", keys.job(id), "attempts") for id in ids])
        wrong_type_indexes = [index for index, row in enumerate(rows) if is_error(row, "WRONGTYPE")]
        if not wrong_type_indexes:
            # No job's key has the wrong type, so the error is about another key and must be raised.
            checked(refusal)
        ends = [*wrong_type_indexes, len(ids)]
        starts = [0, *(index + 1 for index in wrong_type_indexes)]
        valid_runs = [_slice_pairs(pairs, *run) for run in zip(starts, ends, strict=True)]
        replies = iter(await _send_extensions(conn, keys, [run for run in valid_runs if run[0]], lease))
    except NotSent as error:
        raise Uncertain(f"some leases may have been extended before this: {error}") from error
    failed_ids: list[str] = []
    for (run_ids, _), end in zip(valid_runs, ends, strict=True):
        failed_ids += _decode_ids(next(replies)) if run_ids else []
        failed_ids += ids[end : end + 1]
    return failed_ids


def _decode_ids(reply: Reply) -> list[str]:
    return [id.decode() for id in checked(reply)]
