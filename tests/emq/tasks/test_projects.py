"""Two apps that share a queue never run each other's jobs, and no healthy set-up is mistaken for two apps."""

from __future__ import annotations

import asyncio
import json
import logging
import runpy
from contextlib import AsyncExitStack
from datetime import timedelta
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import SimpleNamespace

import pytest

import emq
from emq import ids
from emq.keys import Keyspace
from emq.monitoring.display import format_call
from emq.monitoring.facts import gather_facts
from emq.monitoring.rules import judge
from emq.monitoring.thresholds import LASTING_MS
from emq.queue.declarations import Declarations, Schedule
from emq.queue.projects import Project
from emq.support.stamps import read_stamp, with_stamp
from emq.testing._runs import run_workers
from emq.worker.claiming import ownership
from emq.worker.settling import endings
from emq.worker.upkeep import heartbeat
from tests.support.waiting import running, until

KEYS = Keyspace("default")
OPTIONS = emq.WorkerOptions(beat_ms=20)


@pytest.fixture(autouse=True)
def _without_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(endings, "UNRUNNABLE_DELAY_MS", (20, 20))


def service(module: str, *names: str, **options: object) -> SimpleNamespace:
    """Return the tasks of an app that this module has created, and the list of their runs."""
    app, ran = eval("emq.App()", {"emq": emq, "__spec__": ModuleSpec(module, None)}), []  # noqa: S307

    def define(name: str) -> emq.AppTask:
        async def function(value: object = None) -> None:
            ran.append(value)

        return app.task(name=name, **options)(function)

    tasks = {name: define(name) for name in names or ["send"]}
    return SimpleNamespace(app=app, ran=ran, workload=emq.tasks(app), **tasks)


async def serve_once(queue: emq.Queue, each: SimpleNamespace) -> None:
    """Run an app's worker until it has recorded that it serves the queue."""
    before = await queue.conn.command("ZCARD", KEYS.projects)
    async with running(emq.Worker(queue, each.workload)):
        await until(lambda: queue.conn.command("ZCARD", KEYS.projects), holds=lambda count: count > before)


async def age_records(queue: emq.Queue, minutes: int) -> None:
    for record in await queue.conn.command("ZRANGE", KEYS.projects, 0, -1):
        await queue.conn.command("ZINCRBY", KEYS.projects, -minutes * 60_000, record)


@pytest.mark.parametrize("way", ["enqueue", "aenqueue", "prepare", "job", "flow"])
async def test_worker_leaves_another_apps_job_and_its_own_worker_runs_it(
    default_queue: emq.Queue, way: str, caplog: pytest.LogCaptureFixture
) -> None:
    shop, blog = service("shop.tasks", attempts=1), service("blog", attempts=1)
    await serve_once(default_queue, shop)
    if way == "enqueue":
        shop.send.enqueue(1)
    elif way == "aenqueue":
        await shop.send.aenqueue(1)
    elif way == "job":
        await default_queue.enqueue(*shop.send.job(1))
    elif way == "prepare":
        await shop.send.prepare(1).aenqueue()
    else:
        await shop.send.prepare(1).after(child := shop.send.prepare(0)).aenqueue()
        (claim,) = await default_queue.claim_batch(1, lease_ms=60_000)
        assert claim.id == child.id
        await default_queue.complete(claim.id, claim.token)

    stats = await run_workers(default_queue, blog.workload)

    assert (blog.ran, stats.dead, stats.retried) == ([], 0, 0)
    (error,) = [record.getMessage() for record in caplog.records if record.levelno >= logging.ERROR]
    assert "'shop.tasks'" in error
    assert "EMQ_ANY_PROJECT=1" in error
    await run_workers(default_queue, shop.workload, skip_delays=True)
    assert shop.ran == [1]


