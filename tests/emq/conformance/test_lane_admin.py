"""Pausing, limiting, weighting, reassigning and draining lanes keeps their bookkeeping consistent."""

from __future__ import annotations

import pytest

import emq
from emq.errors import MalformedArgument, WrongState
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A, B, C, fill, find_inconsistencies


async def test_paused_lane_is_skipped_and_keeps_its_backlog(lanes: emq.Lanes, make: Maker) -> None:
    of_a, of_b = await fill(lanes, A, 2), await fill(lanes, B, 2)

    assert await lanes.pause(A) is True
    assert await lanes.pause(A) is False
    assert [claim.id for claim in await lanes.claim_batch(10)] == of_b
    new = await fill(lanes, A, 1)
    assert await lanes.claim() is None
    assert await lanes.depth(A) == 3

    await make.clear_wake_tokens()
    assert await lanes.resume(A) is True
    assert await make.wakes() == 1
    assert await lanes.resume(A) is False
    assert [claim.id for claim in await lanes.claim_batch(10)] == [*of_a, *new]
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_lane_limit_caps_jobs_in_flight_until_one_is_settled(lanes: emq.Lanes, make: Maker) -> None:
    ids = await fill(lanes, A, 8)
    await lanes.limit(A, 3)

    claims = await lanes.claim_batch(8)
    assert [claim.id for claim in claims] == ids[:3]
    assert await lanes.claim_batch(8) == []
    assert await lanes.claim_any(8) == []
    assert await lanes.claim_turn() == []

    await make.clear_wake_tokens()
    await lanes.complete(claims[1].id, claims[1].token)
    assert await make.wakes() == 1
    assert [claim.id for claim in await lanes.claim_batch(8)] == ids[3:4]
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_lane_limit_of_one_preserves_job_order(lanes: emq.Lanes) -> None:
    ids = await fill(lanes, A, 5)
    await lanes.limit(A, 1)
    seen = []

    while claims := await lanes.claim_batch(10):
        (claim,) = claims
        seen.append(claim.id)
        assert await lanes.claim_batch(10) == []
        await lanes.complete(claim.id, claim.token)

    assert seen == ids


async def test_lane_limit_below_the_in_flight_count_blocks_claims_until_the_count_drops(
    lanes: emq.Lanes, make: Maker
) -> None:
    await fill(lanes, A, 6)
    claims = await lanes.claim_batch(4)
    await lanes.limit(A, 2)
    assert await make.ring() == []

    for claim, expected_ring in zip(claims[:3], ([], [], [A]), strict=True):
        await lanes.complete(claim.id, claim.token)
        assert await make.ring() == expected_ring
    assert len(await lanes.claim_batch(5)) == 1
    assert await find_inconsistencies(make.conn, lanes.name) == []


@pytest.mark.parametrize("how", ["raised", "lifted"])
async def test_raising_or_removing_a_limit_reopens_the_lane(lanes: emq.Lanes, make: Maker, how: str) -> None:
    await fill(lanes, A, 6)
    await lanes.limit(A, 1)
    assert len(await lanes.claim_batch(9)) == 1
    await make.clear_wake_tokens()

    if how == "raised":
        await lanes.limit(A, 3)
    else:
        assert await lanes.unlimit(A) is True
        assert await lanes.unlimit(A) is False

    assert await make.wakes() == 1
    assert len(await lanes.claim_batch(9)) == (2 if how == "raised" else 5)
    assert await find_inconsistencies(make.conn, lanes.name) == []


@pytest.mark.parametrize("verb", ["pause", "limit", "unlimit", "weight"])
async def test_empty_lane_can_be_configured_without_entering_the_ring(
    lanes: emq.Lanes, make: Maker, verb: str
) -> None:
    await getattr(lanes, verb)(A, *([5] if verb in ("limit", "weight") else []))
    assert await make.ring() == []

    (id,) = await fill(lanes, A, 1)
    claim = await lanes.claim()

    assert (claim.id if claim else None) == (None if verb == "pause" else id)
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_changing_the_limit_does_not_resume_a_paused_lane(lanes: emq.Lanes, make: Maker) -> None:
    await fill(lanes, A, 2)
    await lanes.pause(A)

    await lanes.limit(A, 1)
    await lanes.limit(A, 2)
    await lanes.unlimit(A)

    assert await make.ring() == []


async def test_default_weight_of_one_is_not_stored(lanes: emq.Lanes, make: Maker) -> None:
    await lanes.weight(A, 7)
    assert await make.conn.command("HGET", make.keys.gweight, A) == b"7"

    await lanes.weight(A, 1)
    assert await make.conn.command("EXISTS", make.keys.gweight) == 0
    with pytest.raises(MalformedArgument):
        await lanes.weight(A, 1_001)


