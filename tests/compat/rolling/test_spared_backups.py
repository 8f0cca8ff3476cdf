"""A bot loses its DATABASE_URL. The right database's backups survive its restart, a rollback and its return."""

import asyncio
import contextlib
import signal
from datetime import UTC, datetime, timedelta

from codemojex.local.telegram import LocalTelegram
from codemojex.upkeep.backups.catalog import read_catalog
from tests.cli.stopped_bot import Bot
from tests.compat.rolling.processes import Launcher
from tests.support import releases
from tests.support.waiting import until


async def test_operator_is_alerted_and_no_release_rotates_the_newer_backups(
    short_folder, empty_postgres_url, valkey_url, queue
):
    releases.require()
    async with contextlib.AsyncExitStack() as stack:
        telegram = await stack.enter_async_context(LocalTelegram())
        new, old = launchers = [
            stack.enter_context(contextlib.closing(Launcher(release, short_folder)))
            for release in (releases.NEW, releases.OLD)
        ]
        await asyncio.gather(*(launcher.verify() for launcher in launchers))
        bot, operator = Bot(short_folder, telegram, None), telegram.person("Ada")
        times = [datetime.now(UTC) - timedelta(days=days) for days in (9, 3, 2)]
        bot.record_time(times[0])
        await bot.run("db", "copy", empty_postgres_url)
        files = [bot.take_daily_backup(at, url=empty_postgres_url, kept=7) for at in times[1:]]
        settings = bot.environment | {
            "REDIS_URL": valkey_url,
            "GUESS_QUEUE": queue,
            "NOTIFY_QUEUE": f"{queue}.notify",
            "OPERATOR_CHAT_ID": str(operator.id),
            "BACKUPS_KEPT": "1",
            "LOG_FORMAT": "json",
        }

        async def stop(process):
            process.send(signal.SIGTERM)
            await process.succeeds()

        await operator.send("/start")
        first = new.start(["up"], settings, rate_limits=True)
        await first.until_logged("process.running")
        await until(lambda: not read_catalog(bot.backups.path, bot.id).backups, "the backups are spared")
        await stop(first)

        restarted = new.start(["up"], settings, rate_limits=True)
        alert = await operator.wait_for("old database", timeout_s=120)
        await restarted.until_logged("backup.written")
        await stop(restarted)

        # The previous release finds a backup that is due for rotation, as it would on the next day.
        for entry in read_catalog(bot.backups.path, bot.id).backups:
            (bot.backups.path / entry.name).unlink()
        own_backup = bot.take_daily_backup(times[0], kept=7)
        rolled_back = old.start(["up"], settings, rate_limits=True)
        await rolled_back.until_logged("backup.written")
        await until(lambda: not own_backup.exists(), "it has rotated the backups")
        await stop(rolled_back)

        # The right database is not older than the wrong one's backup, so that backup stays in the catalog.
        bot.record_time(datetime.now(UTC), empty_postgres_url)
        corrected = new.start(["up"], settings | {"DATABASE_URL": empty_postgres_url}, rate_limits=True)
        await corrected.until_logged("backup.written")
        await stop(corrected)

    print(alert.text)
    assert all(
        text in alert.text for text in (f"{times[0]:%Y-%m-%d}", f"{times[2]:%Y-%m-%d}", "DATABASE_URL first")
    )
    assert all(file.exists() for file in files)
    assert files[0].name in await bot.run("doctor", "--preflight", code=None)
