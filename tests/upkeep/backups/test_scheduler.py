"""When daily backups are taken, by which process, and which files rotation deletes."""

from __future__ import annotations

import asyncio
import shutil
import stat
from datetime import timedelta
from types import SimpleNamespace

import pytest

import emq
from codemojex.upkeep.backups import scheduler, snapshot
from codemojex.upkeep.backups.catalog import catalog_file, read_catalog
from codemojex.upkeep.backups.folder import BackupFolder
from codemojex.upkeep.backups.lease import BackupLease
from codemojex.upkeep.child import RESERVE_BYTES

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("snapshots")]


def contents(bot):
    return [file.read_text() for file in bot.files]


async def run_days(bot, time, days):
    for _ in range(days):
        await bot.check()
        time.advance(days=1)


async def test_one_backup_a_day_and_only_the_newest_are_kept(start, time):
    bot = start()
    for _ in range(5 * 4):
        await bot.check()
        time.advance(hours=6)

    assert contents(bot) == ["backup 3", "backup 4", "backup 5"]
    assert (bot.status.last_file, bot.status.last_good_at) == (bot.files[-1], time() - timedelta(days=1))
    assert stat.S_IMODE(bot.folder.stat().st_mode) == 0o700


async def test_restarts_take_no_extra_backup_and_missed_days_cause_one(start, time, snapshots):
    for _ in range(3):
        await start().check()
        time.advance(hours=1)
    assert (snapshots.count, start().status.is_overdue) == (1, False)

    time.advance(days=5)
    assert start().status.is_overdue
    for _ in range(3):
        await start().check()

    assert (snapshots.count, start().status.is_overdue) == (2, False)


async def test_clock_that_keeps_jumping_ahead_rotates_nothing_away(start, time):
    bot = start()
    for _ in range(5):
        await bot.check()
        time.advance(hours=1)
        time.now += timedelta(days=400)

    assert contents(bot) == ["backup 1"]


async def test_backup_from_a_wrong_clock_neither_floods_nor_delays_nor_stays(start, time, snapshots):
    for days in (0, 400, -400, 400, -400):
        time.now += timedelta(days=days)
        await start().check()
    assert (snapshots.count, start().status.last_good_at) == (2, time())

    time.advance(days=1)
    await run_days(start(), time, 3)

    assert contents(start()) == ["backup 3", "backup 4", "backup 5"]


async def test_processes_that_share_a_folder_take_one_backup(start, snapshots):
    await asyncio.gather(*(start().check() for _ in range(4)))

    assert snapshots.count == 1


async def test_rotation_spares_every_file_that_this_bot_did_not_make(start, time):
    bot, other_bot = start(backups_kept=1), start(telegram_token="77:token")
    await other_bot.check()
    await bot.check()
    replaced = bot.files[0]
    replaced.write_text("the operator's own file")
    lookalikes = [bot.folder / f"codemojex-7-{day}T0330Z.backup" for day in ("2020-01-01", "2026-12-23")]
    for file in lookalikes:
        file.write_text("the operator's own file")

    time.advance(days=1)
    await run_days(bot, time, 3)

    assert contents(other_bot) == ["backup 1"]
    assert contents(bot) == ["the operator's own file"] * 3 + ["backup 5"]


@pytest.mark.parametrize(
    "text", ["", "[]", "\0{", '{"created_at": "2026-01-01T00:00Z", "backups": [{"name": "../x"}]}']
)
async def test_damaged_catalog_stops_no_backup_and_deletes_nothing(start, time, text):
    bot = start(backups_kept=1)
    await run_days(bot, time, 1)
    catalog_file(bot.folder, 7).write_text(text)

    assert bot.status.last_good_at is None
    await bot.check()

    assert contents(bot) == ["backup 1", "backup 2"]


