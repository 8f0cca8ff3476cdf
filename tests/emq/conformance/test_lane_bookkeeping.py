"""Complete, retry, promote and reap maintain a lane's counters and its place in the ring."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest

import emq
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import groups, ring_faults

GROUP = "PRT0KHTxoFhxxo"

Settle = Callable[[emq.Queue, emq.Claim], Awaitable[object]]


async def complete(jobs: emq.Queue, claim: emq.Claim) -> None:
    await jobs.complete(claim.id, claim.token)


async def schedule(jobs: emq.Queue, claim: emq.Claim) -> None:
    await jobs.retry(claim.id, claim.token, delay_ms=60_000)


async def dead_letter(jobs: emq.Queue, claim: emq.Claim) -> None:
    await jobs.retry(claim.id, claim.token, max_attempts=1)


settles = pytest.mark.parametrize("settle", [complete, schedule, dead_letter], ids=lambda verb: verb.__name__)


@settles
async def test_settling_decrements_the_in_flight_count_and_deletes_it_at_zero(
    jobs: emq.Queue, make: Maker, settle: Settle
) -> None:
    one, two = await make.lane_active(GROUP), await make.lane_active(GROUP)

    await settle(jobs, one)
    assert await make.in_flight(GROUP) == 1

    await settle(jobs, two)
    assert await make.in_flight(GROUP) is None


@settles
async def test_settling_returns_a_lane_with_work_to_the_ring_and_wakes_a_worker(
    jobs: emq.Queue, make: Maker, settle: Settle
) -> None:
    # The lane is out of the ring because it is at its limit.
    claim = await make.lane_active(GROUP)
    await make.in_lane(GROUP, ring=False)
    await make.conn.command("HSET", make.keys.glimit, GROUP, "1")

    await settle(jobs, claim)

    assert await make.ring() == [GROUP]
    assert await make.wakes() == 1


@pytest.mark.parametrize("verb", ["complete_many", "release_many", "vacate"])
async def test_a_batch_returns_each_lane_that_was_full_to_a_long_ring(
    jobs: emq.Queue, lanes: emq.Lanes, make: Maker, verb: str
) -> None:
    names = groups(8)
    for group in names[1::2]:
        await lanes.limit(group, 1)
    await lanes.enqueue_many([(group, emq.mint("JOB"), b"x") for group in names * 2])
    claims, _ = await lanes.claim_any_and_look(8, vacates=True)
    await make.conn.command("RPUSH", make.keys.ring, *range(250))

    if verb == "vacate":
        for claim in claims:
            await jobs.cancel(claim.id)
        await jobs.vacate([(claim.id, claim.token, claim.group) for claim in claims])
    else:
        await getattr(lanes, verb)(claims)

    assert await ring_faults(make.conn, lanes.name, names) == []


@pytest.mark.slow
@settles
@pytest.mark.parametrize("why", ["paused", "empty", "full", "there already"])
async def test_settling_does_not_add_an_unservable_lane_to_the_ring(
    jobs: emq.Queue, make: Maker, settle: Settle, why: str
) -> None:
    claim = await make.lane_active(GROUP)
    if why != "empty":
        await make.in_lane(GROUP, ring=why == "there already")
    if why == "paused":
        await make.conn.command("SADD", make.keys.paused, GROUP)
    if why == "full":
        await make.lane_active(GROUP)
        await make.conn.command("HSET", make.keys.glimit, GROUP, "1")

    await settle(jobs, claim)

    assert await make.ring() == ([GROUP] if why == "there already" else [])
    # A worker is woken only so that it learns when the scheduled job is due.
    assert await make.wakes() == (1 if settle is schedule else 0)


@settles
async def test_settling_a_reaped_job_removes_it_from_its_lane_and_the_empty_lane_from_the_ring(
    jobs: emq.Queue, make: Maker, settle: Settle
) -> None:
    claim = await make.lane_active(GROUP)
    await make.expire_lease(claim.id)
    assert await jobs.reap() == 1
    assert await make.members(make.keys.lane(GROUP)) == [claim.id]
    assert await make.in_flight(GROUP) is None
    assert await make.ring() == [GROUP]
    await make.conn.command("RPUSH", make.keys.ring, GROUP)  # another client lists the lane again

    await settle(jobs, claim)

    assert await make.members(make.keys.lane(GROUP)) == []
    assert await make.ring() == []
    assert await make.in_flight(GROUP) is None


@settles
async def test_settling_a_reaped_job_keeps_a_lane_with_other_work_in_the_ring(
    jobs: emq.Queue, make: Maker, settle: Settle
) -> None:
    claim = await make.lane_active(GROUP)
    other = await make.in_lane(GROUP)
    await make.expire_lease(claim.id)
    await jobs.reap()

    await settle(jobs, claim)

    assert await make.members(make.keys.lane(GROUP)) == [other]
    assert await make.ring() == [GROUP]


@settles
async def test_grouped_job_in_pending_can_be_settled(jobs: emq.Queue, make: Maker, settle: Settle) -> None:
    claim = await make.lane_active(GROUP)
    await make.conn.command("ZREM", make.keys.active, claim.id)
    await make.conn.command("HDEL", make.keys.gactive, GROUP)
    await make.conn.command("ZADD", make.keys.pending, 0, claim.id)

    await settle(jobs, claim)

    assert await jobs.pending_size() == 0
    assert await make.in_flight(GROUP) is None


async def test_reap_returns_the_job_to_its_lane_and_the_lane_to_the_ring(
    jobs: emq.Queue, make: Maker
) -> None:
    lapsed, held = await make.lane_active(GROUP), await make.lane_active(GROUP)
    await make.conn.command("HSET", make.keys.glimit, GROUP, "2")
    await make.expire_lease(lapsed.id)

    assert await jobs.reap() == 1

    assert await make.members(make.keys.lane(GROUP)) == [lapsed.id]
    assert await make.members(make.keys.active) == [held.id]
    assert await make.in_flight(GROUP) == 1
    assert await make.ring() == [GROUP]
    assert await make.wakes() == 1
    assert await jobs.pending_size() == 0


async def test_promoted_job_is_placed_in_its_lane(jobs: emq.Queue, make: Maker) -> None:
    claim = await make.lane_active(GROUP)
    await schedule(jobs, claim)
    await make.conn.command("ZADD", make.keys.schedule, 1, claim.id)
    await make.clear_wake_tokens()  # discard the token that the retry left

    assert await jobs.promote() == 1

    assert await make.members(make.keys.lane(GROUP)) == [claim.id]
    assert await make.ring() == [GROUP]
    assert await make.wakes() == 1
    assert await make.field(claim.id, "state") == b"pending"


async def test_promoting_into_a_full_lane_does_not_add_it_to_the_ring(jobs: emq.Queue, make: Maker) -> None:
    claim, _held = await make.lane_active(GROUP), await make.lane_active(GROUP)
    await make.conn.command("HSET", make.keys.glimit, GROUP, "1")
    await schedule(jobs, claim)
    await make.conn.command("ZADD", make.keys.schedule, 1, claim.id)
    await make.clear_wake_tokens()  # discard the token that the retry left

    assert await jobs.promote() == 1

    assert await make.members(make.keys.lane(GROUP)) == [claim.id]
    assert await make.ring() == []


@pytest.mark.slow
async def test_wake_tokens_of_lanes_are_bounded(jobs: emq.Queue, make: Maker) -> None:
    for _ in range(80):
        claim = await make.lane_active(GROUP)
        await make.conn.command("DEL", make.keys.ring)
        await make.expire_lease(claim.id)
        await jobs.reap()

    assert await make.conn.command("LLEN", make.keys.wake) == 64


@pytest.mark.parametrize("verb", ["reap", "promote"])
async def test_a_lane_of_the_wrong_type_loses_no_job(jobs: emq.Queue, make: Maker, verb: str) -> None:
    claim = await make.lane_active(GROUP)
    source = make.keys.active if verb == "reap" else make.keys.schedule
    if verb == "promote":
        await schedule(jobs, claim)
    await make.conn.command("ZADD", source, 1, claim.id)
    await make.conn.command("SET", make.keys.lane(GROUP), "x")

    with pytest.raises(emq.ServerRefused) as refused:
        await getattr(jobs, verb)()

    assert refused.value.code == "WRONGTYPE"
    assert await make.members(source) == [claim.id]
