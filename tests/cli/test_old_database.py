"""A database that is older than its backups costs none of them, and the operator is told."""

from __future__ import annotations

from contextlib import aclosing
from datetime import UTC, datetime, timedelta

import pytest
from structlog.testing import capture_logs

from codemojex.monitoring.checks.files import backup_finding, mismatch_finding
from codemojex.process import right_database
from codemojex.store import clock as clocks
from codemojex.store import deployment
from codemojex.store.engine import open_store
from codemojex.upkeep.backups.folder import BackupFolder
from codemojex.upkeep.backups.status import list_spared, read_status
from tests.cli.stopped_bot import (
    DAY,
    clock_of,
    days_ago,
    doctor,
    on_default_database,
    play,
    settings_of,
    start,
)
from tests.store.backups.support import connected
from tests.support.log_events import events

pytestmark = pytest.mark.slow


def spared(bot):
    return [folder / entry.name for folder, each in list_spared(settings_of(bot)) for entry in each.backups]


@pytest.mark.parametrize("changes", [{}, {"telegram_token": None}], ids=["bot", "worker"])
async def test_only_the_newer_backups_are_spared_and_stay_so(bot, changes):
    older, *newer = play(bot, 3, 2, 1)
    bot.record_time(days_ago(3))

    await start(bot, **changes)
    await start(bot)

    latest = bot.take_daily_backup(kept=1)
    assert spared(bot) == newer
    assert sorted(bot.backups.path.glob("*.backup")) == [*newer, latest]
    assert not older.exists()


@on_default_database
async def test_doctor_and_init_give_both_dates_and_name_the_files_until_they_are_deleted(bot):
    files = play(bot, 2, 1)
    bot.record_time(days_ago(3))
    expected = [f"{days_ago(3):%Y-%m-%d %H}", f"{days_ago(1):%Y-%m-%d %H}", *(file.name for file in files)]

    [before_start], from_init = await doctor(bot), await bot.run("init")
    await start(bot)
    [after_start] = await doctor(bot)

    for text in (before_start["seen"], after_start["seen"], from_init):
        assert [each for each in expected if each not in text] == []
    assert after_start["cure"].startswith("check DATABASE_URL first")
    files[0].unlink()
    [finding] = await doctor(bot)
    assert [file.name in finding["seen"] for file in files] == [False, True]
    files[1].unlink()
    assert await doctor(bot) == []


@on_default_database
async def test_warning_becomes_a_note_and_spared_backups_are_not_reported_as_overdue(bot):
    play(bot, 9, 0.5)
    bot.record_time(days_ago(8))
    await start(bot)

    [(folder, mismatch)], now = list_spared(settings_of(bot)), datetime.now(UTC)

    assert [mismatch_finding(folder, mismatch, at).is_problem for at in (now, now + DAY)] == [True, False]
    assert not backup_finding(read_status(settings_of(bot), now), now).is_problem


@on_default_database
async def test_return_to_the_right_database_spares_both_sets_and_advises_no_command(bot, tmp_path):
    right_url = f"sqlite:///{tmp_path}/right"
    play(bot, 9)
    await bot.run("db", "copy", right_url)
    right_files = play(bot, 5, 4, url=right_url)
    await start(bot)
    wrong_files = play(bot, 2, 1)

    await start(bot, database_url=right_url)

    assert spared(bot) == [*right_files, *wrong_files]
    first, second = await doctor(bot, DATABASE_URL=right_url)
    assert f"{right_files[-1].name} (of {right_url})" in first["seen"]
    assert f"{wrong_files[-1].name} (of {bot.url})" in second["seen"]
    assert "codemojex restore" not in await bot.run("init", DATABASE_URL=right_url)


@on_default_database
@pytest.mark.parametrize("command", ["init", "doctor --preflight"])
async def test_abandoned_file_is_not_offered_in_place_of_a_lost_database(bot, tmp_path, command):
    bot.record_time(days_ago(9))
    newest = bot.take_daily_backup(days_ago(1))

    output = await bot.run(*command.split(), code=1, DATABASE_URL=f"sqlite:///{tmp_path}/empty")

    assert ("db copy" in output, f"codemojex restore {newest}" in output) == (False, True)
    assert all(f"{days_ago(day):%Y-%m-%d}" in output for day in (9, 1))


@on_default_database
async def test_abandoned_file_is_not_offered_if_the_lost_database_was_backed_up_minutes_after_it(
    bot, tmp_path
):
    url = f"sqlite:///{tmp_path}/right"
    bot.record_time(days_ago(1))
    await bot.run("db", "copy", url)
    play(bot, 1, url=url)
    (tmp_path / "right").unlink()

    assert "db copy" not in await bot.run("init", code=1, DATABASE_URL=url)


