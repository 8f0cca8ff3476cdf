"""The driver that measures emq's relay without a worker. Its operations return counts as well as seconds."""

from __future__ import annotations

import asyncio
import re
import time
from pathlib import Path

import sqlalchemy as sa
from protocol import PAYLOAD, URL, serve
from shop import engine, metadata
from shop_emq import enqueue, outbox

import emq
from emq.outbox.relay import POLL_INTERVAL_S, OutboxRelay
from emq.outbox.rows import RESEND_AFTER_MS

_COPY_FIRST_ROW = sa.text(
    "INSERT INTO emq_outbox (job_id, queue, payload, options, size, created_ms, due_ms)"
    " SELECT unnest(CAST(:ids AS text[])), queue, payload, options, size, created_ms, due_ms"
    " FROM emq_outbox WHERE id = 1"
)
_CHUNK_ROWS = 1_000


async def fill(rows: int) -> float:
    """Write a backlog into a table whose statistics say that it is empty, as an outbox usually is."""
    async with engine.begin() as connection:
        await connection.run_sync(metadata.drop_all)
        await connection.run_sync(metadata.create_all)
        await connection.exec_driver_sql("ANALYZE emq_outbox")
        await enqueue(connection, PAYLOAD)
        for written in range(1, rows, _CHUNK_ROWS):
            ids = list(emq.mint_many("JOB", min(_CHUNK_ROWS, rows - written)))
            await connection.execute(_COPY_FIRST_ROW, {"ids": ids})
    return 0


async def relay(_: int) -> float:
    """Return the time that both sends and the deletion take."""
    async with emq.connect(URL) as conn:
        outbox_relay, started_at = OutboxRelay(outbox, conn, ["default"]), time.perf_counter()
        await outbox_relay.drain()
        first_s = time.perf_counter() - started_at
        async with engine.begin() as connection:
            await connection.execute(
                sa.update(outbox.table).values(due_ms=outbox.table.c.due_ms - RESEND_AFTER_MS)
            )
        started_at = time.perf_counter()
        await outbox_relay.drain()
        second_s = time.perf_counter() - started_at
    async with engine.connect() as connection:
        if await connection.scalar(sa.select(outbox.table.c.id).limit(1)):
            raise RuntimeError("the relay left rows in the outbox")
    return first_s + second_s


def peak_mib(_: int) -> float:
    (kib,) = re.findall(r"VmHWM:\s*(\d+)", Path("/proc/self/status").read_text())
    return int(kib) / 1_024


async def idle_queries(polls: int) -> float:
    """Return the queries per second of an idle relay, which is all that a worker asks of the database."""
    queried_at: list[float] = []
    sa.event.listen(
        engine.sync_engine, "before_cursor_execute", lambda *_: queried_at.append(time.monotonic())
    )
    async with emq.connect(URL) as conn, OutboxRelay(outbox, conn, ["idle"]).running():
        await asyncio.sleep((polls + 0.5) * POLL_INTERVAL_S)
    return (len(queried_at) - 1) / (queried_at[-1] - queried_at[0])


if __name__ == "__main__":
    serve(fill, relay, peak_mib, idle_queries)
