"""The child process that writes a daily backup, and its place in a running bot."""

from __future__ import annotations

import asyncio
import os
import signal
import stat
import subprocess
import sys
from contextlib import AsyncExitStack
from datetime import UTC, datetime
from pathlib import Path

import pytest

from codemojex.config.settings import Settings
from codemojex.process.run import Roles, open_parts
from codemojex.process.wiring import Overrides
from codemojex.store import backups
from codemojex.upkeep.backups import scheduler
from codemojex.upkeep.backups.status import read_status
from tests.store.backups.support import add_player, contents
from tests.support.commands import run_codemojex
from tests.support.requirements import needs_proc


@pytest.fixture
def children(monkeypatch):
    """A queue that receives each child process."""
    started, create = asyncio.Queue(), asyncio.create_subprocess_exec

    async def record(*words, **options):
        started.put_nowait(child := await create(*words, **options))
        return child

    monkeypatch.setattr(asyncio, "create_subprocess_exec", record)
    return started


@pytest.mark.thorough
@pytest.mark.slow
async def test_postgresql_backup_needs_no_pg_dump_and_can_be_restored(
    start, own_postgres_url, tmp_path, monkeypatch
):
    add_player(own_postgres_url, 1)
    monkeypatch.setenv("PATH", str(tmp_path))
    bot = start(database_url=own_postgres_url)

    await bot.check()

    assert bot.status.failure is None
    assert stat.S_IMODE(bot.status.last_file.stat().st_mode) == 0o600
    backups.restore(restored_url := f"sqlite:///{tmp_path}/restored", bot.status.last_file)
    assert contents(restored_url) == contents(own_postgres_url)


@pytest.mark.slow
async def test_backup_stops_when_the_disk_runs_low(start, sqlite_url, monkeypatch):
    monkeypatch.setattr("codemojex.upkeep.child.RESERVE_BYTES", 2**62)
    # Skip the initial check, as if there had been enough room when the backup started.
    monkeypatch.setattr("codemojex.upkeep.child.require_space", lambda *_: None)
    bot = start(database_url=sqlite_url)

    await bot.check()

    assert "MB free" in bot.status.failure.reason
    assert sorted(file.suffix for file in bot.folder.iterdir()) == [".json", ".lock"]


@pytest.mark.slow
@needs_proc
async def test_stop_kills_a_backup_that_hangs(children, start, sqlite_url, monkeypatch):
    monkeypatch.setattr(scheduler, "STARTUP_DELAY_S", 0)
    bot = start(database_url=sqlite_url)
    running = asyncio.create_task(bot.scheduler.run())
    child = await children.get()
    os.kill(child.pid, signal.SIGSTOP)
    assert sqlite_url not in Path(f"/proc/{child.pid}/cmdline").read_text()

    bot.scheduler.stop()
    await running

    assert (child.returncode, bot.status.failure) == (-signal.SIGKILL, None)
    assert sorted(file.suffix for file in bot.folder.iterdir()) == [".json", ".lock"]


@pytest.mark.slow
async def test_child_does_not_outlive_the_bot(children, start, sqlite_url):
    bot = start(database_url=sqlite_url)
    checking = asyncio.create_task(bot.check())
    child = await children.get()

    child.stdin.close()  # as the bot's death would
    await checking

    assert (child.returncode, bot.files) == (-signal.SIGKILL, [])


@pytest.mark.slow
@pytest.mark.parametrize("database_url", ["sqlite"], indirect=True)
async def test_a_real_bot_takes_backups_unless_they_are_off(deployment):
    async def has_part(roles, overrides, **options):
        values = {name.lower(): value for name, value in deployment.environment.items()}
        async with AsyncExitStack() as stack:
            _, parts = await open_parts(stack, Settings(None, **values | options), roles, overrides)
        names = [part.name for part in parts]
        assert ("DailyCheck" in names) == (roles.bot and not overrides.simulated)
        return "BackupScheduler" in names

    assert await has_part(Roles(bot=True), Overrides())
    assert not await has_part(Roles(bot=True), Overrides(), backup_dir="off")
    assert not await has_part(Roles(bot=True), Overrides(simulated=True))
    assert not await has_part(Roles(notifier=True), Overrides())


def test_cron_backup_creates_its_folder_or_its_failure_is_reported(sqlite_url, tmp_path):
    def back_up():
        variables = {"DATABASE_URL": sqlite_url, "BACKUP_DIR": "off"}
        done = run_codemojex("backup", "var/backups/Mon.backup", home=tmp_path, **variables)
        settings = Settings(None, codemojex_home=tmp_path, backup_dir="off")
        return done.returncode, read_status(settings, datetime.now(UTC)).failure

    code, failure = back_up()
    assert (code, (tmp_path / "var").exists()) == (1, False)
    assert str(tmp_path / "var/backups") in failure.reason

    (tmp_path / "var").mkdir()
    assert back_up() == (0, None)
    assert stat.S_IMODE((tmp_path / "var/backups").stat().st_mode) == 0o700


@pytest.mark.thorough
@pytest.mark.slow
def test_a_failed_write_names_the_backup_and_not_the_database(database_url, tmp_path):
    file = tmp_path / "game.backup"
    script = f"""
import resource, signal
from pathlib import Path
from codemojex.store import backups
signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
resource.setrlimit(resource.RLIMIT_FSIZE, (50_000, 50_000))
backups.back_up({database_url!r}, Path({str(file)!r}), require_pg_dump=False)
"""
    done = subprocess.run(
        [sys.executable, "-c", script], env={"PATH": ""}, capture_output=True, text=True, check=False
    )

    assert f"Unwritable: Cannot write {file}" in done.stderr.splitlines()[-1]
