"""`codemojex up --setup`, the image's command, prepares a bot that was given only variables."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator

import pytest

from codemojex.store import revision
from codemojex.upkeep.backups.catalog import catalog_file
from tests.support.forks import Program
from tests.support.waiting import until
from tests.system.deployment import TOKEN, Deployment


@pytest.fixture
async def bot(short_folder, valkey_url, queue) -> AsyncIterator[Deployment]:
    """A deployment without a database or a settings file."""
    made = Deployment(short_folder, "", valkey_url, {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify"})
    try:
        await made.start_telegram()
        yield made
    finally:
        await made.close()


async def start(bot: Deployment, *options: str) -> Program:
    """Start `up`, and wait until it has answered a player."""
    process, player = bot.start("up", *options), await bot.person("Ada")
    await player.send("/ping")

    async def has_answered() -> bool:
        assert process.code is None, process.output
        return bool(await player.inbox())

    await until(has_answered, "the bot answers")
    return process


async def wait_for_backup_folder(bot: Deployment) -> None:
    async def has_catalog() -> bool:
        return catalog_file(bot.folder / "home/backups", int(TOKEN.partition(":")[0])).exists()

    await until(has_catalog, "the bot has prepared its backup folder")


@pytest.mark.smoke
async def test_backups_need_no_setting_and_no_settings_file_is_written(bot):
    await start(bot, "--setup")

    await wait_for_backup_folder(bot)
    assert not (bot.folder / ".env").exists()


async def test_bot_runs_although_its_backup_folder_cannot_be_created(bot):
    (bot.folder / "home").mkdir(exist_ok=True)
    (bot.folder / "home/backups").touch()

    process = await start(bot)

    async def has_reported() -> bool:
        return "backup.failed" in process.output

    await until(has_reported, "the failure is logged")
    assert await asyncio.to_thread(process.stop) == 0


async def test_tables_are_created_in_an_empty_database(bot, empty_postgres_url):
    bot.database_url = empty_postgres_url

    await start(bot, "--setup")

    assert revision.revision_at(empty_postgres_url) == revision.head()


async def test_database_with_tables_is_not_migrated(bot, sqlite_url):
    bot.database_url = sqlite_url
    revision.downgrade(sqlite_url, to="0037")

    process = bot.start("up", "--setup")

    assert await asyncio.to_thread(process.wait) == 1
    assert "codemojex db upgrade" in process.output
    assert revision.revision_at(sqlite_url) == "0037"


async def test_lost_database_is_not_replaced_by_an_empty_game(bot):
    bot.database_url = f"sqlite:///{bot.folder}/first.db"
    process = await start(bot, "--setup")
    await wait_for_backup_folder(bot)
    assert await asyncio.to_thread(process.stop) == 0
    bot.database_url = f"sqlite:///{bot.folder}/empty.db"

    process = bot.start("up", "--setup")

    assert await asyncio.to_thread(process.wait) == 1
    assert "codemojex restore" in process.output
    assert revision.is_new(bot.database_url)


async def test_nothing_is_set_up_without_the_option(bot):
    bot.database_url = f"sqlite:///{bot.folder}/game.db"

    assert await asyncio.to_thread(bot.start("up").wait) == 1

    assert revision.is_new(bot.database_url)
    assert not (bot.folder / ".env").exists()
