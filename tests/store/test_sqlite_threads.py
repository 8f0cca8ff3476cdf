"""On SQLite, only long transactions run in a thread, and waiting for the lock does not block the event loop."""

from __future__ import annotations

import asyncio
import sqlite3
import threading

import pytest
from sqlalchemy import text

from codemojex.store import sqlite
from codemojex.store.engine import open_store


@pytest.fixture
async def sqlite_store(sqlite_url):
    """A store on a SQLite file."""
    store = open_store(sqlite_url)
    yield store
    await store.aclose()


def _is_on_loop_thread(tx):
    """Return whether the transaction runs on the event loop's thread."""
    assert tx.execute(text("SELECT 7")).scalar_one() == 7
    return threading.current_thread() is threading.main_thread()


async def test_only_long_transactions_run_in_a_thread(sqlite_store):
    assert [
        await run(_is_on_loop_thread, long=long)
        for run in (sqlite_store.transact, sqlite_store.read)
        for long in (False, True)
    ] == [
        True,
        False,
    ] * 2


async def test_only_long_transactions_use_temporary_files(sqlite_store):
    def temp_store(tx):
        return {0: "default", 1: "file", 2: "memory"}[tx.execute(text("PRAGMA temp_store")).scalar_one()]

    assert [await sqlite_store.transact(temp_store, long=long) for long in (False, True, False)] == [
        "memory",
        "file",
        "memory",
    ]


async def test_cancellation_interrupts_a_long_transaction(sqlite_store):
    endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n"
    started = threading.Event()

    def query_forever(tx):
        started.set()
        tx.execute(text(endless))

    task = asyncio.create_task(sqlite_store.transact(query_forever, long=True))
    await asyncio.to_thread(started.wait)

    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task

    # The write lock has been released too.
    assert await sqlite_store.transact(_is_on_loop_thread)


async def test_writer_polls_a_locked_file_at_short_intervals(sqlite_store, sqlite_url, monkeypatch):
    # Another connection holds the write lock. SQLite's own busy handler would back off to 100 ms between attempts.
    await sqlite_store.transact(_is_on_loop_thread)
    other = sqlite3.connect(sqlite_url.partition(":///")[2], isolation_level=None)
    other.execute("BEGIN IMMEDIATE")
    pauses = []
    pause = asyncio.sleep

    async def paused(seconds: float) -> None:
        pauses.append(seconds)
        await pause(seconds)

    monkeypatch.setattr(sqlite.asyncio, "sleep", paused)

    waiting = asyncio.create_task(sqlite_store.transact(_is_on_loop_thread))
    while len(pauses) < 50:
        await pause(0.001)
    other.execute("COMMIT")
    other.close()

    assert await waiting
    assert max(pauses) < 0.01
