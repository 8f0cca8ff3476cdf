"""Fifty clients poll a FastAPI route whose request holds one of the default pool's fifteen connections."""

from __future__ import annotations

import asyncio
from collections import Counter
from typing import Any

import httpx
import pytest
import sqlalchemy as sa
from fastapi import Depends, FastAPI
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import AsyncSession

import emq
from tests.emq.outbox.shops import Connections
from tests.support.servers import in_matrix

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.parametrize("empty_database_url", [in_matrix("postgres")], indirect=True),
]

CLIENTS, ROUNDS, POOL = 50, 4, 15


def blocking_site(shop, engine) -> FastAPI:
    def log_in():
        with orm.Session(engine) as session:
            session.execute(shop.orders.select())
            yield

    web = FastAPI(dependencies=[Depends(log_in)])

    @web.get("/{job_id}")
    def show(job_id: str) -> Any:
        return shop.note.handle(job_id).status()

    return web


def async_site(shop, engine) -> FastAPI:
    async def log_in():
        async with AsyncSession(engine) as session:
            await session.execute(shop.orders.select())
            yield

    web = FastAPI(dependencies=[Depends(log_in)])

    @web.get("/{job_id}")
    async def show(job_id: str) -> Any:
        return await shop.note.async_handle(job_id).status()

    return web


@pytest.mark.parametrize(("store", "site"), [("sqlalchemy", blocking_site), ("async", async_site)])
async def test_no_request_fails_and_the_process_opens_one_more_connection(shop, conn, site):
    finished = shop.commit("finished").id
    await shop.work(conn)
    ids = [finished, shop.commit("unsent").id, emq.mint("JOB")]
    engine = shop.use_engine(shop.url)
    sync_engine: sa.Engine = getattr(engine, "sync_engine", engine)
    connections = Connections(sync_engine)

    async def poll(client: httpx.AsyncClient) -> list[str]:
        return [(await client.get(f"/{id}")).json() for id in ids * ROUNDS]

    transport = httpx.ASGITransport(site(shop, engine))
    async with httpx.AsyncClient(transport=transport, base_url="http://test") as client:
        answers = await asyncio.gather(*(poll(client) for _ in range(CLIENTS)))
    if engine is not sync_engine:
        await engine.dispose()
    sync_engine.dispose()

    statuses = Counter(status for each in answers for status in each)
    assert statuses == dict.fromkeys(["completed", "pending", "absent"], CLIENTS * ROUNDS)
    assert (connections.peak <= POOL + 1, connections.open) == (True, 0)
