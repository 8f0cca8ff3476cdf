"""A flooded lane does not delay the others: after k rounds, every lane has had k jobs served."""

from __future__ import annotations

import asyncio
from collections import Counter

import pytest

import emq
from tests.emq.lanes.consistency import A, B, C, fill, groups, ring_faults
from tests.support import releases
from tests.support.servers import Kind

# Scheduling uses the same scripts on every server, and the conformance suite runs them on each.
pytestmark = [
    pytest.mark.slow,
    pytest.mark.parametrize("own_real_server", [Kind.VALKEY], indirect=True, ids=str),
]

FLOOD = 100_000
LATE_LANES, JOBS_PER_LANE = 50, 10


async def claim_order(lanes: emq.Lanes, verb: str, count: int) -> list[str | None]:
    """Claim the next ``count`` jobs and return their groups in order."""
    order: list[str | None] = []
    while len(order) < count:
        if verb == "claim":
            claim = await lanes.claim()
            order += [claim.group] if claim else []
        else:
            order += [claim.group for claim in await getattr(lanes, verb)(min(100, count - len(order)))]
    return order


@pytest.mark.thorough
async def test_flood_of_100k_jobs_delays_later_lanes_by_only_one_turn(
    real: emq.Connector, queue: str
) -> None:
    lanes = emq.Lanes(real, queue)
    flooder, *late = groups(1 + LATE_LANES)
    await fill(lanes, flooder, FLOOD)

    for verb in ("claim", "claim_batch", "claim_any"):
        burst = [(group, emq.mint("JOB"), b"x") for _ in range(JOBS_PER_LANE) for group in late]
        assert set(await lanes.enqueue_many(burst)) == {emq.ENQUEUED}
        before = await lanes.depth(flooder)
        order = await claim_order(lanes, verb, JOBS_PER_LANE * (1 + LATE_LANES))

        for round in range(1, JOBS_PER_LANE + 1):
            served = Counter(order[: round * (1 + LATE_LANES)])
            assert {served[group] for group in late} == {round}
        assert await lanes.depth(flooder) == before - JOBS_PER_LANE
        assert await lanes.depths() == {flooder: before - JOBS_PER_LANE}


async def test_pending_and_lanes_do_not_starve_each_other(real: emq.Connector, queue: str) -> None:
    lanes, jobs = emq.Lanes(real, queue), emq.Queue(real, queue)
    await jobs.enqueue_many([(emq.mint("JOB"), b"x") for _ in range(5_000)])
    (late,) = await fill(lanes, A, 1)

    assert late in [claim.id for claim in await lanes.claim_any(100)]

    await fill(lanes, B, 5_000)
    half = Counter(claim.group for claim in await lanes.claim_any(100))
    assert half == {B: 50, None: 50}


@pytest.mark.thorough
@pytest.mark.parametrize("size", [7, 64])
async def test_three_to_one_weights_hold_over_10_000_claims(
    real: emq.Connector, queue: str, size: int
) -> None:
    lanes = emq.Lanes(real, queue)
    await fill(lanes, A, 8_000)
    await fill(lanes, B, 8_000)
    await lanes.weight(A, 3)
    served: Counter[str | None] = Counter()

    while served.total() < 10_000:
        claims = await lanes.claim_batch(min(size, 10_000 - served.total()))
        served.update(claim.group for claim in claims)

    assert abs(served[A] / served[B] - 3) <= 3 * 0.05


async def test_light_lanes_are_served_within_ten_claims_of_a_heavy_one_and_all_drain(
    real: emq.Connector, queue: str
) -> None:
    lanes = emq.Lanes(real, queue)
    await fill(lanes, A, 80)
    await lanes.weight(A, 8)
    for group in (B, C):
        await fill(lanes, group, 5)

    order: list[str | None] = []
    while claims := await lanes.claim_batch(3):
        order += [claim.group for claim in claims]

    assert {B, C} <= set(order[:10])
    assert Counter(order) == {A: 80, B: 5, C: 5}


@pytest.mark.thorough
@pytest.mark.timeout(600)
async def test_ordered_lanes_get_equal_turns_through_100k_retries_beside_the_previous_release(
    real: emq.Connector, own_real_server, queue: str
) -> None:
    releases.require()
    lanes, many, served = emq.Lanes(real, queue), groups(400), Counter()
    for group in many:
        await lanes.limit(group, 1, ordered=True)
    await lanes.enqueue_many([(group, emq.mint("JOB"), b"x") for group in many * 2])

    async with releases.import_emq(releases.OLD).connect(own_real_server.url) as old:
        clients = [lanes, lanes, old.queue(queue).lanes]
        for step in range(1_000):
            worker = clients[step % 3]
            claims = await worker.claim_batch(100)
            served.update(claim.group for claim in claims)
            await asyncio.gather(
                *(worker.retry(each.id, each.token, delay_ms=0, max_attempts=999) for each in claims)
            )
            await clients[step // 3 % 3].promote(100)

    assert served == dict.fromkeys(many, 250)
    assert await ring_faults(real, queue) == []
