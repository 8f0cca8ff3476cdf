"""Real workers and producers leave the evidence that the health rules need."""

from __future__ import annotations

import asyncio
import json
import re
from datetime import timedelta

import pytest
import sqlalchemy as sa

import emq
from emq.keys import wake_key
from emq.monitoring.facts import Jobs, gather_facts
from emq.monitoring.journal import HOUR_MS, MINUTE_MS, watched_queues
from emq.monitoring.status import Status
from emq.outbox.relay import OutboxRelay
from emq.outbox.waker import wake
from emq.sync import Producer
from emq.worker.upkeep import heartbeat
from tests.emq.control.console import fail
from tests.emq.journals import add_runs, add_worker, problems, runs_of
from tests.support.steps import age_calls
from tests.support.waiting import running, until


@pytest.fixture(autouse=True)
def _fast_heartbeats(monkeypatch):
    monkeypatch.setattr(heartbeat, "NEWS_INTERVAL_S", 0.005)


@pytest.fixture
def app(valkey_url):
    app = emq.App(valkey_url)
    yield app
    app._producer.close()


def call(task, **arguments):
    return emq.mint("JOB"), json.dumps({"task": task, "arguments": arguments}, separators=(",", ":"))


async def hang(worker, jobs, count):
    """Make the worker's runs five minutes old, and return the queue's problems once a heartbeat has said so."""
    await until(
        lambda: gather_facts(jobs), holds=lambda facts: facts.alive and len(facts.alive[0].running) == count
    )
    age_calls(worker, 300)
    await until(
        lambda: gather_facts(jobs), holds=lambda f: f.now_ms - f.alive[0].running[0].started_ms > 299_000
    )
    return await problems(jobs)


@pytest.mark.parametrize(
    ("options", "report", "is_hung"),
    [
        ({}, "", True),
        ({}, "log", True),
        ({}, "progress", False),
        ({}, "checkpoint", False),
        ({"timeout": 3_600}, "", False),
    ],
)
async def test_a_long_run_in_the_only_slot_hangs_without_progress_or_a_timeout(
    app, jobs, options, report, is_hung
):
    has_reported, end = asyncio.Event(), asyncio.Event()

    @app.task(queue=jobs.name, **options)
    async def export(job: emq.HeldJob) -> None:
        if report:
            await getattr(job, report)("page 1")
        has_reported.set()
        await end.wait()

    await jobs.enqueue_many([call("export"), call("export")])
    async with running(emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(concurrency=1))) as worker:
        await has_reported.wait()
        assert await hang(worker, jobs, 1) == [("hung_runs", "export")] * is_hung
        end.set()
        await until(lambda: problems(jobs), holds=lambda found: not found)


@pytest.mark.parametrize("obstacle", ["limit", "overlap", "stop"])
async def test_one_hung_run_is_a_problem_once_work_waits_behind_it(app, jobs, keys, obstacle):
    end = asyncio.Event()
    options = {"limit": {"limit": 1}, "overlap": {"every": timedelta(days=1), "overlap": False}}.get(
        obstacle, {}
    )

    @app.task(queue=jobs.name, **options)
    async def sync() -> None:
        await end.wait()

    async with running(emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(beat_ms=10))) as worker:
        if obstacle == "overlap":
            await until(jobs.repeats.browse)
            await jobs.repeats.run("task:sync")
        else:
            await sync.aenqueue()
        assert await hang(worker, jobs, 1) == []

        if obstacle == "stop":
            worker.stop_claiming()
        if obstacle == "overlap":
            assert (await jobs.repeats.run("task:sync"), await problems(jobs)) == (None, [])
            await jobs.conn.command("ZINCRBY", keys.repeat, -24 * HOUR_MS, "task:sync")
        else:
            await sync.aenqueue()

        await until(lambda: problems(jobs), holds=lambda found: found == [("hung_runs", "sync")])
        end.set()


