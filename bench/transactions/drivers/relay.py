"""The driver that measures emq's relay without a worker. Its operations return counts as well as seconds."""

from __future__ import annotations

import asyncio
import contextlib
import re
import time
from collections.abc import AsyncIterator
from pathlib import Path

import sqlalchemy as sa
from protocol import PAYLOAD, URL, serve
from shop import engine, metadata
from shop_emq import enqueue, outbox

import emq
from emq.outbox.relay import PATROL_INTERVAL_S, POLL_INTERVAL_S, OutboxRelay
from emq.outbox.store import store_of
from emq.outbox.watcher import ENDS_INTERVAL_S

_COPY_FIRST_ROW = sa.text(
    "INSERT INTO emq_outbox (job_id, queue, payload, options, size, created_ms, due_ms)"
    " SELECT unnest(CAST(:ids AS text[])), queue, payload, options, size, created_ms, due_ms"
    " FROM emq_outbox WHERE id = 1"
)
_CHUNK_ROWS = 1_000
_MAKE_OLD_AND_DUE = "UPDATE emq_outbox SET sent_ms = sent_ms - 86400000, due_ms = 1"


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


@contextlib.asynccontextmanager
async def _relay() -> AsyncIterator[OutboxRelay]:
    """Yield a relay that has connected, and acts only when it is called."""
    async with emq.connect(URL) as conn:
        relay = OutboxRelay(store_of(outbox), conn, ["default"])
        await relay.metrics()
        yield relay
        await relay._stop()


async def _execute(sql: str) -> float:
    async with engine.begin() as connection:
        result = await connection.exec_driver_sql(sql)
        return float(result.scalar_one()) if result.returns_rows else 0


async def send_us(rows: int) -> float:
    """Return the time per row to send it, write its receipt and record that."""
    async with _relay() as relay:
        started_at = time.perf_counter()
        await relay.drain()
        return 1e6 * (time.perf_counter() - started_at) / rows


async def standing_percent(_: int) -> float:
    """Return the share of an hour that a waiting backlog takes. It includes the time in both servers."""
    await _execute(_MAKE_OLD_AND_DUE)
    async with _relay() as relay:
        started_at = time.perf_counter()
        while await relay._send():
            pass
        await relay._watcher.sweep()
        hourly_s, started_at = time.perf_counter() - started_at, time.perf_counter()
        for _ in range(round(ENDS_INTERVAL_S / PATROL_INTERVAL_S)):
            await relay._patrol()
        return 100 * (hourly_s / 3_600 + (time.perf_counter() - started_at) / ENDS_INTERVAL_S)


async def wal_mib(_: int) -> float:
    """Return the log that PostgreSQL writes for one of the hourly checks."""
    position = "SELECT pg_current_wal_insert_lsn() - '0/0'"
    await _execute(_MAKE_OLD_AND_DUE)
    before = await _execute(position)
    async with _relay() as relay:
        await relay.drain()
    return (await _execute(position) - before) / 2**20


async def restore_s(rows: int) -> float:
    """Return the time from a loss, just after a patrol, until the queue has every job again."""
    async with _relay() as relay, relay.running(), asyncio.timeout(300):
        await asyncio.sleep(0.5)
        await relay.conn.command("FLUSHALL", "SYNC")
        started_at = time.perf_counter()
        while await relay.conn.queue("default").pending_size() < rows:  # noqa: ASYNC110
            await asyncio.sleep(0.05)
        return time.perf_counter() - started_at


def peak_mib(_: int) -> float:
    (kib,) = re.findall(r"VmHWM:\s*(\d+)", Path("/proc/self/status").read_text())
    return int(kib) / 1_024


async def idle_queries(polls: int) -> float:
    """Return the transactions per second of an idle relay, which is all that a worker asks of the database."""
    transactions: list[object] = []
    async with _relay() as relay, relay.running():
        await asyncio.sleep(POLL_INTERVAL_S / 2)
        sa.event.listen(engine.sync_engine, "begin", transactions.append)
        await asyncio.sleep(polls * POLL_INTERVAL_S)
        return len(transactions) / (polls * POLL_INTERVAL_S)


if __name__ == "__main__":
    serve(fill, send_us, standing_percent, wal_mib, restore_s, peak_mib, idle_queries)