async def test_failures_keep_the_last_good_backup_and_are_retried_with_backoff(start, time, snapshots):
    options = {"backups_kept": 1, "database_url": "postgresql://ada:hush@db/game"}
    await run_days(start(**options), time, 1)
    snapshots.error = "Cannot log in with hush."

    for _ in range(12):
        bot = start(**options)
        await bot.check()
        time.advance(minutes=5)

    assert snapshots.count == 1 + 4  # after 0, 5, 15 and 35 minutes
    assert contents(bot) == ["backup 1"]
    assert bot.status.failure.reason == "Cannot log in with [secret]."
    assert not list(bot.folder.glob("*.partial"))

    snapshots.error = None
    time.advance(hours=1)
    await bot.check()
    assert (contents(bot), bot.status.failure) == (["backup 6"], None)


async def test_backup_does_not_start_without_room_but_a_lower_limit_frees_some(
    start, time, snapshots, tmp_path, monkeypatch
):
    await run_days(start(), time, 3)
    (tmp_path / "codemojex.sqlite3").write_bytes(bytes(1_000))
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=RESERVE_BYTES + 999))
    bot = start(backups_kept=1)

    await bot.check()

    assert (snapshots.count, contents(bot)) == (3, ["backup 3"])
    assert "MB free" in bot.status.failure.reason


async def test_unusable_folder_is_reported_at_startup_until_it_is_fixed(start, time, tmp_path, snapshots):
    (tmp_path / "backups").write_text("not a folder")
    bot = start()

    await bot.check(only_prepare=True)
    assert str(bot.folder) in bot.status.failure.reason

    bot.folder.unlink()
    await bot.check(only_prepare=True)
    assert (bot.status.failure, bot.status.is_overdue, snapshots.count) == (None, False, 0)
    time.advance(hours=7)
    assert bot.status.is_overdue


async def test_files_of_a_killed_backup_are_deleted(start):
    bot = start()
    leftover = bot.folder / ".codemojex-7.partial" / ".backup.x.part"
    leftover.mkdir(parents=True)
    (leftover / "data").touch()

    await bot.check(only_prepare=True)

    assert not leftover.parent.exists()


async def test_status_without_a_token_uses_the_only_catalog(start, time):
    await start().check()

    assert start(telegram_token=None).status.last_good_at == time()


async def test_one_of_several_machines_takes_each_backup(start, time, snapshots, tmp_path, valkey_url, queue):
    async with await emq.connect(valkey_url) as connector:
        leases = [BackupLease(connector.command, queue) for _ in range(2)]
        bots = [
            start(backup_dir=tmp_path / name, lease=lease) for name, lease in zip("ab", leases, strict=True)
        ]

        async def expire_lease():
            key = f"codemojex:{{telegram.{queue}}}:backup"
            assert 22 * 3_600_000 < await connector.command("PTTL", key) < 24 * 3_600_000
            await connector.command("DEL", key)

        await asyncio.gather(*(bot.check() for bot in bots))
        first, second = sorted(bots, key=lambda bot: not bot.files)
        await second.check()
        assert (snapshots.count, second.status.last_good_at, second.status.last_file) == (1, time(), None)

        time.advance(days=1)
        await expire_lease()
        await second.check()
        await first.check()
        assert (len(first.files), len(second.files)) == (2, 0)

        time.advance(days=1)
        await expire_lease()
        snapshots.error = "The disk is broken."
        await first.check()
        snapshots.error = None
        time.advance(hours=1)
        await second.check()
        await first.check()
        assert (len(first.files), len(second.files)) == (2, 1)
        assert (first.status.failure, first.status.last_good_at) == (None, time())


async def test_backup_is_taken_while_the_queue_server_is_unavailable(start):
    async def command(*_):
        raise emq.NotSent("connection refused")

    bot = start(lease=BackupLease(command, 7))
    await bot.check()

    assert contents(bot) == ["backup 1"]


FIRST_URL, SECOND_URL = "postgresql://db.example/game", "postgresql://pooler.example/game"


async def test_move_to_another_database_is_backed_up_at_once_despite_the_lease(
    start, time, snapshots, valkey_url, queue
):
    async with await emq.connect(valkey_url) as connector:
        lease = BackupLease(connector.command, queue)
        await start(database_url=FIRST_URL, lease=lease).check()
        time.advance(minutes=1)

        for _ in range(2):
            await (bot := start(database_url=SECOND_URL, lease=lease)).check()

    assert contents(bot) == ["backup 1", "backup 2"]


