"""Admin.repair finds jobs that belong to no set, and puts them back."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq import Orphan, State
from emq.keys import Keyspace
from tests.emq.core.makers import Maker, ids
from tests.emq.core.migrations import Workload
from tests.emq.lanes.consistency import A


async def test_repair_restores_orphans_in_each_state_only_with_apply(jobs: emq.Queue, make: Maker) -> None:
    k = make.keys
    await make.gone()
    dead, scheduled, active = await make.dead(), await make.scheduled(), await make.active()
    pending, laned = await make.waiting(), await make.in_lane(A)
    await jobs.admin.add_log(pending, "not a row")
    assert await jobs.admin.repair(apply=True) == []
    await make.conn.command("DEL", k.dead, k.schedule, k.active, k.pending, k.lane(A))
    expected = [
        Orphan(dead.id, "dead", State.DEAD, None),
        Orphan(scheduled.id, "scheduled", State.PENDING, None),
        Orphan(active.id, "active", State.PENDING, None),
        Orphan(pending, "pending", State.PENDING, None),
        Orphan(laned, "pending", State.PENDING, A),
    ]

    assert await jobs.admin.repair() == expected
    assert set(await jobs.admin.states(orphan.id for orphan in expected)) == {State.UNKNOWN}

    assert await jobs.admin.repair(apply=True) == expected
    assert await jobs.admin.repair() == []
    assert await make.ring() == [A]
    assert await make.members(k.dead) == [dead.id]
    assert {claim.id for claim in await jobs.lanes.claim_any(9)} == {scheduled.id, active.id, pending, laned}
    with pytest.raises(emq.Stale):
        await jobs.complete(active.id, active.token)


async def test_repair_frees_the_lane_limit_that_an_orphan_held(jobs: emq.Queue, make: Maker) -> None:
    await jobs.lanes.limit(A, 1)
    lost = await make.lane_active(A)
    await make.conn.command("DEL", make.keys.active)

    await jobs.admin.repair(apply=True)

    assert [claim.id for claim in await jobs.lanes.claim_batch(5)] == [lost.id]
    assert await make.in_flight(A) == 1


async def test_repair_restores_parents_according_to_their_remaining_child_count(
    jobs: emq.Queue, make: Maker
) -> None:
    waiting, ready, uncounted = parents = ids(3)
    await jobs.flows.enqueue_many(emq.Flow((id, b""), [(emq.mint("JOB"), b"")]) for id in parents)
    await make.conn.command("SET", f"{make.keys.job(ready)}:dependencies", 0)
    await make.conn.command("DEL", f"{make.keys.job(uncounted)}:dependencies")

    await jobs.admin.repair(apply=True)

    assert await jobs.admin.states(parents) == [State.AWAITING_CHILDREN, State.PENDING, State.DEAD]
    assert await make.members(make.keys.parents) == [waiting]
    await jobs.dead_letters.requeue(uncounted)
    assert await jobs.admin.state(uncounted) is State.PENDING


async def test_resending_a_flow_delivers_a_result_that_its_parent_missed(jobs: emq.Queue) -> None:
    (parent, child), other = ids(2), jobs.conn.queue(f"{jobs.name}.other")
    flow = emq.Flow((parent, b""), [emq.Child((child, b""), queue=other.name)])
    await jobs.flows.enqueue(flow)
    await other.claim()
    await other.complete_many([(child, 1)], {child: b"result"})
    assert await jobs.conn.command("DEL", Keyspace(other.name).outbox) == 1

    await jobs.flows.enqueue(flow)
    await other.flows.deliver()

    assert await jobs.admin.state(parent) is State.PENDING
    assert (await jobs.flows.children(parent)).results == {child: b"result"}


@pytest.mark.slow
async def test_repair_does_not_modify_a_healthy_queue_in_use(valkey_url: str, queue: str) -> None:
    async with emq.connect(valkey_url) as conn:
        workload = Workload(conn, queue, f"{queue}.other")
        await workload.send(plain=150, mixed=10)
        async with workload.working():
            finished = asyncio.create_task(workload.verify())
            while not finished.done():
                assert await workload.queue.admin.repair(apply=True) == []
            await finished
