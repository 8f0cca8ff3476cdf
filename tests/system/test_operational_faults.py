"""Operational faults with real processes and databases: nothing is lost, delivered early or stuck."""

from __future__ import annotations

import asyncio
import contextlib
import sqlite3
import traceback
from collections.abc import Iterator

import psycopg
import pytest
from sqlalchemy import make_url

from codemojex.store import schema
from codemojex.store.engine import StoreDown, open_store
from tests.play.makers import NONCE, SECRET, open_table
from tests.support.databases import own_postgres_url  # noqa: F401  a fixture by import
from tests.support.intake import ADA, IntakeHarness
from tests.support.postgres import psycopg_url
from tests.support.proxy import FaultProxy
from tests.support.statements import rows
from tests.support.waiting import until
from tests.system.deployment import TOKEN, Deployment, Program

STATEMENT_TIMEOUT_OPTION = "%20-cstatement_timeout%3D3000"  # appended to the URL's `options`


@contextlib.contextmanager
def locked(url: str, statement: str) -> Iterator[None]:
    """Run ``statement`` in another PostgreSQL transaction, and hold its locks during the block."""
    with psycopg.connect(psycopg_url(url)) as other:
        other.execute(statement)
        yield
        other.rollback()


async def wait_until_running(process: Program) -> None:
    async def running() -> bool:
        assert process.code is None, process.output
        return "process.running" in process.output

    await until(running, f"{process.name} runs")


@pytest.fixture
async def sqlite_deployment(short_folder, sqlite_url, redis7_url, queue):
    """One deployment on SQLite and Redis 7."""
    names = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify"}
    made = Deployment(short_folder, sqlite_url, redis7_url, names)
    try:
        await made.start_telegram()
        yield made
    finally:
        await made.close()


async def test_statement_timeout_does_not_quarantine_the_update(own_postgres_url):  # noqa: F811
    # The connection has a statement_timeout, and another transaction locks the game's row.
    store = open_store(own_postgres_url + STATEMENT_TIMEOUT_OPTION)
    harness = IntakeHarness(store)
    await harness.private(ADA, "/new")
    guess = harness.message(ADA, SECRET)

    with locked(own_postgres_url, "SELECT * FROM games FOR UPDATE"), contextlib.suppress(StoreDown):
        await harness.take(guess)
    await harness.take(guess)  # unacknowledged, so Telegram resends it

    try:
        assert await rows(store, schema.poison) == []
        assert await harness.guesses() == [SECRET]
    finally:
        await store.aclose()


async def test_traceback_of_a_failed_statement_does_not_reveal_the_code(own_postgres_url):  # noqa: F811
    # The game is won, but a table lock prevents writing its ending.
    store = open_store(own_postgres_url + STATEMENT_TIMEOUT_OPTION)
    table = await open_table(store)
    await table.score(await table.guess(SECRET))

    try:
        with (
            locked(own_postgres_url, "LOCK TABLE notices IN SHARE MODE"),
            pytest.raises(Exception) as caught,  # noqa: PT011  which one is not the point
        ):
            await table.settle()
    finally:
        await store.aclose()

    # The traceback as it would appear in the log.
    formatted = "".join(traceback.format_exception(caught.value))
    assert not any(
        shown in formatted for shown in (SECRET, ", ".join(f'"{symbol}"' for symbol in SECRET), NONCE)
    )


@pytest.mark.parametrize("command", ["bot", "worker"])
async def test_process_stops_in_time_while_the_sqlite_file_is_locked(sqlite_deployment, command):
    process = sqlite_deployment.start(command)
    await wait_until_running(process)
    other = sqlite3.connect(make_url(sqlite_deployment.database_url).database, isolation_level=None)
    other.execute("BEGIN IMMEDIATE")
    await asyncio.sleep(1.5)  # the sweep runs every half second, so it is now blocked on the lock

    try:
        code = await asyncio.to_thread(process.stop, 10)
    finally:
        other.execute("ROLLBACK")
        other.close()

    assert code == 0, process.output


@pytest.mark.parametrize("unresponsive", ["the database", "the queue"])
@pytest.mark.parametrize("command", ["bot", "worker"])
async def test_process_stops_in_time_while_a_server_is_unresponsive(
    sqlite_deployment,
    own_postgres_url,  # noqa: F811
    command,
    unresponsive,
):
    sqlite_deployment.database_url = own_postgres_url
    target = sqlite_deployment.database_url if unresponsive == "the database" else sqlite_deployment.redis_url
    async with FaultProxy(target, resp=unresponsive == "the queue") as proxy:
        setattr(
            sqlite_deployment, "database_url" if unresponsive == "the database" else "redis_url", proxy.url
        )
        process = sqlite_deployment.start(command)
        await wait_until_running(process)
        proxy.half_open()
        await asyncio.sleep(1.5)  # the sweep runs every half second, so it is now waiting for a reply

        code = await asyncio.to_thread(process.stop, 10)

        assert code == 0, process.output


async def test_a_bot_that_waits_for_telegram_stops_with_exit_code_zero(sqlite_deployment):
    sqlite_deployment.telegram_url = "http://127.0.0.1:9"
    bot = sqlite_deployment.start("bot")

    async def waits() -> bool:
        return "startup.telegram_unreachable" in bot.output

    await until(waits, "the bot waits for Telegram")

    assert bot.stop() == 0, bot.output


async def test_bot_starts_after_a_flood_wait(sqlite_deployment):
    flood = {"kind": "refuse", "method": "getMe", "status": 429, "retry_after_s": 1}
    await sqlite_deployment.control("POST", "faults", flood)

    bot = sqlite_deployment.start("bot")

    await wait_until_running(bot)


async def test_a_refused_token_is_not_printed(sqlite_deployment):
    sqlite_deployment.settings["TELEGRAM_TOKEN"] = wrong = TOKEN.replace("systemTest", "anotherOne")

    bot = sqlite_deployment.start("bot")
    await asyncio.to_thread(bot.wait, 60)

    assert bot.code == 1
    assert wrong not in bot.output
    assert "@BotFather" in bot.output
