"""An unsuccessful child follows its ``on_death`` policy, and cancelling a parent cancels its descendants."""

from __future__ import annotations

import asyncio
import contextlib
from datetime import UTC, datetime, timedelta

import pytest

import emq
from emq.errors import Cancelled
from emq.keys import Keyspace
from emq.monitoring.status import Status
from emq.queue.flows import OnDeath
from emq.queue.views import State
from emq.scripts import script
from tests.emq.conformance.steps import claimed, die
from tests.emq.flows import job, process_all
from tests.emq.lanes.consistency import METRICS, A, find_inconsistencies, keys_of
from tests.support.waiting import running

WITHIN_S = 30


@pytest.fixture(params=["same queue", "other queue"])
def where(request: pytest.FixtureRequest, here: emq.Queue, there: emq.Queue) -> emq.Queue:
    """The queue of the children."""
    return here if request.param == "same queue" else there


async def delete_dead(queue: emq.Queue, id: str, how: str) -> None:
    if how == "purge":
        await queue.dead_letters.purge(before=datetime.now(UTC) + timedelta(days=1))
    else:
        await queue.dead_letters.remove(id)
    await queue.flows.deliver()


async def cancel_and_crash(queue: emq.Queue, id: str) -> None:
    """Run only the first step of a cancellation."""
    keys = Keyspace(queue.name)
    await queue.conn.run(script("remove"), (keys.job(id), keys.base), (id, "", 60_000, "", 0, ""))


async def test_cancelling_a_step_fails_the_later_steps(here: emq.Queue, where: emq.Queue) -> None:
    charge, ship, receipt = job("charge"), job("ship"), job("receipt")
    flow = emq.Flow(receipt, [emq.Flow(ship, [emq.Child(charge, queue=where.name)])])
    await here.flows.enqueue(flow)

    await where.cancel(charge[0])

    assert await here.flows.enqueue(flow) is emq.DUPLICATE
    assert await process_all(where, here) == {}
    letters = await here.dead_letters.browse()
    assert [letter.id for letter in letters] == [ship[0], receipt[0]]
    assert all(charge[0] in letter.reason and letter.reason.endswith("cancelled") for letter in letters)


async def test_resending_a_flow_does_not_restart_a_cancelled_step_whose_id_is_free_again(
    conn: emq.Connector, queue: str
) -> None:
    here, charge = conn.queue(queue, remember_ms=0), job()
    flow = emq.Flow(job(), [charge])
    await here.flows.enqueue(flow)
    await here.cancel(charge[0])

    assert await here.flows.enqueue(flow) is emq.DUPLICATE

    assert await process_all(here) == {}


@pytest.mark.parametrize("on_death", ["ignore", "remove"])
async def test_a_parent_runs_without_a_cancelled_optional_child(
    here: emq.Queue, where: emq.Queue, on_death: OnDeath
) -> None:
    parent, child = job(), job()
    await here.flows.enqueue(emq.Flow(parent, [emq.Child(child, queue=where.name, on_death=on_death)]))

    await where.cancel(child[0])
    await where.flows.deliver()

    assert (await claimed(here)).id == parent[0]
    failures = (await here.flows.children(parent[0])).failures
    assert failures == ({child[0]: "it was cancelled"} if on_death == "ignore" else {})


@pytest.mark.parametrize("how", ["purge", "remove"])
@pytest.mark.parametrize("requeued_first", [False, True])
async def test_parent_whose_dead_child_was_deleted_cannot_be_requeued(
    here: emq.Queue, there: emq.Queue, how: str, requeued_first: bool
) -> None:
    ship, charge = job(), job()
    await here.flows.enqueue(emq.Flow(ship, [emq.Child(charge, queue=there.name)]))
    await die(there)
    await there.flows.deliver()
    if requeued_first:
        await here.dead_letters.requeue(ship[0])

    await delete_dead(there, charge[0], how)

    with pytest.raises(emq.WrongState, match=charge[0]):
        await here.dead_letters.requeue(ship[0])
    assert list(map(str, await here.dead_letters.requeue_many([ship[0]]))) == ["refused:children"]
    assert await here.admin.state(ship[0]) is State.DEAD


@pytest.mark.parametrize("how", ["purge", "remove"])
async def test_deleting_a_dead_child_fails_a_requeued_parent_in_its_queue(here: emq.Queue, how: str) -> None:
    ship, charge = job(), job()
    await here.flows.enqueue(emq.Flow(ship, [charge]))
    await die(here)
    await here.dead_letters.requeue(ship[0])

    await delete_dead(here, charge[0], how)

    assert await here.admin.state(ship[0]) is State.DEAD


