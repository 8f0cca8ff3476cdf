"""Claiming from pending: order, fencing tokens, leases, pauses and wake tokens."""

from __future__ import annotations

import asyncio
from collections import Counter
from typing import Any

import pytest

import emq
from emq.errors import MalformedArgument
from emq.results import Counts
from emq.scripts import script
from tests.emq.conformance import sends_nothing
from tests.emq.core.makers import Maker, ids
from tests.emq.lanes.consistency import A, B, fill, groups

GROUP = "PRT0KHTxoFhxxo"


async def run_claim(make: Maker, size: int, source: str, max_bytes: int = 0) -> Any:
    """Call the script once, and return its reply."""
    k = make.keys
    keys, args = (k.pending, k.ring, k.active, k.base), (60_000, size, source, 0, max_bytes)
    return await make.conn.run(script("claim"), keys, args)


async def test_claim_returns_the_oldest_job_with_fencing_token_1_and_a_lease(
    jobs: emq.Queue, make: Maker
) -> None:
    older, newer = ids(2)
    await jobs.enqueue_many([(newer, b"new"), (older, b"old")])
    before = await make.server_ms()

    claim = await jobs.claim(lease_ms=5_000)
    after = await make.server_ms()

    assert claim == emq.Claim(older, b"old", 1, None)
    assert before + 5_000 <= (await make.score(make.keys.active, older) or 0) <= after + 5_000
    assert await make.field(older, "state") == b"active"
    assert await make.members(make.keys.pending) == [newer]


async def test_each_claim_of_a_job_increments_its_fencing_token(jobs: emq.Queue, make: Maker) -> None:
    first = await make.reaped()

    second = await jobs.claim()

    assert second == emq.Claim(first.id, first.payload, 2, None)


async def test_claim_returns_nothing_from_an_empty_queue(jobs: emq.Queue) -> None:
    assert await jobs.claim() is None
    assert await jobs.claim_batch(5) == []


async def test_claim_batch_returns_the_oldest_jobs_in_order_with_one_deadline(
    jobs: emq.Queue, make: Maker
) -> None:
    many = ids(7)
    await jobs.enqueue_many([(id, id) for id in reversed(many)])

    claims = await jobs.claim_batch(5)

    assert [(claim.id, claim.payload.decode(), claim.token) for claim in claims] == [
        (id, id, 1) for id in many[:5]
    ]
    assert len({await make.score(make.keys.active, id) for id in many[:5]}) == 1
    assert [claim.id for claim in await jobs.claim_batch(5)] == many[5:]


async def test_batch_larger_than_one_script_call_is_claimed_in_full(jobs: emq.Queue) -> None:
    many = ids(1_203)
    await jobs.enqueue_many([(id, b"") for id in many])

    claims = await jobs.claim_batch(1_200)

    assert [claim.id for claim in claims] == many[:1_200]


async def test_concurrent_claims_never_return_the_same_job(jobs: emq.Queue) -> None:
    many = ids(300)
    await jobs.enqueue_many([(id, b"") for id in many])

    batches = await asyncio.gather(*(jobs.claim_batch(40) for _ in range(10)))

    assert sorted(claim.id for batch in batches for claim in batch) == many


@sends_nothing
@pytest.mark.parametrize("number", [0, -1, 1.5, True, "5", 10**15])
async def test_numbers_out_of_range_are_refused_before_anything_is_sent(
    jobs: emq.Queue, make: Maker, number: int
) -> None:
    await make.waiting()

    for claiming in (
        jobs.claim(lease_ms=number),
        jobs.claim_batch(5, lease_ms=number),
        jobs.claim_batch(number),
        jobs.promote(number),
        jobs.reap(number),
    ):
        with pytest.raises(MalformedArgument):
            await claiming

    assert await jobs.pending_size() == 1


@pytest.mark.slow
@pytest.mark.parametrize("text", ["0", "1e3", " 5", "05", "-1", "5.0", "", "0x10", "9999999999999999"])
async def test_claim_promote_and_reap_scripts_reject_malformed_numbers(make: Maker, text: str) -> None:
    id = await make.waiting()
    k = make.keys

    for verb, keys, args in (
        ("claim", (k.pending, k.ring, k.active, k.base), (text, "5", "pending", 0, 0, 0)),
        ("claim", (k.pending, k.ring, k.active, k.base), ("5", text, "pending", 0, 0, 0)),
        ("promote", (k.schedule, k.pending, k.base), (text,)),
        ("reap", (k.active, k.pending, k.base), (text,)),
    ):
        with pytest.raises(emq.ServerRefused) as refused:
            await make.conn.run(script(verb), keys, args)
        assert refused.value.code == "EMQARG"

    assert await make.members(k.pending) == [id]
    assert await make.field(id, "attempts") == b"0"


@pytest.mark.parametrize(("size", "max_bytes"), [(1_001, 0), (1, -1)])
async def test_claim_script_rejects_a_limit_out_of_range(make: Maker, size: int, max_bytes: int) -> None:
    with pytest.raises(emq.ServerRefused) as refused:
        await run_claim(make, size, "pending", max_bytes)
    assert refused.value.code == "EMQARG"


async def test_claim_script_that_serves_nothing_returns_the_misses_of_both_sources(make: Maker) -> None:
    await make.conn.command("ZADD", make.keys.pending, *(word for id in ids(3) for word in (0, id)))
    await make.conn.command("RPUSH", make.keys.ring, A, B)

    assert await run_claim(make, 1, "pending+lanes") == 5


async def test_claim_script_reports_the_wait_for_a_lane_only_if_lanes_are_a_source(
    make: Maker, lanes: emq.Lanes
) -> None:
    await fill(lanes, A, 2)
    await lanes.rate(A, 1, per_ms=3_600_000)
    await lanes.claim()

    assert (await run_claim(make, 1, "lanes"))[0] > 1_800_000
    assert await run_claim(make, 1, "pending") == 0


