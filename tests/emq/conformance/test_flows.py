"""A flow's parent runs once, after all its children, despite duplicate, late or cross-queue signals."""

from __future__ import annotations

import contextlib
import itertools
from collections import Counter
from typing import Any

import pytest

import emq
from emq.errors import MalformedArgument, MalformedQueue
from emq.queue.flows import Flows
from emq.queue.views import State
from emq.results import Children
from tests.emq.conformance import sends_nothing
from tests.emq.conformance.steps import claimed, die, login
from tests.emq.core.makers import Maker, as_strings
from tests.emq.flows import EchoMQ, job, process_all
from tests.emq.lanes.consistency import METRICS, A, B, find_inconsistencies, keys_of
from tests.support.servers import ServerProcess


async def test_parent_waits_for_all_children_and_reads_their_results(here: emq.Queue) -> None:
    parent, one, two = job("sum"), job("1"), job("2")
    assert await here.flows.enqueue(emq.Flow(parent, [one, two])) is emq.ENQUEUED
    assert await here.admin.state(parent[0]) is State.AWAITING_CHILDREN

    for result in ("one", ""):
        claim = await claimed(here)
        assert claim.id != parent[0]
        await here.complete(claim.id, claim.token, result)

    claim = await claimed(here)
    assert (claim.id, claim.payload) == (parent[0], b"sum")
    assert await here.flows.children(claim.id) == Children({one[0]: b"one", two[0]: b""}, {})

    # Only expiring keys remain after completion, and the counter of children is not among them.
    await here.complete(claim.id, claim.token)
    assert await keys_of(here.conn, here.name) == ["metrics:completed"]
    assert await here.conn.command("EXISTS", f"emq:{{{here.name}}}:job:{claim.id}:dependencies") == 0


async def test_flow_jobs_are_enqueued_in_the_lane_of_their_group(here: emq.Queue, there: emq.Queue) -> None:
    await here.lanes.limit(A, 1)
    near, other, far = job("near"), job("other"), job("far")
    flow = emq.Flow(job("p"), [near, emq.Child(other, group=B), emq.Child(far, queue=there.name)], group=A)
    await here.flows.enqueue(flow)
    assert (await here.lanes.depths(), await there.lanes.depths()) == ({A: 1, B: 1}, {A: 1})

    for queue in (here, there):
        assert set(await queue.lanes.complete_many(await queue.lanes.claim_batch(9))) == {
            emq.Settlement.COMPLETED
        }
    await here.lanes.enqueue(A, *job("first"))
    first = await here.lanes.claim()
    assert first is not None
    assert await there.flows.deliver() == 1

    # The parent must respect the lane's limit.
    assert await find_inconsistencies(here.conn, here.name) == []
    assert await here.lanes.claim_any(9) == []
    await here.complete(first.id, first.token)
    assert [claim.id for claim in await here.lanes.claim_any(9)] == [flow.job[0]]


async def test_flows_enqueue_many_returns_a_verdict_per_flow(here: emq.Queue) -> None:
    await here.enqueue("JOB0KHTOWnGLuA", "a job of its own")
    good, child = emq.Flow(job(), [job(), job()]), job()
    flows = [
        good,
        good,
        emq.Flow(job(), []),
        emq.Flow(job(), [child, child]),
        emq.Flow(job(), [("JOB0KHTOWnGLuA", "")]),
        emq.Flow(("JOB0KHTOWnGLuA", ""), [job()]),
        emq.Flow(job(), [("nonsense", "")]),
        emq.Flow(job(), [job("\ud83d")]),
        emq.Flow(job(), [emq.Flow(job(), [])]),
        emq.Flow(job(), [job()], group="anna\n"),
    ]

    verdicts = await here.flows.enqueue_many(flows)

    refused = ["refused:children"] * 4 + [
        "refused:kind",
        "refused:payload",
        "refused:children",
        "refused:kind",
    ]
    assert as_strings(verdicts) == ["enqueued", "duplicate", *refused]
    assert "twice" in verdicts[3].message  # type: ignore[union-attr]
    assert await here.pending_size() == 3
    with pytest.raises(emq.ServerRefused, match="no children"):
        await here.flows.enqueue(flows[2])


async def test_resending_a_flow_restarts_no_child(conn: emq.Connector, queue: str) -> None:
    here = conn.queue(queue, remember_ms=0)
    flow = emq.Flow(job("p"), [job("a"), job("b"), job("c")])
    await here.flows.enqueue(flow)
    done, running = await here.claim_batch(2)
    await here.complete(done.id, done.token, "first")

    assert await here.flows.enqueue(flow) is emq.DUPLICATE

    assert await here.counts() == emq.results.Counts(1, 1, 0, 0, completed=1, parents=1)
    await here.complete(running.id, running.token)
    assert set(await process_all(here)) == {flow.job[0], flow.children[2][0]}  # type: ignore[index]