@pytest.mark.parametrize(("padding", "named"), [(100, 3), pytest.param(9 << 20, 2, marks=pytest.mark.slow)])
async def test_a_purge_names_the_tasks_of_lost_children_until_it_has_read_too_much(
    here: emq.Queue, padding: int, named: int
) -> None:
    for parent in (job(), job(), job()):
        await here.flows.enqueue(emq.Flow(parent, [job('{"task":"export"}' + " " * padding)]))
        await die(here)
        await here.dead_letters.requeue(parent[0])

    await here.dead_letters.purge(before=datetime.now(UTC) + timedelta(days=1))

    reasons = [letter.reason for letter in await here.dead_letters.browse()]
    assert (len(reasons), sum("export" in reason for reason in reasons)) == (3, named)


async def test_child_error_ending_in_a_nul_byte_leaves_the_parent_requeueable(
    here: emq.Queue, where: emq.Queue
) -> None:
    parent, child = job(), job()
    await here.flows.enqueue(emq.Flow(parent, [emq.Child(child, queue=where.name)]))
    await die(where, "it was cancelled\0")
    await where.flows.deliver()

    await here.dead_letters.requeue(parent[0])
    await where.dead_letters.requeue(child[0])

    assert await process_all(where, here) == {parent[0]: 1, child[0]: 1}


async def test_removing_a_dead_child_lets_its_requeued_parent_run(here: emq.Queue) -> None:
    parent, child = job(), job()
    await here.flows.enqueue(emq.Flow(parent, [child]))
    await die(here)

    await here.admin.remove(child[0])
    await here.dead_letters.requeue(parent[0])

    assert await process_all(here) == {parent[0]: 1}


async def test_obliterating_a_queue_stops_parents_in_other_queues_from_waiting(
    here: emq.Queue, there: emq.Queue
) -> None:
    served, failing, ignoring = job(), job(), job()
    await here.flows.enqueue(emq.Flow(served, [emq.Child(job(), queue=there.name)]))
    await process_all(there, deliver=False)
    await here.flows.enqueue(emq.Flow(failing, [emq.Child(job(), queue=there.name)]))
    await here.flows.enqueue(emq.Flow(ignoring, [emq.Child(job(), queue=there.name, on_death="ignore")]))

    await there.admin.pause()
    assert await there.admin.obliterate()

    assert await keys_of(there.conn, there.name) == []
    assert await process_all(here) == {served[0]: 1, ignoring[0]: 1}
    assert await here.dead_letters.ids() == [failing[0]]


async def test_cancelling_a_parent_cancels_its_descendants_in_every_state(
    here: emq.Queue, where: emq.Queue
) -> None:
    # Two levels down, there is a leaf in every state.
    done, dead, scheduled, active, pending, in_lane, middle, root = (job() for _ in range(8))
    leaves = [emq.Child(leaf, queue=here.name, on_death="ignore") for leaf in (done, dead, scheduled, active)]
    leaves += [emq.Child(pending, queue=here.name), emq.Child(in_lane, group=A)]
    flow = emq.Flow(root, [emq.Child(middle, leaves, queue=where.name)])
    await here.flows.enqueue(flow)
    await here.complete(done[0], (await claimed(here)).token)
    await die(here)
    await here.retry(scheduled[0], (await claimed(here)).token, delay_ms=60_000)
    holder = await claimed(here)

    await here.cancel(root[0])

    assert set(await here.admin.states([root[0], scheduled[0], active[0], pending[0]])) == {State.CANCELLED}
    assert set(await where.admin.states([middle[0], in_lane[0]])) == {State.CANCELLED}
    assert await here.admin.states([done[0], dead[0]]) == [State.COMPLETED, State.DEAD]
    with pytest.raises(emq.Gone):
        await here.complete(holder.id, holder.token)
    with pytest.raises(emq.WrongState, match="cancelled"):
        await here.dead_letters.requeue(dead[0])
    assert await here.flows.enqueue(flow) is emq.DUPLICATE
    assert await process_all(here, where) == {}
    await delete_dead(here, dead[0], "remove")
    for queue in (here, where):
        assert await find_inconsistencies(queue.conn, queue.name) == []
        assert set(await keys_of(queue.conn, queue.name)) <= {*METRICS, "wake", "wake:emq"}


async def test_cancellation_propagates_to_the_children_of_a_dead_descendant(here: emq.Queue) -> None:
    first, second, root = job(), job(), job()
    await here.flows.enqueue(emq.Flow(root, [emq.Child(job(), [first, second], on_death="ignore"), job()]))
    assert await die(here) == first[0]

    await here.cancel(root[0])

    assert await process_all(here) == {}


async def test_cancelling_a_middle_step_cancels_earlier_steps_and_fails_later_ones(here: emq.Queue) -> None:
    charge, ship, receipt = job(), job(), job()
    await here.flows.enqueue(emq.Flow(receipt, [emq.Flow(ship, [charge])]))

    await here.cancel(ship[0])

    states = await here.admin.states([charge[0], ship[0], receipt[0]])
    assert states == [State.CANCELLED, State.CANCELLED, State.DEAD]


