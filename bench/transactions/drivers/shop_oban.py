"""The shop's task for Oban, and its worker."""

from __future__ import annotations

import asyncio

import uvloop
from oban import Job, Oban, schema, worker
from probe import count_job
from shop import DATABASE, psycopg_connection
from sqlalchemy.ext.asyncio import AsyncConnection

TABLE = "oban_jobs"


@worker()
class Noop:
    async def process(self, job: Job) -> None:
        count_job()


async def install() -> None:
    pool = await Oban.create_pool(DATABASE)
    await schema.install(pool)
    Oban(pool=pool)  # registers itself as the instance that `Noop.enqueue` uses


async def enqueue(connection: AsyncConnection, payload: str) -> None:
    await Noop.enqueue({"payload": payload}, conn=await psycopg_connection(connection))


async def work() -> None:
    async with Oban(pool=await Oban.create_pool(DATABASE), queues={"default": 500}):
        await asyncio.Event().wait()


if __name__ == "__main__":
    uvloop.run(work())
