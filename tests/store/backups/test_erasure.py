"""Deleted names are in no new copy of a SQLite database, whichever way SQLite was built."""

from __future__ import annotations

import os
import sqlite3
import sys
from contextlib import closing
from pathlib import Path

import pytest

from codemojex.store import backups, revision, sqlite
from codemojex.store.engine import open_store
from tests.store.backups.support import add_history, add_player, contents

NAME = "Zebediah"


@pytest.fixture(autouse=True)
def _keep_deleted_rows(monkeypatch):
    """Imitate conda-forge's SQLite. Debian's overwrites deleted rows by default."""

    def connect(*args, real=sqlite3.connect, **kwargs):
        connection = real(*args, **kwargs)
        connection.execute("PRAGMA secure_delete = OFF")
        return connection

    for module in (sqlite3, sqlite3.dbapi2):
        monkeypatch.setattr(module, "connect", connect)


@pytest.fixture
def database(sqlite_url) -> Path:
    add_player(sqlite_url, 7, NAME * 2_000)  # this fills pages of its own, which are freed whole
    add_player(sqlite_url, 8, NAME)
    add_player(sqlite_url, 9, "Ada")
    return Path(sqlite_url.removeprefix("sqlite:///"))


async def test_the_store_overwrites_deleted_rows(sqlite_url, database):
    store = open_store(sqlite_url)
    await store.transact(lambda tx: tx.exec_driver_sql("DELETE FROM players WHERE id < 9"))
    await store.aclose()

    assert not any(NAME.encode() in file.read_bytes() for file in database.parent.glob(f"{database.name}*"))


@pytest.mark.slow
@pytest.mark.parametrize("way", ["backup", "migration"])
def test_a_copy_omits_what_an_earlier_release_deleted(sqlite_url, database, file, way):
    if way == "migration":
        revision.downgrade(sqlite_url, to="0040")
    with closing(sqlite3.connect(database, isolation_level=None)) as game:
        game.execute("DELETE FROM players WHERE id < 9")
        assert NAME.encode() in database.read_bytes()

        if way == "backup":  # the deletion is still only in the write-ahead log
            backups.back_up(sqlite_url, file)
    if way == "migration":
        file = Path(revision.upgrade(sqlite_url).rpartition(" kept in ")[2].removesuffix("."))

    assert NAME.encode() not in file.read_bytes()
    with closing(sqlite3.connect(file)) as copy:
        assert copy.execute("SELECT first_name FROM players").fetchall() == [("Ada",)]
        assert copy.execute("PRAGMA journal_mode").fetchall() == [("delete",)]


@pytest.mark.slow
def test_damage_that_rebuilding_would_hide_still_fails_the_backup(sqlite_url, database, file):
    with closing(sqlite3.connect(database, isolation_level=None)) as game:
        game.executescript(
            "CREATE TABLE lost AS SELECT 1; PRAGMA writable_schema = ON; DELETE FROM sqlite_master WHERE name = 'lost'"
        )

    with pytest.raises(backups.BadBackup, match="is damaged"):
        backups.back_up(sqlite_url, file)


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "darwin", reason="macOS allows only UTF-8 in file names")
def test_a_copy_can_have_any_name(sqlite_url, database, tmp_path):
    target = tmp_path / os.fsdecode(b"it's 100% \xff?.backup")

    sqlite.copy(str(database), str(target))

    assert contents(f"sqlite:///{target.rename(tmp_path / 'copy')}") == contents(sqlite_url)


@pytest.mark.slow
def test_ctrl_c_during_a_copy_is_not_reported_as_a_database_error(sqlite_url, database, file, monkeypatch):
    add_history(sqlite_url)
    checks = iter([None])

    def interrupt_second_check(*_):
        if next(checks, "later"):
            raise KeyboardInterrupt

    monkeypatch.setattr(sqlite.disk_space, "STEP_BYTES", 2**16)
    monkeypatch.setattr(sqlite.disk_space, "require_space", interrupt_second_check)

    with pytest.raises(KeyboardInterrupt):
        sqlite.copy(str(database), str(file))
