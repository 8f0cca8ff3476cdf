"""The shop's task for emq."""

from __future__ import annotations

from probe import count_job
from shop import engine, metadata
from sqlalchemy.ext.asyncio import AsyncConnection

import emq

TABLE = "emq_outbox"

outbox = emq.sqlalchemy.Outbox(engine, metadata)
app = emq.App(outbox=outbox)


@app.task
async def noop(payload: str) -> None:
    count_job()


async def install() -> None:
    """Do nothing, because the outbox's table is in the shop's metadata."""


async def enqueue(connection: AsyncConnection, payload: str) -> None:
    await noop.using(transaction=connection).aenqueue(payload)
