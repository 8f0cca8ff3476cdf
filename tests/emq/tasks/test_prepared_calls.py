"""Prepared calls: batches and flows of an app's tasks."""

from __future__ import annotations

import asyncio
import copy
import json
import re
import threading
from datetime import UTC, datetime, timedelta

import pytest

import emq
from emq.scripts import script
from emq.support.trace_context import read_carrier
from emq.testing import held_job
from tests.emq.core.makers import load_scripts
from tests.support.proxy import FaultProxy

app = emq.App("redis://queue.example")  # the fixture redirects it
CUSTOMER = emq.group("CUS", 7)


@app.task(queue="mail", attempts=1)
def send(to: str) -> str:
    if "@" not in to:
        raise ValueError(to)
    return f"sent to {to}"


@app.task(queue="partners", limit=2)
async def quote(day: int) -> datetime:
    return datetime(2030, 1, day, tzinfo=UTC)


@app.task(queue="reports", priority=5)
def report(job: emq.SyncJob) -> tuple[list[str], list[datetime], int]:
    return job.results(send), job.results(quote), len(job.children().failures)


@app.task(queue="reports")
async def count(job: emq.HeldJob) -> int:
    return sum(await job.results(count)) + 1


def lane_of(task, call) -> str | None:
    return task.queue.admin.job(call.id).get("group", b"").decode() or None


@pytest.mark.slow
def test_a_batch_keeps_the_queue_and_the_options_of_each_call(emq_worker):
    calls = [
        send.prepare("a@example.org"),
        quote.prepare(1),
        send.using(delay=timedelta(hours=1), priority=3).prepare("b@example.org"),
        send.using(at=datetime(2100, 1, 1, tzinfo=UTC)).prepare("c@example.org"),
        send.using(key="d").prepare("d@example.org"),
        send.using(key="d").prepare("e@example.org"),
        send.using(key="f", debounce=60, lane=CUSTOMER).prepare("f@example.org"),
        count.prepare().after(count.prepare()),
    ]

    handles = app.enqueue_many(iter(calls))

    assert [handle.status() for handle in handles] == [
        *(
            "pending",
            "pending",
            "scheduled",
            "scheduled",
            "pending",
            "pending",
            "scheduled",
            "awaiting_children",
        )
    ]
    assert [handle.id for handle in handles] == [call.id for call in (*calls[:5], calls[4], *calls[6:])]
    assert [index for index, handle in enumerate(handles) if handle.duplicate] == [5]
    assert [lane_of(send, calls[index]) for index in (0, 2, 6)] == [None, emq.group("PRY", 3), CUSTOMER]
    assert all(handle.duplicate for handle in app.enqueue_many(calls))
    assert emq_worker(app, skip_delays=timedelta(hours=2)).completed == 7
    assert handles[1].result() == datetime(2030, 1, 1, tzinfo=UTC)


@pytest.mark.slow
@pytest.mark.parametrize("ttls", [(None, 3_600), (3_600, None)], ids=str)
def test_a_batch_throttles_only_the_calls_that_have_a_ttl(emq_worker, ttls):
    senders = [send.using(key=f"ttl {ttl}", ttl=ttl) for ttl in ttls]
    app.enqueue_many(sender.prepare("a@example.org") for sender in senders)
    assert emq_worker(app).completed == 2

    handles = [sender.enqueue("a@example.org") for sender in senders]

    assert [handle.duplicate for handle in handles] == [ttl is not None for ttl in ttls]


@pytest.mark.slow
async def test_the_async_forms_return_async_handles(emq_worker):
    (first,), second = await app.aenqueue_many([quote.prepare(1)]), await quote.prepare(2).aenqueue()

    emq_worker(app)

    assert [(await handle.result()).day for handle in (first, second)] == [1, 2]
    assert (await app.aenqueue_many([]), app.enqueue_many([])) == ([], [])