async def test_one_mixed_claim_takes_at_most_100_jobs_from_lanes(make: Maker, lanes: emq.Lanes) -> None:
    await fill(lanes, A, 101)

    assert len(await run_claim(make, 200, "lanes+pending")) == 3 * 100


@pytest.mark.parametrize("urgent", [0, 50])
async def test_full_lanes_leave_room_for_a_single_pending_job_and_fill_the_rest_of_the_batch(
    make: Maker, lanes: emq.Lanes, urgent: int
) -> None:
    high = emq.group("PRI", 1)
    await lanes.enqueue_many([(group, emq.mint("JOB"), b"x") for group in [A] * 10 + [high] * urgent])
    await make.waiting()

    claims, _ = await lanes.claim_any_and_look(urgent + 10, ranks="PRI")

    assert Counter(claim.group for claim in claims) == Counter({high: urgent, A: 9, None: 1})


async def test_paused_queue_accepts_jobs_but_refuses_claims(jobs: emq.Queue, make: Maker, queue: str) -> None:
    admin = make.conn.queue(queue).admin
    await admin.pause()
    assert await admin.paused()

    id = await make.waiting()
    assert await jobs.claim() is None
    assert await jobs.claim_batch(5) == []
    assert await make.members(make.keys.pending) == [id]

    await make.clear_wake_tokens()
    await admin.resume()
    assert not await admin.paused()
    assert await make.wakes() == 1
    assert (await jobs.claim() or make).id == id  # type: ignore[union-attr]


async def test_resume_wakes_a_worker_only_if_there_is_work(make: Maker, queue: str) -> None:
    admin = make.conn.queue(queue).admin
    await admin.pause()
    await admin.resume()
    assert await make.wakes() == 0

    await make.in_lane(GROUP)
    await admin.resume()
    assert await make.wakes() == 1


async def test_claim_takes_no_job_if_the_active_key_has_the_wrong_type(jobs: emq.Queue, make: Maker) -> None:
    id = await make.waiting()
    await make.conn.command("SET", make.keys.active, "x")

    for claiming in (jobs.claim(), jobs.claim_batch(5)):
        with pytest.raises(emq.ServerRefused) as refused:
            await claiming
        assert refused.value.code == "WRONGTYPE"

    assert await make.members(make.keys.pending) == [id]
    assert await make.field(id, "attempts") == b"0"


async def test_claim_leaves_a_wake_token_only_if_jobs_remain(jobs: emq.Queue, make: Maker) -> None:
    await jobs.enqueue_many([(id, b"") for id in ids(3)])
    await make.clear_wake_tokens()

    await jobs.claim()
    assert await make.wakes() == 1

    # An existing token is not duplicated.
    await jobs.claim_batch(1)
    assert await make.wakes() == 1

    await make.clear_wake_tokens()
    await jobs.claim_batch(1)
    assert await make.wakes() == 0


async def test_last_claim_deletes_echomq_s_wake_tokens_and_keeps_emq_s_for_a_scheduled_job(
    make: Maker, lanes: emq.Lanes
) -> None:
    await make.scheduled()
    await fill(lanes, A, 1)

    await lanes.claim()

    assert (await make.conn.command("LLEN", make.keys.wake), await make.wakes()) == (0, 1)


@pytest.mark.parametrize(("limit", "ring"), [(2, []), (3, [GROUP])])
async def test_claiming_a_grouped_job_from_pending_counts_it_in_its_lane(
    jobs: emq.Queue, make: Maker, limit: int, ring: list[str]
) -> None:
    # Another client can put a grouped job into pending instead of its lane.
    id = await make.in_lane(GROUP)
    await make.lane_active(GROUP)
    await make.conn.command("ZADD", make.keys.pending, 0, id)
    await make.conn.command("HSET", make.keys.glimit, GROUP, limit)

    claim = await jobs.claim()

    assert claim is not None
    assert claim.group == GROUP
    assert await make.in_flight(GROUP) == 2
    assert await make.ring() == ring


async def test_claim_script_reports_an_empty_queue_even_if_its_rate_is_used_up(make: Maker) -> None:
    await make.conn.queue(make.jobs.name).admin.rate(1, per_ms=3_600_000)
    await make.active()

    assert await run_claim(make, 1, "pending+lanes") == 0


@pytest.mark.parametrize("source", ["pending", "pending+lanes"])
@pytest.mark.parametrize(("ring_length", "served"), [(1, 2), (250, 1)])
async def test_one_call_takes_a_single_grouped_job_from_pending_if_the_ring_is_long(
    make: Maker, source: str, ring_length: int, served: int
) -> None:
    # Each such job may cost a search of the ring.
    for id in (await make.waiting(), await make.waiting()):
        await make.conn.command("HSET", make.keys.job(id), "group", GROUP)
    await make.jobs.lanes.enqueue_many([(group, emq.mint("JOB"), b"x") for group in groups(ring_length)])

    await run_claim(make, 4, source)

    assert await make.in_flight(GROUP) == served


async def test_counts_reports_each_state(jobs: emq.Queue, make: Maker, queue: str) -> None:
    await make.gone()
    await make.dead()
    await make.scheduled()
    await make.active()
    await make.waiting()
    await make.waiting()

    assert await jobs.counts() == Counts(2, 1, 1, 1, completed=1, failed=1, dropped=0)
    assert await make.conn.queue(queue).admin.counts() == await jobs.counts()
    assert await jobs.pending_size() == 2


async def test_admin_job_returns_none_for_an_unknown_id(make: Maker, queue: str) -> None:
    assert await make.conn.queue(queue).admin.job(emq.mint("JOB")) is None
