"""`on_dead`: a task's hook runs with its arguments, whatever made its job a dead letter."""

from __future__ import annotations

import asyncio
import shutil
import signal
from dataclasses import dataclass
from decimal import Decimal
from itertools import permutations

import pytest

import emq
from emq.cli.runner.group import WorkerGroup
from emq.keys import Keyspace
from emq.monitoring.display import format_call
from emq.queue import deaths
from emq.queue.dead_letter_log import task_name
from emq.results import Death
from emq.testing import held_job, run_until_empty
from emq.worker.worker import GroupedWorker
from tests.emq.conformance.steps import die
from tests.emq.control.work_command import work_command
from tests.emq.tasks import hook_tasks
from tests.support.proxy import FaultProxy
from tests.support.steps import age_calls, age_on_server
from tests.support.waiting import running, until


@dataclass
class Line:
    price: Decimal


class Shop:
    """An app whose ``export`` fails, and whose hook notes its arguments in ``deaths``."""

    def __init__(self, url: str, queue: str, hook_options: dict | None = None, **options) -> None:
        self.app, self.deaths, self.hanging = emq.App(url), [], asyncio.Event()
        self.causes: list[Death | None] = []

        @self.app.task(**{"queue": queue, **(hook_options or {})})
        async def export_failed(job: emq.HeldJob, lines: list[Line], how: str = "raise") -> None:
            self.causes.append(job.death)
            self.deaths.append((lines, how))

        @self.app.task(queue=queue, on_dead=export_failed, **{"attempts": 2, **options})
        async def export(lines: list[Line], how: str = "raise") -> None:
            if how == "hang":
                self.hanging.set()
                await asyncio.Event().wait()
            if how != "succeed":
                raise emq.Dead("no hope") if how == "give up" else ValueError(how)

        self.export, self.export_failed = export, export_failed


LINES = [Line(Decimal("4.95"))]


@pytest.fixture
def make_shop(valkey_url, queue):
    shops = []
    yield lambda *args, **options: shops.append(Shop(valkey_url, queue, *args, **options)) or shops[-1]
    for shop in shops:
        shop.app._producer.close()


@pytest.mark.parametrize(("how", "count"), [("raise", 1), ("give up", 1), ("succeed", 0), ('späť "\n', 1)])
async def test_the_hook_receives_the_arguments_once_after_the_last_attempt(make_shop, jobs, how, count):
    shop = make_shop()
    await shop.export.aenqueue(LINES, how)

    await run_until_empty(jobs, emq.tasks(shop.app))

    assert shop.deaths == [(LINES, how)] * count
    assert shop.causes == [
        Death(each.id, jobs.name, each.reason) for each in await jobs.dead_letters.browse()
    ]


async def test_a_job_that_is_no_hook_has_no_death_unless_a_test_gives_it_one(make_shop, jobs):
    shop, death = make_shop(), Death(emq.mint("JOB"), "exports", "OSError: full")
    await shop.export_failed.aenqueue(LINES)
    await run_until_empty(jobs, emq.tasks(shop.app))

    await shop.export_failed(held_job(death=death), LINES)

    assert shop.causes == [None, death]


async def test_a_running_worker_enqueues_the_hook_after_a_timeout(make_shop, jobs):
    shop, options = (
        make_shop(attempts=None),
        emq.WorkerOptions(beat_ms=10, max_attempts=1, timeout_ms=3_600_000),
    )
    await shop.export.aenqueue(LINES, how="hang")

    async with running(emq.Worker(jobs, emq.tasks(shop.app), options=options)) as worker:
        await until(shop.hanging.is_set)
        age_calls(worker, 3_601)
        await until(lambda: shop.deaths)

    assert shop.deaths == [(LINES, "hang")]
    assert shop.causes[0].error == "the handler took longer than 3600000 ms"


def test_the_test_helper_runs_the_hooks_of_a_flow_and_of_a_second_death(emq_worker):
    shop = Shop("redis://queue.example", "exports", {"queue": "hooks", "limit": 1})
    parent = shop.export.using(queue="urgent").prepare([], "succeed")
    parent.after(child := shop.export.prepare(LINES)).enqueue()

    emq_worker(shop.app)
    assert sorted(shop.deaths, key=str) == [(LINES, "raise"), ([], "succeed")]
    assert set(shop.causes) == {
        Death(child.id, "exports", "ValueError: raise"),
        Death(parent.id, "urgent", f"its child {child.id} (task export) died: ValueError: raise"),
    }

    shop.export.queue.dead_letters.requeue(child.id)
    emq_worker(shop.app)
    assert shop.deaths[2:] == [(LINES, "raise")]


