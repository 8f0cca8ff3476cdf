"""After a deletion and a full rotation of the backups, no file that the bot has written holds the player."""

from __future__ import annotations

import contextlib
import os
import shutil
import sqlite3
from datetime import UTC, datetime, timedelta

import pytest

import emq
from codemojex.scoring.guess_lanes import lane_of
from codemojex.store import deployment, safety_copies, schema
from codemojex.store.engine import open_store
from codemojex.upkeep import scrubber
from tests.store.backups.support import NOW, add_player, connected, execute
from tests.support.waiting import until
from tests.upkeep.privacy.machine import BOT_ID

pytestmark = pytest.mark.slow

ID, NAME, USERNAME = 7_391_846_205, "Zebediah", "zquill"
GUESS = "🍌🍎🍇🍓🍒🍍"
# SQLite stores this id in six bytes, and the queue server in at most eight, the lowest first.
TRACES = {
    "name": NAME.encode(),
    "username": USERNAME.encode(),
    "id": str(ID).encode(),
    "id in SQLite": ID.to_bytes(6, "big"),
    "id in a snapshot": ID.to_bytes(8, "little"),
    "lane": lane_of(ID).encode(),
    "chat's lane": emq.group("CHT", ID).encode(),
}


def find_traces(folder):
    """Return the name of each file below a folder with each trace that its bytes hold."""
    found = set()
    for file in filter(os.path.isfile, folder.rglob("*")):
        with contextlib.suppress(FileNotFoundError):
            content = file.read_bytes()
            found |= {(file.name, name) for name, trace in TRACES.items() if trace in content}
    return found


def safety_copies_of(machine):
    return sorted([*machine.backups.glob("before-*"), *machine.home.glob("codemojex.sqlite3.0*")])


async def make_safety_copies(machine):
    await machine.run("db", "downgrade", "--to", "0.5.0", "--yes")
    await machine.run("db", "upgrade")
    assert len(safety_copies_of(machine)) == 2


async def test_no_file_holds_a_deleted_player_after_the_backups_have_rotated(machine, monkeypatch):
    monkeypatch.setattr(scrubber, "FIRST_DELAY_S", 3_600)
    async with machine.running_bot() as game:
        zebediah, ada = await game.person(NAME, id=ID, username=USERNAME), await game.person("Ada")
        group = await game.group("Fruit", NAME, "Ada")
        await zebediah.says("/start", "/new hard", GUESS, "/daily remind 8pm", "/privacy export")
        await group.ada.says("/new hard", GUESS)
        await group[NAME].says(GUESS, "/giveup", "/top")
        await machine.run("broadcast", "Hello", "--yes")
        await game.sweep()
        await machine.take_daily_backup()
        for player in (NAME, "Ada"):
            await machine.run("player", "pause", player)
    await make_safety_copies(machine)

    async with machine.running_bot() as game:
        await game.app.queue.command("CONFIG", "SET", "rdbcompression", "no")  # it would hide a trace
        found = find_traces(machine.folder)
        assert {name for _, name in found} >= {"name", "username", "id in SQLite", "lane"}
        assert {file.name for file in safety_copies_of(machine)} < {file for file, _ in found}

        monkeypatch.setattr(scrubber, "FIRST_DELAY_S", 0.05)
        monkeypatch.setattr(scrubber, "_MAX_DELAY_S", 0.2)
        await (await game.person(NAME, id=ID, username=USERNAME)).says("/privacy forget yes")
        await until(
            lambda: (
                not any(file.endswith(("3", "-wal", "aof", "rdb")) for file, _ in find_traces(machine.home))
            )
        )
        await machine.take_daily_backup()
        assert len(safety_copies_of(machine)) == 2
        await machine.take_daily_backup()

        assert find_traces(machine.folder) == set()

    async with machine.running_bot() as game:
        assert await game.app.guess_lanes.paused() == [ada.id]


