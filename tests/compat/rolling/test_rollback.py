"""What `deploy --rollback` relies on: the previous release plays through a migration and its downgrade.

If this release has no migration, neither step changes the database. `make test-systemd` always has a migration to undo.
"""

from __future__ import annotations

import asyncio
import contextlib
import signal
from datetime import UTC, datetime

from sqlalchemy import NullPool, create_engine, select

from codemojex.local.telegram import LocalTelegram
from codemojex.store import revision, schema
from codemojex.store.urls import database_url
from tests.compat.rolling.processes import Launcher
from tests.support import releases
from tests.support.releases import OLD


async def test_after_a_downgrade_under_its_bot_the_previous_release_backs_up_and_restores(
    empty_database_url, valkey_url, queue, tmp_path
):
    url, file = empty_database_url, str(tmp_path / "game.backup")
    releases.require(OLD)
    async with contextlib.AsyncExitStack() as stack:
        telegram = await stack.enter_async_context(LocalTelegram())
        launcher = stack.enter_context(contextlib.closing(Launcher(OLD, tmp_path)))
        await launcher.verify()
        player = telegram.person("Bo")
        settings = {
            "TELEGRAM_TOKEN": telegram.token,
            "TELEGRAM_API_URL": telegram.url,
            "CODEMOJEX_HOME": str(tmp_path / "home"),
            "DATABASE_URL": url,
            "REDIS_URL": valkey_url,
            "GUESS_QUEUE": queue,
            "NOTIFY_QUEUE": f"{queue}.notify",
        }

        def start(*words):
            return launcher.start(words, settings, rate_limits=True)

        async def play(guess):
            await player.send("/giveup yes")
            await player.send("/new first")
            last_id = (await player.send(guess)).message_id
            await player.wait_for(lambda each: each.message_id > last_id and guess in each.text, timeout_s=60)

        await start("db", "upgrade").succeeds()
        old_revision, bot = revision.revision_at(url), start("up")
        await play("🍎🍌🍇🍓")
        await asyncio.to_thread(revision.upgrade, url)
        await play("🍌🍇🍓🍎")
        await _forget_a_contest_winner(telegram, url)
        await asyncio.to_thread(revision.downgrade, url, to=old_revision)
        await play("🍇🍓🍎🍌")

        await start("backup", file).succeeds()
        bot.send(signal.SIGTERM)
        await bot.succeeds()
        await start("restore", "--replace", file).succeeds()
        await start("audit", "--all").succeeds()


async def _forget_a_contest_winner(telegram, url):
    """Check that the running release deletes a player's rows in the contests' tables, even if it does not know them."""
    ada, engine = telegram.person("Ada"), create_engine(database_url(url), poolclass=NullPool)
    await ada.send("/start")
    await ada.wait_for(lambda each: "Ada" in each.text, timeout_s=60)
    with engine.begin() as tx:
        now = datetime.now(UTC)
        room = tx.execute(schema.rooms.insert().values(kind="group", chat_id=-1, title="", created_at=now))
        key = {"room_id": room.inserted_primary_key.id, "player_id": ada.id}
        tx.execute(schema.contestants.insert().values(**key, joined_day="2026-11-30", seen_at=now))
        tx.execute(schema.contest_wins.insert().values(**key, day="2026-11-30", guesses=3, hints=0))

    await ada.send("/privacy forget yes")
    await ada.wait_for(lambda each: "has been deleted" in each.text, timeout_s=60)

    with engine.begin() as tx:
        assert [tx.execute(select(table)).all() for table in (schema.contestants, schema.contest_wins)] == [
            [],
            [],
        ]
