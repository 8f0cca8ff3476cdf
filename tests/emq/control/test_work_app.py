"""`emq work` on an `emq.App`, its connections, and ``--reload``."""

from __future__ import annotations

import asyncio
import json
import os
import pty
import signal
import sys

import pytest

import emq
from emq.cli.runner.config import CLEANUP_TIMEOUT_S, LIFESPAN_TIMEOUT_S
from emq.cli.runner.loading import LoadError, load_handler
from emq.cli.runner.supervisor import KILL_AFTER_S
from emq.worker.options import COMMAND_GRACE_MS
from tests.emq.control.command import run_here
from tests.emq.control.work_command import Work
from tests.support.processes import alive
from tests.support.servers import ServerProcess
from tests.support.waiting import eventually, until

pytestmark = pytest.mark.slow

SHOP = """
import logging.config, os, time, emq

logging.config.dictConfig({{"version": 1}})
app = emq.App({url!r})

@app.task(queue="{queue}")
def order(count: int) -> None:
    for _ in range(count):
        ship.enqueue()

@app.task(queue="{queue}.ship", process={process})
def ship() -> None:
    print("shipped by", os.getpid(), flush=True)

@app.task(queue="{queue}.bill", attempts=1)
def bill() -> None:
    raise KeyError("no card")

patient = emq.tasks(app, wait_for_worker=86400)
"""


def write_shop(work: Work, queue: str, url: str | None = None, process: bool = False) -> None:
    (work.folder / "shop.py").write_text(SHOP.format(url=url, queue=queue, process=process))


def call(task: str, **arguments: object) -> tuple[str, str]:
    return emq.mint("JOB"), json.dumps({"task": task, "arguments": arguments})


@pytest.mark.parametrize("source", ["app", "variable", "flag"])
async def test_an_app_supplies_its_queues_and_its_url(work: Work, jobs: emq.Queue, source: str) -> None:
    url, work.queues = jobs.conn.url, ()
    write_shop(work, jobs.name, url if source == "app" else None, process=source == "variable")
    work.environment["REDIS_URL"] = url if source == "variable" else "unix:///missing.sock"
    await jobs.enqueue(*call("order", count=2))
    await jobs.conn.queue(f"{jobs.name}.bill").enqueue(*call("bill"))

    flags = {"app": ["--processes", "1"], "variable": [], "flag": ["--url", url]}[source]
    code, lines, log = await work("shop:app", "--until-empty", "--json", *flags)

    completed = {row["queue"]: row["completed"] for row in map(json.loads, lines[2:])}
    assert (code, completed) == (0, {jobs.name: 1, f"{jobs.name}.ship": 2, f"{jobs.name}.bill": 0})
    assert 'raise KeyError("no card")' in log  # although dictConfig disabled the existing loggers


@pytest.mark.thorough
async def test_named_queues_must_be_the_apps_and_other_handlers_need_one(work: Work, jobs: emq.Queue) -> None:
    write_shop(work, jobs.name)
    await jobs.enqueue(*call("order", count=1))

    assert (await work("shop:app", "--until-empty"))[:2] == (0, [])
    assert (await jobs.conn.queue(f"{jobs.name}.ship").counts()).pending == 1
    work.queues = ()
    for words, problem in [
        (("shop:app", "typo"), "not 'typo'"),
        (("letters:send",), "name a queue"),
        (("shop:os",), "shop:app?"),
    ]:
        code, _, log = await work(*words)
        assert (code, problem in log) == (2, True)


@pytest.mark.thorough
async def test_a_web_application_is_refused_and_gets_no_job(work: Work, jobs: emq.Queue) -> None:
    write_shop(work, jobs.name)
    (work.folder / "web.py").write_text(
        "from shop import app as jobs\n"
        "class Site:\n"
        "    async def __call__(self, scope, receive, send): ...\n"
        "app = Site()\n"
    )
    await jobs.enqueue(*call("bill"))

    code, _, log = await work("web:app", "--until-empty", "--attempts", "1")

    assert (code, "web:jobs?" in log, (await jobs.counts()).pending) == (2, True, 1)