async def test_resending_a_partly_written_flow_adds_the_missing_children(
    here: emq.Queue, there: emq.Queue
) -> None:
    # The producer wrote only one of three children, and that one has completed.
    near, far, other = job("near"), job("far"), job("other")
    parent = job("p")
    await EchoMQ(here.conn, here.name).add(parent[0], [near[0]])
    await here.conn.command("SET", f"emq:{{{here.name}}}:job:{parent[0]}:dependencies", 3)
    assert await process_all(here) == {near[0]: 1}

    flow = emq.Flow(parent, [near, emq.Child(far, queue=there.name), emq.Child(other, queue=there.name)])
    assert await here.flows.enqueue(flow) is emq.DUPLICATE

    assert await process_all(here, there) == {far[0]: 1, other[0]: 1, parent[0]: 1}


async def test_a_late_completion_counts_once(here: emq.Queue, make: Maker) -> None:
    flow = emq.Flow(job("p"), [job("a"), job("b")])
    await here.flows.enqueue(flow)
    late = await claimed(here)
    await make.expire_lease(late.id)
    assert await here.reap() == 1

    await here.complete(late.id, late.token)
    with pytest.raises(emq.Gone):
        await here.complete(late.id, late.token)

    assert await here.admin.state(flow.job[0]) is State.AWAITING_CHILDREN
    assert len(await process_all(here)) == 2


async def test_child_on_death_policy_decides_the_outcome_of_the_parent(here: emq.Queue) -> None:
    fail, ignore, remove = (
        emq.Flow(job(on_death), [emq.Child(job(), on_death=on_death)])
        for on_death in ("fail", "ignore", "remove")
    )
    for flow in (fail, ignore, remove):
        await here.flows.enqueue(flow)
        child = await die(here, "boom")

        if flow is fail:
            letter = await here.dead_letters.peek(flow.job[0])
            assert letter is not None
            assert letter.reason == f"its child {child} died: boom"
        else:
            claim = await claimed(here)
            assert claim.id == flow.job[0]
            expected = {child: "boom"} if flow is ignore else {}
            assert await here.flows.children(claim.id) == Children({}, expected)


async def test_an_ignored_child_that_dies_twice_counts_once(here: emq.Queue) -> None:
    parent, ignored = job(), job()
    await here.flows.enqueue(emq.Flow(parent, [emq.Child(ignored, on_death="ignore"), job()]))
    await here.dead_letters.requeue(await die(here))

    assert await die(here) == ignored[0]

    assert await here.admin.state(parent[0]) is State.AWAITING_CHILDREN


async def test_requeued_parent_waits_again_for_its_requeued_child(
    here: emq.Queue,
) -> None:
    flow = emq.Flow(job("p"), [job("a"), job("b")])
    await here.flows.enqueue(flow)
    child = await die(here)
    assert await here.admin.state(flow.job[0]) is State.DEAD

    await here.dead_letters.requeue(flow.job[0])
    assert await here.admin.state(flow.job[0]) is State.AWAITING_CHILDREN
    await here.dead_letters.requeue(child)

    assert len(await process_all(here)) == 3


async def test_child_death_propagates_to_all_ancestors_across_queues(
    here: emq.Queue, there: emq.Queue
) -> None:
    low = emq.Child(job("low"), queue=here.name)
    middle = emq.Child(job("middle"), [low], queue=there.name)
    top = emq.Flow(job("top"), [middle])
    await here.flows.enqueue(top)

    await die(here, "boom")
    assert await here.flows.deliver() == 1
    assert await there.admin.state(middle.job[0]) is State.DEAD
    assert await there.flows.deliver() == 1

    letter = await here.dead_letters.peek(top.job[0])
    assert letter is not None
    assert letter.reason.endswith("died: boom")


