"""`codemojex play` continues each release's saved games and never takes over a bot's database."""

from __future__ import annotations

import fcntl
import re
import shlex
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from codemojex.config.errors import CommandError
from codemojex.local.access import load_address
from codemojex.local.saved_games import import_legacy_games
from codemojex.local.telegram import LocalTelegram, Message
from codemojex.local.web import People, Storage
from codemojex.store import revision
from tests.compat.data.changes import migrated
from tests.compat.data.record import PLAY_SECRET
from tests.compat.data.recordings import (
    data_of,
    for_releases,
    has_database,
    read,
    read_json,
    unpack_saved_games,
)
from tests.compat.data.rows import losses, read_tables
from tests.support.commands import run_codemojex

DATABASE = "codemojex.sqlite3"


@pytest.fixture
def home(short_folder: Path) -> Path:
    """A home folder with the saved games of 80f80da at its top level."""
    unpack_saved_games("80f80da", short_folder)
    return short_folder


def files_in(folder: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in folder.rglob("*") if file.is_file()}


def execute(folder: Path, statement: str) -> list[tuple]:
    with closing(sqlite3.connect(folder / DATABASE)) as connection, connection:
        return connection.execute(statement).fetchall()


def message_ids(messages: list[Message]) -> set[int]:
    return {message.message_id for message in messages}


def saved_message_ids(person_or_group: dict) -> set[int]:
    return {message["message_id"] for message in person_or_group["chat"]["messages"]}


def win_the_open_game(home: Path, **settings: str) -> str:
    """Send the recorded game's secret, assert that it wins as the second guess, and return stderr."""
    run = run_codemojex("play", home=home, stdin=PLAY_SECRET, **settings)
    assert run.returncode == 0, run.stderr
    assert execute(home / "play", "SELECT guesses, won FROM finishes ORDER BY game_id") == [(1, 1), (2, 1)]
    return run.stderr


def test_play_continues_saved_games(release, short_folder):
    unpack_saved_games(release, short_folder)
    [database] = short_folder.rglob(DATABASE)
    saved = migrated(release, read_tables(f"sqlite:///{database}"))

    win_the_open_game(short_folder)

    history = {name: saved[name] for name in ("guesses", "finishes", "notices")}
    assert losses(history, read_tables(f"sqlite:///{short_folder}/play/{DATABASE}")) == {}


async def test_web_page_keeps_its_address_people_and_messages(release, tmp_path):
    unpack_saved_games(release, tmp_path)
    [page] = tmp_path.rglob("page.json")
    saved, address = read_json(page), read_json(page.with_name("page.key"))
    [saved_group] = saved["groups"]

    import_legacy_games(tmp_path, tmp_path)

    people = People(LocalTelegram())
    Storage(people, tmp_path / "play/page.json").restore()
    assert [person.name for person in people.people.values()] == ["Ada", "Bo", "Cy"]
    assert message_ids(people.groups[saved_group["id"]].messages) == saved_message_ids(saved_group)
    for person in saved["people"]:
        assert message_ids(people.people[person["id"]].messages) == saved_message_ids(person)
    assert load_address(tmp_path / "play/page.key").key == address["key"]


def test_play_finds_saved_games_that_predate_xdg_data_home(short_folder):
    unpack_saved_games("80f80da", short_folder / ".local/share/codemojex")
    (short_folder / "codemojex").mkdir()

    folders = {"HOME": str(short_folder), "XDG_DATA_HOME": str(short_folder)}
    win_the_open_game(short_folder / "codemojex", CODEMOJEX_HOME="", **folders)


def test_saved_games_in_both_the_old_and_new_home_folders_stay_playable(home):
    unpack_saved_games("2272a5b", home)

    notice = win_the_open_game(home)

    [other] = shlex.split(re.findall(r"CODEMOJEX_HOME=(.*) codemojex play", notice)[0])
    assert win_the_open_game(Path(other)) == ""


def test_importing_saved_games_leaves_the_originals_and_runs_once(home):
    originals = files_in(home)

    assert import_legacy_games(home, home) is not None
    shutil.rmtree(home / "play")  # the user starts over

    assert import_legacy_games(home, home) is None
    assert not (home / "play").exists()
    assert originals.items() <= files_in(home).items()


def test_importing_saved_games_includes_commits_still_in_the_write_ahead_log(home):
    with closing(sqlite3.connect(home / DATABASE, isolation_level=None)) as connection:
        connection.execute("UPDATE players SET locale = 'ru'")
        assert (home / f"{DATABASE}-wal").stat().st_size

        import_legacy_games(home, home)

    assert execute(home / "play", "SELECT DISTINCT locale FROM players") == [("ru",)]


@for_releases(has_database)
def test_importing_saved_games_ignores_a_home_that_play_never_used(release, tmp_path):
    (tmp_path / DATABASE).write_bytes(read(data_of(release) / "sqlite/database.gz"))
    before = files_in(tmp_path)

    assert import_legacy_games(tmp_path, tmp_path) is None

    assert files_in(tmp_path) == before


@pytest.mark.parametrize(
    "statement",
    [
        "INSERT INTO players (id, first_name, created_at, seen_at) VALUES (42, 'Zoe', '2026-01-01', '2026-01-01')",
        "INSERT OR REPLACE INTO deployment (id, bot_id) VALUES (1, 42)",
    ],
    ids=["real player", "claimed by a bot"],
)
def test_importing_saved_games_skips_a_database_shared_with_a_bot(home, statement):
    if "deployment" in statement:
        revision.upgrade(f"sqlite:///{home / DATABASE}")
    execute(home, statement)
    before = files_in(home)

    assert str(home / DATABASE) in import_legacy_games(home, home)

    assert not (home / "play").exists()
    assert before.items() <= files_in(home).items()


def test_importing_saved_games_copies_web_state_when_the_games_are_in_an_external_database(home):
    (home / DATABASE).unlink()

    import_legacy_games(home, home)

    assert {file.name for file in (home / "play").iterdir()} == {"page.json", "page.key", "telegram.json"}


def test_importing_saved_games_refuses_while_the_old_release_is_playing(home):
    with (home / "play.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with pytest.raises(CommandError):
            import_legacy_games(home, home)

    assert not (home / "play").exists()


def test_failed_copy_leaves_nothing_behind_and_is_retried(home):
    intact = (home / DATABASE).read_bytes()
    (home / DATABASE).write_bytes(b"damaged" * 1_000)
    before = set(home.iterdir())

    assert "not a database" in import_legacy_games(home, home)
    assert set(home.iterdir()) == before

    (home / DATABASE).write_bytes(intact)
    import_legacy_games(home, home)
    assert execute(home / "play", "SELECT count(*) FROM games") == [(2,)]
