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
async def file(sqlite_url):
    """A store on a SQLite file."""
    store = open_store(sqlite_url)
    yield store
    await store.aclose()


def _where(tx):
    """Return whether the transaction runs on the event loop's thread."""
    assert tx.execute(text("SELECT 7")).scalar_one() == 7
    return threading.current_thread() is threading.main_thread()


async def test_only_what_looks_at_many_rows_leaves_the_loops_thread(file):
    assert [await run(_where, long=long) for run in (file.transact, file.read) for long in (False, True)] == [
        True,
        False,
    ] * 2


async def test_only_what_looks_at_many_rows_has_a_file_to_sort_them_in(file):
    def place(tx):
        return {0: "default", 1: "file", 2: "memory"}[tx.execute(text("PRAGMA temp_store")).scalar_one()]

    assert [await file.transact(place, long=long) for long in (False, True, False)] == [
        "memory",
        "file",
        "memory",
    ]


async def test_whoever_is_cancelled_has_a_long_look_broken_off(file):
    endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n"
    looking = threading.Event()

    def look(tx):
        looking.set()
        tx.execute(text(endless))

    asked = asyncio.create_task(file.transact(look, long=True))
    await asyncio.to_thread(looking.wait)

    asked.cancel()
    with pytest.raises(asyncio.CancelledError):
        await asked

    # The write lock has been released too.
    assert await file.transact(_where)


async def test_whoever_waits_for_a_locked_file_has_it_moments_after_it_is_free(file, sqlite_url, monkeypatch):
    # Another connection holds the write lock. SQLite's own busy handler would back off to 100 ms between attempts.
    await file.transact(_where)
    other = sqlite3.connect(sqlite_url.partition(":///")[2], isolation_level=None)
    other.execute("BEGIN IMMEDIATE")
    pauses = []
    pause = asyncio.sleep

    async def paused(seconds: float) -> None:
        pauses.append(seconds)
        await pause(seconds)

    monkeypatch.setattr(sqlite.asyncio, "sleep", paused)

    waiting = asyncio.create_task(file.transact(_where))
    while len(pauses) < 50:
        await pause(0.001)
    other.execute("COMMIT")
    other.close()

    assert await waiting
    assert max(pauses) < 0.01