@pytest.mark.parametrize("is_async", [False, True])
def test_a_batch_sends_what_it_can_and_then_raises_with_every_handle(emq_worker, is_async):
    def enqueue_many(calls):
        return asyncio.run(app.aenqueue_many(calls)) if is_async else app.enqueue_many(calls)

    def command(*words):
        quote.queue.call(lambda queue: queue.conn.command(*words))

    command("SET", emq.Keyspace("mail").pending, "not a set")
    calls = [quote.prepare(1), send.prepare("a@example.org"), quote.prepare(2)]

    with pytest.raises(emq.ServerRefused, match="1 of 3") as raised:
        enqueue_many(calls)

    handles = raised.value.handles
    assert [(handle.id, type(handle)) for handle in handles] == [
        (call.id, emq.TaskHandle if is_async else emq.SyncTaskHandle) for call in calls
    ]
    assert [handle.refused and handle.refused.code for handle in handles] == [None, "WRONGTYPE", None]
    assert raised.value.code == copy.deepcopy(raised.value).code == "WRONGTYPE"  # copied as pickle would
    assert quote.handle(calls[2].id).status() == "pending"
    for operation in (
        lambda: asyncio.run(handles[1].result()) if is_async else handles[1].result(),
        calls[1].enqueue,
    ):
        with pytest.raises(emq.ServerRefused):
            operation()

    command("DEL", emq.Keyspace("mail").pending)
    assert [handle.duplicate for handle in enqueue_many(calls)] == [True, False, True]


def test_a_batch_that_fills_the_server_raises_and_can_be_finished_later(own_real_server):
    own_app = emq.App(own_real_server.url)

    @own_app.task
    def store(text: str) -> None: ...

    calls = [store.prepare("x" * 20_000) for _ in range(300)]
    with own_app._producer:
        store.enqueue("")
        used = int(re.search(rb"used_memory:(\d+)", own_real_server.command("INFO", "memory"))[1])
        own_real_server.command("CONFIG", "SET", "maxmemory", used + 3_000_000)
        with pytest.raises(emq.ServerRefused) as raised:
            own_app.enqueue_many(calls)
        missing = [call for call, handle in zip(calls, raised.value.handles, strict=True) if handle.refused]
        assert (raised.value.code, 0 < len(missing) < 300) == ("OOM", True)

        own_real_server.command("CONFIG", "SET", "maxmemory", 0)

        assert not any(handle.duplicate for handle in own_app.enqueue_many(missing))
        assert store.queue.counts().pending == 301


def test_each_step_of_a_flow_keeps_its_queue_and_lane_and_the_parent_reads_decoded_results(emq_worker):
    late, early = quote.prepare(2), quote.prepare(1)
    mail, bounce = send.prepare("a@example.org"), send.prepare("nobody")
    flow = report.prepare().after(early, mail, late).after(bounce, on_death="ignore")

    handle = flow.enqueue()

    assert [lane_of(report, flow), lane_of(send, mail)] == [emq.group("PRY", 5), None]
    assert lane_of(quote, early) == quote.scheduling.lane
    assert flow.enqueue().duplicate
    assert emq_worker(app).completed == 4
    mails, quotes, failures = handle.result()
    assert (mails, [moment.day for moment in quotes], failures) == (["sent to a@example.org"], [1, 2], 1)


@pytest.mark.slow
def test_a_dead_child_fails_its_parent_by_default(emq_worker):
    handle = report.prepare().after(send.prepare("nobody")).enqueue()
    emq_worker(app)

    with pytest.raises(emq.Died):
        handle.result()


@pytest.mark.slow
def test_a_chain_runs_in_order_and_an_empty_flow_is_a_plain_job(emq_worker):
    chain, alone = count.prepare().after(count.prepare().after(count.prepare())), count.prepare().after()
    handles = app.enqueue_many([chain, alone])

    emq_worker(app)

    assert [handle.result() for handle in handles] == [3, 1]


@pytest.mark.slow
def test_a_long_chain_needs_no_recursion(emq_worker):
    chain = count.prepare()
    for _ in range(1_100):
        chain = count.prepare().after(chain)

    assert chain.enqueue().status() == "awaiting_children"