async def test_cross_queue_result_is_delivered_through_the_outbox_and_counted_once(
    here: emq.Queue, there: emq.Queue
) -> None:
    parent, child = job("p"), job("far")
    await here.flows.enqueue(emq.Flow(parent, [emq.Child(child, queue=there.name), job("near")]))

    assert await process_all(there, deliver=False) == {child[0]: 1}
    outbox = f"emq:{{{there.name}}}:flow:outbox"
    (signal,) = await here.conn.command("LRANGE", outbox, 0, -1)
    assert signal == f"{here.name}\0{parent[0]}\0{child[0]}\0did far".encode()

    # A worker that crashes before trimming the outbox causes a second delivery.
    assert await there.flows.deliver() == 1
    await here.conn.command("RPUSH", outbox, signal)
    assert await there.flows.deliver() == 1

    # A duplicate is ignored, both before and after the parent completes.
    assert await here.admin.state(parent[0]) is State.AWAITING_CHILDREN
    assert len(await process_all(here)) == 2
    await here.conn.command("RPUSH", outbox, signal)
    assert await there.flows.deliver() == 1
    assert await keys_of(here.conn, here.name) == ["metrics:completed"]


async def test_undeliverable_signals_are_quarantined_and_do_not_block_the_outbox(
    here: emq.Queue, there: emq.Queue
) -> None:
    # Three bad signals come first: malformed, for an invalid queue, and for a parent with a corrupt counter.
    conn, parent, child = here.conn, job("p"), job("far")
    broken, base = job()[0], f"emq:{{{there.name}}}:"
    await conn.command("HSET", f"emq:{{{here.name}}}:job:{broken}:dependencies", "not", "a number")
    bad = [b"nonsense", b"no queue\0%b\0%b\0" % (broken.encode(), broken.encode())]
    bad.append(f"{here.name}\0{broken}\0{broken}\0".encode())
    for signal in bad:
        await conn.command("RPUSH", base + "flow:outbox", signal)
    await here.flows.enqueue(emq.Flow(parent, [emq.Child(child, queue=there.name)]))

    assert len(await process_all(there, here)) == 2
    assert await conn.command("LRANGE", base + "flow:poison", 0, -1) == bad
    assert await conn.command("EXISTS", base + "flow:outbox") == 0


async def test_parent_does_not_wait_for_removed_children(here: emq.Queue, there: emq.Queue) -> None:
    parent, near, far = job("p"), job("near"), job("far")
    await here.flows.enqueue(emq.Flow(parent, [near, emq.Child(far, queue=there.name)]))

    await here.admin.remove(near[0])
    await there.admin.remove(far[0])

    assert await process_all(there, here) == {parent[0]: 1}


async def test_resending_a_flow_does_not_restart_cancelled_children(
    here: emq.Queue, there: emq.Queue
) -> None:
    parent, near, far = job("p"), job("near"), job("far")
    flow = emq.Flow(
        parent, [emq.Child(near, on_death="ignore"), emq.Child(far, queue=there.name, on_death="ignore")]
    )
    await here.flows.enqueue(flow)

    await here.cancel(near[0])
    await there.cancel(far[0])
    assert await here.flows.enqueue(flow) is emq.DUPLICATE

    assert await process_all(there, here) == {parent[0]: 1}


async def test_resending_an_expired_flow_reuses_the_results_of_retained_children(
    conn: emq.Connector, queue: str
) -> None:
    here, there = conn.queue(queue, remember_ms=0), conn.queue(queue + ".b")
    parent, far = job("p"), job("far")
    flow = emq.Flow(parent, [emq.Child(far, queue=there.name)])
    await here.flows.enqueue(flow)
    assert len(await process_all(there, here)) == 2

    assert await here.flows.enqueue(flow) is emq.ENQUEUED

    assert await there.flows.deliver() == 1
    assert await here.flows.children(parent[0]) == Children({far[0]: b"did far"}, {})
    assert await process_all(there, here) == {parent[0]: 1}


async def test_children_of_a_removed_parent_still_run(here: emq.Queue) -> None:
    flow = emq.Flow(job("p"), [job("a"), job("b")])
    await here.flows.enqueue(flow)

    await here.admin.remove(flow.job[0])

    assert len(await process_all(here)) == 2
    assert not [key for key in await keys_of(here.conn, here.name) if key.startswith(f"job:{flow.job[0]}")]


@pytest.mark.slow
async def test_a_large_flow_waits_for_every_child(here: emq.Queue) -> None:
    flow = emq.Flow(job("p"), [job() for _ in range(450)])

    assert as_strings(await here.flows.enqueue_many([flow, flow])) == ["enqueued", "duplicate"]

    handed_out = await process_all(here)
    assert handed_out == Counter([flow.job[0], *(id for id, _ in flow.children)])  # type: ignore[misc]


@pytest.mark.parametrize("across", [False, True])
async def test_emq_processes_a_flow_added_by_echomq(here: emq.Queue, there: emq.Queue, across: bool) -> None:
    parent, child = job()[0], job()[0]
    await EchoMQ(here.conn, here.name).add(parent, [child], queue=there.name if across else None)

    handed_out = await process_all(there, here)

    assert handed_out == {parent: 1, child: 1}
    assert set(await keys_of(here.conn, here.name)) <= METRICS