@pytest.mark.parametrize("is_debounced", [False, True])
async def test_a_hung_run_with_a_key_is_a_problem_once_a_call_waits_for_it(app, jobs, is_debounced):
    end = asyncio.Event()

    @app.task(queue=jobs.name)
    async def sync() -> None:
        await end.wait()

    keyed = sync.using(key="k", **{"debounce": timedelta(milliseconds=1)} if is_debounced else {})
    await keyed.aenqueue()
    async with running(emq.Worker(jobs, emq.tasks(app))) as worker:
        assert await hang(worker, jobs, 1) == []
        await keyed.aenqueue()

        (finding,) = (await Status.read([jobs])).findings
        assert (finding.urgent, "key" in finding.message) == (is_debounced, True)
        end.set()


async def test_each_postponement_is_counted_once_and_ends_no_streak(jobs):
    async def handle(job):
        raise emq.Later(delay_ms=HOUR_MS)

    async def postponed():
        return sum(minute.postponed for minute in (await gather_facts(jobs)).recent.get("poll", ()))

    await add_runs(jobs, ("jobs", "poll", "0 1 0", "1 1"))
    async with running(emq.Worker(jobs, handle)):
        for total in (2, 4):
            await jobs.enqueue_many([call("poll"), call("poll")])
            await until(postponed, holds=total.__le__)

    assert (await postponed(), [*(await gather_facts(jobs)).streaks]) == (4, ["poll"])
    assert [each.command() for each in (await Status.read([jobs])).findings] == [
        f"emq browse {jobs.name} scheduled --task poll"
    ]


async def test_a_streak_counts_the_failures_since_the_last_success_on_any_worker(jobs):
    async def run(*outcomes):
        await jobs.enqueue_many([call("send", outcome=outcome) for outcome in outcomes])
        options = emq.WorkerOptions(concurrency=1, max_attempts=2, backoff=lambda _: 0)
        await emq.Worker(jobs, handle, options=options).run(until_empty=True)
        facts = await gather_facts(jobs)
        totals = Jobs(*map(sum, zip(*facts.recent["send"], strict=True)))
        return totals, {task: streak[1:] for task, streak in facts.streaks.items()}

    async def handle(job):
        if b"dies" in job.payload or (b"retries" in job.payload and job.attempt == 1):
            raise ConnectionError

    assert await run("works", "retries") == (Jobs(2, 1, 0), {})
    assert await run("dies", "dies") == (Jobs(2, 3, 2), {"send": (2, 4)})
    assert await run("dies") == (Jobs(2, 4, 3), {"send": (3, 6)})
    assert await run("works") == (Jobs(3, 4, 3), {})


async def test_a_success_between_failures_starts_a_new_streak(jobs, monkeypatch):
    async def handle(job):
        return emq.Dead("no") if b"dies" in job.payload else None

    monkeypatch.setattr(heartbeat, "NEWS_INTERVAL_S", 600)  # each worker reports all its runs at once
    for outcomes in (["dies"] * 4, ["dies", "works", "dies", "dies"]):
        await jobs.enqueue_many([call("send", outcome=outcome) for outcome in outcomes])
        await emq.Worker(jobs, handle, options=emq.WorkerOptions(concurrency=1)).run(until_empty=True)

    assert (await gather_facts(jobs)).streaks["send"][1:] == (2, 2)


async def test_an_unknown_task_is_judged_by_its_oldest_job_until_that_is_gone(app, jobs, keys):
    async def refuse():
        await jobs.enqueue(*(job := call("newer")))
        await emq.Worker(jobs, emq.tasks(app)).run(until_empty=True)
        return job[0]

    app.task(queue=jobs.name, name="older")(lambda: None)
    oldest = await refuse()
    assert ([*(await gather_facts(jobs)).unknown], await problems(jobs)) == (["newer"], [])
    await jobs.conn.command("HSET", keys.job(oldest), "waited", 4 * MINUTE_MS)

    await refuse()
    assert await problems(jobs) == [("unknown_task", "newer")]

    await jobs.conn.command("ZREM", keys.schedule, oldest)
    await jobs.conn.command("HSET", keys.job(oldest), "state", "dead")
    assert await problems(jobs) == []
    await refuse()
    assert [*(await gather_facts(jobs)).unknown] == ["newer"]