@pytest.mark.thorough
@pytest.mark.parametrize("handler", ["shop:patient", "shop:ship"])
@pytest.mark.parametrize("source", ["app", "variable", "flag"])
async def test_an_apps_handler_uses_its_url_unless_another_is_set(work, jobs, handler, source):
    url, work.queues = jobs.conn.url, ()
    write_shop(work, jobs.name, url if source == "app" else "unix:///missing.sock")
    if source != "variable":
        del work.environment["REDIS_URL"]
    await jobs.conn.queue(f"{jobs.name}.ship").enqueue(*call("ship"))

    code, lines, log = await work(handler, "--until-empty", *(["--url", url] if source == "flag" else []))

    assert (code, len(lines), "missing.sock" in log) == (0, 1, source != "app")


@pytest.mark.thorough
async def test_a_queue_whose_last_task_has_moved_is_drained_and_stays_valid(work, jobs):
    write_shop(work, f"{jobs.name}.new")
    await jobs.enqueue(*call("ship"))

    for shipped in (1, 0):
        code, lines, log = await work("shop:app", "--until-empty")

        assert (code, len(lines), f"tasks uses queue {jobs.name};" in log) == (0, shipped, True)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("handler", "name", "code"), [("app", "retired", 0), ("app", "{}.shipp", 2), ("patient", "{}.shipp", 0)]
)
async def test_an_unknown_queue_stops_the_others_only_if_it_looks_misspelt(work, jobs, handler, name, code):
    write_shop(work, jobs.name)

    result = await work(f"shop:{handler}", name.format(jobs.name), "--until-empty")

    assert (result[0], ("must be one of" if code else "tasks uses") in result[2]) == (code, True)


@pytest.mark.thorough
async def test_a_queue_that_the_app_declares_is_served_before_its_first_job(work, jobs):
    write_shop(work, f"{jobs.name}.other")
    code, _, log = await work("shop:app", "--until-empty")
    assert (code, f"app.queue('{jobs.name}')" in log) == (2, True)

    with (work.folder / "shop.py").open("a") as module:
        module.write(f"app.queue({jobs.name!r})\n")

    code, _, log = await work("shop:app", "--until-empty")
    assert (code, "tasks uses" in log) == (0, False)
    work.queues = ()
    assert f"also uses queue {jobs.name};" in (await work("shop:app", "--until-empty"))[2]


@pytest.mark.thorough
def test_a_module_that_needs_django_is_told_to_set_it_up(tmp_path, monkeypatch):
    (tmp_path / "needs_django.py").write_text(
        "from django.core import exceptions\nraise exceptions.AppRegistryNotReady"
    )
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)

    with pytest.raises(LoadError, match=r"django\.setup"):
        load_handler("needs_django:app")


@pytest.mark.thorough
async def test_a_busy_worker_of_three_queues_keeps_few_connections(
    work: Work, own_real_server: ServerProcess
) -> None:
    write_shop(work, "q", own_real_server.url)
    work.queues = ()
    async with emq.connect(own_real_server.url) as conn:
        await conn.queue("q").enqueue_many([call("order", count=1) for _ in range(100)])
        await conn.queue("q.bill").enqueue_many([call("bill") for _ in range(30)])
        running, most = await work.start("shop:app"), 0

        async def count_clients_and_check_progress() -> bool:
            nonlocal most
            completed = (await conn.queue("q.ship").counts()).completed
            ((_, clients),) = await conn.on_each_primary("CLIENT", "LIST")
            most = max(most, len(clients.splitlines()) - 1)
            return completed == 100

        await until(count_clients_and_check_progress)
        await running.ended(signal.SIGTERM)

    assert 3 < most <= 11  # two for each queue, two pools of two, and one for the node id


@pytest.mark.thorough
async def test_a_producer_shares_its_connections_when_the_server_allows_no_more(
    own_real_server: ServerProcess,
) -> None:
    async with emq.connect(own_real_server.url) as conn:
        await conn.on_each_primary("CONFIG", "SET", "maxclients", 2)

        verdicts = await asyncio.gather(*(conn.queue("q").enqueue(*call("any")) for _ in range(30)))

    assert verdicts == [emq.ENQUEUED] * 30


