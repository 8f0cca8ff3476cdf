"""On macOS, only F_FULLFSYNC makes the drive write its cache. These tests imitate that call on any system."""

from __future__ import annotations

import errno
import fcntl
import os
from contextlib import aclosing

import pytest
from sqlalchemy import text

from codemojex import durability
from codemojex.store import backups, wal
from codemojex.store.engine import StoreDown, open_store

F_FULLFSYNC = 51


class Drive:
    """Records the inode of each file that gets a full sync, or fails with ``error``."""

    def __init__(self) -> None:
        self.flushed_inodes: list[int] = []
        self.error: int | None = None

    def flush(self, descriptor: int) -> None:
        if self.error:
            raise OSError(self.error, os.strerror(self.error))
        self.flushed_inodes.append(os.fstat(descriptor).st_ino)


@pytest.fixture
def drive(monkeypatch):
    drive, real_fcntl = Drive(), fcntl.fcntl
    monkeypatch.setattr(fcntl, "F_FULLFSYNC", F_FULLFSYNC, raising=False)
    monkeypatch.setattr(
        fcntl,
        "fcntl",
        lambda fd, call, *more: drive.flush(fd) if call == F_FULLFSYNC else real_fcntl(fd, call, *more),
    )
    return drive


def create_table(tx):
    tx.execute(text("CREATE TABLE scratch (note TEXT)"))


async def test_a_durable_commit_flushes_the_drive(drive, sqlite_url):
    async with aclosing(open_store(sqlite_url)) as store:
        await store.transact(create_table)

        assert drive.flushed_inodes == [os.stat(f"{store.file}-wal").st_ino]


async def test_a_failed_flush_fails_the_commit(drive, sqlite_url):
    drive.error = errno.EIO
    async with aclosing(open_store(sqlite_url)) as store:
        with pytest.raises(StoreDown):
            await store.transact(create_table)


def test_a_file_system_without_the_call_gets_a_plain_sync(drive, tmp_path, monkeypatch):
    drive.error, synced = errno.ENOTSUP, []
    monkeypatch.setattr(os, "fsync", synced.append)

    with (tmp_path / "file").open("w") as file:
        durability.sync(file.fileno())
        assert synced == [file.fileno()]


async def test_sqlite_flushes_the_drive_at_a_checkpoint(sqlite_url):
    """Otherwise the log could be overwritten while its pages are still in the drive's cache."""
    async with aclosing(open_store(sqlite_url)) as store:
        assert await store.read(lambda tx: tx.scalar(text("PRAGMA fullfsync"))) == 1
        with wal.WriteAheadLog(store.file, None)._connect() as connection:
            assert connection.execute("PRAGMA fullfsync").fetchall() == [(1,)]


def test_a_backup_and_its_name_are_flushed(drive, sqlite_url, tmp_path):
    backups.back_up(sqlite_url, file := tmp_path / "game.backup")

    assert {file.stat().st_ino, tmp_path.stat().st_ino} <= set(drive.flushed_inodes)
