"""After the bot has run on an abandoned database, no message leads the operator to restore or copy that one."""

from __future__ import annotations

import re
from contextlib import aclosing
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

import pytest

from codemojex.monitoring.alerts.alerter import _MAX_DETAIL_LENGTH
from codemojex.monitoring.checks.machine import MachineChecks
from codemojex.store.engine import open_store
from codemojex.store.urls import database_url, display_url
from tests.cli.stopped_bot import Bot, days_ago, doctor, play, settings_of, start
from tests.store.backups.support import add_player, contents, execute
from tests.support.servers import in_matrix

pytestmark = pytest.mark.slow


@dataclass
class Story:
    """The game moved to ``url`` a month ago. The bot then lost DATABASE_URL, and backed up its old SQLite file."""

    bot: Bot
    url: str
    right_backup: Path
    wrong_backup: Path

    async def run(self, *words: str, code: int | None = 0) -> str:
        return await self.bot.run(*words, code=code, DATABASE_URL=self.url)

    def lose_right_database(self) -> None:
        if self.url.startswith("sqlite"):
            Path(self.url.removeprefix("sqlite:///")).unlink()
        else:
            execute(self.url, "DROP SCHEMA public CASCADE; CREATE SCHEMA public")

    def assert_neutral(self, text: str) -> None:
        """Assert that ``text`` lists both backups with their sources and dates, and has no command for either."""
        for file, url in ((self.right_backup, self.url), (self.wrong_backup, self.bot.url)):
            at = datetime.strptime(file.stem[-16:], "%Y-%m-%dT%H%M%z")
            assert f"{file.name} (of {display_url(database_url(url))}, from {at:%Y-%m-%d %H:%M} UTC)" in text
        assert re.findall(r"restore (?:--replace )?\S*\.backup|db copy", text) == []


@pytest.fixture(params=[None, in_matrix("own_postgres")])
async def story(request, short_folder, telegram):
    bot = Bot(short_folder, telegram, None)
    url = request.getfixturevalue("own_postgres_url") if request.param else f"sqlite:///{short_folder}/right"
    bot.record_time(days_ago(30))
    await bot.run("db", "copy", url)
    add_player(url, 2)
    _, right_backup = play(bot, 1.5, 0.5, url=url)
    await start(bot)
    return Story(bot, url, right_backup, bot.take_daily_backup(days_ago(0.25), kept=7))


on_sqlite = pytest.mark.parametrize("story", [None], indirect=True)


@pytest.mark.parametrize("has_returned", [False, True])
async def test_error_for_an_empty_database_lists_both_backups(story, has_returned):
    if has_returned:
        await start(story.bot, database_url=story.url)
    story.lose_right_database()

    for command in ("db upgrade", "init --replace", "doctor --preflight"):
        story.assert_neutral(await story.run(*command.split(), code=1))

    await story.run("restore", str(story.right_backup))
    assert len(contents(story.url)["players"]) == 2


@on_sqlite
async def test_startup_error_has_both_backups_in_the_part_that_fits_an_alert(story):
    story.lose_right_database()

    error = (await story.run("up", code=1)).splitlines()[-1]

    story.assert_neutral(f"the bot cannot run: {error}"[:_MAX_DETAIL_LENGTH])


@on_sqlite
async def test_both_backups_are_listed_if_the_abandoned_file_is_deleted(story):
    story.bot.lose("deleted")

    story.assert_neutral(await story.bot.run("db", "upgrade", code=1))


@on_sqlite
async def test_abandoned_file_is_not_offered_to_a_new_game(story):
    story.lose_right_database()
    await story.run("db", "upgrade", "--new-game")

    assert "db copy" not in await story.run("init", "--replace")


async def test_alert_and_console_list_both_backups_before_and_after_the_return(story):
    for url in (story.bot.url, story.url):
        await start(story.bot, database_url=url)
        async with aclosing(open_store(url)) as store:
            checks = MachineChecks(settings_of(story.bot, database_url=url), store, public=False)
            [finding] = [each for each in await checks.refresh() if each.what == "old database"]

        story.assert_neutral(finding.cure[:_MAX_DETAIL_LENGTH])


async def test_last_good_backup_is_the_right_one_once_the_url_is_corrected(story):
    [before_restart] = await doctor(story.bot, "backups", DATABASE_URL=story.url)
    await start(story.bot, database_url=story.url)
    [after_restart] = await doctor(story.bot, "backups", DATABASE_URL=story.url)

    for finding in (before_restart, after_restart):
        assert (finding["level"], story.right_backup.name in finding["seen"]) == ("ok", True)


@on_sqlite
async def test_right_database_is_offered_again_once_the_spared_files_are_deleted(story, tmp_path):
    """After the return, each database has been older than the other's backups. Only the operator can decide."""
    await story.run("init", "--replace")
    await start(story.bot, database_url=story.url)
    settings, target = (story.bot.folder / ".env").read_text(), f"sqlite:///{tmp_path}/next"
    story.assert_neutral(await story.bot.run("init", "--replace", code=1, DATABASE_URL=target))

    story.wrong_backup.unlink()
    (story.bot.folder / ".env").write_text(settings)

    assert f"{story.url} codemojex db copy" in await story.bot.run("init", "--replace", DATABASE_URL=target)


async def test_advice_to_add_replace_comes_with_a_warning(story):
    story.assert_neutral(await story.run("restore", str(story.wrong_backup), code=1))

    warning = f"may be out of date: the database at {story.bot.url} had last been used"
    assert warning in await story.bot.run("db", "copy", story.url, code=1)
    assert "out of date" not in await story.run("db", "copy", story.bot.url, code=1)


@on_sqlite
async def test_doctor_lists_both_backups_even_if_the_right_database_is_damaged(story):
    Path(story.url.removeprefix("sqlite:///")).write_bytes(b"\xff" * 4_096)

    [finding] = await doctor(story.bot, DATABASE_URL=story.url)

    story.assert_neutral(finding["cure"])