async def test_foreign_job_reaches_no_middleware_and_is_not_killed_as_an_unknown_task(
    default_queue: emq.Queue,
) -> None:
    shop, blog, seen = service("shop"), service("blog", "post"), []
    await serve_once(default_queue, shop)
    handle = await shop.send.aenqueue()

    async def record(job, call_next):
        seen.append(job.id)
        return await call_next(job)

    impatient = emq.tasks(blog.app, wait_for_worker=0)
    options = emq.WorkerOptions(middleware=[record], max_attempts=1)
    await run_workers(default_queue, impatient, options=options, skip_delays=timedelta(hours=2))

    assert (seen, await handle.status()) == ([], emq.State.SCHEDULED)


async def test_interrupted_single_attempt_job_is_judged_only_by_its_own_worker(
    default_queue: emq.Queue,
) -> None:
    shop, blog = service("shop", attempts=1), service("blog", attempts=1)
    await serve_once(default_queue, shop)
    handle = await shop.send.aenqueue()
    await default_queue.claim_batch(1, lease_ms=1)
    await until(default_queue.reap)

    assert (await run_workers(default_queue, blog.workload)).dead == 0
    await run_workers(default_queue, shop.workload, skip_delays=True)

    assert (shop.ran, blog.ran, await handle.status()) == ([], [], emq.State.DEAD)


async def test_hook_of_a_dead_job_belongs_to_its_project(default_queue: emq.Queue) -> None:
    shop = service("shop")

    @shop.app.task(attempts=1, on_dead=shop.send)
    async def fail(value: object = None) -> None:
        raise emq.Dead("no")

    stamps = []

    async def record(job, call_next):
        stamps.append(read_stamp(job.payload))
        return await call_next(job)

    await fail.aenqueue(1)
    await run_workers(default_queue, emq.tasks(shop.app), options=emq.WorkerOptions(middleware=[record]))

    assert (shop.ran, stamps) == ([1], ["shop", "shop"])


@pytest.mark.parametrize(
    "sender",
    [
        pytest.param("blog.cron", id="another app of the package"),
        pytest.param("shop.blog_client", id="a stub in a service that also serves the queue"),
        pytest.param("import_users", id="a script"),
    ],
)
async def test_job_is_not_held_back(default_queue: emq.Queue, sender: str) -> None:
    blog = service("blog.tasks")
    for other in (service("shop.tasks"), service("blog.cron")):
        await serve_once(default_queue, other)
    await service(sender).send.aenqueue(1)

    stats = await run_workers(default_queue, blog.workload)

    assert (blog.ran, stats.delayed) == ([1], 0)


async def test_payload_has_no_stamp_so_a_stored_schedule_outlives_a_rename(default_queue: emq.Queue) -> None:
    shop, store = service("shop"), service("store")
    await serve_once(default_queue, shop)
    await default_queue.enqueue(emq.mint("JOB"), shop.send.payload(1))

    await run_workers(default_queue, store.workload)

    assert store.ran == [1]


@pytest.mark.parametrize(("minutes", "runs"), [(45, []), (55, [1])])
async def test_jobs_of_a_renamed_package_run_within_an_hour(
    default_queue: emq.Queue, minutes: int, runs: list[int]
) -> None:
    shop, store = service("shop"), service("store")
    await serve_once(default_queue, shop)
    handle = await shop.send.aenqueue(1)
    await run_workers(default_queue, store.workload, skip_delays=timedelta(hours=2))
    waited_ms = int(await default_queue.conn.command("HGET", KEYS.job(handle.id), "waited"))

    await age_records(default_queue, minutes)
    await run_workers(default_queue, store.workload, skip_delays=timedelta(minutes=5))

    assert waited_ms > 3_600_000  # so its delay is the longest possible
    assert store.ran == runs


async def test_task_that_its_apps_workers_lack_runs_elsewhere_once_its_job_is_no_longer_recent(
    default_queue: emq.Queue,
) -> None:
    old_shop, billing = service("shop", "charge"), service("billing", "charge")
    await serve_once(default_queue, service("shop", "send"))
    old_id = ids.encode("JOB", (ids.unix_ms() - 55 * 60_000 - ids.EPOCH_MS) << 22)
    await old_shop.charge.using(id=old_id).aenqueue("moved")
    await old_shop.charge.aenqueue("about to be deployed")

    await run_workers(default_queue, billing.workload)

    assert billing.ran == ["moved"]


