"""`restore --replace` first saves a game that belongs to another bot than the backup."""

from __future__ import annotations

import json
import re
import shlex

import pytest

from codemojex.store import backups
from tests.cli.stopped_bot import on_default_database
from tests.store.backups.support import add_player, contents, execute

pytestmark = pytest.mark.slow

TEST_BOT = 4_242


def backup_of(bot, owner):
    """Return a backup of the bot's database as if ``owner`` had it, and then add a player whom the backup lacks."""
    execute(bot.url, f"UPDATE deployment SET bot_id = {owner or 'NULL'}")  # noqa: S608
    backups.back_up(bot.url, file := bot.folder / "other.backup")
    execute(bot.url, f"UPDATE deployment SET bot_id = {bot.id}")  # noqa: S608
    add_player(bot.url, 2)
    return str(file)


@pytest.mark.parametrize("owner", [TEST_BOT, None])
async def test_printed_command_brings_the_real_game_back(bot, owner):
    file, real_game = backup_of(bot, owner), contents(bot.url)

    output = await bot.run("restore", "--replace", file)

    assert (f"bot {bot.id}" in output, f"bot {owner}" in output if owner else "no bot" in output) == (
        True,
        True,
    )
    assert [row[1] for row in contents(bot.url)["deployment"]] == [owner]
    _, *undo = shlex.split(re.search(r"To undo this, run `(.*?)`", output)[1])
    await bot.run(*undo)
    assert contents(bot.url) == real_game


async def test_nothing_changes_if_the_game_cannot_be_saved(bot):
    file, real_game = backup_of(bot, TEST_BOT), contents(bot.url)

    output = await bot.run("restore", "--replace", file, code=1, BACKUP_DIR=str(bot.folder / "no/disk"))

    assert "nothing was changed" in output
    assert contents(bot.url) == real_game


@pytest.mark.sampled(2)
@pytest.mark.parametrize("case", ["same owner", "no players", "no owner", "no --replace", "truncated backup"])
async def test_nothing_is_saved_otherwise(bot, case):
    file = backup_of(bot, bot.id if case == "same owner" else TEST_BOT)
    if change := {"no players": "DELETE FROM players", "no owner": "DELETE FROM deployment"}.get(case):
        execute(bot.url, change)
    if case == "truncated backup":
        (bot.folder / file).write_bytes((bot.folder / file).read_bytes()[:-5_000])

    options = () if case == "no --replace" else ("--replace",)
    await bot.run("restore", *options, file, code=case in ("no --replace", "truncated backup"))

    assert not list(bot.folder.rglob("before-*"))


@on_default_database
@pytest.mark.parametrize("offset", [0, -4_096], ids=["header", "last page"])
async def test_damaged_database_of_another_bot_is_moved_aside_as_any_other(bot, offset):
    file = backup_of(bot, TEST_BOT)
    with bot.file.open("r+b") as database:
        database.seek(offset, 2 if offset else 0)
        database.write(b"\xff" * 4_096)

    result = json.loads(await bot.run("restore", "--replace", "--json", file))

    assert (result["backup"], bool(result["damaged_files"])) == (None, True)
