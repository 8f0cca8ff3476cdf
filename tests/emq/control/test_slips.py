"""A misspelled queue or an unset shell variable is refused or named, and never looks like success."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq.cli.main import _command, app
from emq.monitoring.journal import read_workers
from tests.emq.control.command import run_here
from tests.support import accounts
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

ID, LANE = emq.mint("JOB"), emq.group("CUS", 7)
COMMANDS = getattr(_command(app), "commands", {})

# The words after the queue's name, and the exit code for a queue that has nothing.
USES = [
    *((name, [], 0) for name in ("stats", "workers", "tasks", "peek", "browse", "dead", "lanes", "repeats")),
    *((name, [], 0) for name in ("pause", "resume", "drain", "recount")),
    *((name, ["--lane", "CUS:7"], 0) for name in ("pause", "resume", "drain")),
    ("watch", ["--looks", "1", "--json"], 0),
    ("job", [ID], 1),
    ("repeats", ["--run", "report"], 1),
    ("repeats", ["--cancel", "report"], 1),
    ("limit", ["CUS:7", "3"], 0),
    ("rate", ["3"], 0),
    ("rate", ["3", "--lane", "CUS:7"], 0),
    ("requeue", ["--all"], 0),
    ("requeue", ["--task", "send", "--retries"], 1),
    ("cancel", [ID], 1),
    ("remove", [ID], 1),
    ("remove", ["--task", "send"], 1),
    ("purge", ["--older", "0s"], 0),
    ("obliterate", ["--yes"], 1),
    ("repair", [], 1),
]


@pytest.fixture
def command(emq_server, monkeypatch):
    monkeypatch.setenv("REDIS_URL", emq_server)
    return lambda *words, code=0: asyncio.to_thread(run_here, words, "", code)


def test_every_command_that_takes_a_queue_is_covered():
    """A worker may be the first to use its queue, and the console has a test of its own."""
    names = {name for name, each in COMMANDS.items() if {"queue", "queues"} & {p.name for p in each.params}}

    assert names == {name for name, _, _ in USES} | {"work", "console"}


@pytest.mark.parametrize(
    ("name", "words", "code"), USES, ids=[" ".join([n, *w[:1]]).replace(ID, "ID") for n, w, _ in USES]
)
async def test_an_unknown_queue_gets_one_warning_with_a_near_match(command, emq_conn, name, words, code):
    await emq_conn.queue("mail").enqueue(emq.mint("JOB"), "")

    done = await command(name, "mial", *words, code=code)

    assert done.stderr.count("queue mial is unknown") == done.stderr.count("Did you mean mail?") == 1
    assert "unknown on" not in done.stdout


async def test_the_console_warns_of_an_unknown_queue(work):
    console = await work.start_command("console", "mial", "--listen", "0")

    assert await console.logged("queue mial is unknown")


async def test_a_misspelled_pause_still_pauses_and_does_not_make_its_queue_known(command, emq_conn):
    first, second = [await command(name, "send_mail") for name in ("pause", "stats")]

    assert await emq_conn.queue("send_mail").admin.paused()
    assert all(
        "has no other queue, so check the server and database" in each.stderr for each in (first, second)
    )


async def completed(queue):
    await queue.enqueue(ID, "")
    await queue.complete(ID, (await queue.claim()).token)


async def in_a_paused_lane(queue):
    await queue.lanes.pause(LANE)
    await queue.lanes.enqueue(LANE, ID, "")


async def active(queue):
    await queue.enqueue(ID, "")
    await queue.claim()


async def with_an_idle_worker(queue):
    async with running(emq.Worker(queue, active)):
        await until(lambda: read_workers(queue))


@pytest.mark.parametrize(
    "use",
    [
        completed,
        active,
        in_a_paused_lane,
        with_an_idle_worker,
        lambda queue: queue.enqueue(ID, ""),
        lambda queue: queue.enqueue_in(ID, "", 60_000),
        lambda queue: queue.repeats.every("report", 60_000, ""),
        lambda queue: queue.repeats.cron("report", "0 9 * * *", ""),
        lambda queue: queue.flows.enqueue(
            emq.Flow((ID, ""), [emq.Child((emq.mint("JOB"), ""), queue="other")])
        ),
    ],
)
async def test_a_queue_that_is_in_use_gets_no_warning(command, emq_conn, use):
    await use(emq_conn.queue("mail"))

    assert "warning" not in (await command("dead", "mail")).stderr


async def test_an_account_that_may_not_scan_gets_the_warning_without_a_match(command, own_real_server):
    url = accounts.create(own_real_server, accounts.EMQ, "-scan")

    done = await command("pause", "mial", "--url", url)

    assert "is unknown on this server" in done.stderr
    assert "no other queue" not in done.stderr


@pytest.mark.parametrize("words", [["--lane", ""], ["--lane="], ["--lane", " "], ["--url", ""]])
async def test_drain_refuses_an_empty_selection(command, emq_conn, words):
    mail = emq_conn.queue("mail")
    await mail.lanes.enqueue(LANE, ID, "")

    await command("drain", "mail", *words, "--yes", code=1 if "--url" in words else 2)

    assert (await mail.counts()).in_lanes == 1


@pytest.mark.parametrize("flag", ["--scheduled", "--no-lanes", "--lanes"])
async def test_drain_warns_of_a_flag_that_a_lane_overrides(command, emq_conn, flag):
    mail = emq_conn.queue("mail")
    await mail.lanes.enqueue(LANE, ID, "")
    await mail.lanes.enqueue_in(LANE, emq.mint("JOB"), "", 3_600_000)

    done = await command("drain", "mail", "--lane", "CUS:7", flag, "--yes")

    assert (f"warning: {flag} " in done.stderr) == (flag != "--lanes")
    counts = await mail.counts()
    assert (counts.in_lanes, counts.scheduled) == (0, 1)


async def test_tables_and_errors_print_names_as_they_are(command, emq_conn, monkeypatch):
    monkeypatch.setenv("COLUMNS", "200")
    name = "report:email:[bold]42"
    await emq_conn.queue("mail").repeats.every(name, 3_600_000, "")
    await emq_conn.queue("mail").enqueue(ID, name)

    for listing in ("repeats", "browse"):
        assert name in (await command(listing, "mail")).stdout
    assert name in (await command("purge", "mail", "--older", name, code=2)).stderr


@pytest.mark.parametrize(
    "name",
    sorted(
        n for n, each in COMMANDS.items() if n != "drain" and any("--lane" in p.opts for p in each.params)
    ),
)
async def test_an_empty_lane_means_the_whole_queue_elsewhere_and_is_named(command, emq_conn, name):
    await emq_conn.queue("mail").enqueue(ID, "")
    words = [name, "mail", *["3"] * (name == "rate"), "--json"]

    omitted, empty = await command(*words), await command(*words, "--lane", "")

    assert empty.stdout == omitted.stdout
    assert ("--lane is empty" in omitted.stderr, "--lane is empty" in empty.stderr) == (False, True)
