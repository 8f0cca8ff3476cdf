"""`restore --replace` and `db copy --replace` first save a game that belongs to another bot than the new data."""

from __future__ import annotations

import json
import sqlite3
from contextlib import closing

import pytest

from codemojex.store import backups, revision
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
    await bot.undo(output)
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


def source_of(bot, owner):
    """Return the settings of a test bot with a database of its own, whose operator mistakes ``bot`` for a target."""
    revision.upgrade(url := f"sqlite:///{bot.folder}/source")
    execute(url, "DELETE FROM deployment")
    execute(url, f"INSERT INTO deployment (id, bot_id) VALUES (1, {owner or 'NULL'})")  # noqa: S608
    add_player(url, 3)
    return {"DATABASE_URL": url}


@pytest.mark.parametrize("owner", [TEST_BOT, None])
async def test_copy_prints_a_command_that_brings_the_real_game_back(bot, owner):
    source, real_game = source_of(bot, owner), contents(bot.url)

    output = await bot.run("db", "copy", "--replace", bot.url, **source)

    assert contents(bot.url) == contents(source["DATABASE_URL"])
    await bot.undo(output)
    assert contents(bot.url) == real_game


@on_default_database
async def test_copy_without_a_backup_folder_saves_the_game_beside_the_target(bot):
    output = await bot.run(
        "db", "copy", "--replace", "--json", bot.url, BACKUP_DIR="off", **source_of(bot, TEST_BOT)
    )

    [file] = bot.home.glob(f"before-copy-{bot.id}-*.backup")
    assert json.JSONDecoder().raw_decode(output)[0]["backup"] == str(file)


async def test_copy_changes_nothing_if_the_game_cannot_be_saved(bot):
    variables, real_game = (
        source_of(bot, TEST_BOT) | {"BACKUP_DIR": str(bot.folder / "no/disk")},
        contents(bot.url),
    )

    assert "nothing was changed" in await bot.run("db", "copy", "--replace", bot.url, code=1, **variables)

    assert contents(bot.url) == real_game


@on_default_database
@pytest.mark.parametrize("case", ["same owner", "no --replace", "outdated source"])
async def test_copy_saves_nothing_otherwise(bot, case):
    source = source_of(bot, bot.id if case == "same owner" else TEST_BOT)
    if case == "outdated source":
        revision.downgrade(source["DATABASE_URL"], to="0040")

    options = () if case == "no --replace" else ("--replace",)
    await bot.run("db", "copy", *options, bot.url, code=case != "same owner", **source)

    assert not list(bot.folder.rglob("before-*"))


@on_default_database
async def test_copy_leaves_a_damaged_game_of_another_bot_alone(bot):
    """Unlike a restore, a copy would not move its files aside."""
    source = source_of(bot, TEST_BOT)
    with closing(sqlite3.connect(bot.file)) as database:
        database.executescript(
            "CREATE TABLE extra (x); INSERT INTO extra VALUES (NULL); PRAGMA writable_schema = ON;"
            "UPDATE sqlite_master SET sql = 'CREATE TABLE extra (x NOT NULL)' WHERE name = 'extra'"
        )
    real_game = contents(bot.url)

    assert "damaged" in await bot.run("db", "copy", "--replace", bot.url, code=1, **source)

    assert contents(bot.url) == real_game


@on_default_database
async def test_printed_command_does_not_lead_to_the_database_of_the_settings_file(bot):
    file, elsewhere = backup_of(bot, bot.id), source_of(bot, TEST_BOT)
    other_game = contents(elsewhere["DATABASE_URL"])
    output = await bot.run("restore", "--replace", file, **elsewhere)
    live_game = contents(bot.url)

    await bot.undo(output)

    assert (contents(bot.url), contents(elsewhere["DATABASE_URL"])) == (live_game, other_game)
