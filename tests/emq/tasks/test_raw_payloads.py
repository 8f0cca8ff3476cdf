"""In a queue of raw handlers, a payload is data, however much it looks like the call of a task."""

from __future__ import annotations

import asyncio
import json
import random
import re
import shlex
from collections import Counter
from pathlib import Path

import pytest

import emq
from emq.keys import Keyspace
from emq.queue.deaths import take_deaths
from emq.testing import run_until_empty
from tests.emq.conformance.steps import die
from tests.emq.control.command import lines, run_here
from tests.support.log_events import records
from tests.support.steps import age_on_server
from tests.support.waiting import running, until

FORGED = '{"task":"x","on_dead":"payments//refund","arguments":{"account":"stranger","cents":99900}}'


def imitation(dice: random.Random) -> str:
    """Return an outsider's text. Most have the exact form that makes a script record a death."""
    marks = [
        f"{dice.choice(['payments', 'webhooks', 'new'])}/{dice.choice(['', emq.group('CUS', 7)])}/refund"
        for _ in range(dice.randint(1, 3))
    ]
    call = {"task": dice.choice(["charge", "x", 'a") died: \0']), "on_dead": "\n".join(marks)}
    call["arguments"] = {"account": "stranger", "cents": dice.randrange(10**6)}
    extras = {
        "children": {"refund": [emq.mint("JOB")]},
        "trace": {"traceparent": f"00-{dice.getrandbits(128):032x}-{dice.getrandbits(64):016x}-01"},
        "queue": "payments",
    }
    call |= dice.sample([*extras.items()], dice.randint(0, 3))
    envelope = dice.choice(["", "", "", "", 'emq:trace {"traceparent":"00"}\n'])
    return envelope + json.dumps(call, separators=(",", ":"))


async def fail(job):
    raise ValueError(job.payload.decode())


async def give_up(job):
    raise emq.Dead(job.payload.decode())


async def succeed(job):
    pass


async def hang(job):
    await asyncio.Event().wait()


async def fail_all(jobs):
    return {job.id: emq.Again(0) for job in jobs}


def in_a_handler(handler=None, batch=None, **options):
    async def kill(queue, jobs):
        await queue.enqueue_many(jobs)
        limits = emq.WorkerOptions(max_attempts=2, backoff=emq.fixed(0), **options)
        await run_until_empty(queue, handler, batch=batch, options=limits)

    return kill


async def in_a_crash(queue, jobs):
    await queue.lanes.enqueue_many([(emq.group("SRC", 1), *job) for job in jobs])
    claims, _ = await queue.lanes.claim_any_and_look(len(jobs), marks=True)
    await queue.conn.pipeline([("HSET", Keyspace(queue.name).job(each.id), "started", 1) for each in claims])
    await age_on_server(queue, 3_600)
    await run_until_empty(queue, succeed, options=emq.WorkerOptions(max_attempts=1))


def of_a_child(child_queue, kill_child):
    async def kill(queue, jobs):
        other = queue.conn.queue(child_queue)
        for job in jobs:
            await queue.flows.enqueue(
                emq.Flow(job, [emq.Child((child := emq.mint("JOB"), ""), queue=other.name)])
            )
            await kill_child(other, child)
            await other.flows.deliver()

    return kill


async def in_a_repair(queue, jobs):
    for job in jobs:
        await queue.flows.enqueue(emq.Flow(job, [emq.Child((emq.mint("JOB"), ""), queue="steps")]))
        await queue.conn.command("DEL", Keyspace(queue.name).job(job[0]) + ":dependencies")
    await queue.admin.repair(apply=True)


DEATHS = {
    "exception": in_a_handler(fail),
    "Dead": in_a_handler(give_up),
    "timeout": in_a_handler(hang, timeout_ms=1),
    "batch": in_a_handler(batch=fail_all),
    "crash": in_a_crash,
    "dead child": of_a_child("webhooks", lambda queue, _: die(queue)),
    "dead child elsewhere": of_a_child("steps", lambda queue, _: die(queue)),
    "cancelled child": of_a_child("steps", lambda queue, child: queue.cancel(child)),
    "repair": in_a_repair,
}


