"""A database that is older than its backups is refused until the operator accepts it."""

from __future__ import annotations

import asyncio
import json
import os
import re
import threading
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from codemojex.process import right_database
from codemojex.process.right_database import WrongDatabase, require_database
from codemojex.store import revision
from codemojex.upkeep.backups.catalog import catalog_file, source_name
from tests.cli.stopped_bot import DAY, days_ago, doctor, on_default_database, play, settings_of
from tests.store.backups.support import add_player, contents
from tests.support.commands import run_in_folder
from tests.support.forks import Program

pytestmark = pytest.mark.slow


@pytest.fixture
async def right_url(bot, tmp_path):
    """The database to which the game moved nine days ago. Its last backup is a day old."""
    play(bot, 9)
    await bot.run("db", "copy", url := f"sqlite:///{tmp_path}/right")
    add_player(url, 2)
    play(bot, 2, 1, url=url)
    return url


async def run(bot, *words):
    """Run a command, and keep its two output streams apart."""
    return await asyncio.to_thread(run_in_folder, words, bot.folder, bot.environment)


@on_default_database
@pytest.mark.parametrize("command", ["up", "bot", "worker", "notifier", "init", "doctor --preflight"])
async def test_abandoned_database_is_refused_with_both_names_and_dates(bot, right_url, command):
    before = contents(bot.url)

    output = await bot.run(*command.split(), code=1)

    assert f"{bot.url} was last used on {days_ago(9):%Y-%m-%d}" in output
    assert f"{right_url}, from {days_ago(1):%Y-%m-%d}" in output
    assert ("DATABASE_URL" in output, "codemojex db accept" in output) == (True, True)
    assert "codemojex restore" not in output
    assert contents(bot.url) == before


@on_default_database
@pytest.mark.parametrize("has_settings", [True, False])
async def test_cron_backup_of_an_abandoned_database_does_not_overwrite_a_good_one(
    bot, right_url, has_settings
):
    if not has_settings:
        (bot.folder / ".env").unlink()
        del bot.environment["TELEGRAM_TOKEN"]
    await bot.run("backup", "--replace", "cron.backup", DATABASE_URL=right_url)
    good_backup = (bot.folder / "cron.backup").read_bytes()

    assert "db accept" in await bot.run("backup", "--replace", "cron.backup", code=1)

    assert (bot.folder / "cron.backup").read_bytes() == good_backup


@on_default_database
@pytest.mark.parametrize("has_settings", [True, False])
async def test_backup_saves_an_abandoned_database_to_a_new_file_and_then_fails(bot, right_url, has_settings):
    await bot.run("backup", "right.backup", DATABASE_URL=right_url)
    if not has_settings:
        (bot.folder / ".env").unlink()
        del bot.environment["TELEGRAM_TOKEN"]

    done = await run(bot, "backup", "new.backup", "--json")

    assert done.returncode == 1
    assert contents(f"sqlite:///{json.loads(done.stdout)['file']}")["players"] == contents(bot.url)["players"]
    assert all(text in done.stderr for text in (f"{bot.url} was last used", right_url, "db accept"))


@on_default_database
async def test_downgrade_still_saves_an_abandoned_database(bot, right_url):
    done = await run(bot, "db", "downgrade", "--to", "0.3.0", "--yes", "--json")

    assert done.returncode == 0
    assert Path(json.loads(done.stdout)["backup"]).is_file()


@on_default_database
@pytest.mark.parametrize("command", ["stats", "player ban 2", "audit"])
async def test_commands_warn_once_about_an_abandoned_database_and_still_work(
    bot, right_url, command, monkeypatch
):
    monkeypatch.setattr(right_database, "_WARNING_TIMEOUT_S", None)

    done = await run(bot, *command.split(), "--json")

    assert (done.returncode, bool(json.loads(done.stdout))) == (0, True)
    [warning] = [line for line in done.stderr.splitlines() if "last used" in line]
    assert all(text in warning for text in ("warning", bot.url, right_url, "DATABASE_URL"))
    assert "last used" not in await bot.run(*command.split(), DATABASE_URL=right_url)


@on_default_database
async def test_command_works_and_exits_while_the_disk_of_the_backups_hangs(bot):
    bot.backups.path.mkdir()
    os.mkfifo(catalog_file(bot.backups.path, bot.id))  # opening it blocks forever
    process = Program.start("stats", ["codemojex", "stats"], bot.environment, bot.folder, bot.folder / "log")

    try:
        assert await asyncio.to_thread(process.wait, 60) == 0, process.output
    finally:
        process.kill()


@on_default_database
async def test_abandoned_database_is_not_copied_over_the_right_one(bot, right_url):
    game = contents(right_url)

    assert "db accept" in await bot.run("db", "copy", "--replace", right_url, code=1)

    assert contents(right_url) == game
    await bot.run("db", "copy", "--replace", bot.url, DATABASE_URL=right_url)
    await require_database(settings_of(bot))