@pytest.mark.parametrize(("value", "runs"), [("1", [1]), ("0", []), ("", [])])
async def test_switch_adopts_foreign_jobs(
    default_queue: emq.Queue, monkeypatch: pytest.MonkeyPatch, value: str, runs: list[int]
) -> None:
    shop, store = service("shop"), service("store")
    await serve_once(default_queue, shop)
    await shop.send.aenqueue(1)
    monkeypatch.setenv("EMQ_ANY_PROJECT", value)

    await run_workers(default_queue, store.workload)

    assert store.ran == runs


async def test_job_of_a_django_project_is_foreign_to_an_app(default_queue: emq.Queue) -> None:
    blog = service("blog")
    await default_queue.enqueue(emq.mint("JOB"), with_stamp(blog.send.payload(), "django:12345678:9abcdef0"))

    assert ((await run_workers(default_queue, blog.workload)).delayed, blog.ran) == (1, [])


async def test_one_claim_can_hold_the_jobs_of_several_projects(default_queue: emq.Queue) -> None:
    shop, blog = service("shop"), service("blog")
    await serve_once(default_queue, shop)
    worker = emq.Worker(default_queue, blog.workload)  # it is not running, so it has read no records yet
    from_django = emq.mint("JOB"), with_stamp(blog.send.payload(), "django:12345678:9abcdef0")
    await default_queue.enqueue_many([shop.send.job(), from_django, own := blog.send.job()])

    claims = await worker._claimer.ownership.own_among(await default_queue.claim_batch(3))

    assert [claim.id for claim in claims] == [own[0]]


