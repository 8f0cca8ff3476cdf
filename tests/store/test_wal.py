"""SQLite's write-ahead log: durable commits reach the disk, and the log stays small."""

from __future__ import annotations

import asyncio
import errno
import os
import sqlite3
import threading
from contextlib import closing
from pathlib import Path

import pytest
from sqlalchemy import text
from sqlalchemy.util import greenlet_spawn

from codemojex.store import wal
from codemojex.store.engine import StoreDown, open_store
from codemojex.store.sqlite import WAL_SIZE_LIMIT_BYTES
from tests.support.commits import out_of_files

ROW_BYTES = 256 * 1024


@pytest.fixture
async def store(sqlite_url):
    opened = open_store(sqlite_url)
    await opened.transact(lambda tx: tx.execute(text("CREATE TABLE blobs (data BLOB)")))
    yield opened
    await opened.aclose()


@pytest.fixture
def log(store):
    return Path(f"{store.file}-wal")


@pytest.fixture
def other(store):
    """A connection that does not belong to the store."""
    with closing(
        sqlite3.connect(store.file, timeout=0, isolation_level=None, check_same_thread=False)
    ) as connection:
        yield connection


def add_row(tx):
    tx.execute(text("INSERT INTO blobs VALUES (zeroblob(:size))"), {"size": ROW_BYTES})


def count(connection):
    return connection.execute("SELECT count(*) FROM blobs").fetchone()[0]


