"""Large bursts: ids are validated in bulk, and later commands are packed while the server runs earlier ones."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Iterable
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

import emq
from emq.connection.frames import LazySequence, chunk_frames
from emq.connection.resp import pack
from emq.connection.wire import Wire
from emq.ids import encode, is_valid, surely_valid
from emq.queue.batches import EXTEND_SLICE
from emq.scripts import script

GROUP = emq.group("PLR", 5_000_000_101)
LATE = "JOBAzL8n0Y58m7"  # valid, with the largest possible timestamp

jobs = st.integers(0, 2**63 - 1).map(lambda number: encode("JOB", number))
corrupt_ids = st.one_of(
    st.text(max_size=30),
    st.tuples(jobs, st.integers(0, 13), st.text(max_size=2)).map(
        lambda t: t[0][: t[1]] + t[2] + t[0][t[1] + 1 :]
    ),
    st.sampled_from(
        [None, 7, b"JOB0KHTOWnGLuA", "USR0KHTOWnGLuA", "JOB0KHTOWnGLu\n", "JOBAzL8n0Y58m8", LATE]
    ),
)


@pytest.mark.thorough
@pytest.mark.slow
@given(st.lists(jobs | corrupt_ids, max_size=8))
def test_surely_valid_implies_that_each_id_is_valid(ids: list[object]) -> None:
    if surely_valid(ids, "JOB"):  # type: ignore[arg-type]
        assert all(is_valid(id, "JOB") for id in ids)
    if surely_valid(ids):  # type: ignore[arg-type]
        assert all(is_valid(id) for id in ids)


def test_surely_valid_accepts_minted_ids_and_rejects_a_list_with_one_invalid_id() -> None:
    ids = [emq.mint("JOB") for _ in range(2_500)]
    assert surely_valid(ids, "JOB")
    assert surely_valid([*ids, GROUP])
    assert not surely_valid([*ids, GROUP], "JOB")
    assert not surely_valid([*ids, LATE], "JOB")


@pytest.mark.parametrize(
    "halves", [("JOB0KHTOWnGLu", "A\nJOB0KHTOWnGLuA"), ("JOB0KHTOWnGLuA\nJOB0KHTOWnGLuA",)]
)
def test_surely_valid_rejects_ids_that_are_valid_only_when_joined(halves: tuple[str, ...]) -> None:
    assert not surely_valid(halves, "JOB")


@pytest.mark.parametrize("count", [0, 1, 124, 125, 126, 5_000])
def test_in_parts_preserves_frame_order_and_yields_a_small_part_first(count: int) -> None:
    frames = LazySequence(count, lambda index: b"%d," % index)

    parts = list(chunk_frames(frames))

    assert b"".join(parts) == b"".join(b"%d," % index for index in range(count))
    assert not parts or parts[0].count(b",") <= 125
    assert len(frames) == count


def test_on_demand_sequence_supports_indexing_slicing_and_bounds_checks() -> None:
    made = LazySequence(3, lambda index: index)

    assert (list(made), made[-1], made[1:]) == ([0, 1, 2], 2, [1, 2])
    with pytest.raises(IndexError):
        made[3]


async def test_later_parts_are_packed_after_earlier_ones_are_written(valkey_url: str) -> None:
    # Each part records how many bytes had been sent when it was packed.
    async with await emq.connect(valkey_url) as conn:
        server = await conn._topology.server(0)
        wire = await server.take()
        left: list[int] = []

        def parts():
            for _ in range(3):
                left.append(wire._bytes_accepted())
                yield b"PING\r\n" * 1_000

        replies = await wire.exchange(parts(), 3_000, 5.0)
        await server.give_back(wire)

    assert replies == [b"PONG"] * 3_000
    assert [later - left[0] for later in left] == [0, 6_000, 12_000]


class RecordingTransport:
    """A transport that records the number of unanswered commands at each write."""

    def __init__(self, wire: Wire) -> None:
        self.wire, self.under, self.ahead = wire, wire._transport, list[int]()

    def write(self, data: bytes) -> None:
        self.ahead.append(len(self.wire._recipients))
        self.under.write(data)

    def __getattr__(self, name: str) -> object:
        return getattr(self.under, name)


@pytest.mark.parametrize("unanswered", [1, 2, 5, 50])
async def test_exchange_respects_the_limit_on_unanswered_commands(valkey_url: str, unanswered: int) -> None:
    async with await emq.connect(valkey_url) as conn:
        server = await conn._topology.server(0)
        wire = await server.take()
        wire._transport = watched = RecordingTransport(wire)
        frames = LazySequence(20, lambda index: pack(("ECHO", index)), unanswered)

        replies = await wire.exchange(chunk_frames(frames), 20, 5.0, unanswered)
        wire._transport = watched.under
        await server.give_back(wire)

    assert replies == [b"%d" % index for index in range(20)]
    assert len(watched.ahead) == 20
    assert max(watched.ahead) == min(unanswered, 20)


@pytest.mark.slow
async def test_batch_methods_limit_their_unanswered_script_calls(
    valkey_url: str, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with await emq.connect(valkey_url, wire=4) as conn:
        jobs, lanes = emq.Queue(conn, queue), emq.Lanes(conn, queue)
        burst = [(id, b"x") for id in emq.mint_many("JOB", 3_000)]
        for name in ("enqueue", "lane_enqueue", "extend_locks", "complete", "claim"):
            await conn.command("SCRIPT", "LOAD", script(name).text)
        exchanges: list[tuple[int, int | None]] = []
        exchange = Wire.exchange

        async def recording_exchange(
            wire: Wire, parts: Iterable[bytes], expected: int, *more: Any
        ) -> list[Any]:
            exchanges.append((expected, more[1]))
            return await exchange(wire, parts, expected, *more)

        monkeypatch.setattr(Wire, "exchange", recording_exchange)

        await jobs.enqueue_many(burst)
        held = [(claim.id, claim.token) for claim in await jobs.claim_batch(3_000)]
        assert await jobs.extend_locks(held, 60_000) == []
        assert set(await jobs.complete_many(held)) == {emq.Settlement.COMPLETED}
        await lanes.enqueue_many([(GROUP, id, body) for id, body in burst])
        for chunk in (2, 1):
            await emq.Queue(conn, queue, chunk=chunk).enqueue_many(burst[:6])

    # At most two calls are unanswered at a time, or one if the calls are slow. Calls of one item have no limit.
    assert [limit for expected, limit in exchanges if expected > 2] == [2, 1, 2, 2, 2, None]
    assert [expected for expected, limit in exchanges if limit == 1] == [-(-3_000 // EXTEND_SLICE)]


@pytest.mark.slow
async def test_burst_with_one_large_and_many_small_payloads_arrives_intact(
    valkey_url: str, queue: str
) -> None:
    async with await emq.connect(valkey_url) as conn:
        jobs = emq.Queue(conn, queue)
        payloads = [b"z" * (3 << 20), *(b"%d" % n for n in range(3_000))]

        assert set(await jobs.enqueue_many([(emq.mint("JOB"), payload) for payload in payloads])) == {
            emq.ENQUEUED
        }
        assert [claim.payload for claim in await jobs.claim_batch(4_000)] == payloads


async def test_error_while_packing_closes_the_connection_and_the_next_one_works(valkey_url: str) -> None:
    async with await emq.connect(valkey_url) as conn:
        server = await conn._topology.server(0)
        wire = await server.take()

        with pytest.raises(ZeroDivisionError):
            await wire.exchange((b"PING\r\n" * (1 // n) for n in (1, 1, 0)), 3, 5.0)

        assert wire.dead
        await server.give_back(wire)
        assert await conn.command("PING", "again") == b"again"


async def test_concurrent_bursts_get_their_own_verdicts(valkey_url: str, queue: str) -> None:
    async with await emq.connect(valkey_url) as conn:
        lanes = emq.Lanes(conn, queue)
        known = [emq.mint("JOB") for _ in range(500)]
        await lanes.enqueue_many([(GROUP, id, b"") for id in known])
        mixed = [
            list(itertools.chain.from_iterable((id, emq.mint("JOB"), "no id") for id in known[at::4]))
            for at in range(4)
        ]

        found = await asyncio.gather(
            *(lanes.enqueue_many([(GROUP, id, b"") for id in burst]) for burst in mixed)
        )

        for burst in found:
            assert [str(verdict) for verdict in burst] == ["duplicate", "enqueued", "refused:kind"] * 125