@pytest.mark.slow
@pytest.mark.parametrize("shape", ["wide", "deep"])
async def test_a_large_flow_is_cancelled_in_bounded_steps(
    here: emq.Queue, where: emq.Queue, shape: str
) -> None:
    jobs = [job() for _ in range(230)]
    children = [emq.Child(each, queue=where.name) for each in jobs]
    if shape == "deep":
        children = []
        for each in jobs:
            children = [emq.Child(each, children, queue=where.name)]
    root = job()
    await here.flows.enqueue(emq.Flow(root, children))
    ids = [id for id, _ in jobs]

    await cancel_and_crash(here, root[0])
    assert (await where.admin.states(ids)).count(State.CANCELLED) <= 100

    await here.cancel(root[0])
    assert set(await where.admin.states(ids)) == {State.CANCELLED}


async def test_a_worker_finishes_an_interrupted_cancellation(here: emq.Queue, there: emq.Queue) -> None:
    root, child = job(), job()
    await here.flows.enqueue(emq.Flow(root, [emq.Child(child, queue=there.name)]))
    await cancel_and_crash(here, root[0])

    async def handle(held: emq.HeldJob) -> None:
        raise AssertionError(held)

    async with running(emq.Worker(here, handle)):
        with pytest.raises(Cancelled):
            await there.result(child[0], within_s=WITHIN_S)


async def test_each_cancelled_descendant_publishes_an_event(here: emq.Queue, where: emq.Queue) -> None:
    root, child, ready = job(), job(), asyncio.Event()
    await here.flows.enqueue(emq.Flow(root, [emq.Child(child, queue=where.name)]))

    async with asyncio.timeout(WITHIN_S), contextlib.aclosing(where.events.listen(ready=ready)) as events:
        first = asyncio.ensure_future(anext(events))
        await ready.wait()
        await here.cancel(root[0])

        assert await first == emq.Event("cancelled", child[0])


@pytest.mark.parametrize("rounds_before", [1, 2])
async def test_a_flow_cancelled_while_it_is_being_enqueued_runs_nothing(
    here: emq.Queue, there: emq.Queue, monkeypatch: pytest.MonkeyPatch, rounds_before: int
) -> None:
    root, flows, rounds = job(), here.flows, 0
    send = flows._send

    async def cancel_then_send(calls):  # type: ignore[no-untyped-def]
        nonlocal rounds
        if rounds == rounds_before:
            await here.cancel(root[0])
        rounds += 1
        return await send(calls)

    monkeypatch.setattr(flows, "_send", cancel_then_send)

    await flows.enqueue(emq.Flow(root, [job(), emq.Child(job(), [job()], queue=there.name)]))

    assert await process_all(here, there) == {}


async def test_cancelling_does_not_affect_an_unrelated_job_that_reuses_a_child_id(
    here: emq.Queue, there: emq.Queue
) -> None:
    root, stranger = job(), job()
    await there.enqueue(*stranger)
    (verdict,) = await here.flows.enqueue_many([emq.Flow(root, [emq.Child(stranger, queue=there.name)])])
    assert str(verdict) == "refused:children"

    await here.cancel(root[0])

    assert await process_all(there) == {stranger[0]: 1}


@pytest.mark.parametrize("on_death", ["fail", "ignore"])
async def test_recount_stops_a_parent_from_waiting_for_a_missing_child(
    here: emq.Queue, on_death: OnDeath
) -> None:
    parent, child = job(), job()
    # A recount checks only a few children of each parent, so the completed ones must not hide the missing one.
    done = [job() for _ in range(40)]
    await here.flows.enqueue(emq.Flow(parent, [*done, emq.Child(child, on_death=on_death)]))
    await here.complete_many([claim for claim in await here.claim_batch(99) if claim.id != child[0]])
    assert await here.lanes.recount() == 0
    await here.conn.command("DEL", Keyspace(here.name).job(child[0]))

    assert await here.lanes.recount(apply=False) == 1
    assert await here.lanes.recount() == 1

    assert await here.admin.state(parent[0]) is (State.DEAD if on_death == "fail" else State.PENDING)
    assert await here.lanes.recount() == 0


async def test_an_old_parent_in_an_idle_queue_is_reported(here: emq.Queue, there: emq.Queue) -> None:
    async def report() -> list[str]:
        return [notice.command() for notice in (await Status.read([here])).notices]

    await here.flows.enqueue(emq.Flow(job(), [emq.Child(job(), queue=there.name)]))
    assert await report() == []

    await here.flows.enqueue(emq.Flow((emq.encode("JOB", 1), ""), [emq.Child(job(), queue=there.name)]))

    (note,) = await report()
    assert f"emq browse {here.name} parents" in note


async def test_the_id_of_a_deleted_parent_can_be_reused_for_a_plain_job(here: emq.Queue) -> None:
    parent, child = job(), job()
    await here.flows.enqueue(emq.Flow(parent, [child]))
    await here.admin.remove(parent[0])
    await process_all(here)
    await here.enqueue(*parent)
    await die(here)

    await here.dead_letters.requeue(parent[0])

    assert await process_all(here) == {parent[0]: 1}