@on_default_database
async def test_database_that_was_only_set_back_can_still_be_moved(bot, tmp_path):
    play(bot, 1)
    bot.record_time(days_ago(3))
    await start(bot)
    play(bot, 0)

    assert "db copy" in await bot.run("init", DATABASE_URL=f"sqlite:///{tmp_path}/next")


@on_default_database
async def test_spared_backups_show_that_an_empty_database_is_lost(bot):
    _, newest = play(bot, 2, 1)
    bot.record_time(days_ago(3))
    await start(bot)
    bot.lose("deleted")

    assert f"codemojex restore {newest}" in await bot.run("db", "upgrade", code=1)

    await bot.run("db", "upgrade", "--new-game")
    assert await doctor(bot, "lost data") == []


@on_default_database
async def test_init_names_the_backup_if_the_previous_database_cannot_be_reached(bot, tmp_path):
    [newest] = play(bot, 1)
    with (bot.folder / ".env").open("a") as file:
        file.write(f"DATABASE_URL=postgresql:///game?host={tmp_path}\n")

    output = await bot.run("init", "--replace", DATABASE_URL=f"sqlite:///{tmp_path}/empty")

    assert ("db copy" in output, f"codemojex restore {newest}" in output) == (True, True)


@on_default_database
@pytest.mark.parametrize("case", ["a month's pause", "a crash", "a clock that was ahead", "an early release"])
async def test_no_alarm(bot, case):
    if case == "a month's pause":
        play(bot, 31, 30)
    elif case == "a crash":
        bot.record_time(days_ago(1) - timedelta(minutes=4))
        bot.take_daily_backup(days_ago(1))
    elif case == "a clock that was ahead":
        bot.record_time(days_ago(1))
        bot.take_daily_backup(days_ago(-400))
    else:
        bot.take_daily_backup(days_ago(1))

    assert await doctor(bot) == []
    await start(bot)
    assert spared(bot) == []


@pytest.mark.sampled(2)
@pytest.mark.parametrize("kind", ["daily", "a SQLite file"])
async def test_deliberate_restore_spares_nothing(bot, kind, tmp_path, monkeypatch):
    if kind == "a SQLite file":
        monkeypatch.setenv("PATH", "")  # there is no pg_dump
    oldest, _ = play(bot, 3, 1)
    monkeypatch.undo()

    await bot.run("restore", "--replace", str(oldest))

    assert await doctor(bot) == []
    await start(bot)
    assert spared(bot) == []


async def test_database_that_is_set_back_under_a_running_process_is_noticed(bot):
    async with aclosing(open_store(bot.url)) as store:
        clock = await clock_of(bot, store)
        await clock.sync()
        newer = bot.take_daily_backup(days_ago(1))
        bot.record_time(days_ago(2))

        await store.transact(lambda tx: deployment.record_write_check(tx, clock()))
        await clock.sync()

    assert spared(bot) == [newer]


@on_default_database
async def test_backup_right_after_the_machine_has_slept_is_not_spared(bot, monkeypatch):
    uptime_s, system_time = [0.0], [days_ago(1)]
    monkeypatch.setattr(clocks, "uptime_s", lambda: uptime_s[0])
    monkeypatch.setattr(clocks, "machine_time", lambda: system_time[0])
    async with aclosing(open_store(bot.url)) as store:
        clock = await clock_of(bot, store)
        await clock.sync()
        uptime_s[0], system_time[0] = DAY.total_seconds(), system_time[0] + DAY
        bot.take_daily_backup(clock())

        await clock.sync()

        assert (spared(bot), await store.read(deployment.written_at)) == ([], clock())


@on_default_database
@pytest.mark.parametrize("obstacle", ["running backup", "full disk"])
async def test_evidence_is_kept_until_the_backups_could_be_spared(bot, monkeypatch, obstacle):
    files, written_at = play(bot, 1), days_ago(3)
    bot.record_time(written_at)

    def full(*_):
        raise OSError(28, "No space left on device")

    with monkeypatch.context() as patch, capture_logs() as lines:
        if obstacle == "full disk":
            patch.setattr(BackupFolder, "save", full)  # after the list of spared backups has been written
        else:
            patch.setattr(BackupFolder, "lock", lambda _: None)
            patch.setattr(right_database, "_LOCK_TIMEOUT_S", 0)
        await start(bot)

    assert events(lines, "backup.spare_failed")
    with connected(bot.url) as tx:
        assert deployment.written_at(tx) == written_at
    await start(bot)
    bot.take_daily_backup(kept=1)
    assert spared(bot) == files
