"""The shop's task for emq."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import AsyncIterator
from pathlib import Path

import sqlalchemy as sa
from probe import count_job
from shop import engine, metadata
from sqlalchemy.ext.asyncio import AsyncConnection

import emq
from emq.outbox import relay
from emq.outbox.receipts import Receipts
from emq.outbox.rows import Row

TABLE = "emq_outbox"

outbox = emq.sqlalchemy.Outbox(engine, metadata)

# A drain is timed until its last rows are deleted, so the relay must not idle for a second before it deletes them.
relay.SETTLED_DELAY_S = 0.02


@contextlib.asynccontextmanager
async def _timing_the_relay() -> AsyncIterator[None]:
    """Write down the time from the worker's first query to its latest deletion of receipts."""
    forget, times = Receipts.forget, []

    async def timed_forget(receipts: Receipts, rows: list[Row]) -> None:
        await forget(receipts, rows)
        if rows:
            Path(f"{os.environ['BENCH_STARTS']}.relay").write_text(str(time.monotonic() - times[0]))  # noqa: ASYNC240

    sa.event.listen(engine.sync_engine, "begin", lambda _: times.append(time.monotonic()), once=True)
    Receipts.forget = timed_forget
    yield


app = emq.App(outbox=outbox, lifespan=_timing_the_relay)


@app.task
async def noop(payload: str) -> None:
    count_job()


async def install() -> None:
    """Do nothing, because the outbox's table is in the shop's metadata."""


async def enqueue(connection: AsyncConnection, payload: str) -> None:
    await noop.using(transaction=connection).aenqueue(payload)