async def test_early_backup_that_fails_is_retried_after_the_usual_delay(start, time, snapshots):
    await start(database_url=FIRST_URL).check()
    bot, snapshots.error = start(database_url=SECOND_URL), "The disk is broken."
    await bot.check()
    snapshots.error = None

    await bot.check()
    assert snapshots.count == 2
    time.advance(minutes=5)
    await bot.check()
    assert contents(bot) == ["backup 1", "backup 3"]


@pytest.mark.parametrize("kept", [1, 2, 7])
async def test_two_urls_of_one_database_do_not_rotate_its_backups_away(start, time, snapshots, kept):
    for _ in range(10 * 4):
        for url in (FIRST_URL, SECOND_URL):
            await start(database_url=url, backups_kept=kept).check()
        time.advance(hours=6)

    assert snapshots.count <= 10 + 2


async def test_url_that_changes_at_every_start_gets_three_early_backups_a_month(start, time, snapshots):
    for port in range(6_000, 6_010):
        await start(database_url=f"postgresql://localhost:{port}/game").check()
    assert snapshots.count == 1 + 3

    await run_days(start(database_url=FIRST_URL), time, 31)
    await start(database_url=FIRST_URL).check()
    count = snapshots.count
    await start(database_url=SECOND_URL).check()
    assert snapshots.count == count + 1


async def test_backup_of_a_database_that_cannot_be_written_to_is_not_newer_than_it(start, time):
    bot = start()
    bot.written_at = time() - timedelta(hours=1)

    await bot.check()

    catalog = read_catalog(bot.folder, 7)
    [entry] = catalog.backups
    assert catalog.newer_than(entry.database, bot.written_at, time()) == []
    assert catalog.newer_than(entry.database, bot.written_at - timedelta(hours=1), time()) == [entry]


@pytest.mark.parametrize(
    ("ending", "failures", "attempts"), [("stop", 0, 0), ("stop", 2, 2), ("crash", 0, 1)]
)
async def test_interrupted_backup_delays_the_next_one_only_after_a_crash(
    start, time, snapshots, monkeypatch, ending, failures, attempts
):
    snapshots.error = "The disk is broken."
    await run_days(start(), time, failures)
    snapshots.error, bot, is_writing = None, start(), asyncio.Event()

    async def write_forever(*_):
        is_writing.set()
        await asyncio.Future()

    with monkeypatch.context() as patch:
        patch.setattr(scheduler, "STARTUP_DELAY_S", 0)
        patch.setattr(snapshot, "write_snapshot", write_forever)
        running = asyncio.create_task(bot.scheduler.run())
        await is_writing.wait()
        (bot.scheduler.stop if ending == "stop" else running.cancel)()
        await asyncio.wait([running])

    assert read_catalog(bot.folder, 7).attempts == attempts
    await start().check()
    assert len(bot.files) == (1 if ending == "stop" else 0)


@pytest.mark.parametrize("step", ["prepare_partial", "add"])
async def test_stop_waits_for_a_step_that_writes_the_catalog(start, monkeypatch, step):
    bot, loop, run_step = start(), asyncio.get_running_loop(), getattr(BackupFolder, step)

    async def stop():
        bot.scheduler.stop()
        # Correct code never ends during this wait, so its length cannot fail the test.
        return (await asyncio.wait([running], timeout=0.2))[0]

    def stop_and_run_step(*args):
        ended_early.extend(asyncio.run_coroutine_threadsafe(stop(), loop).result())
        return run_step(*args)

    with monkeypatch.context() as patch:
        patch.setattr(scheduler, "STARTUP_DELAY_S", 0)
        patch.setattr(BackupFolder, step, stop_and_run_step)
        running, ended_early = asyncio.create_task(bot.scheduler.run()), []
        await running

    assert read_catalog(bot.folder, 7).attempts == 0
    assert len(bot.files) == (1 if step == "add" else 0)
    assert ended_early == []