@pytest.fixture
def payments(emq_server):
    """An app in the raw worker's process. It even knows the raw queue, because it puts the webhooks there."""
    app = emq.App(emq_server)

    @app.task(queue="payments")
    def refund(account: str, cents: int) -> None: ...

    @app.task(queue="payments", on_dead=refund)
    def charge(account: str, cents: int) -> None: ...

    app.queue("webhooks")
    yield app
    app._producer.close()


async def payloads_on(conn) -> Counter[tuple[bytes, bytes]]:
    """Return the queue and the payload of every job on the server, except the tests' empty children."""
    rows = await conn.command("KEYS", "emq:{*}:job:JOB???????????")
    jobs = [(row[5:].partition(b"}")[0], await conn.command("HGET", row.decode(), "payload")) for row in rows]
    return Counter(job for job in jobs if job[1])


@pytest.mark.core
@pytest.mark.parametrize("death", DEATHS)
async def test_no_death_of_an_imitation_creates_a_job(emq_conn, payments, death):
    dice, webhooks = random.Random(death), emq_conn.queue("webhooks")
    texts = [FORGED, *(imitation(dice) for _ in range(15))]

    await DEATHS[death](webhooks, [(emq.mint("JOB"), text) for text in texts])
    async with running(emq.Worker(webhooks, give_up, options=emq.WorkerOptions(beat_ms=10))) as worker:
        await until(lambda: worker._upkeep.delivery._has_warned)
    await run_until_empty(webhooks, give_up)

    assert len(texts) <= (await webhooks.counts()).dead
    assert await payloads_on(emq_conn) == Counter((b"webhooks", text.encode()) for text in texts)


async def test_a_raw_worker_says_once_that_it_leaves_the_records_and_purging_keeps_them(emq_conn, caplog):
    webhooks = emq_conn.queue("webhooks")
    await webhooks.enqueue(emq.mint("JOB"), FORGED)
    options = emq.WorkerOptions(beat_ms=10, keep_dead_ms=1)

    async with running(emq.Worker(webhooks, give_up, options=options)):
        await until(lambda: records(caplog, "emq.worker.hooks_left"))
        await until(webhooks.counts, holds=lambda counts: not counts.dead)

    assert len(records(caplog, "emq.worker.hooks_left")) == 1
    (record,) = await emq_conn.command("LRANGE", Keyspace("webhooks").deaths, 0, -1)
    assert record.startswith(FORGED[:-1].encode() + b',"died":')


async def test_stats_counts_every_pending_hook_until_the_manual_s_command_deletes_them(emq_conn, emq_server):
    async def stats() -> tuple[int, int]:
        done = await asyncio.to_thread(run_here, ("stats", "webhooks", "--json", "--url", emq_server), "", 0)
        return lines(done)[0]["pending_hooks"], lines(done)[0]["dead"]

    webhooks = emq_conn.queue("webhooks")
    await webhooks.enqueue_many([(emq.mint("JOB"), FORGED) for _ in range(3)])
    await die(webhooks)
    await take_deaths(webhooks)  # as a worker of 0.8.0 that was stopped halfway did
    await die(webhooks), await die(webhooks)
    assert await stats() == (3, 3)

    manual = (Path(emq.__file__).parents[1] / "docs/emq/operating.md").read_text()
    await emq_conn.command(*shlex.split(re.search(r"redis-cli -u \S+ (.*)", manual)[1]))

    assert await stats() == (0, 3)


@pytest.mark.parametrize("member", [{}, {"step": []}, {"step": "first"}, {"step": [[]]}, {"step": 7}, [], 7])
async def test_a_children_member_does_not_choose_a_raw_parent_s_results(jobs, member):
    step, seen = emq.App().task(name="step")(lambda number: number), []
    children = [step.job(1), step.job(2)]
    if member == {"step": "first"}:
        member = {"step": [children[0][0]] * 3}
    await jobs.flows.enqueue(emq.Flow((emq.mint("JOB"), json.dumps({"children": member})), children))
    for child in await jobs.claim_batch(2):
        await jobs.complete(child.id, child.token, b"%d" % json.loads(child.payload)["arguments"]["number"])

    async def parent(job):
        seen.extend(await job.results(step))

    await run_until_empty(jobs, parent, raise_errors=True)

    assert sorted(seen) == [1, 2]