async def test_accept_changes_only_the_time_and_says_when_the_newer_backups_go(bot):
    _, *newer = play(bot, 3, 2, 1)
    bot.record_time(days_ago(3))
    before, first_day = contents(bot.url), datetime.now(UTC).date()

    result = json.loads(await bot.run("db", "accept", "--json", BACKUPS_KEPT="4"))

    await require_database(settings_of(bot))
    assert contents(bot.url) | {"deployment": None} == before | {"deployment": None}
    assert result["newer_backups"] == list(map(str, newer))
    dates = re.findall(r"deleted on (\S+)", result["message"])
    assert dates in (
        [str(day + 2 * DAY), str(day + 3 * DAY)] for day in (first_day, datetime.now(UTC).date())
    )
    for expected in ([True, True], [True, True], [False, True], [False, False]):
        bot.take_daily_backup(kept=4)
        assert [file.exists() for file in newer] == expected


@on_default_database
async def test_accept_works_before_a_migration(bot):
    play(bot, 1)
    bot.record_time(days_ago(3))
    revision.downgrade(bot.url, to="0037")

    await bot.run("db", "accept")

    await require_database(settings_of(bot))


@on_default_database
async def test_accept_refuses_a_lost_database_and_that_of_another_bot(bot):
    play(bot, 1)
    before = contents(bot.url)

    assert f"belongs to bot {bot.id}" in await bot.run("db", "accept", code=1, TELEGRAM_TOKEN="8:token")
    assert contents(bot.url) == before

    bot.lose("deleted")
    assert "--new-game" in await bot.run("db", "accept", code=1)
    assert not bot.file.exists()


@pytest.mark.parametrize("kind", ["daily", "a SQLite file"])
async def test_restore_accepts_the_database_even_if_it_cannot_see_the_newer_backups(bot, kind, monkeypatch):
    with monkeypatch.context() as patch:
        if kind == "a SQLite file":
            patch.setenv("PATH", "")  # there is no pg_dump
        oldest, _ = play(bot, 3, 1)

    await bot.run("restore", "--replace", str(oldest), DATABASE_URL=bot.url, BACKUP_DIR="off")

    await require_database(settings_of(bot))


@on_default_database
@pytest.mark.parametrize(
    "case", ["a month's pause", "a crash", "a clock that was ahead", "an early release", "a full disk"]
)
async def test_right_database_is_not_refused(bot, case):
    if case == "a month's pause":
        play(bot, 31, 30)
    elif case == "a crash":
        bot.record_time(days_ago(1) - timedelta(minutes=4))
        bot.take_daily_backup(days_ago(1))
    elif case == "a clock that was ahead":
        bot.record_time(days_ago(1))
        bot.take_daily_backup(days_ago(-400))
    elif case == "a full disk":
        bot.record_time(last_write_at := days_ago(2))
        bot.take_daily_backup(days_ago(1), written_at=last_write_at)
    else:
        bot.take_daily_backup(days_ago(1))

    await require_database(settings_of(bot))
    assert await doctor(bot) == []


@on_default_database
async def test_second_bot_is_not_refused_for_the_abandoned_database_of_the_first(bot, right_url):
    await require_database(settings_of(bot, telegram_token="8:token"))

    with pytest.raises(WrongDatabase):
        await require_database(settings_of(bot))


@on_default_database
async def test_game_does_not_wait_for_a_backup_disk_that_hangs(bot, monkeypatch):
    disk_answers = threading.Event()
    monkeypatch.setattr(right_database, "read_catalog", lambda *_: disk_answers.wait() and None)
    monkeypatch.setattr(right_database, "_CATALOG_TIMEOUT_S", 0)

    try:
        assert (await right_database.diagnose(settings_of(bot))).refusal is None
    finally:
        disk_answers.set()


@on_default_database
@pytest.mark.parametrize("command", ["init", "doctor --preflight"])
async def test_abandoned_file_is_not_offered_in_place_of_a_lost_database(bot, right_url, tmp_path, command):
    output = await bot.run(*command.split(), code=1, DATABASE_URL=f"sqlite:///{tmp_path}/empty")

    newest = max(bot.backups.path.glob("*.backup"))
    assert ("db copy" in output, f"codemojex restore {newest}" in output) == (False, True)
    assert all(text in output for text in (f"{days_ago(9):%Y-%m-%d}", source_name(right_url)))


@on_default_database
async def test_abandoned_file_is_not_offered_if_the_lost_database_was_backed_up_seconds_after_it(
    bot, tmp_path
):
    url = f"sqlite:///{tmp_path}/right"
    bot.record_time(at := days_ago(1))
    await bot.run("db", "copy", url)
    bot.take_daily_backup(at, url=url)
    (tmp_path / "right").unlink()

    assert "db copy" not in await bot.run("init", code=1, DATABASE_URL=url)


@on_default_database
async def test_accepted_database_can_be_moved(bot, right_url, tmp_path):
    await bot.run("db", "accept")

    assert "db copy" in await bot.run("init", DATABASE_URL=f"sqlite:///{tmp_path}/next")


@on_default_database
async def test_init_names_the_backup_if_the_previous_database_cannot_be_reached(bot, tmp_path):
    [newest] = play(bot, 1)
    with (bot.folder / ".env").open("a") as file:
        file.write(f"DATABASE_URL=postgresql:///game?host={tmp_path}\n")

    output = await bot.run("init", "--replace", DATABASE_URL=f"sqlite:///{tmp_path}/empty")

    assert ("db copy" in output, f"codemojex restore {newest}" in output) == (True, True)
