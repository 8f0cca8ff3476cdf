"""The console and the commands show problems, workers, tasks and last runs, on a server and on a cluster."""

from __future__ import annotations

import asyncio
import re
import shlex
import sys

import pytest

import emq
from emq import console
from emq.console.markup import tag
from emq.console.site import Page, Section
from emq.keys import Keyspace, wake_key
from emq.testing import held_job
from tests.emq.control.command import lines, run_here
from tests.emq.control.console import HOSTILE, ask, call, fail, forms, get, press, scrape, words
from tests.emq.journals import add_last_run, add_runs, add_worker, runs_of
from tests.support import accounts

pytestmark = pytest.mark.slow

TOKEN = "sixteen-characters"


@pytest.fixture(params=["valkey_url", pytest.param("cluster_url", marks=pytest.mark.matrix)])
def anywhere_url(request):
    return request.getfixturevalue(request.param)


@pytest.fixture
def site(jobs):
    return console.Site(jobs.conn, [jobs.name])


async def test_the_first_page_and_stats_report_the_same_problems_with_working_links(emq_, jobs, site):
    await fail(jobs, call("mail"))
    await jobs.enqueue(emq.encode("JOB", 1), "")
    await jobs.repeats.every("report", every_ms=60_000, payload="")
    await jobs.conn.command("ZADD", Keyspace(jobs.name).repeat, 1, "report")
    await add_worker(jobs, silent_ms=60_000)
    await add_runs(jobs, runs_of("mail", [5] * 9, failures=9, outcome="dead"))

    (report,) = lines(await emq_("stats", "--json"))
    page, printed = await get(site, "queue"), (await emq_("stats")).stdout

    kinds = [problem["kind"] for problem in report["problems"]]
    assert kinds == ["no_worker", "lost_worker", "overdue_schedule", "failing_task"]
    for problem in report["problems"]:
        assert problem["message"] in words(page)
        assert problem["message"] in " ".join(printed.split())  # a long message is wrapped
    links = re.findall(r'</p><a href="/([^"?]*)(?:\?task=(\w+))?"', page.body)
    assert [(await get(site, path, task=task)).status for path, task in links] == [200] * 5
    commands = [shlex.split(line) for line in re.findall(r"(?m)^    emq (.*)", printed)]
    assert [command[0] for command in commands] == ["workers", "workers", "repeats", "dead", "dead"]
    for command in commands:  # as written
        assert (await asyncio.to_thread(run_here, command, "", 0)).stdout.count("\n") > 1


async def test_a_worker_that_polls_slowly_raises_no_warning(emq_, jobs, make, site):
    await add_worker(jobs, poll_ms=30_000)
    await jobs.enqueue(emq.encode("JOB", 1), "")
    await jobs.enqueue_at(emq.mint("JOB"), "", await make.server_ms() - 20_000)

    (report,) = lines(await emq_("stats", "--json"))

    assert (report["workers"], report["problems"], report["notes"]) == (1, [], [])
    assert "No problems found" in words(await get(site, "queue"))


async def test_many_problems_of_one_kind_do_not_bury_the_others(jobs, site):
    for pid in range(10):
        await add_worker(jobs, pid=pid, silent_ms=60_000)
    await jobs.admin.pause()

    shown = words(await get(site, "queue"))

    assert (shown.count("web-1:"), "7 more" in shown, "is paused" in shown) == (3, True, True)


async def test_unreadable_heartbeats_are_reported_beside_the_counts(emq_, jobs, make, site):
    claim = await make.active()
    await add_worker(jobs)
    await jobs.conn.command("SET", Keyspace(jobs.name).journal + "seen", "no zset", "EX", 60)
    try:
        page = await get(site, "queue")

        assert (page.status, "WRONGTYPE" in page.body, "1 active" in words(page)) == (200, True, True)
        assert "WRONGTYPE" in lines(await emq_("stats", "--json"))[0]["notes"][0]
        assert claim.id in (await emq_("browse", "active")).stdout
    finally:
        await jobs.conn.command("DEL", Keyspace(jobs.name).journal + "seen")


async def test_a_reclaimed_job_shows_its_current_worker(emq_, jobs, make, site):
    id = (await make.active()).id
    await add_worker(jobs, "new", running=[(id, "", 180_000)], busy=1)
    await add_worker(jobs, "old", running=[(id, "", 0)], busy=1, silent_ms=600_000)

    lost, alive = lines(await emq_("workers", "--json"))

    assert (lost["host"], lost["alive"], alive["alive"]) == ("old", False, True)
    for command in (("job", id), ("browse", "active")):
        (job,) = lines(await emq_(*command, "--json"))
        assert (job["worker"], job["started_ms"]) == ("new:7", alive["seen_ms"] - 180_000)
        assert "new:7" in (await emq_(*command)).stdout
    for path in (f"queue/{jobs.name}/job", f"queue/{jobs.name}/active", "workers"):
        assert re.findall(r"min ago (?:Worker )?(\w+):7", words(await get(site, path, id=id))) == ["new"]


