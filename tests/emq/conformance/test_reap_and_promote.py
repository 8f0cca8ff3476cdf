"""Reap and promote move due jobs to pending once, in bounded steps, and drop ids without a row."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq.scripts import script
from tests.emq.core.makers import Maker, ids
from tests.emq.lanes.consistency import A, find_inconsistencies
from tests.support.waiting import until


async def test_reap_requeues_an_expired_lease_counts_it_and_wakes_a_worker(
    jobs: emq.Queue, make: Maker
) -> None:
    claim, held = await make.lapsed(), await make.active()
    await make.clear_wake_tokens()

    assert await jobs.reap() == 1

    assert await make.members(make.keys.pending) == [claim.id]
    assert await make.members(make.keys.active) == [held.id]
    assert await make.field(claim.id, "state") == b"pending"
    assert await make.field(claim.id, "lapses") == b"1"
    assert await make.field(claim.id, "stalled") is None  # EchoMQ dead-letters jobs by this counter
    assert await make.field(claim.id, "attempts") == b"1"
    assert await make.wakes() == 1
    assert await jobs.reap() == 0


async def test_reap_counts_every_expired_lease(jobs: emq.Queue, make: Maker) -> None:
    claim = await make.reaped()
    await jobs.claim()
    await make.expire_lease(claim.id)
    await jobs.reap()

    assert await make.field(claim.id, "lapses") == b"2"


async def test_lease_expires_by_the_server_clock(jobs: emq.Queue, make: Maker) -> None:
    claim = await make.active(lease_ms=1)

    await until(jobs.reap)

    assert await make.members(make.keys.pending) == [claim.id]


@pytest.mark.slow
@pytest.mark.parametrize(("limit", "moved"), [(1, 1), (7, 7), (700, 700), (5_000, 1_100)])
async def test_reap_respects_its_limit(jobs: emq.Queue, make: Maker, limit: int, moved: int) -> None:
    many = ids(1_100)
    await jobs.enqueue_many([(id, b"") for id in many])
    await jobs.claim_batch(1_100)
    await make.conn.command("ZADD", make.keys.active, *(word for id in many for word in ("1", id)))

    assert await jobs.reap(limit) == moved

    assert await jobs.pending_size() == moved


async def test_scheduled_jobs_are_promoted_when_due_and_not_before(jobs: emq.Queue, make: Maker) -> None:
    due, later = ids(2)
    await jobs.enqueue_at(due, b"x", 1)
    await jobs.enqueue_in(later, b"x", delay_ms=60_000)

    assert await jobs.promote() == 1

    assert await make.members(make.keys.pending) == [due]
    assert await make.field(due, "state") == b"pending"
    assert await make.wakes() == 1
    assert await jobs.claim() == emq.Claim(due, b"x", 1)
    assert await jobs.promote() == 0


@pytest.mark.slow
async def test_thousands_of_jobs_are_promoted_in_chunks(jobs: emq.Queue, make: Maker) -> None:
    many = ids(1_100)
    for id in many[:3]:
        await jobs.enqueue_at(id, b"x", 1)
    await jobs.enqueue_many([(id, b"") for id in many[3:]])
    await make.conn.command("DEL", make.keys.pending)
    await make.conn.command("ZADD", make.keys.schedule, *(word for id in many for word in ("1", id)))

    assert await jobs.promote(2_000) == 1_100
    assert [claim.id for claim in await jobs.claim_batch(2_000)] == many


@pytest.mark.parametrize("verb", ["reap", "promote"])
async def test_reap_and_promote_drop_and_count_ids_without_a_row(
    jobs: emq.Queue, make: Maker, verb: str
) -> None:
    source = make.keys.active if verb == "reap" else make.keys.schedule
    claim = await make.lapsed() if verb == "reap" else await make.scheduled()
    for member in (ids(1)[0], "garbage", "", claim.id):
        await make.conn.command("ZADD", source, 1, member)

    assert await getattr(jobs, verb)() == 1

    assert await make.members(make.keys.pending) == [claim.id]
    assert await make.members(source) == []
    assert (await jobs.counts()).dropped == 3
    assert len(await make.conn.command("KEYS", make.keys.base + "job:*")) == 1


@pytest.mark.parametrize("state", ["scheduled", "dead", "reaped"])
async def test_reap_ignores_a_settled_job_that_another_client_put_back_into_active(
    jobs: emq.Queue, make: Maker, state: str
) -> None:
    # An EchoMQ worker can extend a job's lease after the job was settled or reaped.
    claim: emq.Claim = await getattr(make, state)()
    counts = await jobs.counts()
    stalled = await make.field(claim.id, "lapses")
    await make.expire_lease(claim.id)

    assert await jobs.reap() == 0

    assert await jobs.counts() == counts
    assert await make.field(claim.id, "lapses") == stalled


async def test_reap_requeues_a_job_whose_row_says_pending_but_which_is_only_in_active(
    lanes: emq.Lanes, make: Maker
) -> None:
    await lanes.enqueue(A, emq.mint("JOB"), b"")
    for claim in (await make.active(), await lanes.claim()):
        await make.conn.command("HSET", make.keys.job(claim.id), "state", "pending")
        await make.expire_lease(claim.id)

    assert await lanes.reap() == 2

    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_reap_scripts_take_a_limit_of_up_to_1000_and_report_what_they_did(make: Maker) -> None:
    k = make.keys

    async def reap(limit: int) -> list[int]:
        return await make.conn.run(script("reap"), (k.active, k.pending, k.base), (limit,))

    async def reap_lane(limit: int) -> list[int]:
        return await make.conn.run(script("lane_reap"), (k.active, k.lane(A), k.base), (A, 0, limit))

    assert await reap(1_000) == [0, 0]
    for id in ((await make.active()).id, (await make.lane_active(A)).id, *ids(2)):
        await make.expire_lease(id)

    for call in (reap, reap_lane):
        with pytest.raises(emq.ServerRefused) as refused:
            await call(1_001)
        assert refused.value.code == "EMQARG"
    assert await reap_lane(1_000) == [1, 4]  # moved, examined
    assert await reap(1_000) == [1, 2]  # moved, dropped


@pytest.mark.parametrize("verb", ["reap", "promote"])
async def test_pending_key_of_the_wrong_type_is_refused_before_a_job_is_moved(
    jobs: emq.Queue, make: Maker, verb: str
) -> None:
    source = make.keys.active if verb == "reap" else make.keys.schedule
    claim = await make.lapsed() if verb == "reap" else await make.scheduled()
    await make.conn.command("ZADD", source, 1, claim.id)
    await make.conn.command("DEL", make.keys.pending)
    await make.conn.command("SET", make.keys.pending, "x")

    with pytest.raises(emq.ServerRefused) as refused:
        await getattr(jobs, verb)()

    assert refused.value.code == "WRONGTYPE"
    assert await make.members(source) == [claim.id]


async def test_concurrent_reapers_move_each_job_once(jobs: emq.Queue, make: Maker) -> None:
    many = ids(400)
    await jobs.enqueue_many([(id, b"") for id in many])
    await jobs.claim_batch(400)
    await make.conn.command("ZADD", make.keys.active, *(word for id in many for word in ("1", id)))

    moved = await asyncio.gather(*(jobs.reap(400) for _ in range(3)))

    assert sum(moved) == 400
    assert {await make.field(id, "lapses") for id in many[::40]} == {b"1"}


async def test_promote_reports_when_the_next_job_is_due(jobs: emq.Queue, make: Maker) -> None:
    assert await jobs.promote_and_look() == (0, None)

    await jobs.enqueue_in(emq.mint("JOB"), b"", delay_ms=3_600_000)
    moved, left_ms = await jobs.promote_and_look()
    assert moved == 0
    assert left_ms is not None
    assert 3_500_000 < left_ms <= 3_600_000

    many = emq.mint_many("JOB", 3)
    for id in many:
        await jobs.enqueue_at(id, b"", 1)
    assert await jobs.promote_and_look(2) == (2, 0)
    await jobs.enqueue_at(emq.mint("JOB"), b"", 10**14)
    assert (await jobs.promote_and_look(2))[0] == 1


async def test_promote_caps_the_reported_wait_at_one_day(jobs: emq.Queue) -> None:
    await jobs.enqueue_at(emq.mint("JOB"), b"", 10**14)

    assert await jobs.promote_and_look() == (0, 86_400_000)


async def test_scheduling_wakes_a_worker_only_if_the_job_is_the_next_one_due(
    conn: emq.Connector, queue: str, jobs: emq.Queue, make: Maker
) -> None:
    lanes, group = emq.Lanes(conn, queue), emq.group("PLR", 1)
    one, two = await make.active(), await make.active()
    steps = [
        lambda ms: jobs.enqueue_in(emq.mint("JOB"), b"", delay_ms=ms),
        lambda ms: lanes.enqueue_in(group, emq.mint("JOB"), b"", delay_ms=ms),
        lambda ms: jobs.retry(one.id, one.token, delay_ms=ms),
        lambda ms: jobs.delay(two.id, two.token, delay_ms=ms),
    ]
    for ahead, schedule in enumerate(steps):
        await make.clear_wake_tokens()

        if ahead < 2:
            await jobs.enqueue_in(emq.mint("JOB"), b"", delay_ms=900_000 - 10_000 * ahead)
            await make.clear_wake_tokens()
            await schedule(950_000)
            assert await make.wakes() == 0

        await schedule(800_000 - 10_000 * ahead)
        assert await make.wakes() == 1
