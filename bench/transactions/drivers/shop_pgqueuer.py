"""The shop's task for PgQueuer, and its worker."""

from __future__ import annotations

from functools import cache

import asyncpg
import uvloop
from pgqueuer import AsyncpgDriver, Job, PsycopgDriver, Queries, QueueManager
from probe import count_job
from psycopg import AsyncConnection as PsycopgConnection
from shop import DATABASE, engine, psycopg_connection
from sqlalchemy.ext.asyncio import AsyncConnection

TABLE = "pgqueuer"


@cache
def _queries(connection: PsycopgConnection) -> Queries:
    return Queries(PsycopgDriver(connection))


async def install() -> None:
    # The driver can be created only in autocommit mode, but then joins any transaction. The pool has one connection.
    async with engine.execution_options(isolation_level="AUTOCOMMIT").connect() as connection:
        _queries(await psycopg_connection(connection))
    await Queries(AsyncpgDriver(installer := await asyncpg.connect(DATABASE))).install()
    await installer.close()


async def enqueue(connection: AsyncConnection, payload: str) -> None:
    await _queries(await psycopg_connection(connection)).enqueue("noop", payload.encode())


async def work() -> None:
    manager = QueueManager(Queries(AsyncpgDriver(await asyncpg.connect(DATABASE))))

    @manager.entrypoint("noop")
    async def noop(job: Job) -> None:
        count_job()

    await manager.run(batch_size=100)


if __name__ == "__main__":
    uvloop.run(work())
