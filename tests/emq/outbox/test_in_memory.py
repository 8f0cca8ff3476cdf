"""In-memory SQLite has one connection, and a handle's query on it leaves the caller's transaction as it is."""

from __future__ import annotations

import contextlib

import pytest
import sqlalchemy as sa
from sqlalchemy.ext.asyncio import create_async_engine

import emq

pytestmark = pytest.mark.parametrize("empty_database_url", ["sqlite"], indirect=True)


def use(handle: emq.SyncTaskHandle, operation: str) -> None:
    with contextlib.suppress(TimeoutError, emq.Gone):
        handle.result(timeout=0.001) if operation == "result" else getattr(handle, operation)()


@pytest.mark.parametrize("pool", [sa.pool.SingletonThreadPool, sa.StaticPool])
@pytest.mark.parametrize("operation", ["status", "result", "cancel"])
@pytest.mark.parametrize("commits", [True, False])
def test_handle_neither_commits_nor_rolls_back(shop, pool, operation, commits):
    engine = shop.use_engine(sa.make_url("sqlite://"), poolclass=pool)
    shop.metadata.create_all(engine)
    with engine.connect() as connection:
        connection.execute(shop.orders.insert().values(id=1))
        use(shop.note.handle(emq.mint("JOB")), operation)
        use(shop.note.using(transaction=connection).enqueue("order"), operation)
        if commits:
            connection.commit()

    with engine.connect() as connection:
        counts = [len(connection.execute(table.select()).all()) for table in (shop.orders, shop.table)]
    assert counts == [commits, commits and operation != "cancel"]


@pytest.mark.parametrize("pool", [sa.pool.SingletonThreadPool, sa.StaticPool])
def test_cancel_outside_a_transaction_is_committed(shop, pool):
    engine = shop.use_engine(sa.make_url("sqlite://"), poolclass=pool)
    shop.metadata.create_all(engine)
    with engine.begin() as connection:
        handle = shop.note.using(transaction=connection).enqueue("order")

    handle.cancel()

    with engine.connect() as connection:
        assert not connection.connection.driver_connection.in_transaction
        assert connection.execute(shop.table.select()).all() == []


async def test_async_handle_leaves_the_transaction_open(shop):
    engine = create_async_engine("sqlite+aiosqlite://")
    shop.app.outbox = emq.sqlalchemy.Outbox(engine, shop.metadata)
    async with engine.begin() as connection:
        await connection.run_sync(shop.metadata.create_all)
    async with engine.begin() as connection:
        handle = await shop.note.using(transaction=connection).aenqueue("order")
        status = await handle.status()
    async with engine.connect() as connection:
        rows = (await connection.execute(shop.table.select())).all()
    await engine.dispose()

    assert (status, len(rows)) == ("pending", 1)