@pytest.mark.parametrize("across", [False, True])
async def test_echomq_processes_a_flow_added_by_emq(here: emq.Queue, there: emq.Queue, across: bool) -> None:
    parent, child = job("p"), job()
    where = there if across else here
    await here.flows.enqueue(emq.Flow(parent, [emq.Child(child, queue=where.name)]))

    await claimed(where)
    await EchoMQ(here.conn, where.name).complete(child[0], "theirs")
    if across:
        await EchoMQ(here.conn, there.name).pump()

    assert (await claimed(here)).id == parent[0]
    assert await here.flows.children(parent[0]) == Children({child[0]: b"theirs"}, {})


@sends_nothing
async def test_malformed_flows_are_refused_before_anything_is_sent(here: emq.Queue) -> None:
    flows: Any = here.flows
    for odd in ([job()], [emq.Flow(job(), [7])], [emq.Flow("JOB", [job()])]):  # type: ignore[arg-type, list-item]
        with pytest.raises(MalformedArgument):
            await flows.enqueue_many(odd)
    with pytest.raises(emq.EmptyPipeline):
        await flows.enqueue_many([])
    with pytest.raises(MalformedArgument, match="topmost"):
        await flows.enqueue(emq.Child(job(), [job()], queue="elsewhere"))
    with pytest.raises(MalformedQueue):
        emq.Child(job(), queue="no queue")
    with pytest.raises(MalformedArgument, match="'fail', 'ignore' or 'remove'"):
        emq.Child(job(), on_death="explode")  # type: ignore[arg-type]
    assert isinstance(here.flows, Flows)


@pytest.mark.slow
async def test_child_completion_interrupted_by_an_acl_error_counts_once(
    own_real_server: ServerProcess, queue: str
) -> None:
    refused = ("-zadd", "-hset", "-del", "-decr", "-rpush", "-zrem", "-hexists")
    async with await emq.connect(own_real_server.url) as conn:
        for without, across, group in itertools.product(refused, (False, True), (None, A)):
            here = conn.queue(f"{queue}{without}.{across}.{group}")
            where = conn.queue(f"{here.name}.b") if across else here
            parent = job("p")
            children = [emq.Child(job(), queue=where.name) for _ in range(2)]
            await here.flows.enqueue(emq.Flow(parent, children, group=group))

            # A restricted user tries first, and an unrestricted one finishes.
            async with await login(own_real_server, without) as restricted:
                for claim in await where.lanes.claim_any(2):
                    assert await here.admin.state(parent[0]) is State.AWAITING_CHILDREN
                    await restricted.queue(where.name).complete_many([claim])
                    with contextlib.suppress(emq.EmqError):
                        await restricted.queue(where.name).flows.deliver()
                    await where.complete_many([claim])

            assert await process_all(where, here) == {parent[0]: 1}, (without, across, group)


@pytest.mark.slow
@pytest.mark.parametrize("crosses_queues", [False, True])
@pytest.mark.parametrize("error", ["boom", "it was cancelled"])
@pytest.mark.parametrize(
    ("payload", "task"),
    [
        ("raw", ""),
        ('{"task":"send","arguments":{}}', " (task send)"),
        ('trace context\n{"task": "send"}', " (task send)"),
    ],
)
async def test_every_ancestor_names_the_job_and_the_error_that_began_a_failure(
    here: emq.Queue, there: emq.Queue, crosses_queues: bool, error: str, payload: str, task: str
) -> None:
    queues = [here, there if crosses_queues else here] * 3
    chain = [job(payload), *(job('{"task":"step"}') for _ in queues[1:])]
    ids, children = [id for id, _ in chain], []
    for item, queue in zip(chain, queues, strict=True):
        children = [emq.Child(item, children, queue.name, "ignore" if item is chain[-1] else "fail")]
    root = emq.Flow(job(), children)
    await here.flows.enqueue(root)

    await (die(here, error) if error == "boom" else here.cancel(ids[0]))
    for queue in queues:
        await queue.flows.deliver()

    reasons = [(await queues[level].dead_letters.peek(ids[level])).reason for level in range(1, 6)]
    assert reasons[0] == f"its child {ids[0]}{task} died: {error}"
    assert reasons[1:] == [f"its child {child} died: {ids[0]}{task} died: {error}" for child in ids[1:-1]]
    assert (await queues[1].flows.children(ids[1])).failures == {ids[0]: error}
    assert (await here.flows.children(root.job[0])).failures == {ids[-1]: reasons[-1]}
