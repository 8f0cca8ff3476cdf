"""A lane that is missing from the ring stays visible, and the next operation or a recount restores it."""

from __future__ import annotations

import pytest

import emq
from tests.emq.core.makers import Maker, ids
from tests.emq.lanes.consistency import A, B, C, fill, find_inconsistencies

pytestmark = pytest.mark.slow


async def remove_from_ring(make: Maker, how: str) -> None:
    """Remove lanes A and B from the ring, as deleting the list or EchoMQ's sweep of expired leases does."""
    if how == "deleted":
        await make.conn.command("DEL", make.keys.ring)
        return
    for group in (A, B):
        # EchoMQ dead-letters the job that held the lane at its limit without checking for other jobs.
        await make.conn.command("HSET", make.keys.glimit, group, 1)
        await make.conn.command("LREM", make.keys.ring, 0, group)


@pytest.mark.parametrize("how", ["deleted", "swept"])
@pytest.mark.parametrize("verb", ["enqueue", "enqueue_many", "complete_many", "retry", "reap", "promote"])
async def test_lane_missing_from_the_ring_is_restored_by_the_next_operation(
    lanes: emq.Lanes, make: Maker, how: str, verb: str
) -> None:
    for group in (A, B):
        await fill(lanes, group, 3)
    held = await lanes.claim_batch(2) if verb in ("complete_many", "retry", "reap") else []
    if verb == "promote":
        await lanes.enqueue_in(A, emq.mint("JOB"), b"", 0)
        await lanes.enqueue_in(B, emq.mint("JOB"), b"", 0)
    await remove_from_ring(make, how)
    assert await make.ring() == []

    if verb == "enqueue":
        for group in (A, B):
            await lanes.enqueue(group, emq.mint("JOB"), b"")
    elif verb == "enqueue_many":
        await lanes.enqueue_many([(group, id, b"") for group, id in zip((A, B, A), ids(3), strict=True)])
    elif verb == "complete_many":
        await lanes.complete_many(held)
    elif verb == "retry":
        for claim in held:
            await lanes.retry(claim.id, claim.token)
    elif verb == "reap":
        for claim in held:
            await make.expire_lease(claim.id)
        await lanes.reap()
    else:
        await lanes.promote()

    assert sorted(await make.ring()) == sorted([A, B])
    assert {claim.group for claim in await lanes.claim_batch(2)} == {A, B}


async def test_one_batch_restores_all_of_its_lanes(lanes: emq.Lanes, make: Maker) -> None:
    groups = [emq.group("PLR", number) for number in range(9)]
    for _ in range(2):
        await remove_from_ring(make, "deleted")
        await lanes.enqueue_many([(group, emq.mint("JOB"), b"") for group in groups])

    assert await make.ring() == groups


async def test_admin_methods_include_lanes_missing_from_the_ring(
    lanes: emq.Lanes, jobs: emq.Queue, make: Maker
) -> None:
    await fill(lanes, A, 3)
    await fill(lanes, B, 2)
    await remove_from_ring(make, "deleted")

    assert (await jobs.counts()).in_lanes == 5
    assert sorted(await lanes.groups()) == sorted([A, B])
    assert await lanes.depths() == {A: 3, B: 2}
    assert await jobs.admin.drain(lanes=True) == 5


async def test_restore_to_ring_returns_only_the_given_lanes(lanes: emq.Lanes, make: Maker) -> None:
    for group in (A, B):
        await fill(lanes, group, 1)
    await remove_from_ring(make, "deleted")

    assert [await lanes.restore_to_ring(groups) for groups in ([], [A, C], [A])] == [0, 1, 0]
    assert await make.ring() == [A]
    with pytest.raises(emq.MalformedArgument):
        await lanes.restore_to_ring(B)


async def test_recount_repairs_the_ring_and_in_flight_counts(lanes: emq.Lanes, make: Maker) -> None:
    for group in (A, B, C):
        await fill(lanes, group, 3)
    await lanes.limit(A, 1)
    await lanes.pause(B)
    held = await lanes.claim_batch(2)
    assert await lanes.recount() == 0
    assert await find_inconsistencies(make.conn, lanes.name) == []

    # Delete the ring and the group index, inflate one count and add a count for an unknown lane.
    k = make.keys
    await make.conn.command("DEL", k.ring, k.groups)
    await make.conn.command("HSET", k.gactive, A, 7, emq.group("PLR", 99), 1)

    # Three repairs: two counts and the one servable lane.
    assert await lanes.recount() == 3
    assert await find_inconsistencies(make.conn, lanes.name) == []
    assert {claim.group for claim in held} == {A, C}
    assert await lanes.recount() == 0


async def test_recount_handles_more_lanes_than_fit_in_one_step(
    lanes: emq.Lanes, make: Maker, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("emq.queue.recount._SCAN_COUNT", 50)
    groups = [emq.group("PLR", number) for number in range(300)]
    await lanes.enqueue_many([(group, id, b"") for group, id in zip(groups, ids(300), strict=True)])
    await make.conn.command("DEL", make.keys.ring)

    assert await lanes.recount() == 300
    assert sorted(await make.ring()) == sorted(groups)


@pytest.mark.parametrize("is_counted", [True, False], ids=["counted", "after a recount by 0.2.0"])
async def test_recount_frees_only_the_expired_places_of_cancelled_jobs(
    lanes: emq.Lanes, make: Maker, is_counted: bool
) -> None:
    for group in (A, B):
        await lanes.limit(group, 1)
    (expired, follower), (held, _) = [await fill(lanes, group, 2) for group in (A, B)]
    await lanes.claim_any_and_look(2, lease_ms=600_000, vacates=True)
    await make.expire_lease(expired)
    for id in (expired, held):
        await make.jobs.cancel(id)
    if not is_counted:
        await make.conn.command("HDEL", make.keys.gactive, A)

    # The problems are the missing lane and, if it still includes the place, the lane's count.
    assert await lanes.recount(apply=False) == await lanes.recount() == 1 + is_counted

    assert [claim.id for claim in await lanes.claim_batch(2)] == [follower]
    await lanes.reap()  # must not free the same place again
    assert await lanes.recount() == 0