async def write(store, log, size):
    """Write ``size`` bytes and return the largest size that the log had."""
    sizes = []
    for _ in range(size // ROW_BYTES):
        await store.transact(add_row, durable=False)
        sizes.append(log.stat().st_size)
    return max(sizes)


async def test_only_durable_transactions_sync_the_wal_and_only_after_they_commit(
    store, log, other, monkeypatch
):
    synced = []
    monkeypatch.setattr(wal, "_fsync", lambda file: synced.append((os.fstat(file).st_ino, count(other))))

    await store.transact(add_row, durable=False)
    await store.read(lambda tx: None)
    await store.transact(add_row)

    assert synced == [(log.stat().st_ino, 2)]


async def test_a_durable_transaction_that_writes_nothing_still_syncs(store, monkeypatch):
    """A redelivered update may find rows that a killed process committed but never synced."""
    synced = []
    monkeypatch.setattr(wal, "_fsync", synced.append)

    await store.transact(lambda tx: None)

    assert len(synced) == 1


async def test_read_with_durable_flag_syncs_the_log_after_the_query(store, monkeypatch):
    """It may have seen a commit whose writer is still waiting for the disk."""
    steps = []
    monkeypatch.setattr(wal, "_fsync", lambda _: steps.append("sync"))

    await store.read(lambda tx: steps.append("read"), durable=True)

    assert steps == ["read", "sync"]


async def test_a_slow_sync_delays_only_its_own_transaction(store, monkeypatch):
    syncing, finish = threading.Event(), threading.Event()
    monkeypatch.setattr(wal, "_fsync", lambda _: (syncing.set(), finish.wait(30)))
    durable = asyncio.create_task(store.transact(add_row))
    assert await asyncio.to_thread(syncing.wait, 30)

    await store.transact(add_row, durable=False)

    assert not durable.done()
    finish.set()
    await durable


async def test_after_a_failed_sync_nothing_is_confirmed_until_the_store_is_reopened(store, monkeypatch):
    def fail(_):
        raise OSError(errno.EIO, "Input/output error")

    with monkeypatch.context() as broken_disk:
        broken_disk.setattr(wal, "_fsync", fail)
        with pytest.raises(StoreDown, match="Input/output error"):
            await store.transact(add_row)

    ran = []
    with pytest.raises(StoreDown, match="Input/output error"):
        await store.transact(ran.append)
    assert ran == []

    await store.aclose()
    await store.transact(add_row)


@pytest.mark.slow
async def test_wal_stays_bounded_while_two_stores_write_continuously(store, log, other, sqlite_url):
    second = open_store(sqlite_url)
    try:
        peaks = await asyncio.gather(
            *(write(each, log, WAL_SIZE_LIMIT_BYTES) for each in [store, second] * 2)
        )
    finally:
        await second.aclose()

    assert max(peaks) < 2 * WAL_SIZE_LIMIT_BYTES
    assert count(other) == 4 * WAL_SIZE_LIMIT_BYTES // ROW_BYTES
    assert other.execute("PRAGMA integrity_check").fetchall() == [("ok",)]


@pytest.mark.slow
async def test_long_reader_does_not_block_writers_and_the_wal_shrinks_afterwards(store, log, other):
    other.execute("BEGIN")
    assert count(other) == 0
    assert await write(store, log, 2 * WAL_SIZE_LIMIT_BYTES) > 2 * WAL_SIZE_LIMIT_BYTES
    assert count(other) == 0
    other.execute("COMMIT")

    await write(store, log, WAL_SIZE_LIMIT_BYTES // 2)

    assert log.stat().st_size <= WAL_SIZE_LIMIT_BYTES


@pytest.mark.slow
async def test_no_connection_can_write_during_a_checkpoint(store, log, other, monkeypatch):
    """A commit that races with a checkpoint can corrupt the database before SQLite 3.51.3."""
    outcomes = []
    connect = sqlite3.connect

    def try_writing(statement):
        if "wal_checkpoint" in statement:
            try:
                other.execute("INSERT INTO blobs VALUES (1)")
                outcomes.append("written")
            except sqlite3.OperationalError as error:
                outcomes.append(error.sqlite_errorname)

    def traced(*args, **kwargs):
        connection = connect(*args, **kwargs)
        connection.set_trace_callback(try_writing)
        return connection

    monkeypatch.setattr(sqlite3, "connect", traced)
    await write(store, log, WAL_SIZE_LIMIT_BYTES)

    assert set(outcomes) == {"SQLITE_BUSY"}
    assert await store.read(lambda tx: tx.scalar(text("PRAGMA wal_autocheckpoint"))) == 0


async def test_wal_of_a_symlinked_database_is_synced_and_watched(store, log, tmp_path, monkeypatch):
    link = tmp_path / "link.sqlite3"
    link.symlink_to(store.file)
    linked = open_store(f"sqlite:///{link}")
    synced = []
    monkeypatch.setattr(wal, "_fsync", lambda file: synced.append(os.fstat(file).st_ino))

    await linked.transact(add_row)
    assert synced == [log.stat().st_ino]

    log.unlink()
    with pytest.raises(StoreDown):
        await linked.transact(add_row)
    await linked.aclose()


async def test_a_durable_commit_needs_no_new_file_descriptor(store, log, monkeypatch):
    synced = []
    monkeypatch.setattr(wal, "_fsync", lambda file: synced.append(os.fstat(file).st_ino))

    with out_of_files():
        await asyncio.gather(*(store.transact(add_row) for _ in range(8)))

    assert synced == [log.stat().st_ino] * 8


async def test_new_wal_file_is_synced_after_sqlite_replaces_the_old_one(store, log, monkeypatch):
    synced = []
    monkeypatch.setattr(wal, "_fsync", lambda file: synced.append(os.fstat(file)))
    await greenlet_spawn(store._engine.dispose)  # the last connection deletes the log when it closes
    assert not log.exists()

    await store.transact(add_row)

    assert [(file.st_ino, file.st_nlink) for file in synced] == [(log.stat().st_ino, 1)]


async def test_closing_the_store_closes_the_wal_file_but_not_during_a_sync(store, monkeypatch):
    files, syncing, finish = [], threading.Event(), threading.Event()
    monkeypatch.setattr(wal, "_fsync", lambda file: (files.append(file), syncing.set(), finish.wait(30)))
    durable = asyncio.create_task(store.transact(add_row))
    assert await asyncio.to_thread(syncing.wait, 30)
    threads = store._log._threads

    await store.aclose()
    os.fstat(files[0])
    finish.set()
    await durable
    threads.shutdown()

    with pytest.raises(OSError, match="Bad file descriptor"):
        os.fstat(files[0])