async def test_a_job_of_an_unknown_task_is_news_for_the_next_heartbeat(app, jobs, monkeypatch):
    monkeypatch.setattr(heartbeat, "QUIET_INTERVAL_S", 600)
    monkeypatch.setattr(heartbeat.Heartbeat, "_state", lambda _: {"busy": 0, "running": []})
    app.task(queue=jobs.name, name="older")(lambda: None)

    async with running(emq.Worker(jobs, emq.tasks(app))):
        await until(lambda: gather_facts(jobs), holds=lambda facts: facts.alive)
        await jobs.enqueue(*call("newer"))

        await until(lambda: gather_facts(jobs), holds=lambda facts: facts.unknown)


async def test_an_ordered_lane_is_blocked_by_a_job_s_failures_but_not_by_its_delay(jobs, keys):
    await add_worker(jobs)
    await jobs.lanes.limit(lane := emq.group("CUS", 1), 1, ordered=True)
    await jobs.lanes.enqueue_many([(lane, *call("sync")) for _ in range(3)])
    for delay_ms in (0, HOUR_MS):
        await jobs.promote()
        (job,) = await jobs.lanes.claim_any(1)
        await jobs.retry(job.id, job.token, max_attempts=9, delay_ms=delay_ms, error="bad address")
    assert await problems(jobs) == []

    await jobs.conn.command("HSET", keys.job(job.id), "history", "1 1 bad address\n2 2 bad address")
    assert await problems(jobs) == [("blocked_lane", "sync")]

    await jobs.conn.command("ZADD", keys.schedule, 1, job.id)
    await jobs.promote()
    (job,) = await jobs.lanes.claim_any(1)
    await jobs.delay(job.id, job.token, delay_ms=HOUR_MS)
    assert await problems(jobs) == []


async def test_a_long_run_is_compared_with_its_task_s_last_day(jobs):
    await jobs.enqueue(*call("send"))
    await add_runs(jobs, runs_of("export", [6 * MINUTE_MS]), runs_of("sync", [5]), hours_ago=23)
    await add_worker(
        jobs, slots=2, busy=2, running=[(task, task, 9 * MINUTE_MS) for task in ("export", "sync")]
    )

    assert await problems(jobs) == [("hung_runs", "sync")]


async def test_a_job_that_crashes_workers_before_any_heartbeat_is_named(jobs, keys):
    (long_dead,) = await fail(jobs, call("earlier")[1])
    await jobs.conn.command("HSET", keys.job(long_dead), "lapses", 20, "dead_at", 1)
    await jobs.enqueue(*call("resize"))
    for pid in range(3):
        for claim in await jobs.lanes.claim_any(9):
            await jobs.conn.command("ZADD", keys.active, 1, claim.id)
        await jobs.reap()
        await jobs.enqueue_many([call("send"), call("send")])
        await add_worker(jobs, pid=pid, silent_ms=MINUTE_MS)
    await add_worker(jobs, "replacement")

    assert await problems(jobs) == [("crashing_workers", "resize")]


