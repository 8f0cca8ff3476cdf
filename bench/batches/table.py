"""The table in which the contenders store their events, and the check of its contents."""

from __future__ import annotations

import contextlib
import sqlite3
from collections import Counter
from typing import Any

import psycopg


def reset(url: str) -> None:
    """Create the table, without rows."""
    with contextlib.closing(_connect(url)) as db:
        if isinstance(db, sqlite3.Connection):
            db.execute("PRAGMA journal_mode = WAL")
        db.execute("DROP TABLE IF EXISTS events")
        db.execute("CREATE TABLE events (number integer, visitor integer, page text)")
        db.commit()


def count_wrong(url: str, events: int) -> int:
    """Return how many rows are missing or surplus, if each number below ``events`` should be there once."""
    with contextlib.closing(_connect(url)) as db:
        surplus = Counter(number for (number,) in db.execute("SELECT number FROM events"))
    surplus.subtract(range(events))
    return sum(map(abs, surplus.values()))


def _connect(url: str) -> Any:
    if url.startswith("sqlite:///"):
        return sqlite3.connect(url.removeprefix("sqlite:///"))
    return psycopg.connect(url)
