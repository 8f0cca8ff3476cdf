"""A stopped bot with its database and daily backups, on which tests run an operator's commands."""

from __future__ import annotations

import asyncio
import itertools
import json
import re
import shlex
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from codemojex.config.settings import Settings
from codemojex.local.telegram import LocalTelegram
from codemojex.store import backups, deployment, revision
from codemojex.store.schema import metadata
from codemojex.upkeep.backups.catalog import Catalog, read_catalog
from codemojex.upkeep.backups.folder import BackupFolder
from tests.store.backups.support import add_player, connected, execute
from tests.support.commands import run_in_folder
from tests.support.forks import Program
from tests.support.servers import in_matrix

DAY = timedelta(days=1)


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

    def record_time(self, at: datetime, url: str | None = None) -> None:
        with connected(url or self.url) as tx:
            deployment.set_written_at(tx, at)

    def catalog(self) -> Catalog:
        return read_catalog(self.backups.path, self.id)

    def take_daily_backup(
        self,
        at: datetime | None = None,
        *,
        url: str | None = None,
        kept: int = 1,
        written_at: datetime | None = None,
    ) -> Path:
        with self.backups.lock():
            catalog = self.backups.load(now := at or datetime.now(UTC))
            self.backups.prepare_partial()
            backups.back_up(url or self.url, self.backups.partial_file, require_pg_dump=False)
            entry = self.backups.add(catalog, now, url or self.url, written_at)
            self.backups.rotate(catalog, kept)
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

    async def run(self, *words: str, code: int | None = 0, **variables: str) -> str:
        environment = self.environment | {"PATH": "/usr/bin:/bin"} | variables
        if words[0] in (
            "up",
            "bot",
            "worker",
            "notifier",
        ):  # these handle signals, so they need a process of their own
            process = Program.start(
                "bot", ["codemojex", *words], environment, self.folder, self.folder / "log"
            )
            try:
                assert await asyncio.to_thread(process.wait, 30) == code, process.output
            finally:
                process.kill()
            return process.output
        done = await asyncio.to_thread(run_in_folder, words, self.folder, environment)
        assert (code in (None, done.returncode), "Traceback" in done.stderr) == (True, False), done
        return done.stdout + done.stderr

    async def undo(self, output: str) -> None:
        """Paste the undo command in ``output`` into a shell."""
        words = shlex.split(re.search(r"To undo this, run `(.*?)`", output)[1])
        assignments = list(itertools.takewhile(lambda word: "=" in word, words))
        await self.run(*words[len(assignments) + 1 :], **dict(word.split("=", 1) for word in assignments))


def days_ago(days):
    return datetime.now(UTC).replace(second=0, microsecond=0) - days * DAY


def play(bot, *days, url=None):
    """Run the bot on these days, and return their backups."""
    files = []
    for day in days:
        bot.record_time(days_ago(day), url)
        files.append(bot.take_daily_backup(days_ago(day), url=url, kept=7))
    return files


def settings_of(bot, **changes):
    values = {
        "telegram_token": bot.environment["TELEGRAM_TOKEN"],
        "codemojex_home": bot.home,
        "backup_dir": bot.backups.path,
        "database_url": bot.url,
    }
    return Settings(None, **values | changes)


async def doctor(bot, what="lost data", **variables):
    report = json.loads(await bot.run("doctor", "--preflight", "--json", code=None, **variables))
    return [finding for finding in report["findings"] if finding["what"] == what]


@pytest.fixture
async def telegram():
    async with LocalTelegram() as telegram:
        yield telegram


@pytest.fixture(params=[None, in_matrix("own_postgres")])
def bot(request, short_folder, telegram):
    return Bot(short_folder, telegram, request.param and request.getfixturevalue("own_postgres_url"))


on_default_database = pytest.mark.parametrize("bot", [None], indirect=True)
