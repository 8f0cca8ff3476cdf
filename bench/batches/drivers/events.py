"""What every contender shares: the events, the function that stores them, and the log of its progress."""

from __future__ import annotations

import functools
import os
import sqlite3
import time
from typing import Any

BATCH_SIZE = int(os.environ["BENCH_BATCH_SIZE"])


def new_event(number: int) -> dict[str, Any]:
    return {"number": number, "visitor": number % 1_000, "page": f"/articles/{number % 97}"}


def store(events: list[dict[str, Any]]) -> None:
    """Insert events in one durable transaction. The table has no key, so an event that is stored twice shows."""
    rows, db = [(event["number"], event["visitor"], event["page"]) for event in events], _connect()
    if isinstance(db, sqlite3.Connection):
        db.executemany("INSERT INTO events VALUES (?, ?, ?)", rows)
    else:
        with db.cursor().copy("COPY events FROM STDIN") as copy:
            for row in rows:
                copy.write_row(row)
    db.commit()
    log_progress(len(rows))


def log_progress(count: int) -> None:
    """Note that this many more events are done, with the time and this process's CPU time."""
    with open(os.environ["BENCH_PROGRESS"], "a") as progress:
        progress.write(f"{count} {time.monotonic()} {time.process_time()}\n")


@functools.cache
def _connect() -> Any:
    """Return the worker's one connection. A worker runs one batch at a time, but not always in the same thread."""
    url = os.environ["BENCH_DATABASE"]
    if url.startswith("sqlite:///"):
        return sqlite3.connect(url.removeprefix("sqlite:///"), check_same_thread=False)
    import psycopg

    return psycopg.connect(url)
