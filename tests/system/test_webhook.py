"""A webhook bot in real processes: if it is killed before a commit, Telegram resends the update."""

from __future__ import annotations

import asyncio
import contextlib
import sqlite3
from collections.abc import Iterator

import psycopg
from sqlalchemy import make_url

from tests.support.waiting import until
from tests.system.deployment import Deployment, on_sqlite, with_webhook
from tests.system.messages import HARD_GAME_STARTED, english

GUESS = "🍎🍌🍇🍓🍒🍍"


@contextlib.contextmanager
def locked(url: str) -> Iterator[None]:
    """Hold a lock that prevents any update from being committed during the block."""
    address = make_url(url)
    if address.get_backend_name() == "sqlite":
        with contextlib.closing(sqlite3.connect(str(address.database), isolation_level=None)) as file:
            file.execute("BEGIN IMMEDIATE")
            yield
            file.execute("ROLLBACK")
        return
    with psycopg.connect(
        address.set(drivername="postgresql").render_as_string(hide_password=False)
    ) as server:
        server.execute("LOCK TABLE updates IN ACCESS EXCLUSIVE MODE")
        yield
        server.rollback()


async def all_delivered(deployment: Deployment, guesses: int) -> bool:
    counts = (await deployment.audit()).counts
    return counts["admitted"] == counts["told"] == guesses and await deployment.pending() == 0


async def test_a_bot_killed_before_it_has_committed_gets_the_update_again(deployment):
    with_webhook(deployment)
    deployment.start("worker")
    bot = deployment.start("bot")
    ada = await deployment.person("Ada")
    await ada.send("/new hard classic")
    await ada.wait_for_message(HARD_GAME_STARTED)
    await until(lambda: all_delivered(deployment, 0), "all earlier updates are acknowledged")

    # Kill the bot while its commit is blocked.
    with locked(deployment.database_url):
        await ada.send(GUESS)
        await asyncio.sleep(0.5)  # the request may or may not have reached the bot; both must be safe
        assert await deployment.pending() == 1
        bot.kill()
    deployment.start("bot")

    await until(lambda: all_delivered(deployment, 1), "the guess is admitted once and delivered")
    deliveries = await deployment.control("GET", "deliveries")
    assert [delivery["status"] for delivery in deliveries][-1] == 200
    assert any(delivery["status"] != 200 for delivery in deliveries)
    assert not (await deployment.audit()).violations


async def test_updates_posted_during_a_database_lock_are_acknowledged_after_it(deployment):
    with_webhook(deployment)
    deployment.start("up")
    ada, bo = await deployment.person("Ada"), await deployment.person("Bo")
    for person in (ada, bo):
        await person.send("/new hard classic")
        await person.wait_for_message(HARD_GAME_STARTED)

    with locked(deployment.database_url):
        for person in (ada, bo):
            await person.send(GUESS)
        await asyncio.sleep(0.5)
        assert await deployment.pending() == 2

    await until(lambda: all_delivered(deployment, 2), "both guesses are admitted once and delivered")


@on_sqlite
async def test_polling_bot_deletes_an_earlier_webhook_and_keeps_pending_updates(deployment):
    # A stopped bot leaves its webhook registered.
    with_webhook(deployment)
    before = deployment.start("bot")
    ada = await deployment.person("Ada")
    await ada.send("/start")
    await ada.wait_for_message(english("start-named", name="Ada"))
    assert before.stop() == 0
    await ada.send("/ping")

    deployment.settings |= {"WEBHOOK_URL": ""}
    deployment.start("bot")

    await ada.wait_for_message("I'm here")
    assert await deployment.pending() == 0


@on_sqlite
async def test_webhook_secret_persists_across_restarts(deployment):
    with_webhook(deployment)
    secret_file = deployment.folder / "home" / "webhook.secret"
    secrets = []

    for _ in range(2):
        bot = deployment.start("bot")
        ada = await deployment.person("Ada")
        await ada.send("/start")
        await ada.wait_for_message(english("start-named", name="Ada"))
        secrets.append(secret_file.read_text())
        assert bot.stop() == 0
        assert secrets[-1] not in bot.output

    assert secrets[0] == secrets[1]