@pytest.mark.slow
async def test_a_commit_that_no_relay_has_seen_shows_that_work_waits(jobs, tmp_path, monkeypatch):
    engine, metadata = sa.create_engine(f"sqlite:///{tmp_path}/shop.db"), sa.MetaData()
    app, key = emq.App(jobs.conn.url, outbox=emq.sqlalchemy.Outbox(engine, metadata)), wake_key(jobs.name)
    send = app.task(queue=jobs.name, name="send")(lambda: None)
    metadata.create_all(engine)
    with engine.begin() as connection:
        send.using(transaction=connection).enqueue()
    facts = await until(lambda: gather_facts(jobs), holds=lambda facts: facts.woken_ms)
    await jobs.conn.command("LSET", key, 0, facts.woken_ms - MINUTE_MS)
    with Producer(jobs.conn.url) as producer:  # a later commit must not make the wait look shorter
        wake(producer, [jobs.name])

    assert jobs.name in await watched_queues(jobs.conn)
    assert await problems(jobs) == [("no_worker", jobs.name)]
    assert await jobs.conn.command("PTTL", key) > 24 * HOUR_MS

    # Simulate a worker that exits before its relay has listened for wake tokens.
    monkeypatch.setattr(OutboxRelay, "_listen", lambda _: asyncio.sleep(0))
    await emq.Worker(jobs, emq.tasks(app)).run(until_empty=True)
    assert (await gather_facts(jobs)).woken_ms is None
    app._producer.close()
    engine.dispose()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "code"), [(("maxmemory", 1), "OOM"), (("min-replicas-to-write", 1), "NOREPLICAS")]
)
async def test_a_server_that_refuses_enqueues_is_found_without_info(own_real_server, setting, code):
    own_real_server.command("ACL", "SETUSER", "default", "-info")
    async with emq.connect(own_real_server.url) as conn:
        await add_worker(queue := conn.queue("mail"))
        own_real_server.command("CONFIG", "SET", *setting)
        with pytest.raises(emq.ServerRefused):
            await queue.enqueue(*call("send"))

        assert await problems(queue) == [("refusing_server", code)]

        own_real_server.command("CONFIG", "SET", setting[0], 0)
        assert (await problems(queue), await conn.command("EXISTS", "emq:{mail}:journal:probe")) == ([], 0)


@pytest.mark.slow
@pytest.mark.parametrize("place", ["pending", "lane", "schedule"])
async def test_a_server_is_full_although_a_finished_job_has_made_room_for_one_more(own_real_server, place):
    async def enqueue():
        id, payload = call("big", text="x" * 100_000)
        if place == "lane":
            await queue.lanes.enqueue(emq.group("CUS", 1), id, payload)
        else:
            await (
                queue.enqueue(id, payload)
                if place == "pending"
                else queue.enqueue_in(id, payload, delay_ms=HOUR_MS)
            )

    async def leave_room(size):
        used = re.search(rb"used_memory:(\d+)", await conn.command("INFO", "memory"))
        await conn.command("CONFIG", "SET", "maxmemory", int(used[1]) + size)

    async with emq.connect(own_real_server.url) as conn:
        await add_worker(queue := conn.queue("mail"))
        for _ in range(16):
            await enqueue()
        assert await problems(queue) == []

        await leave_room(200_000)
        assert await problems(queue) == [("refusing_server", "OOM")]

        await leave_room(3_000_000)
        assert await problems(queue) == []


@pytest.mark.slow
async def test_an_account_that_may_only_read_sees_no_refusal(own_real_server):
    async with emq.connect(own_real_server.url) as conn:
        own_real_server.command("ACL", "SETUSER", "default", "-@write")

        status = await Status.read([conn.queue("mail")])

    assert (status.findings, status.is_complete) == ([], True)


@pytest.mark.parametrize("task", ["send", ""], ids=["a task", "a raw handler"])
async def test_a_fixed_task_stops_failing_once_its_requeued_jobs_have_run(jobs, task):
    async def problems_after(handler):
        await emq.Worker(jobs, handler, options=emq.WorkerOptions(max_attempts=1)).run(until_empty=True)
        return await problems(jobs)

    async def broken(job):
        raise ConnectionError

    async def fixed(job):
        pass

    calls = [call(task) if task else (emq.mint("JOB"), "raw") for _ in range(30)]
    ids, failing = [id for id, _ in calls], [("failing_task", task)]
    await jobs.enqueue_many(calls)
    assert await problems_after(broken) == failing

    # Requeuing is no cure in itself, and neither is a success beside many jobs that are still dead.
    await jobs.dead_letters.requeue_many(ids)
    assert await problems_after(broken) == failing
    await jobs.dead_letters.requeue_many(ids[:20])
    assert await problems_after(fixed) == failing

    await jobs.dead_letters.requeue_many(ids[20:])
    assert await problems_after(fixed) == []