async def test_a_waiting_job_moves_to_another_lane_and_is_counted_there(
    lanes: emq.Lanes, make: Maker
) -> None:
    (id,), (other,) = await fill(lanes, A, 1), await fill(lanes, B, 1)
    await make.clear_wake_tokens()

    assert await lanes.reassign(id, C) is True
    assert await lanes.reassign(id, C) is False

    assert await make.score(make.keys.lane(C), id) == 0
    assert await make.field(id, "group") == C.encode()
    assert await make.ring() == [B, C]
    assert await make.wakes() == 1
    assert [claim.id for claim in await lanes.claim_batch(5)] == [other, id]
    assert (await make.in_flight(A), await make.in_flight(C)) == (None, 1)
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_reassign_refuses_an_active_or_unknown_job(lanes: emq.Lanes, make: Maker) -> None:
    await fill(lanes, A, 1)
    claim = await lanes.claim()
    assert claim is not None

    with pytest.raises(WrongState):
        await lanes.reassign(claim.id, B)
    with pytest.raises(emq.Gone):
        await lanes.reassign(emq.mint("JOB"), B)

    assert await make.field(claim.id, "group") == A.encode()
    assert await find_inconsistencies(make.conn, lanes.name) == []


@pytest.mark.parametrize("state", ["flat", "scheduled", "dead"])
async def test_reassign_moves_pending_scheduled_and_dead_jobs(
    lanes: emq.Lanes, jobs: emq.Queue, make: Maker, state: str
) -> None:
    id = await make.waiting()
    if state != "flat":
        assert await lanes.reassign(id, A)
        claim = await lanes.claim()
        assert claim is not None
        await lanes.retry(id, 1, delay_ms=0, max_attempts=1 if state == "dead" else 9)

    assert await lanes.reassign(id, B) is True

    if state == "scheduled":
        await lanes.promote()
    assert await lanes.depth(B) == (0 if state == "dead" else 1)
    assert await jobs.pending_size() == 0
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_lane_drain_deletes_only_its_pending_rows_and_logs(lanes: emq.Lanes, make: Maker) -> None:
    # More pending jobs than one step removes.
    waiting = await fill(lanes, A, 250)
    active_claim, sibling = await lanes.claim(), await fill(lanes, B, 1)
    assert active_claim is not None
    await make.conn.command("RPUSH", make.keys.job(waiting[5]) + ":logs", "a line")

    assert await lanes.drain(A) == 249
    assert await lanes.drain(A) == 0

    assert await make.ring() == [B]
    assert await make.in_flight(A) == 1
    assert await lanes.depths() == {B: 1}
    assert await make.conn.command("EXISTS", make.keys.job(waiting[5]) + ":logs") == 0
    assert await make.conn.command("EXISTS", make.keys.job(active_claim.id), make.keys.job(sibling[0])) == 2
    await lanes.complete(active_claim.id, active_claim.token)
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_lane_drain_keeps_jobs_that_belong_to_a_flow(lanes: emq.Lanes, make: Maker) -> None:
    child, other = await fill(lanes, A, 2)
    await make.conn.command("HSET", make.keys.job(child), "parent", other)

    assert await lanes.drain(A) == 1

    assert await make.members(make.keys.lane(A)) == [child]
    assert await make.ring() == [A]


@pytest.mark.slow
async def test_reap_group_reaps_only_the_named_group(lanes: emq.Lanes, make: Maker) -> None:
    # Another lane has more expired leases than one step examines, and they expired earlier.
    await fill(lanes, A, 600)
    others = await lanes.claim_batch(600, lease_ms=1)
    mine = await fill(lanes, B, 3)
    await lanes.claim_batch(3)
    for id in mine[:2]:
        await make.conn.command("ZADD", make.keys.active, (await make.server_ms()) - 1, id)

    assert await lanes.reap_group(B, 1) == 1
    assert await lanes.reap_group(B) == 1
    assert await lanes.reap_group(B) == 0

    assert await make.members(make.keys.lane(B)) == mine[:2]
    assert (await make.in_flight(A), await make.in_flight(B)) == (len(others), 1)
    assert await make.field(mine[0], "lapses") == b"1"
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_depths_reports_every_lane_with_pending_jobs(lanes: emq.Lanes) -> None:
    for group, count in ((A, 3), (B, 2), (C, 4)):
        await fill(lanes, group, count)
    await lanes.pause(A)
    await lanes.limit(B, 1)
    await lanes.claim_batch(2)
    empty = emq.group("PLR", 77)

    assert await lanes.depths() == {A: 3, B: 1, C: 3}
    assert await lanes.depths([empty, C]) == {empty: 0, C: 3}
