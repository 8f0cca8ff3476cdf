"""Every way to take a backup leaves the disk's reserve free."""

from __future__ import annotations

import errno
import itertools
import os
import shutil
import sqlite3
from contextlib import closing, suppress
from types import SimpleNamespace

import pytest

from codemojex.store import backups, disk_space, revision, sqlite, urls
from codemojex.store.backups import pg_archives
from codemojex.store.disk_space import RESERVE_BYTES
from tests.store.backups.support import add_history, contents
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow


@pytest.fixture
def disk(monkeypatch):
    """A disk whose free space beyond the reserve is the next of ``spare_bytes`` at each check."""
    disk = SimpleNamespace(spare_bytes=itertools.repeat(0))
    monkeypatch.setattr(
        shutil, "disk_usage", lambda _: SimpleNamespace(free=RESERVE_BYTES + next(disk.spare_bytes))
    )
    return disk


@pytest.mark.parametrize("command", ["backup game.backup", "db downgrade --to 0.4.0 --yes", "db upgrade"])
def test_command_refuses_and_changes_nothing(own_database_url, short_folder, tmp_path, disk, command):
    if command == "db upgrade" and not own_database_url.startswith("sqlite"):
        own_database_url = f"sqlite:///{tmp_path}/other"  # only a SQLite file is copied
        revision.upgrade(own_database_url)
    revision.downgrade(own_database_url, to="0040")
    (short_folder / "backups").mkdir()
    files_before = {*short_folder.rglob("*"), *tmp_path.iterdir()}

    done = run_codemojex(*command.split(), home=short_folder, DATABASE_URL=own_database_url)

    assert (done.returncode, "MB free" in done.stderr, "Traceback" in done.stderr) == (1, True, False), done
    assert revision.revision_at(own_database_url) == "0040"
    new_files = {*short_folder.rglob("*"), *tmp_path.iterdir()} - files_before
    assert new_files == set()


@pytest.mark.parametrize("missing_bytes", [0, 1])
def test_sqlite_backup_needs_exactly_the_databases_size(sqlite_url, file, disk, missing_bytes):
    size_bytes = os.path.getsize(sqlite_url.removeprefix("sqlite:///"))
    disk.spare_bytes = itertools.repeat(size_bytes - missing_bytes)

    with suppress(backups.Unwritable):
        backups.back_up(sqlite_url, file)

    assert file.exists() == (not missing_bytes)


@pytest.mark.parametrize("error", [None, errno.ENOSYS, errno.ENOTSUP])
def test_backup_is_written_to_a_mount_that_reports_no_size(database_url, file, monkeypatch, error):
    def statvfs(_):
        if error:
            raise OSError(error, os.strerror(error))
        return os.statvfs_result((4_096, 4_096, 0, 0, 0, 0, 0, 0, 0, 255))

    monkeypatch.setattr(os, "statvfs", statvfs)

    assert backups.back_up(database_url, file).size_bytes


def test_a_disk_with_no_free_block_is_full_and_a_missing_folder_is_an_error(tmp_path, monkeypatch):
    with pytest.raises(FileNotFoundError):
        disk_space.require_space(tmp_path / "missing")

    monkeypatch.setattr(os, "statvfs", lambda _: os.statvfs_result((4_096, 4_096, 9, 0, 0, 0, 0, 0, 0, 255)))
    with pytest.raises(OSError, match="0 MB free"):
        disk_space.require_space(tmp_path)


@pytest.mark.parametrize("has_pg_dump", [True, False])
def test_backup_stops_if_the_disk_fills_meanwhile_and_keeps_the_earlier_file(
    database_url, file, disk, monkeypatch, has_pg_dump
):
    add_history(database_url)
    monkeypatch.setenv("PATH", os.environ["PATH"] if has_pg_dump else "")
    monkeypatch.setattr(disk_space, "STEP_BYTES", 2**16)
    file.touch()
    disk.spare_bytes = itertools.chain([2**30], itertools.repeat(2**16 - 1))

    with pytest.raises(backups.Unwritable, match="MB free"):
        backups.back_up(database_url, file, replace=True, require_pg_dump=False)

    assert (file.read_bytes(), list(file.parent.glob(".*"))) == (b"", [])


@pytest.mark.timeout(60)
def test_pg_dump_is_killed_when_the_disk_fills(tmp_path, file, disk, monkeypatch):
    (program := tmp_path / "pg_dump").write_text("#!/bin/sh\nexec sleep 1000\n")
    program.chmod(0o700)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    disk.spare_bytes = iter([2**30, 2**30, 0])

    with pytest.raises(OSError, match="MB free"):
        pg_archives.dump(urls.database_url("postgresql://db.example/game"), ["players"], file)


@pytest.mark.timeout(60)
def test_sqlite_copy_is_one_snapshot_although_the_game_writes_between_its_steps(
    sqlite_url, file, monkeypatch
):
    add_history(sqlite_url)
    before, path, checks = contents(sqlite_url), sqlite_url.removeprefix("sqlite:///"), itertools.count()

    def write(*_):
        if number := next(checks):  # the first check precedes the snapshot
            with closing(sqlite3.connect(path)) as game, game:
                game.execute("UPDATE players SET first_name = ?", [str(number)])

    monkeypatch.setattr(disk_space, "STEP_BYTES", 2**16)
    monkeypatch.setattr(disk_space, "require_space", write)

    sqlite.copy(path, str(file))

    assert next(checks) > 3
    assert contents(f"sqlite:///{file}") == before