async def test_a_deletion_erases_what_a_page_holds_of_a_row_that_has_moved(sqlite_url, tmp_path):
    add_player(sqlite_url, ID, NAME)
    with contextlib.closing(sqlite3.connect(tmp_path / "game.sqlite3", isolation_level=None)) as database:
        database.executescript("PRAGMA secure_delete = OFF; DELETE FROM players")
    store = open_store(sqlite_url)
    await store.transact(lambda tx: deployment.claim_owner(tx, BOT_ID))

    await store.erase_remnants(rebuild=False)
    assert ("game.sqlite3", "name") in find_traces(tmp_path)
    await store.erase_remnants(rebuild=True)

    assert find_traces(tmp_path) == set()
    assert await store.read(deployment.known_owner) == BOT_ID
    await store.aclose()


async def test_a_reader_only_postpones_emptying_the_log(sqlite_url, tmp_path):
    store = open_store(sqlite_url)
    row = {"id": ID, "first_name": NAME, "created_at": NOW, "seen_at": NOW}
    await store.transact(lambda tx: tx.execute(schema.players.insert(), row))
    with contextlib.closing(sqlite3.connect(tmp_path / "game.sqlite3", isolation_level=None)) as reader:
        reader.executescript("BEGIN; SELECT * FROM players")
        await store.transact(lambda tx: tx.execute(schema.players.delete()))

        await store.erase_remnants(rebuild=True)
        assert reader.execute("SELECT first_name FROM players").fetchall() == [(NAME,)]
    await store.erase_remnants(rebuild=False)

    assert find_traces(tmp_path) == set()
    await store.aclose()


async def test_a_start_deletes_what_a_killed_rewrite_has_left(machine):
    (machine.home / "queue").mkdir()
    (machine.home / "queue/temp-rewriteaof-bg-99.aof").write_bytes(TRACES["lane"])

    async with machine.running_bot():
        assert find_traces(machine.folder) == set()


async def test_rotation_leaves_the_files_that_only_look_like_safety_copies(machine):
    url = f"sqlite:///{machine.home}/codemojex.sqlite3"
    with connected(url) as tx:
        deployment.claim_owner(tx, BOT_ID)
    await make_safety_copies(machine)
    before_downgrade, before_upgrade = safety_copies_of(machine)
    execute(f"sqlite:///{before_upgrade}", "CREATE TABLE notes_of_the_operator (note)")
    own_copy = shutil.copy2(before_downgrade, before_downgrade.with_name("before-downgrade-0041-own.backup"))
    await machine.run("backup", machine.folder / "game.backup")
    execute(url, "UPDATE deployment SET bot_id = 8")
    add_player(url, 1)
    await machine.run("restore", "--replace", machine.folder / "game.backup")
    [other_game] = machine.backups.glob("before-restore-8-*")

    async with machine.running_bot():
        for _ in range(2):
            await machine.take_daily_backup()

    assert set(safety_copies_of(machine)) == {before_upgrade, own_copy, other_game}
    assert not list(machine.home.rglob("*.safety-copy"))


async def test_a_new_game_keeps_the_safety_copies_of_the_old_one(machine):
    with connected(f"sqlite:///{machine.home}/codemojex.sqlite3") as tx:
        deployment.claim_owner(tx, BOT_ID)
    await make_safety_copies(machine)
    (machine.home / "codemojex.sqlite3").unlink()

    await machine.run("db", "upgrade", "--new-game")
    async with machine.running_bot():
        for _ in range(2):
            await machine.take_daily_backup()

    assert len(safety_copies_of(machine)) == 2


def test_only_newer_backups_of_the_same_bot_replace_a_safety_copy(tmp_path):
    copy, now, day = tmp_path / "copy", datetime.now(UTC), timedelta(days=1)
    copy.write_text("game")
    safety_copies.label(copy, BOT_ID)
    (tmp_path / ".damaged.safety-copy").write_text("[")

    safety_copies.delete_outdated([tmp_path], 8, [now + day, now + 2 * day], kept=2)
    safety_copies.delete_outdated([tmp_path], BOT_ID, [now - day, now + day], kept=2)
    assert copy.exists()

    safety_copies.delete_outdated([tmp_path], BOT_ID, [now + day, now + 2 * day], kept=2)
    assert not copy.exists()
