"""A database that is lost while its backups exist is never replaced by a new game, unless the operator asks."""

from __future__ import annotations

import asyncio
import re
import shlex
from datetime import UTC, datetime
from pathlib import Path

import pytest

from codemojex.local.telegram import LocalTelegram
from codemojex.store import backups, deployment, revision
from codemojex.store.schema import metadata
from codemojex.upkeep.backups.folder import BackupFolder
from tests.store.backups.support import add_player, connected, contents, execute
from tests.support.commands import run_in_folder
from tests.support.forks import Program
from tests.support.servers import in_matrix

pytestmark = pytest.mark.slow


class Bot:
    """A stopped bot with one player, whose folder is also its operator's home."""

    def __init__(self, folder: Path, telegram: LocalTelegram, database_url: str | None) -> None:
        self.folder, self.id = folder, int(telegram.token.partition(":")[0])
        self.home = folder / ".local/share/codemojex"
        self.file, self.backups = (
            self.home / "codemojex.sqlite3",
            BackupFolder(self.home / "backups", self.id),
        )
        self.url = database_url or f"sqlite:///{self.file}"
        self.environment = {
            "HOME": str(folder),
            "TELEGRAM_TOKEN": telegram.token,
            "TELEGRAM_API_URL": telegram.url,
        }
        (folder / ".env").write_text(
            f"TELEGRAM_TOKEN={telegram.token}\nTELEGRAM_API_URL={telegram.url}\n"
            f"BACKUP_DIR={self.backups.path}\nDATABASE_URL={database_url or ''}\n"
        )
        self.home.mkdir(parents=True)
        revision.upgrade(self.url)
        self.claim()
        add_player(self.url, 1)

    def claim(self) -> None:
        with connected(self.url) as tx:
            deployment.claim_owner(tx, self.id)

    def take_daily_backup(self) -> Path:
        with self.backups.lock():
            catalog = self.backups.load(now := datetime.now(UTC))
            self.backups.prepare_partial()
            backups.back_up(self.url, self.backups.partial_file, require_pg_dump=False)
            entry = self.backups.add(catalog, now)
            self.backups.rotate(catalog, kept=1)
        return self.backups.path / entry.name

    def lose(self, how: str) -> None:
        if how == "rows deleted":
            with connected(self.url) as tx:
                for table in reversed(metadata.sorted_tables):
                    tx.execute(table.delete())
        elif not self.url.startswith("sqlite"):
            execute(self.url, "DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        elif how == "deleted":
            self.file.unlink()
        else:
            self.file.write_bytes(b"")

    async def run(self, *words: str, code: int = 0, **variables: str) -> str:
        environment = self.environment | {"PATH": "/usr/bin:/bin"} | variables
        if words[0] in ("up", "bot"):  # these handle signals, so they need a process of their own
            process = Program.start(
                "bot", ["codemojex", *words], environment, self.folder, self.folder / "log"
            )
            try:
                assert await asyncio.to_thread(process.wait, 30) == code, process.output
            finally:
                process.kill()
            return process.output
        done = await asyncio.to_thread(run_in_folder, words, self.folder, environment)
        assert (done.returncode, "Traceback" in done.stderr) == (code, False), done
        return done.stdout + done.stderr


@pytest.fixture
async def telegram():
    async with LocalTelegram() as telegram:
        yield telegram


@pytest.fixture(params=[None, in_matrix("own_postgres")])
def bot(request, short_folder, telegram):
    return Bot(short_folder, telegram, request.param and request.getfixturevalue("own_postgres_url"))


on_default_database = pytest.mark.parametrize("bot", [None], indirect=True)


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