@pytest.mark.parametrize("queues", [*permutations(["alerts", "exports", "pages", "rows"])][::4], ids="/".join)
@pytest.mark.parametrize("runner", ["emq_worker", "emq work"])
async def test_until_empty_follows_a_death_through_queues_that_claim_nothing(
    emq_worker, emq_conn, queues, runner
):
    app, ran = emq.App(), []
    hook = app.task(name="alert", queue=queues[0])(lambda: ran.append("alert"))
    export = app.task(name="export", queue=queues[1], on_dead=hook)(lambda: None)
    page = app.task(name="page", queue=queues[2])(lambda: None)
    row = app.task(name="row", queue=queues[3], attempts=1)(lambda: 1 / 0)
    await export.prepare().after(page.prepare().after(row.prepare())).aenqueue()

    if runner == "emq_worker":
        await asyncio.to_thread(emq_worker, app)
    else:
        group = WorkerGroup(
            [*map(emq_conn.queue, app.queue_names)], lambda each: GroupedWorker(each, emq.tasks(app))
        )
        await group.run(until_empty=True)

    assert ran == ["alert"]


@pytest.mark.parametrize("is_chosen", [False, True], ids=["own queue", "chosen queue"])
async def test_a_raw_worker_leaves_the_hooks_to_an_app_s_worker_that_has_run_no_job(
    make_shop, jobs, is_chosen
):
    shop, queue = make_shop(), jobs.conn.queue(f"{jobs.name}.urgent") if is_chosen else jobs
    workload = emq.tasks(shop.app)
    await shop.export.using(queue=queue.name).aenqueue(LINES)
    await die(queue)

    async def raw_handler(job): ...

    assert (await run_until_empty(queue, raw_handler)).claimed == 0
    assert (await jobs.counts()).waiting == 0

    for each in (queue, jobs):
        await run_until_empty(each, workload)
    assert shop.deaths == [(LINES, "raise")]


async def test_an_app_s_worker_delivers_the_hooks_of_a_queue_that_another_process_chose(make_shop, jobs):
    shop, urgent = make_shop(), jobs.conn.queue(f"{jobs.name}.urgent")
    await urgent.enqueue(*shop.export.job(LINES))

    for each in (urgent, jobs):
        await run_until_empty(each, emq.tasks(shop.app))

    assert shop.deaths == [(LINES, "raise")]


async def test_the_producer_s_code_chooses_the_hook(make_shop, jobs):
    shop = make_shop()
    stub = emq.App(jobs.conn.url).task(queue=jobs.name, name="export")(lambda lines: None)
    await stub.aenqueue([])

    assert (await run_until_empty(jobs, emq.tasks(shop.app))).dead == 1
    assert shop.deaths == []


def test_a_hook_that_dies_is_a_dead_letter_and_may_have_a_hook_of_its_own(emq_worker):
    app, ran, errors = emq.App(), [], []

    def fail(job: emq.SyncJob, **labels: str) -> None:
        ran.append((job.task_name, job.group, labels))
        errors.append(job.death and job.death.error)
        raise ValueError(job.task_name)

    last = app.task(name="last/one", attempts=1, priority=5)(fail)
    middle = app.task(name="middle", attempts=1, on_dead=last)(fail)
    app.task(name="first", attempts=1, on_dead=middle)(fail).enqueue(on_dead="text")

    assert emq_worker(app).dead == 3
    lanes = {"first": None, "middle": None, "last/one": last.options.lane}
    assert ran == [(name, lane, {"on_dead": "text"}) for name, lane in lanes.items()]
    assert errors == [None, "ValueError: first", "ValueError: middle"]


