"""A deletion or a ban that either release makes holds in both: side by side, after a rollback and after a restore."""

from __future__ import annotations

import asyncio
import contextlib
import signal

import pytest
from sqlalchemy import select

from codemojex.local.telegram import LocalTelegram
from codemojex.play.people import access
from codemojex.store import backups, schema
from tests.compat.rolling.processes import Launcher
from tests.store.backups.support import connected
from tests.support import releases
from tests.support.releases import NEW, OLD
from tests.support.waiting import until

NAMES = ("Ada", "Bo", "Cy", "Di", "Ed", "Flo", "Gil", "Hal")


@pytest.mark.thorough
@pytest.mark.parametrize("backup_dir", [{}, {"BACKUP_DIR": "off"}], ids=["backups", "no backups"])
async def test_decisions_of_both_releases_outlive_a_restore_by_either(
    empty_database_url, valkey_url, queue, tmp_path, backup_dir
):
    url, backup = empty_database_url, tmp_path / "game.backup"
    releases.require(OLD)
    async with contextlib.AsyncExitStack() as stack:
        telegram = await stack.enter_async_context(LocalTelegram())
        old, new = (stack.enter_context(contextlib.closing(Launcher(each, tmp_path))) for each in (OLD, NEW))
        await asyncio.gather(old.verify(), new.verify())
        people = {name: telegram.person(name) for name in NAMES}
        settings = backup_dir | {
            "TELEGRAM_TOKEN": telegram.token,
            "TELEGRAM_API_URL": telegram.url,
            "CODEMOJEX_HOME": str(tmp_path / "home"),
            "DATABASE_URL": url,
            "REDIS_URL": valkey_url,
            "GUESS_QUEUE": queue,
            "NOTIFY_QUEUE": f"{queue}.notify",
        }

        async def run(release, *words):
            await release.start(words, settings, rate_limits=False).succeeds()

        @contextlib.asynccontextmanager
        async def bot_of(release):
            bot = release.start(["up"], settings, rate_limits=False)
            yield
            bot.send(signal.SIGTERM)
            await bot.succeeds()
            assert bot.errors() == []

        async def ask(name, text, answer):
            sent = await people[name].send(text)
            await people[name].wait_for(
                lambda each: each.message_id > sent.message_id and answer in each.text, timeout_s=60
            )

        def state():
            with connected(url) as tx:
                names = set(tx.scalars(select(schema.players.c.first_name).where(schema.players.c.id > 0)))
                banned_ids = access.load_gate(tx).banned_ids
            return names, {name for name, person in people.items() if person.id in banned_ids}

        def recorded_deletions():
            files = (tmp_path / "home/backups").glob("*-deletions-and-bans.txt")
            return {line for file in files for line in file.read_text().split("\n") if line[:8] == "deleted "}

        await run(old, "db", "upgrade")
        async with bot_of(old):
            await asyncio.gather(*(ask(name, "/start", name) for name in NAMES))
            await run(old, "backup", str(backup))
            await ask("Ada", "/privacy forget yes", "has been deleted")  # with backups off, no file has this
        async with bot_of(new):
            await ask("Bo", "/privacy forget yes", "has been deleted")
            await run(old, "player", "forget", "Cy", "--yes")
            await run(old, "player", "ban", "Flo")
            await run(new, "player", "ban", "Gil")
            await run(new, "player", "ban", "Hal")
            await until(lambda: "Cy" not in state()[0])
        async with bot_of(old):
            await ask("Di", "/privacy forget yes", "has been deleted")
            await run(new, "player", "forget", "Ed", "--yes")
            await run(old, "player", "unban", "Hal")
            await until(lambda: "Ed" not in state()[0] and len(recorded_deletions()) == 5)
        expected = {"Flo", "Gil", "Hal"}, {"Flo", "Gil"}
        assert state() == expected

        for release in (old, new):
            await asyncio.to_thread(backups.restore, url, backup, replace=True)  # the later data is lost
            assert state() == (set(NAMES), set())
            await run(release, "restore", "--replace", str(backup))
            assert state() == expected
            await run(release, "audit", "--all")
