"""An ordered lane is strictly first in, first out: later jobs wait for an earlier job's retries."""

from __future__ import annotations

import random

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A, B, fill, find_inconsistencies


async def claim_ids(lanes: emq.Lanes) -> list[str]:
    return [claim.id for claim in await lanes.claim_any(9)]


@pytest.fixture
async def blocked(lanes: emq.Lanes) -> list[str]:
    """The jobs of an ordered lane whose first job is waiting for a retry."""
    await lanes.limit(A, 1, ordered=True)
    ids = await fill(lanes, A, 3)
    (first,) = await lanes.claim_any(9)
    await lanes.retry(first.id, first.token, delay_ms=600_000)
    assert await claim_ids(lanes) == []
    return ids


async def test_ordered_lane_keeps_its_order_through_retries_delays_releases_and_expired_leases(
    lanes: emq.Lanes, make: Maker
) -> None:
    rng, schedule = random.Random(8), Keyspace(make.jobs.name).schedule
    await lanes.limit(A, 1, ordered=True)
    await lanes.weight(A, 3)
    expected = await fill(lanes, A, 8)

    while expected:
        (claim,) = await lanes.claim_any(9)
        assert claim.id == expected[0]
        outcome = rng.choice(["complete", "die", "retry", "delay", "late retry", "release", "expire"])
        if outcome in ("late retry", "expire"):
            await make.expire_lease(claim.id)
            await lanes.reap()
        if outcome == "complete":
            await lanes.complete(expected.pop(0), claim.token)
        elif outcome == "die":
            await lanes.retry(expected.pop(0), claim.token, max_attempts=1)
        elif outcome == "release":
            await lanes.release_many([claim])
        elif outcome != "expire":
            if outcome == "delay":
                await lanes.delay(claim.id, claim.token, delay_ms=600_000)
            else:
                await lanes.retry(claim.id, claim.token, delay_ms=600_000, max_attempts=99)
            assert await claim_ids(lanes) == []
            await make.conn.command("ZADD", schedule, 1, claim.id)
            await lanes.promote()
        assert await find_inconsistencies(make.conn, make.jobs.name) == []


async def test_blocked_lane_stays_blocked_without_delaying_other_lanes(
    lanes: emq.Lanes, blocked: list[str]
) -> None:
    await fill(lanes, A, 1)
    await lanes.pause(A)
    await lanes.resume(A)
    await lanes.limit(A, 1, ordered=True)
    others = await fill(lanes, B, 2)

    assert await claim_ids(lanes) == others
    assert await lanes.recount() == 0


@pytest.mark.parametrize("how", ["cancel", "remove", "drain", "reassign", "unlimit", "limit"])
async def test_ordered_lane_continues_once_the_blocking_job_or_the_ordering_is_removed(
    jobs: emq.Queue, blocked: list[str], how: str
) -> None:
    await {
        "cancel": lambda: jobs.cancel(blocked[0]),
        "remove": lambda: jobs.admin.remove(blocked[0]),
        "drain": lambda: jobs.admin.drain(scheduled=True),
        "reassign": lambda: jobs.lanes.reassign(blocked[0], B),
        "unlimit": lambda: jobs.lanes.unlimit(A),
        "limit": lambda: jobs.lanes.limit(A, 1),
    }[how]()

    assert await find_inconsistencies(jobs.conn, jobs.name) == []
    assert (await claim_ids(jobs.lanes))[0] == blocked[1]


async def test_ordering_ends_when_another_client_raises_the_limit(make: Maker, blocked: list[str]) -> None:
    await make.conn.command("HSET", make.keys.glimit, A, 2)
    await make.conn.command("RPUSH", make.keys.ring, A)

    assert await claim_ids(make.jobs.lanes) == blocked[1:]


async def test_unordered_lane_lets_later_jobs_overtake_a_retried_job(lanes: emq.Lanes) -> None:
    await lanes.limit(A, 1)
    _, second = await fill(lanes, A, 2)
    (first,) = await lanes.claim_any(9)

    await lanes.retry(first.id, first.token, delay_ms=600_000)

    assert await claim_ids(lanes) == [second]


async def test_ordering_requires_a_limit_of_one(jobs: emq.Queue) -> None:
    with pytest.raises(emq.MalformedArgument, match="limit of 1"):
        await jobs.lanes.limit(A, 2, ordered=True)

    await jobs.lanes.limit(A, 1, ordered=True)
    await jobs.lanes.limit(B, 1)
    assert {lane.group: lane.ordered for lane in await jobs.admin.browse_lanes()} == {A: True, B: False}
