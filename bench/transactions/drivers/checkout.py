"""The driver that commits orders with their jobs. `BENCH_APP` names the module that defines `install` and `enqueue`."""

from __future__ import annotations

import asyncio
import importlib
import os
import random
import statistics
import time
from pathlib import Path

import sqlalchemy as sa
from probe import STARTS
from protocol import PAYLOAD, serve
from shop import engine, metadata, orders

PICKUP_TIMEOUT_S = 10

app = importlib.import_module(os.environ["BENCH_APP"])

_INSERT_ORDER = sa.insert(orders)


async def install(_: int) -> float:
    """Create the tables, and check that a job is part of its order's transaction."""
    async with engine.begin() as connection:
        await connection.run_sync(metadata.create_all)
    await app.install()
    async with engine.connect() as connection:
        await connection.execute(_INSERT_ORDER, {"note": PAYLOAD})
        await app.enqueue(connection, PAYLOAD)
        await connection.rollback()
        if await connection.scalar(sa.select(sa.func.count()).select_from(sa.table(app.TABLE))):
            raise RuntimeError("a job survived the rollback of its transaction")
    return 0


async def commit(jobs: int) -> float:
    """Delete the previous run's rows, and return the time that these transactions take."""
    async with engine.begin() as connection:
        await connection.exec_driver_sql(f"TRUNCATE orders, {app.TABLE} CASCADE")
    started_at = time.perf_counter()
    for _ in range(jobs):
        await _place_order()
    return time.perf_counter() - started_at


async def pickup(jobs: int) -> float:
    """Return the median time from calling `commit` until an idle worker starts the task."""
    starts, latencies = Path(STARTS), []
    for _ in range(jobs):
        starts.write_text("")  # noqa: ASYNC240
        committed_at, started_at = await _place_order(), ""
        while not started_at:
            if time.monotonic() - committed_at > PICKUP_TIMEOUT_S:
                raise TimeoutError(f"the idle worker did not start a job in {PICKUP_TIMEOUT_S} s")
            # The random pause leaves the CPU to the worker, and avoids falling into step with one that polls.
            await asyncio.sleep(random.uniform(0.04, 0.12))
            started_at = starts.read_text()  # noqa: ASYNC240
        latencies.append(float(started_at) - committed_at)
    return statistics.median(latencies)


async def _place_order() -> float:
    """Commit an order and its job, and return the time at which the commit began."""
    async with engine.begin() as connection:
        await connection.execute(_INSERT_ORDER, {"note": PAYLOAD})
        await app.enqueue(connection, PAYLOAD)
        return time.monotonic()


if __name__ == "__main__":
    serve(install, commit, pickup)