async def test_a_worker_is_found_although_its_queue_has_had_no_job(own_real_server):
    async with emq.connect(own_real_server.url) as conn:
        await add_worker(conn.queue("unused"))
        done = await asyncio.to_thread(run_here, ("workers", "--url", conn.url), "", 0)

        assert "web-1:7" in done.stdout
        assert "web-1:7" in words(await get(console.Site(conn), "workers"))


async def test_tasks_are_ranked_sorted_and_searched(emq_, jobs, site):
    await add_runs(jobs, runs_of("busy", [2] * 30), hours_ago=3)
    await add_runs(jobs, runs_of("busy", [2] * 20), runs_of("slow", [9_000]), runs_of("flaky", [1] * 4, 2))

    async def listed(path, **query):
        return re.findall(r"task\?name=(\w+)", (await get(site, path, **query)).body)

    rows = [(row["task"], row["runs"], row["failures"]) for row in lines(await emq_("tasks", "--json"))]
    assert rows == [("flaky", 4, 2), ("slow", 1, 0), ("busy", 50, 0)]
    assert await listed("tasks") == await listed("tasks", sort="nonsense") == ["flaky", "slow", "busy"]
    assert await listed("tasks", sort="runs") == ["busy", "flaky", "slow"]
    assert await listed("tasks", name="SL") == await listed(f"queue/{jobs.name}/job", id="SL") == ["slow"]
    assert "Runs 50" in words(await get(site, f"queue/{jobs.name}/job", id="busy"))


async def test_a_repeat_shows_its_last_run_and_runs_on_demand(emq_, jobs, site):
    path = f"queue/{jobs.name}/repeats"
    await jobs.repeats.every("task:report", every_ms=600_000, payload=call("report"), overlap=False)
    await add_last_run(jobs, "task:report", ago_ms=33 * 3_600_000)

    assert lines(await emq_("repeats", "--json"))[0]["last_run"]["duration_ms"] == 1_500
    for shown in (
        words(await get(site, path)),
        words(await get(site, "tasks")),
        (await emq_("repeats")).stdout,
    ):
        assert "completed 33 h ago, took 1.5 s" in shown

    (enqueued,) = lines(await emq_("repeats", "--run", "report", "--json"))
    for name, outcome in (("task:report", "skipped"), ("port", "gone")):
        assert lines(await emq_("repeats", "--run", name, "--json", code=1))[0]["outcome"] == outcome
    await emq_("repeats", "--run", "report", "--cancel", "task:report", code=2)
    await jobs.admin.remove(enqueued["id"])
    message = await press(site, path, "run", **dict(forms(await get(site, path)))["Run now"])
    assert (await jobs.claim()).id in message
    assert "none is reporting" in message


async def test_names_hosts_and_errors_stay_text(emq_, jobs, make, site):
    id = (await make.active()).id
    await add_worker(
        jobs, HOSTILE, version=HOSTILE, stuck=HOSTILE, outbox=HOSTILE, running=[(id, HOSTILE, 0)]
    )
    await add_runs(jobs, runs_of(HOSTILE, [1], 1, "dead"))
    paths = ("queue", "workers", "tasks", f"queue/{jobs.name}/task", f"queue/{jobs.name}/active")

    for path in paths:
        body = (await get(site, path, name=HOSTILE)).body
        assert "&lt;script" in body
        assert not re.search("<script|\x1b|\u202e", body)
    for command in (("stats",), ("workers",), ("tasks",), ("browse", "active"), ("job", id)):
        printed = (await emq_(*command)).stdout
        assert "<script>" in printed
        assert not re.search("\x1b|\u202e", printed)


async def test_metrics_need_the_token_which_opens_nothing_else_as_a_bearer(jobs, site):
    await add_worker(jobs)
    async with console.serving(site, token=TOKEN) as address:
        for wrong in ("", "Bearer", f"Bearer {TOKEN}x", f"Basic {TOKEN}", "Bearer é"):
            assert (await scrape(address, Authorization=wrong))[0] == 401
        status, body = await scrape(address, Authorization=f"Bearer {TOKEN}")
        with await asyncio.to_thread(
            ask, address, Authorization=f"Bearer {TOKEN}", Connection="close"
        ) as page:
            assert (status, page.status) == (200, 401)

    assert f'emq_workers{{queue="{jobs.name}",state="alive"}} 1.0' in body
    assert "emq_jobs{" in body


async def test_a_scrape_fails_without_the_server_or_the_extra(monkeypatch):
    async with console.serving(console.Site(None)) as address:
        assert (await scrape(address))[0] == 503
        monkeypatch.setitem(sys.modules, "emq.monitoring.prometheus", None)
        assert (await scrape(address))[0] == 501


async def test_an_applications_section_keeps_its_path():
    async def answer(request):
        return Page("Mine", tag("p", "mine"))

    site = console.Site(None)
    site.add(Section("tasks", "Mine", answer))

    assert words(await get(site, "tasks")) == "mine"