async def test_job_waits_while_the_records_cannot_be_read(
    default_queue: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    blog, exchange, failures = service("blog"), ownership.Ownership._exchange, [emq.NotSent("no route")]

    async def fail_once(self, own_records):
        if failures and not own_records:
            raise failures.pop()
        await exchange(self, own_records)

    monkeypatch.setattr(ownership.Ownership, "_exchange", fail_once)
    monkeypatch.setattr(ownership, "READ_INTERVAL_S", 0.01)
    await service("stub").send.aenqueue(1)

    stats = await run_workers(default_queue, blog.workload, skip_delays=True)

    assert (blog.ran, stats.delayed) == ([1], 1)


async def test_damaged_records_hold_back_nothing(default_queue: emq.Queue) -> None:
    blog = service("blog")
    await default_queue.conn.command(
        "ZADD", KEYS.projects, "inf", "[]", "inf", "7", "inf", '["a", []]', 1, "?"
    )
    await service("stub").send.aenqueue(1)
    await run_workers(default_queue, blog.workload)
    await default_queue.conn.command("SET", KEYS.projects, "wrong type")
    await service("stub").send.aenqueue(2)
    await run_workers(default_queue, blog.workload)

    assert blog.ran == [1, 2]


@pytest.mark.slow
async def test_idle_workers_get_a_left_job_in_turn(default_queue: emq.Queue, emq_server: str) -> None:
    """With a wake token for each delay, the same one of two idle workers would get the job back every time."""
    shop, blog = service("shop"), service("blog")
    await serve_once(default_queue, shop)
    async with AsyncExitStack() as stack:
        conns = [await stack.enter_async_context(emq.connect(emq_server)) for _ in range(2)]
        workers = [
            await stack.enter_async_context(
                running(emq.Worker(conn.queue("default"), each.workload, options=OPTIONS))
            )
            for conn, each in zip(conns, (blog, shop), strict=True)
        ]
        for number in range(10):
            await until(
                lambda: all(worker._upkeep.waiting.pop for worker in workers), "both workers are idle"
            )
            await (await shop.send.aenqueue(number)).result(timeout=90)

    assert (shop.ran, blog.ran) == ([*range(10)], [])
    assert 1 <= workers[0].stats.delayed <= 30


async def test_patient_delay_sends_no_wake_token(default_queue: emq.Queue) -> None:
    await default_queue.enqueue(emq.mint("JOB"), "")
    (claim,) = await default_queue.claim_batch(1, lease_ms=60_000)
    await default_queue.conn.command("DEL", KEYS.own_wake)

    await default_queue.defer(claim.id, claim.token, delay_ms=60_000, wait_ms=600_000)

    assert not await default_queue.conn.command("EXISTS", KEYS.own_wake)


async def test_health_check_reports_a_left_job_that_stays(
    default_queue: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(heartbeat, "NEWS_INTERVAL_S", 0.01)
    shop = service("shop")
    await serve_once(default_queue, shop)
    await shop.send.aenqueue()
    await run_workers(
        default_queue, service("blog").workload, skip_delays=timedelta(milliseconds=2 * LASTING_MS)
    )

    (problem,) = [finding for finding in judge(await gather_facts(default_queue)) if finding.kind]

    assert "task send" in problem.message
    assert "another project" in problem.message


@pytest.mark.slow
async def test_worker_records_itself_again_after_the_server_restarts_empty(own_real_server) -> None:
    def is_recorded() -> bool:
        return own_real_server.command("ZCARD", KEYS.projects) == b":1\r\n"

    async with emq.connect(own_real_server.url) as conn:
        worker = emq.Worker(conn.queue("default"), service("shop").workload)
        async with running(worker):
            await until(is_recorded)
            await until(lambda: b"blocked_clients:1" in own_real_server.command("INFO", "clients"))
            own_real_server.command("FLUSHALL")
            own_real_server.command("CLIENT", "KILL", "TYPE", "normal")
            await until(is_recorded)


async def until_recorded(queue: emq.Queue, stamp: str) -> None:
    await until(
        lambda: queue.conn.command("ZRANGE", KEYS.projects, 0, -1),
        holds=lambda records: stamp in [json.loads(record)[0] for record in records],
    )


@pytest.fixture
def frequent_heartbeats(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("NEWS_INTERVAL_S", "QUIET_INTERVAL_S"):
        monkeypatch.setattr(heartbeat, name, 0.01)


@pytest.mark.usefixtures("frequent_heartbeats")
async def test_second_project_leaves_the_jobs_of_a_worker_whose_database_was_flushed(
    default_queue: emq.Queue,
) -> None:
    shop, blog = service("shop"), service("blog")
    async with running(emq.Worker(default_queue, shop.workload)):
        for _ in range(2):  # no connection fails, so only the heartbeat notices
            await until_recorded(default_queue, "shop")
            await default_queue.conn.command("FLUSHDB")
        await until_recorded(default_queue, "shop")
    await shop.send.aenqueue(1)

    await run_workers(default_queue, blog.workload)
    await run_workers(default_queue, shop.workload, skip_delays=True)

    assert (blog.ran, shop.ran) == ([], [1])


@pytest.mark.usefixtures("frequent_heartbeats")
@pytest.mark.parametrize("lost", ["the heartbeat's reply", "the record"])
async def test_worker_records_itself_after_a_flush_although_a_request_fails(
    default_queue: emq.Queue, monkeypatch: pytest.MonkeyPatch, lost: str
) -> None:
    write, exchange, faults = heartbeat.write_heartbeat, ownership.Ownership._exchange, []

    async def flush_and_write(*args):
        if faults != ["flush"]:
            return await write(*args)
        await args[0].conn.command("FLUSHDB")
        faults[:] = [lost]
        reply = await write(*args)
        if lost == "the record":
            return reply
        faults.clear()
        raise emq.Uncertain("the reply was lost")

    async def fail_once(self, records):
        if faults == ["the record"]:
            faults.clear()
            raise emq.NotSent("the server is loading")
        await exchange(self, records)

    monkeypatch.setattr(heartbeat, "write_heartbeat", flush_and_write)
    monkeypatch.setattr(ownership.Ownership, "_exchange", fail_once)
    monkeypatch.setattr(ownership, "RETRY_INTERVAL_S", 0.01)
    async with running(emq.Worker(default_queue, service("shop").workload)):
        await until_heartbeats(default_queue, 5)
        faults.append("flush")
        await until(lambda: not faults)

        await until_recorded(default_queue, "shop")


async def until_heartbeats(queue: emq.Queue, count: int) -> None:
    """Wait until the queue's only worker has sent this many more heartbeats."""
    times = set()

    async def count_times() -> int:
        times.add(str(await queue.conn.command("ZRANGE", KEYS.journal + "seen", 0, 0, "WITHSCORES")))
        return len(times)

    await until(count_times, holds=lambda seen: seen > count)


@pytest.mark.usefixtures("frequent_heartbeats")
async def test_heartbeats_do_not_rewrite_the_record_while_the_server_keeps_its_data(
    default_queue: emq.Queue,
) -> None:
    async with running(emq.Worker(default_queue, service("shop").workload)):
        await until_recorded(default_queue, "shop")
        await until_heartbeats(default_queue, 5)
        await default_queue.conn.command("DEL", KEYS.projects)
        await until_heartbeats(default_queue, 5)

        assert not await default_queue.conn.command("EXISTS", KEYS.projects)


async def test_worker_records_itself_again_when_a_claim_finds_its_limits_gone(
    default_queue: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(heartbeat.Heartbeat, "run", lambda *_: asyncio.Event().wait())
    shop = service("shop", limit=1)
    async with running(emq.Worker(default_queue, shop.workload)):
        await (await shop.send.aenqueue(1)).result(60)
        await until_recorded(default_queue, "shop")
        await default_queue.conn.command("FLUSHDB")
        await shop.send.aenqueue(2)

        await until_recorded(default_queue, "shop")


# Stamps


@pytest.mark.parametrize(
    "arguments",
    [
        {"a": 1, "project": "blog"},
        {"a": 1, "project": "blog", "trace": {}},
        {"a": ',"project":"blog"}'},
        {"a": {"b": 1, "project": "blog"}},
    ],
)
@pytest.mark.parametrize("trace", ["", ',"trace":{"traceparent": "00", "tracestate": "a={\\"}"}'])
def test_argument_is_never_taken_for_the_stamp(arguments: dict, trace: str) -> None:
    payload = json.dumps({"task": "send", "arguments": arguments}, separators=(",", ":"))

    for stamp in ("", "café.tasks"):
        assert read_stamp(f"{with_stamp(payload, stamp)[:-1]}{trace}}}".encode()) == stamp


@pytest.mark.parametrize(
    ("script", "stamp"), [("shop/tasks.py", "shop.tasks"), ("tasks.py", "tasks"), ('my "x".py', "my__x_")]
)
def test_script_has_the_stamp_of_its_import_in_any_release_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, script: str, stamp: str
) -> None:
    (tmp_path / "shop").mkdir()
    for file in ("__init__.py", "shop/__init__.py", script):
        (tmp_path / file).write_text("import emq\nsend = emq.App().task(name='send')(lambda: None)")
    monkeypatch.chdir(tmp_path)

    _, payload = runpy.run_path(script, run_name="__main__")["send"].job()

    assert json.loads(payload)["project"] == stamp


@pytest.mark.parametrize(
    "end", ["}", ',"project":"shop"}', ',"details":{"a":1},"project":"shop","trace":{}}']
)
def test_commands_show_a_calls_arguments_without_the_members_after_them(end: str) -> None:
    assert (
        format_call(f'{{"task":"send","arguments":{{"to":"Zoë }}"}}{end}'.encode()) == 'send {"to":"Zoë }"}'
    )


# Schedules


def declarations(queue: emq.Queue, stamp: str, *names: str) -> Declarations:
    schedules = [
        Schedule(name, '{"task":"t","arguments":{}}', None, every_ms=3_600_000)
        for name in names or ["nightly"]
    ]
    return Declarations(queue, schedules, Project(lambda: [stamp]))


async def stamps_of_repeats(queue: emq.Queue) -> dict[str, str]:
    return {repeat.name: read_stamp(repeat.payload) for repeat in await queue.repeats.browse()}


async def test_each_app_gets_its_own_repeat(default_queue: emq.Queue) -> None:
    shop, blog = (service(name, every=timedelta(hours=1)) for name in ("shop.tasks", "blog.tasks"))
    async with running(emq.Worker(default_queue, shop.workload, options=OPTIONS)):
        await until(lambda: stamps_of_repeats(default_queue))
        async with running(emq.Worker(default_queue, blog.workload, options=OPTIONS)):
            repeats = await until(
                lambda: stamps_of_repeats(default_queue), holds=lambda found: len(found) == 2
            )
            await until(
                lambda: default_queue.conn.command("ZCARD", KEYS.projects), holds=lambda count: count == 2
            )
            for name in [*repeats] * 2:
                await default_queue.repeats.run(name)
            await until(lambda: len(shop.ran + blog.ran) == 4)

    assert repeats == {"task:send": "shop.tasks", "task:send@blog": "blog.tasks"}
    assert (len(shop.ran), len(blog.ran)) == (2, 2)


async def test_projects_that_start_together_agree_on_the_names(default_queue: emq.Queue) -> None:
    await asyncio.gather(*(declarations(default_queue, stamp).sync() for stamp in ("a", "b", "b", "a")))

    assert await stamps_of_repeats(default_queue) == {"nightly": "a", "nightly@b": "b"}


async def test_names_do_not_change_hands_when_the_server_restarts_empty(default_queue: emq.Queue) -> None:
    first, second = declarations(default_queue, "a"), declarations(default_queue, "b")
    await first.sync()
    await second.sync()
    await default_queue.conn.command("FLUSHALL")

    for each in (second, declarations(default_queue, "b"), first):
        await each.sync()

    assert await stamps_of_repeats(default_queue) == {"nightly": "a", "nightly@b": "b"}


async def test_schedule_keeps_its_name_while_a_projects_marks_change_in_turn(
    default_queue: emq.Queue,
) -> None:
    for marks in ("a:1", "b:5", "a:2", "c:5", "d:2", "c:6"):
        await declarations(default_queue, f"django:{marks}").sync()

    assert await stamps_of_repeats(default_queue) == {"nightly": "django:d:2", "nightly@b": "django:c:6"}


async def test_schedule_of_a_renamed_package_is_replaced_once_its_declaration_expires(
    default_queue: emq.Queue,
) -> None:
    await declarations(default_queue, "shop").sync()
    await default_queue.conn.command("DEL", KEYS.declared + "nightly")

    for _ in range(2):
        await declarations(default_queue, "store").sync()

    assert await stamps_of_repeats(default_queue) == {"nightly@store": "store"}
    assert await default_queue.conn.command("HKEYS", KEYS.schedule_owners) == [b"nightly@store"]


async def test_own_name_with_an_at_sign_is_no_suffix(default_queue: emq.Queue) -> None:
    await declarations(default_queue, "a", "mail@home").sync()
    await declarations(default_queue, "a", "mail", "mail@home").sync()

    assert await stamps_of_repeats(default_queue) == {"mail": "a", "mail@home": "a"}


async def test_schedule_is_stamped_once_its_project_is_known(default_queue: emq.Queue) -> None:
    stamps = []
    late = Declarations(default_queue, declarations(default_queue, "").schedules, Project(lambda: [*stamps]))
    await late.sync()
    assert late.checks(renews_schedules=True)
    assert await stamps_of_repeats(default_queue) == {"nightly": ""}

    stamps.append("django:a:1")

    assert not late.checks(renews_schedules=True)  # so the worker syncs again
    await late.sync()
    assert await stamps_of_repeats(default_queue) == {"nightly": "django:a:1"}
