"""Completed ids stay reserved for a while, so resending a burst is idempotent however fast the workers are."""

from __future__ import annotations

import operator

import pytest

import emq
from emq.keys import Keyspace
from emq.queue.views import State
from tests.emq.core.makers import as_strings, pairs
from tests.emq.lanes.consistency import A
from tests.emq.lanes.consistency import pairs as fields_of
from tests.support.waiting import until

HOUR_MS = 3_600_000


async def _complete_pending(jobs: emq.Queue | emq.Lanes, count: int) -> list[str]:
    """Claim and complete up to ``count`` jobs, and return their ids."""
    claims = await jobs.claim_batch(count, lease_ms=60_000)
    done = await jobs.complete_many([(claim.id, claim.token) for claim in claims])
    assert set(done) == {emq.Settlement.COMPLETED}
    return [claim.id for claim in claims]


@pytest.mark.core
@pytest.mark.parametrize("chunk", [1, 200])
async def test_resending_a_completed_burst_returns_duplicates(
    conn: emq.Connector, queue: str, chunk: int
) -> None:
    jobs, burst = emq.Queue(conn, queue, chunk=chunk), pairs(30)
    assert as_strings(await jobs.enqueue_many(burst)) == ["enqueued"] * 30
    assert await _complete_pending(jobs, 30) == [id for id, _ in burst]

    assert as_strings(await jobs.enqueue_many(burst)) == ["duplicate"] * 30

    assert await jobs.claim() is None


@pytest.mark.core
async def test_completed_ids_are_duplicates_for_lane_and_scheduled_enqueues_too(
    conn: emq.Connector, queue: str
) -> None:
    lanes, jobs = emq.Lanes(conn, queue), emq.Queue(conn, queue)
    burst = [(A, id, payload) for id, payload in pairs(3)]
    await lanes.enqueue_many(burst)
    first, *_ = await _complete_pending(lanes, 3)

    assert as_strings(await lanes.enqueue_many(burst)) == ["duplicate"] * 3
    assert await jobs.enqueue(first, b"") is emq.DUPLICATE
    assert await jobs.enqueue_in(first, b"", delay_ms=5) is emq.DUPLICATE


async def test_completed_row_holds_only_its_state_and_expires(conn: emq.Connector, queue: str) -> None:
    # Complete one job alone and two in a batch.
    jobs, keys = emq.Queue(conn, queue, remember_ms=HOUR_MS), Keyspace(queue)
    ids = []
    for count in (1, 2):
        await jobs.enqueue_many(pairs(count))
        ids += await _complete_pending(jobs, count)

    for id in ids:
        assert fields_of(await conn.command("HGETALL", keys.job(id))) == {"state": b"completed"}
        assert HOUR_MS - 60_000 < await conn.command("PTTL", keys.job(id)) <= HOUR_MS

    # The id is free once its record has expired.
    await conn.command("PEXPIRE", keys.job(ids[0]), 1)
    await until(lambda: conn.command("EXISTS", keys.job(ids[0])), holds=operator.not_)
    assert await jobs.enqueue(ids[0], b"") is emq.ENQUEUED


async def test_completed_id_can_be_reused_at_once_if_remember_ms_is_zero(
    conn: emq.Connector, queue: str
) -> None:
    jobs, burst = emq.Queue(conn, queue, remember_ms=0), pairs(2)
    await jobs.enqueue_many(burst)
    await _complete_pending(jobs, 2)

    assert as_strings(await jobs.enqueue_many(burst)) == ["enqueued"] * 2


async def test_lease_and_admin_methods_treat_a_completed_job_as_gone(conn: emq.Connector, queue: str) -> None:
    jobs, admin = emq.Queue(conn, queue), conn.queue(queue).admin
    await jobs.enqueue_many(pairs(1))
    (id,) = await _complete_pending(jobs, 1)

    for held in (
        jobs.complete(id, 1),
        jobs.retry(id, 1),
        jobs.delay(id, 1, delay_ms=0),
        jobs.extend_lock(id, 1, 60_000),
        admin.update_data(id, b""),
        admin.update_progress(id, "half"),
    ):
        with pytest.raises(emq.Gone):
            await held
    assert await jobs.extend_locks([(id, 1)], 60_000) == [id]
    assert await jobs.complete_many([(id, 1)]) == [emq.Settlement.GONE]
    assert await admin.state(id) is State.COMPLETED

    # Removing the record frees the id.
    await admin.remove(id)
    assert await jobs.enqueue(id, b"") is emq.ENQUEUED


async def test_enqueue_overwrites_leftover_fields_of_a_partial_row(conn: emq.Connector, queue: str) -> None:
    jobs, keys, burst = emq.Queue(conn, queue), Keyspace(queue), pairs(2)
    for id, _ in burst:
        await conn.command("HSET", keys.job(id), "progress", "90", "group", A)

    assert as_strings(await jobs.enqueue_many(burst)) == ["enqueued"] * 2

    row = fields_of(await conn.command("HGETALL", keys.job(burst[0][0])))
    assert row == {"state": b"pending", "attempts": b"0", "payload": b"x"}