async def test_queues_lists_problems_in_json_too(emq_server):
    async with emq.connect(emq_server) as conn:
        await fail(conn.queue("mail"), call("flaky"))
        await add_runs(conn.queue("mail"), runs_of("flaky", [1] * 4, 4))

    (row,) = lines(await asyncio.to_thread(run_here, ("queues", "--json", "--url", emq_server), "", 0))

    assert [(problem["kind"], problem["subject"]) for problem in row["problems"]] == [
        ("failing_task", "flaky")
    ]


@pytest.mark.parametrize("flags", [(), ("--json",)], ids=str)
async def test_check_exits_with_1_for_a_problem_but_not_for_a_notice(own_real_server, flags):
    async def run(*more, code):
        return (
            await asyncio.to_thread(run_here, ("queues", "--url", conn.url, *flags, *more), "", code)
        ).stdout

    async with emq.connect(own_real_server.url) as conn:
        await add_worker(conn.queue("unused"))
        await run("--check", code=0)
        await fail(conn.queue("mail"), call("flaky"))
        assert "unused" not in await run("--check", code=0)

        await conn.command("RPUSH", wake_key("fresh"), 1)  # the queue has no key of its own
        assert "fresh has unrelayed" in await run("--check", code=1)
        await run(code=0)

        await conn.command("DEL", wake_key("fresh"))
        await conn.command("SET", Keyspace("mail").journal + "backlog", "no list")
        await run("--check", code=1)


async def test_check_fails_if_it_finds_nothing_to_check(own_real_server):
    async def stderr_of(*flags, code):
        return (await asyncio.to_thread(run_here, ("queues", "--url", url, *flags), "", code)).stderr

    async with emq.connect(url := accounts.create(own_real_server, accounts.EMQ)) as conn:
        for flags in (["--check"], ["--check", "--json"]):
            error = (await stderr_of(*flags, code=1)).splitlines()[-1]
            assert error.startswith(f"emq: {conn.address} has no queue and no worker")
            assert "@" not in error
        assert "no queue" not in await stderr_of(code=0)

        await add_worker(conn.queue("unused"))
        assert "no queue" not in await stderr_of("--check", code=0)


async def test_advice_reaches_the_same_server_without_showing_a_password(own_real_server):
    url = accounts.create(own_real_server, accounts.EMQ)
    async with emq.connect(url) as conn:
        await conn.queue("mail").admin.pause()

    printed = (await asyncio.to_thread(run_here, ("stats", "mail", "--url", url), "", 0)).stdout

    assert ("emq resume mail --url URL\n" in printed, "PASSWORD" in printed) == (True, False)


@pytest.mark.parametrize("flags", [(), ("--json",), ("--counts",), ("--counts", "--json")], ids=str)
async def test_a_misspelt_task_does_not_look_like_an_empty_queue(emq_, flags):
    result = await emq_("dead", "--task", "send_mial", *flags)

    assert (result.stdout, "send_mial" in result.stderr) == ("", True)


@pytest.mark.parametrize(
    ("command", "code", "advice"),
    [
        (("browse", "--task"), 0, "send_mial"),
        (("requeue", "--task"), 0, "--retries"),
        (("remove",), 1, "--task"),
    ],
)
async def test_a_task_name_that_selects_nothing_gets_advice(emq_, command, code, advice):
    assert advice in (await emq_(*command, "send_mial", code=code)).stderr


@pytest.mark.parametrize("path", ["metrics", "tasks", "reports"])
async def test_the_first_section_that_an_application_adds_at_a_path_is_served(path):
    site = console.Site(None)
    for label in ("earlier section", "later section"):

        async def answer(request, label=label):
            return Page("Own", tag("p", label))

        site.add(Section(path, "Own", answer))

    async with console.serving(site) as address:
        with await asyncio.to_thread(ask, address, "GET", f"/{path}", Connection="close") as response:
            assert b"earlier section" in await asyncio.to_thread(response.read)


async def test_repeats_runs_a_past_occurrence_again(emq_, jobs):
    await jobs.repeats.cron(
        "task:report", "55 23 * * *", '{"task":"report","arguments":{}}', tz="Europe/Berlin"
    )

    await emq_("repeats", "--run", "report", "--at", "2026-03-28T23:55")
    refusal = await emq_("repeats", "--run", "report", "--at", "2026-03-29T23:55Z", code=1)
    await emq_("repeats", "--run", "report", "--at", "2026-03-27")
    await emq_("repeats", "--run", "report", "--at", "yesterday", code=2)
    await emq_("repeats", "--at", "2026-03-28T23:55", code=2)
    await emq_("repeats", "--run", "missing", "--at", "2026-03-28T23:55", code=1)

    times = [held_job(claim.payload).scheduled_at.isoformat() for claim in await jobs.claim_batch(9)]
    assert times == ["2026-03-28T23:55:00+01:00", "2026-03-27T23:55:00+01:00"]
    assert "2026-03-29T23:55:00+02:00" in refusal.stderr
