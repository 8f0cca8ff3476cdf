"""An ingestion service, whose batch task stores events in a table that rejects a negative amount.

A worker reads these variables:

    DATABASE_URL  the database, which must have the table already
    CALLS         a file, to which each call of the task appends the number of its events
    REJECT        if "dead", a rejected event raises `emq.Dead`; otherwise the database's error is left uncaught
    KILL_AFTER    if set, the worker is killed just after the commit that takes it beyond this many events
"""

from __future__ import annotations

import contextlib
import math
import os
import signal
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import timedelta

import sqlalchemy as sa

import emq

ATTEMPTS = 3

CREATE_TABLE = """
    CREATE TABLE events (
        id integer PRIMARY KEY, amount integer CHECK (amount >= 0), attempt integer, commits integer DEFAULT 1
    )
"""
_INSERT = sa.text("""
    INSERT INTO events (id, amount, attempt) VALUES (:id, :amount, :attempt)
    ON CONFLICT (id) DO UPDATE SET commits = events.commits + 1
""")


@dataclass
class Event:
    id: int
    amount: int


@dataclass
class State:
    engine: sa.Engine
    events_until_kill: float


@contextlib.asynccontextmanager
async def lifespan() -> AsyncIterator[State]:
    engine = sa.create_engine(os.environ["DATABASE_URL"])
    yield State(engine, float(os.getenv("KILL_AFTER", math.inf)))
    engine.dispose()


def record(jobs: list[emq.SyncJob], events: list[Event]) -> None:
    state = jobs[0].state
    with open(os.environ["CALLS"], "a") as calls:
        print(len(events), file=calls)
    rows = [vars(event) | {"attempt": job.attempt} for job, event in zip(jobs, events, strict=True)]
    try:
        with state.engine.begin() as database:
            database.execute(_INSERT, rows)
    except sa.exc.IntegrityError as error:
        if os.environ["REJECT"] == "dead":
            raise emq.Dead("the amount is negative") from error
        raise
    state.events_until_kill -= len(events)
    if state.events_until_kill < 0:
        os.kill(os.getpid(), signal.SIGKILL)


def create_app(url: str | None = None) -> emq.App:
    app = emq.App(url, lifespan=lifespan)
    app.batch(attempts=ATTEMPTS, backoff=timedelta(milliseconds=50))(record)
    return app


app = create_app()
