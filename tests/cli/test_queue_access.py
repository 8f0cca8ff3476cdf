"""Commands leave the queues of another bot alone."""

import asyncio
import json
from functools import partial
from unittest import mock

import pytest

import emq
from codemojex.config.settings import read_settings
from codemojex.local.play_servers import server_overrides
from codemojex.process.queue_owners import QueueOwners
from codemojex.store import deployment
from tests.support.commands import run_codemojex
from tests.system.deployment import on_sqlite

pytestmark = pytest.mark.slow

OTHER_BOT = 9


@pytest.fixture
async def taken(valkey_url, queue):
    """A connection to a server on which another bot owns the test's queues."""
    settings = read_settings(_env_file=None, guess_queue=queue, notify_queue=f"{queue}.notify")
    async with await emq.connect(valkey_url) as conn:
        await QueueOwners(conn, settings).claim(OTHER_BOT)
        yield conn


@pytest.fixture
def run(cli, taken, valkey_url, queue):
    """Run a command with the names of those queues, and without a token."""
    names = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify"}
    return partial(cli, REDIS_URL=valkey_url, TELEGRAM_TOKEN="", **names)


@on_sqlite
async def test_commands_that_change_jobs_refuse_another_bots_queue(run, taken, queue):
    await taken.queue(queue).enqueue(emq.mint("JOB"), b"")

    for words in (
        "player pause 5",
        "repair --apply",
        "console --listen 0",
        "queue console --listen 0",
        f"queue drain --yes {queue}",
        f"queue repeats {queue} --run x",
    ):
        assert f"belongs to bot {OTHER_BOT}" in (await run(*words.split(), code=1)).stderr
    refused = await run("queue", "pause", queue, code=1, GUESS_QUEUE="mine", NOTIFY_QUEUE="mine.notify")

    assert f"belongs to bot {OTHER_BOT}" in refused.stderr
    assert (await taken.queue(queue).counts()).waiting == 1
    assert not await taken.queue(queue).admin.paused()
    assert not await taken.queue(queue).lanes.parked()
    await run("queue", "stats", queue)


@pytest.mark.parametrize(
    ("words", "managed"),
    [([], ["mine", "mine.coach", "mine.notify"]), (["mail"], ["mail"]), (["--url", "{url}"], None)],
)
@on_sqlite
async def test_queue_console_manages_only_this_bots_queues_by_default(
    run, valkey_url, monkeypatch, words, managed
):
    site = mock.Mock()
    monkeypatch.setattr("emq.console.site.Site", site)
    monkeypatch.setattr("emq.cli.console.serve", mock.AsyncMock())

    words = [word.format(url=valkey_url) for word in words]
    await run("queue", "console", *words, GUESS_QUEUE="mine", NOTIFY_QUEUE="mine.notify")

    site.assert_called_once_with(None, managed)


@on_sqlite
async def test_only_the_owner_of_a_queue_can_cancel_its_repeat(run, taken, queue):
    repeats = taken.queue(queue).repeats
    await repeats.every("digest", every_ms=60_000, payload=b"")

    for option in (["--cancel", "digest"], ["--cancel=digest"]):
        assert f"belongs to bot {OTHER_BOT}" in (await run("queue", "repeats", queue, *option, code=1)).stderr
    assert "digest" in (await run("queue", "repeats", queue)).stdout

    await run("queue", "repeats", queue, "--cancel", "digest", TELEGRAM_TOKEN=f"{OTHER_BOT}:token")
    assert await repeats.browse() == []


@on_sqlite
async def test_doctor_fails_until_the_queues_are_released(run, valkey_url, queue):
    report = json.loads((await run("doctor", "--json", code=1)).stdout)
    (failed,) = [finding for finding in report["findings"] if finding["level"] == "failed"]
    assert failed["what"] == "queue owner"
    assert "GUESS_QUEUE" in failed["cure"]
    assert "The queue was not checked" in (await run("audit")).stdout

    for name in (queue, f"{queue}.notify", f"{queue}.coach"):
        await run("queue", "pause", name, "--url", valkey_url)
        await run("queue", "obliterate", name, "--yes", "--url", valkey_url)

    await run("doctor")


@on_sqlite
async def test_queue_owner_is_recognized_by_its_database_or_by_any_of_its_tokens(run, store, short_folder):
    await run("player", "resume", "5", TELEGRAM_TOKEN=f"{OTHER_BOT}:renewed")

    await store.transact(lambda tx: deployment.claim_owner(tx, OTHER_BOT))
    await store.aclose()
    copy = f"sqlite:///{short_folder}/copy.sqlite3"
    await run("db", "copy", copy)

    await run("player", "resume", "5", DATABASE_URL=copy)


async def test_play_uses_separate_queues_on_a_bots_server(taken, valkey_url, queue, short_folder):
    exported = read_settings(
        _env_file=None,
        codemojex_home=short_folder,
        database_url=None,
        redis_url=valkey_url,
        guess_queue=queue,
    )

    assert (await server_overrides(exported))["guess_queue"] == f"play.{queue}"


async def test_swarm_refuses_a_bots_server(own_real_server, short_folder):
    async with await emq.connect(own_real_server.url) as conn:
        await QueueOwners(conn, read_settings(_env_file=None)).claim(OTHER_BOT)

    words = ("swarm", "--seconds", "1", "--redis", own_real_server.url)
    done = await asyncio.to_thread(run_codemojex, *words, home=short_folder)

    assert done.returncode == 1
    assert f"belongs to bot {OTHER_BOT}" in done.stderr