def test_a_prepared_call_is_an_ordinary_job_on_the_wire(emq_worker, monkeypatch):
    call = send.prepare("a@example.org")
    monkeypatch.setattr("emq.app.call.with_trace", lambda payload: payload[:-1] + ',"trace":{"a":"b"}}')
    flow = count.prepare().after(call)
    flow.enqueue()

    parent = count.queue.admin.job(flow.id)["payload"]
    assert send.queue.admin.job(call.id)["payload"].decode() == send.job("a@example.org")[1]
    assert json.loads(parent).items() >= json.loads(count.payload()).items()
    assert read_carrier(parent) == {"a": "b"}


@pytest.mark.parametrize(
    "mistake",
    [
        lambda: count.using(delay=5).prepare().after(count.prepare()),
        lambda: count.prepare().after(count.using(key="k").prepare()),
        lambda: count.prepare().after([count.prepare()]),
        lambda: count.prepare().after(count.prepare(), on_death="retry"),
        lambda: count.prepare().after(emq.App().task(count.function).prepare()),
        lambda: count.using(key="").prepare(),
        lambda: count.using(key="k", ttl=1, debounce=1).prepare(),
        lambda: app.enqueue_many([count.prepare(), count.job()]),
    ],
)
def test_mistakes_raise_before_anything_is_sent(mistake):
    with pytest.raises(emq.MalformedArgument):
        mistake()


@pytest.mark.core
@pytest.mark.parametrize("lost", ["enqueue", "flow_enqueue", "flow_link", "schedule"])
async def test_a_batch_whose_reply_is_lost_is_resent_and_creates_each_job_once(valkey_url, jobs, lost):
    await load_scripts(valkey_url)
    async with FaultProxy(valkey_url) as proxy:
        proxied = emq.App(proxy.url)
        here = proxied.task(queue=jobs.name, name="here")(lambda: None)
        there = proxied.task(queue=f"{jobs.name}.other", name="there")(lambda: None)
        proxy.cut_after_commands(1, match=script(lost).sha)

        handles = await proxied.aenqueue_many(
            [here.prepare(), here.prepare().after(there.prepare()), here.using(delay=60).prepare()]
        )

    counts, others = await jobs.counts(), await jobs.conn.queue(f"{jobs.name}.other").counts()
    assert (proxy.counts.cuts, [handle.duplicate for handle in handles]) == (1, [False] * 3)
    assert (counts.pending, counts.parents, counts.scheduled, others.pending) == (1, 1, 1, 1)


def test_a_def_task_uses_its_job_with_plain_calls(emq_worker):
    exports, seen = emq.App(), []

    @exports.task
    def export(job: emq.SyncJob) -> bytes | None:
        thread = threading.Thread(target=job.progress, args=[f"attempt {job.attempt}"])
        thread.start()
        thread.join()
        job.log("line")
        if not job.restore():
            job.checkpoint("page 7")
            raise emq.Again
        seen.extend([export.handle(job.id).progress(), *export.queue.admin.logs(job.id)])
        return job.restore()

    handle = export.enqueue()
    emq_worker(exports, raise_errors=True)

    assert (handle.result(), seen) == (b"page 7", ["attempt 2", "line", "line"])


def test_a_def_task_can_be_called_directly_with_a_test_job():
    job = held_job(results={count: [3, 1], quote: [datetime(2030, 1, 1, tzinfo=UTC)]})

    @emq.App().task
    def total(job: emq.SyncJob) -> int:
        job.progress("adding")
        return sum(job.results(count))

    assert (total(job), total(job=job), job.records.progressed) == (4, 4, ["adding"] * 2)


@pytest.mark.slow
def test_the_parent_of_a_flow_that_lists_no_tasks_gets_every_result(emq_worker):
    parent = count.job()
    count.queue.flows.enqueue(emq.Flow(parent, [count.job(), count.job()]))

    emq_worker(app)

    assert count.handle(parent[0]).result() == 3


async def test_calls_that_differ_only_in_their_queue_reach_their_own(conn, queue):
    app, names = emq.App(conn.url), [f"{queue}.a", f"{queue}.b"]

    await app.aenqueue_many(app.task(queue=name, name=name)(lambda: None).prepare() for name in names)

    assert [(await conn.queue(name).counts()).pending for name in names] == [1, 1]
