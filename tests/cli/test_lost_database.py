"""A database that is lost while its backups exist is never replaced by a new game, unless the operator asks."""

from __future__ import annotations

import re
import shlex

import pytest

from codemojex.store import revision
from tests.cli.stopped_bot import Bot, on_default_database
from tests.store.backups.support import contents, execute

pytestmark = pytest.mark.slow


@pytest.mark.sampled(2)
@pytest.mark.parametrize("how", ["deleted", "emptied"])
@pytest.mark.parametrize("command", ["up", "up --setup", "bot", "init", "db upgrade", "doctor --preflight"])
async def test_command_refuses_and_names_a_restore_that_works(bot, how, command):
    before, backup = contents(bot.url), bot.take_daily_backup()
    bot.lose(how)

    output = await bot.run(*command.split(), code=1)

    assert revision.is_new(bot.url)
    assert ("db upgrade --new-game" in output, "for a new installation" in output) == (True, False)
    assert not (bot.home / "bots").exists()
    advice = shlex.split(re.search(r"`codemojex (restore /.*?)`", output)[1])
    assert advice == ["restore", str(backup)]
    await bot.run(*advice)
    assert contents(bot.url) == before
    await bot.run("doctor", "--preflight")


async def test_bot_refuses_empty_tables_that_something_else_created(bot):
    """For example, a hosting platform runs `db upgrade` without the volume that holds the backups."""
    bot.take_daily_backup()
    bot.lose("rows deleted")

    await bot.run("db", "upgrade")

    assert "codemojex restore" in await bot.run("up", code=1)
    (earlier_backup := bot.folder / "cron.backup").touch()
    await bot.run("backup", "--replace", "cron.backup", code=1)
    assert earlier_backup.read_bytes() == b""
    assert "FAILED lost data" in await bot.run("doctor", "--preflight", code=1)


@pytest.mark.sampled(2)
@on_default_database
@pytest.mark.parametrize(
    ("command", "variables"),
    [("up", {}), ("init", {}), ("up", {"BACKUP_DIR": "elsewhere"}), ("db upgrade", {"TELEGRAM_TOKEN": ""})],
)
async def test_default_backup_folder_is_checked_without_the_right_settings(bot, command, variables):
    bot.take_daily_backup()
    (bot.home / "queue").mkdir()  # as in a folder from before the file `owner` existed
    bot.lose("deleted")
    (bot.folder / ".env").unlink()

    assert "codemojex restore" in await bot.run(*command.split(), code=1, **variables)
    assert (bot.file.exists(), (bot.home / "bots").exists()) == (False, False)


@pytest.mark.thorough
async def test_init_checks_the_backup_folder_that_it_is_about_to_set(short_folder, telegram, tmp_path):
    bot = Bot(short_folder, telegram, f"sqlite:///{tmp_path}/game")
    bot.take_daily_backup()
    (tmp_path / "game").unlink()
    (bot.folder / ".env").unlink()

    assert "codemojex restore" in await bot.run("init", code=1, DATABASE_URL=bot.url)


async def test_new_game_never_rotates_the_old_backups(bot):
    old_backup = bot.take_daily_backup()
    bot.lose("deleted")

    assert str(bot.backups.path) in await bot.run("db", "upgrade", "--new-game")

    await bot.run("doctor", "--preflight")
    bot.claim()
    _, new_backup = bot.take_daily_backup(), bot.take_daily_backup()
    assert set(bot.backups.path.glob("*.backup")) == {old_backup, new_backup}


@on_default_database
async def test_new_game_refuses_a_database_in_use_and_changes_nothing(bot):
    before, first_backup = contents(bot.url), bot.take_daily_backup()

    assert "already holds a game" in await bot.run("db", "upgrade", "--new-game", code=1)

    assert contents(bot.url) == before
    bot.take_daily_backup()
    assert not first_backup.exists()


@on_default_database
@pytest.mark.parametrize(
    "case", ["no backup yet", "backup deleted", "another bot's backup", "unreadable folder"]
)
async def test_tables_are_created_if_this_bot_has_no_backup(bot, case):
    variables = {"TELEGRAM_TOKEN": "8:token"} if case == "another bot's backup" else {}
    if case == "unreadable folder":
        bot.backups.path.symlink_to(bot.backups.path)
    elif case != "no backup yet":
        backup = bot.take_daily_backup()
        if case == "backup deleted":
            backup.unlink()
    bot.lose("deleted")

    await bot.run("db", "upgrade", **variables)

    assert revision.revision_at(bot.url) == revision.head()


@on_default_database
async def test_database_without_players_is_not_lost_and_still_migrates(bot):
    execute(bot.url, "DELETE FROM players")
    bot.take_daily_backup()
    revision.downgrade(bot.url, to="0040")

    await bot.run("db", "upgrade")

    await bot.run("doctor", "--preflight")


@on_default_database
async def test_init_prepares_a_move_to_another_database_but_the_bot_waits_for_the_copy(bot, tmp_path):
    bot.take_daily_backup()
    target = f"sqlite:///{tmp_path}/target"

    assert "db copy" in await bot.run("init", DATABASE_URL=target)

    assert "--new-game" in await bot.run("up", code=1)
    await bot.run("db", "copy", target, DATABASE_URL=bot.url)
    await bot.run("doctor", "--preflight")
