"""A running bot checks its data every day, and `doctor` reports the result without reading that data."""

from __future__ import annotations

import asyncio
import json
import sqlite3
from contextlib import aclosing, closing
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest
from sqlalchemy import insert

from codemojex.config.settings import Settings
from codemojex.monitoring.checks.data import data_findings
from codemojex.process.inspector import inspect_in_child
from codemojex.store import deployment, schema
from codemojex.store.engine import open_store
from codemojex.upkeep import child
from codemojex.upkeep.backups.folder import BackupFolder
from codemojex.upkeep.backups.scheduler import BackupScheduler
from codemojex.upkeep.daily_check import inspection
from codemojex.upkeep.daily_check.scheduler import DailyCheck
from tests.play.makers import NEAR, T0, open_table
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow


@pytest.fixture
def command(sqlite_url, short_folder):
    """Return a function that runs a command, and returns the names of the checks that failed, or its exit code."""

    async def command(*words):
        done = await asyncio.to_thread(
            run_codemojex, *words, "--json", home=short_folder, DATABASE_URL=sqlite_url
        )
        if words[0] != "doctor":
            return done.returncode
        failed = {each["what"] for each in json.loads(done.stdout)["findings"] if each["level"] == "failed"}
        assert done.returncode == bool(failed)
        return failed

    return command


def execute(url, script):
    with closing(sqlite3.connect(url.removeprefix("sqlite:///"))) as connection:
        connection.executescript(f"{script}; PRAGMA wal_checkpoint(TRUNCATE)")


def damage_an_index(url):
    execute(url, "CREATE TABLE extra (name UNIQUE); INSERT INTO extra VALUES ('needle')")
    file = Path(url.removeprefix("sqlite:///"))
    file.write_bytes(file.read_bytes().replace(b"needle", b"noodle", 1))


def inspector(url):
    return partial(inspect_in_child, url, Path(url.removeprefix("sqlite:///")))


async def check_as_the_bot_does(url):
    async with aclosing(open_store(url)) as store:
        await DailyCheck(store, inspector(url), lambda: datetime.now(UTC)).check_if_due()


@pytest.mark.thorough
async def test_a_damaged_file_fails_doctor_from_the_daily_check_until_it_is_repaired(sqlite_url, command):
    damage_an_index(sqlite_url)
    assert await command("doctor") == set()

    await check_as_the_bot_does(sqlite_url)
    assert await command("doctor") == {"integrity"}

    execute(sqlite_url, "REINDEX extra")
    assert await command("db", "check") == 0
    assert await command("doctor") == set()


@pytest.mark.thorough
async def test_damage_that_a_backup_finds_fails_doctor(sqlite_url, command, tmp_path):
    damage_an_index(sqlite_url)

    settings = Settings(None, database_url=sqlite_url, codemojex_home=tmp_path)
    async with aclosing(open_store(sqlite_url)) as store:
        check, folder = (
            DailyCheck(store, inspector(sqlite_url), lambda: T0),
            BackupFolder(tmp_path / "backups", 7),
        )
        read_written_at = partial(store.read, deployment.written_at)
        await BackupScheduler(
            settings, folder, store.file, lambda: T0, read_written_at, on_damage=check.check
        ).check()

    assert await command("doctor") == {"integrity"}


@pytest.mark.thorough
async def test_a_violation_fails_doctor_from_the_daily_check_until_an_audit_is_clean(sqlite_url, command):
    execute(
        sqlite_url, "INSERT INTO rooms (kind, title, created_at) VALUES ('link', '', '2026-01-01 00:00:00')"
    )
    assert await command("doctor") == set()

    await check_as_the_bot_does(sqlite_url)
    assert await command("doctor") == {"audit"}

    execute(sqlite_url, "DELETE FROM rooms")
    assert await command("audit") == 0
    assert await command("doctor") == set()


async def test_doctor_finds_damage_itself_only_with_full(sqlite_url, command):
    damage_an_index(sqlite_url)

    assert await command("doctor", "--full") == {"database"}
    assert await command("doctor") == {"integrity"}


async def test_late_work_is_not_recorded_because_it_ends_before_the_next_check(store):
    await (await open_table(store)).guess(NEAR)
    await store.transact(
        lambda tx: tx.execute(insert(schema.rooms).values(kind="link", title="", created_at=T0))
    )
    now = T0 + timedelta(hours=2)

    report = await inspection.audit_and_record(store, now, None)

    assert any(each.name.endswith("_in_time") for each in report.violations)
    *_, audit = await store.read(lambda tx: data_findings(tx, now))
    assert audit.seen.startswith("room_misshapen: 1 (")


async def test_one_bot_checks_once_a_day_and_retries_a_failure_after_an_hour(store):
    hours, checked_at = 0, []

    async def run():
        checked_at.append(hours)
        if len(checked_at) == 2:
            raise child.WorkFailed("killed")

    bots = [DailyCheck(store, run, lambda: T0 + timedelta(hours=hours)) for _ in range(2)]
    for hours in (0, 1, 23, 24, 24.5, 25, 26, 9_000, 27):  # noqa: B007 - at 9,000, the clock is wrong
        await asyncio.gather(*(bot.check_if_due() for bot in bots))

    assert checked_at == [0, 24, 25, 9_000, 27]
