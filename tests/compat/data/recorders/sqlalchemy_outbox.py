"""An application with every kind of row in its SQLAlchemy outbox.

Usage: REDIS_URL=... DATABASE_URL=... python -m recorders.sqlalchemy_outbox record|resume

The tests run ``resume`` with the current version. It prints the calls that a worker makes, in their order.
"""

from __future__ import annotations

import asyncio
import json
import os
import sys
from datetime import UTC, datetime, timedelta

import redis
from sqlalchemy import MetaData, create_engine

import emq

from .kept_rows import finish_one_job_and_lose_the_next

engine, metadata = create_engine(os.environ["DATABASE_URL"]), MetaData()
app = emq.App(outbox=emq.sqlalchemy.Outbox(engine, metadata))
calls: list[tuple[str, object]] = []

OPTIONS = {
    "due": {"delay": timedelta(seconds=30)},
    "tomorrow": {"delay": timedelta(days=1)},
    "past": {"at": datetime(2020, 1, 1, tzinfo=UTC)},
    "future": {"at": datetime(2100, 1, 1, tzinfo=UTC)},
    "throttled": {"key": "throttled", "ttl": timedelta(days=1)},
    "duplicate": {"key": "throttled"},
    "debounced": {"key": "debounced", "debounce": timedelta(days=1)},
    "in a lane": {"lane": emq.group("CUS", 7)},
}


@app.task
def note(job: emq.SyncJob, label: str, text: str | None = None) -> str:
    calls.append((label, text or job.group))
    return label


@app.task(priority=5)
def hurry() -> None:
    calls.append(("urgent", None))


@app.task
def gather(job: emq.SyncJob) -> None:
    calls.append(("parent", sorted(job.results(note))))


async def work(queue: str = "default") -> None:
    async with emq.connect(os.environ["REDIS_URL"]) as conn:
        options = emq.WorkerOptions(concurrency=1)
        await emq.Worker(conn.queue(queue), emq.tasks(app), options=options).run(until_empty=True)


def commit(label: str, text: str | None = None, **options: object) -> None:
    with engine.begin() as tx:
        note.using(transaction=tx, **options).enqueue(label, text)


def record() -> None:
    metadata.create_all(engine)
    commit("completed")
    asyncio.run(work())

    for label in ("finished", "lost", "sent"):
        commit(label)
    for label in ("replaced", "follower"):
        commit(label, key="folded", debounce=timedelta(minutes=1))
    asyncio.run(work("other"))  # it sends the rows, but does not run their jobs

    commit("refused")
    with redis.Redis.from_url(os.environ["REDIS_URL"]) as server:
        server.execute_command("ACL", "SETUSER", "default", "resetkeys", "~emq:{other}:*", "~{emq}:*")
        asyncio.run(work("other"))
        server.execute_command("ACL", "SETUSER", "default", "allkeys")
    asyncio.run(finish_one_job_and_lose_the_next())

    commit("large", "Вера" * 5_000)
    for label, options in OPTIONS.items():
        commit(label, **options)
    with engine.begin() as tx:
        hurry.using(transaction=tx).enqueue()
        child = note.prepare("child").after(note.prepare("grandchild"))
        gather.using(transaction=tx).prepare().after(child, note.prepare("sibling")).enqueue()


def resume() -> None:
    for queue in ("other", "default", "default"):  # the last worker checks the rows that remain
        asyncio.run(work(queue))
    print(json.dumps(calls))


if __name__ == "__main__":
    {"record": record, "resume": resume}[sys.argv[1]]()
