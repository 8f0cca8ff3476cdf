"""The shop's task for procrastinate, and its worker."""

from __future__ import annotations

import procrastinate
import uvloop
from probe import count_job
from shop import DATABASE, psycopg_connection
from sqlalchemy.ext.asyncio import AsyncConnection

TABLE = "procrastinate_jobs"

app = procrastinate.App(connector=procrastinate.PsycopgConnector(conninfo=DATABASE))


@app.task(name="noop")
async def noop(payload: str) -> None:
    count_job()


async def install() -> None:
    await app.open_async()
    await app.schema_manager.apply_schema_async()


async def enqueue(connection: AsyncConnection, payload: str) -> None:
    await noop.configure(connection=await psycopg_connection(connection)).defer_async(payload=payload)


async def work() -> None:
    async with app.open_async():
        await app.run_worker_async(concurrency=100)


if __name__ == "__main__":
    uvloop.run(work())