async def test_a_lost_reply_leaves_the_record_and_the_hook_runs_once(make_shop, jobs, valkey_url):
    shop = make_shop()
    await shop.export.aenqueue(LINES)
    claim = await jobs.claim()
    await jobs.retry(claim.id, claim.token, max_attempts=1)

    async with FaultProxy(valkey_url) as proxy, emq.connect(proxy.url) as conn:
        proxy.cut_after_commands(1, match="HDEL")
        await run_until_empty(
            conn.queue(jobs.name), emq.tasks(shop.app), options=emq.WorkerOptions(beat_ms=10)
        )

    assert shop.deaths == [(LINES, "raise")]
    assert not await jobs.conn.command("EXISTS", Keyspace(jobs.name).hooks)


async def test_until_empty_waits_for_a_hook_whose_queue_is_unreachable(make_shop, jobs, monkeypatch):
    shop, send_batch, failures = make_shop(), deaths.send_batch, [emq.NotSent("no route")] * 5
    await shop.export.aenqueue(LINES, "give up")

    async def send_after_failures(*args):
        if failures:
            raise failures.pop()
        return await send_batch(*args)

    monkeypatch.setattr(deaths, "send_batch", send_after_failures)
    await run_until_empty(jobs, emq.tasks(shop.app), options=emq.WorkerOptions(beat_ms=10))

    assert shop.deaths == [(LINES, "give up")]


@pytest.mark.thorough
@pytest.mark.sampled(1)
@pytest.mark.slow
@pytest.mark.parametrize("task", [hook_tasks.kill_child, hook_tasks.kill_worker], ids=lambda task: task.name)
async def test_the_hook_runs_after_a_process_is_killed(own_real_server, tmp_path, task):
    report, url = tmp_path / "report", own_real_server.url
    shutil.copy(hook_tasks.__file__, tmp_path)

    async with emq.connect(url) as conn, work_command(tmp_path, url, "default") as work:
        await conn.queue("default").enqueue(*task.job(report))
        if task is hook_tasks.kill_worker:
            assert (await work("hook_tasks:app", "--until-empty"))[0] == -signal.SIGKILL
            await age_on_server(conn.queue("default"), 3_600)
        assert (await work("hook_tasks:app", "--until-empty"))[0] == 0
        (letter,) = await conn.queue("default").dead_letters.browse()

    assert report.read_text() == f"{letter.id} died: {letter.reason}\n"


def test_a_marked_call_still_shows_its_task_and_arguments():
    payload = Shop("redis://queue.example", "exports").export.payload([]).encode()

    assert (task_name(payload, strict=True), format_call(payload)) == ("export", 'export {"lines":[]}')


def takes_id(id: int) -> None: ...
def takes_text(id: str) -> None: ...
def takes_other(pk: int) -> None: ...
def takes_more(id: int, user: int) -> None: ...
def takes_optional(id: int, user: int = 0) -> None: ...
def takes_another_default(id: int, user: int = 1) -> None: ...
def takes_any(*id: int) -> None: ...
def takes_later(id: DefinedLater) -> None: ...  # noqa: F821
def takes_job(job: emq.SyncJob, *, id: int, **rest: str) -> None: ...


@pytest.mark.parametrize(
    ("function", "hook", "problem"),
    [
        (takes_id, takes_text, "id: str instead of id: int"),
        (takes_id, takes_other, "lacks id"),
        (takes_id, takes_more, "also requires user"),
        (takes_id, takes_any, r"\*id: int instead of"),
        (takes_optional, takes_more, "default 0"),
        (takes_optional, takes_another_default, "default 0"),
        (takes_id, takes_optional, None),
        (takes_more, takes_optional, None),
        (takes_id, takes_job, None),
        (takes_id, takes_later, None),
    ],
)
def test_a_hook_must_take_every_call_of_its_task(function, hook, problem):
    app = emq.App()
    declare = app.task(on_dead=app.task(hook))

    if problem is None:
        assert declare(function).options.on_dead.function is hook
    else:
        with pytest.raises(emq.MalformedArgument, match=problem):
            declare(function)
        assert list(app.tasks) == [hook.__name__]


@pytest.mark.parametrize("hook", [takes_id, "takes_id", emq.App().task(takes_id)])
def test_a_hook_must_be_a_task_of_the_same_app(hook):
    with pytest.raises(emq.MalformedArgument, match="task of the same app"):
        emq.App().task(on_dead=hook)
