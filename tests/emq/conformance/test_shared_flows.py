"""Flows and repeats on a queue that emq shares with EchoMQ."""

from __future__ import annotations

import pytest

import emq
from emq.keys import Keyspace
from emq.queue.views import State
from tests.emq.conformance.steps import claimed, die
from tests.emq.flows import EchoMQ, job, process_all
from tests.emq.lanes.consistency import METRICS, keys_of
from tests.support.waiting import running, until


async def never_called(held: emq.HeldJob) -> None:
    raise AssertionError(held)


@pytest.fixture
def echomq(here: emq.Queue) -> EchoMQ:
    return EchoMQ(here.conn, here.name)


@pytest.mark.parametrize("first_by", ["emq", "echomq"])
async def test_a_parent_runs_after_echomq_adds_its_flow_again(
    conn: emq.Connector, queue: str, echomq: EchoMQ, first_by: str
) -> None:
    shared, parent, children = conn.queue(queue, remember_ms=0), job()[0], [job()[0], job()[0]]
    await echomq.add(parent, children)
    first = await claimed(shared)
    await (shared.complete(first.id, first.token) if first_by == "emq" else echomq.complete(first.id, "x"))

    await echomq.add(parent, children)

    assert list(await process_all(shared)) == [*children, parent]


async def test_a_flow_that_echomq_adds_after_its_completion_does_not_expire(
    conn: emq.Connector, queue: str, echomq: EchoMQ
) -> None:
    shared, keys = conn.queue(queue, remember_ms=0), Keyspace(queue)
    parent, children = job()[0], [job()[0], job()[0]]
    await echomq.add(parent, children)
    await process_all(shared)

    await echomq.add(parent, children)
    first = await claimed(shared)
    await shared.complete(first.id, first.token)

    live = [keys.job(parent), keys.job(children[1]), keys.heard(parent, "processed")]
    assert await conn.pipeline([("PTTL", key) for key in live]) == [-1] * 3
    assert list(await process_all(shared)) == [children[1], parent]


async def test_a_completed_parent_is_not_counted_as_waiting_if_echomq_completed_its_child(
    here: emq.Queue, echomq: EchoMQ
) -> None:
    parent = job()
    await here.flows.enqueue(emq.Flow(parent, [job()]))
    await echomq.complete((await claimed(here)).id, "x")

    assert await process_all(here) == {parent[0]: 1}

    assert (await here.counts()).parents == 0


@pytest.mark.parametrize("remember_ms", [0, 300_000])
async def test_a_signal_delivered_twice_does_not_revive_a_completed_parent(
    conn: emq.Connector, queue: str, there: emq.Queue, remember_ms: int
) -> None:
    shared, parent, child = conn.queue(queue, remember_ms=remember_ms), job(), job()
    await shared.flows.enqueue(emq.Flow(parent, [emq.Child(child, queue=there.name)]))
    await process_all(there, deliver=False)
    outbox = Keyspace(there.name).outbox
    (signal,) = await conn.command("LRANGE", outbox, 0, -1)
    await process_all(there, shared)

    await conn.command("RPUSH", outbox, signal)
    await EchoMQ(conn, there.name).pump()

    assert await shared.pending_size() == 0
    assert await conn.command("PTTL", Keyspace(queue).heard(parent[0], "processed")) > 0


@pytest.mark.parametrize(("how", "count"), [("cancel", 2), ("remove", 1), ("remove", 2), ("remove dead", 2)])
async def test_a_child_completed_by_echomq_does_not_revive_a_deleted_parent(
    here: emq.Queue, echomq: EchoMQ, how: str, count: int
) -> None:
    parent, children = job()[0], [job()[0] for _ in range(count)]
    await echomq.add(parent, children)
    if how == "remove dead":
        await die(here)
    await {"cancel": here.cancel, "remove": here.admin.remove, "remove dead": here.dead_letters.remove}[how](
        parent
    )

    for claim in await here.claim_batch(2):
        await echomq.complete(claim.id, "x")

    assert await here.pending_size() == 0
    assert await here.admin.state(parent) is (State.CANCELLED if how == "cancel" else State.ABSENT)
    assert 0 < await here.conn.command("TTL", Keyspace(here.name).job(parent) + ":dependencies") <= 7 * 86_400


@pytest.mark.slow
@pytest.mark.parametrize("by", ["recount", "worker"])
async def test_parents_finished_by_echomq_are_no_longer_counted(
    here: emq.Queue, echomq: EchoMQ, by: str
) -> None:
    await here.flows.enqueue_many([emq.Flow(job(), [job()]) for _ in range(60)])
    while claims := await here.claim_batch(100):
        for claim in claims:
            await echomq.complete(claim.id, "x")
    assert (await here.counts()).parents == 60

    if by == "recount":
        assert await here.lanes.recount() == 60
    else:
        async with running(emq.Worker(here, never_called)):
            await until(here.counts, holds=lambda counts: counts.parents == 0, within_s=30)

    assert (await here.counts()).parents == 0
    assert set(await keys_of(here.conn, here.name)) <= {*METRICS, "wake:emq"}


async def test_a_cron_entry_is_dropped_when_echomq_replaces_it_with_an_interval(here: emq.Queue) -> None:
    keys, conn = Keyspace(here.name), here.conn
    await here.repeats.cron("report", "* * * * *", "old")
    await conn.command("ZADD", keys.cron, 1, "report")
    later = await conn.clock(keys.base) + 600_000
    await conn.command("DEL", keys.record("report"))
    await conn.command("HSET", keys.record("report"), "every_ms", 600_000, "template", "new")
    await conn.command("ZADD", keys.repeat, later, "report")
    assert [repeat.next_ms for repeat in await here.repeats.browse()] == [later]

    await here.repeats.fire()

    assert await conn.command("EXISTS", keys.cron, keys.pending) == 0
    assert [repeat.next_ms for repeat in await here.repeats.browse()] == [later]