@pytest.mark.thorough
async def test_reload_restarts_the_worker_and_outlives_a_syntax_error(work: Work, jobs: emq.Queue) -> None:
    async def pid_of_worker() -> int:
        await jobs.enqueue(*call("order", count=1))
        return int((await running.line()).split()[-1])

    write_shop(work, jobs.name)
    work.queues = ()
    running = await work.start("shop:app", "--reload")
    first = await pid_of_worker()

    (work.folder / "shop.py").write_text("def broken(")
    await running.logged("restarts when a file changes")
    write_shop(work, jobs.name)
    second = await pid_of_worker()

    assert first != second
    assert (await running.ended(signal.SIGINT))[0] == 0
    eventually(lambda: not alive(first) and not alive(second))


BILLING = """
import contextlib, logging, os, pathlib, time, emq

@contextlib.asynccontextmanager
async def lifespan():
    yield "pool"
    print("closed")

app = emq.App(lifespan=lifespan)

@app.task(queue="{queue}", attempts=1)
def charge(job: emq.SyncJob) -> None:
    print("charging with", job.state)
    while not pathlib.Path("paid").exists():
        time.sleep(0.01)

@app.task(queue="{queue}", process=True, finish=True, cron="0 3 29 2 *")
def render() -> None:
    logging.getLogger("billing").info("rendered")
"""


@pytest.fixture
def billing(work: Work, jobs: emq.Queue) -> Work:
    (work.folder / "billing.py").write_text(BILLING.format(queue=jobs.name))
    work.environment.pop("PYTHONUNBUFFERED", None)
    return work


@pytest.mark.thorough
@pytest.mark.parametrize("flags", [[], ["--processes", "1"]], ids=["alone", "supervised"])
async def test_a_task_that_must_finish_outlasts_every_shutdown_deadline(billing, jobs, flags) -> None:
    await jobs.enqueue(*call("charge"))
    running = await billing.start("billing:app", *flags)
    assert await running.line() == "charging with pool"  # it arrives although the output is a pipe

    running.process.send_signal(signal.SIGTERM)
    await running.logged("must not be interrupted")
    await asyncio.sleep(
        COMMAND_GRACE_MS / 1_000 + CLEANUP_TIMEOUT_S + LIFESPAN_TIMEOUT_S + KILL_AFTER_S + 0.5
    )
    (billing.folder / "paid").touch()

    assert ((await running.ended())[:2], (await jobs.counts()).completed) == ((0, ["closed"]), 1)


@pytest.mark.thorough
async def test_an_explicit_grace_period_limits_such_a_task_with_a_warning(billing, jobs) -> None:
    await jobs.enqueue(*call("charge"))
    running = await billing.start("billing:app", "--grace", "0.1")
    await running.logged("even the tasks with finish=True")
    await running.line()

    await running.ended(signal.SIGTERM)

    assert "omit --grace" in (await jobs.dead_letters.browse())[0].reason


@pytest.mark.thorough
async def test_a_child_process_logs_at_the_workers_level_and_a_pipe_gets_no_job_lines(billing, jobs) -> None:
    for flags, is_shown in (([], True), (["--log-level", "warning"], False)):
        await jobs.enqueue(*call("render"))
        _, _, log = await billing("billing:app", "--until-empty", *flags)

        assert ("INFO billing: rendered" in log, "emq.jobs" in log) == (is_shown, False)


@pytest.mark.thorough
async def test_a_terminal_shows_each_job(billing, jobs) -> None:
    id, payload = call("render")
    await jobs.enqueue(id, payload)
    screen, terminal = pty.openpty()
    process = await asyncio.create_subprocess_exec(
        *(sys.executable, "-m", "emq", "work", "billing:app", "--until-empty"),
        cwd=billing.folder,
        env=billing.environment,
        stderr=terminal,
    )
    await asyncio.wait_for(process.wait(), 100)
    output = os.read(screen, 65_536).decode()
    os.close(screen)
    os.close(terminal)

    assert f"{id} (task render) succeeded" in output


@pytest.mark.thorough
async def test_repeats_cancel_deletes_a_repeat(billing, jobs) -> None:
    await billing("billing:app", "--until-empty")
    words = ("repeats", jobs.name, "--cancel", "task:render", "--json", "--url", jobs.conn.url)

    for code, outcome in ((0, "cancelled"), (1, "gone")):
        done = await asyncio.to_thread(run_here, words, "", code)
        assert (json.loads(done.stdout)["outcome"], await jobs.repeats.browse()) == (outcome, [])
