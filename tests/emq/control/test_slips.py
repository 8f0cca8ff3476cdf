"""A misspelled queue or an unset shell variable is refused or named, and never looks like success."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq.cli.main import _command, app
from emq.console import Site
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
        lambda queue: queue.enqueue_in(ID, "", delay_ms=60_000),
        lambda queue: queue.repeats.every("report", every_ms=60_000, payload=""),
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


@pytest.mark.parametrize("flag", ["--scheduled", "--no-lanes"])
async def test_drain_refuses_a_flag_that_contradicts_a_lane(command, emq_conn, flag):
    mail = emq_conn.queue("mail")
    await mail.lanes.enqueue(LANE, ID, "")
    await mail.lanes.enqueue_in(LANE, delayed_id := emq.mint("JOB"), "", delay_ms=3_600_000)

    refused = await command("drain", "mail", "--lane", "CUS:7", flag, "--yes", code=2)

    assert flag in refused.stderr
    assert (await mail.counts()).in_lanes == 1

    await command("drain", "mail", "--lane", "CUS:7", "--lanes", "--yes")

    counts = await mail.counts()
    assert (counts.in_lanes, counts.scheduled) == (0, 1)

    assert delayed_id in (await command("browse", "mail", "scheduled", "--json")).stdout
    await command("remove", "mail", delayed_id, "--yes")

    assert (await mail.counts()).scheduled == 0


@pytest.mark.parametrize("words", [[], ["--lane", "CUS:7"]], ids=["queue", "lane"])
async def test_setting_a_rate_again_lets_no_more_jobs_through(command, emq_conn, words):
    lanes, claims = emq_conn.queue("mail").lanes, []
    await lanes.enqueue_many([(LANE, id, "") for id in emq.mint_many("JOB", 8)])

    for period in ("1h", "60m"):
        await command("rate", "mail", "2", "--per", period, *words)
        claims += await lanes.claim_any(9)

    assert len(claims) == 2


async def test_tables_and_errors_print_names_as_they_are(command, emq_conn, monkeypatch):
    monkeypatch.setenv("COLUMNS", "200")
    name = "report:email:[bold]42"
    await emq_conn.queue("mail").repeats.every(name, every_ms=3_600_000, payload="")
    await emq_conn.queue("mail").enqueue(ID, name)

    for listing in ("repeats", "browse"):
        assert name in (await command(listing, "mail")).stdout
    assert name in (await command("purge", "mail", "--older", name, code=2)).stderr


@pytest.mark.parametrize("lane", ["", "CUS:"])
@pytest.mark.parametrize(
    "name", sorted(n for n, each in COMMANDS.items() if any(p.name == "lane" for p in each.params))
)
async def test_every_command_refuses_an_empty_lane(command, emq_conn, name, lane):
    mail = emq_conn.queue("mail")
    await mail.enqueue(ID, "")
    if is_paused := name == "resume":
        await mail.admin.pause()
    words = {"limit": [lane, "3"], "rate": ["3", "--lane", lane]}.get(name, ["--lane", lane])

    await command(name, "mail", *words, code=2)

    assert (await mail.admin.steering(), await mail.pending_size()) == ((is_paused, None), 1)


@pytest.mark.parametrize("method", ["pause", "resume", "drain", "unlimit", "limit", "rate", "weight"])
@pytest.mark.parametrize("lane", ["", None])
async def test_the_methods_of_lanes_refuse_an_empty_lane(emq_conn, method, lane):
    numbers = [1] if method in ("limit", "rate", "weight") else []

    with pytest.raises(emq.MalformedId):
        await getattr(emq_conn.queue("mail").lanes, method)(lane, *numbers)


@pytest.mark.parametrize("ids", [[], iter(())], ids=["list", "iterator"])
async def test_requeue_many_of_no_ids_requeues_nothing(emq_conn, ids):
    mail = emq_conn.queue("mail")
    await mail.enqueue(ID, "")
    await mail.retry(ID, (await mail.claim()).token, delay_ms=0, max_attempts=1, error="failed")

    assert await mail.dead_letters.requeue_many(ids) == []
    assert await mail.dead_letters.ids() == [ID]


@pytest.mark.parametrize("queues", [[], ()])
def test_a_console_refuses_an_empty_list_of_queues(queues):
    with pytest.raises(emq.MalformedArgument, match="omit"):
        Site(None, queues)
