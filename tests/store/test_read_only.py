"""Connections to a server that has become read-only are replaced. `tests/faults` does this with a real standby."""

from __future__ import annotations

import asyncio
from contextlib import aclosing

import pytest
from sqlalchemy import make_url, text

from codemojex.store import postgres
from codemojex.store.engine import DEFAULT_POOL_SIZE, StoreDown, is_disconnect, open_store
from tests.store.backups.support import execute
from tests.support.proxy import FaultProxy

pytestmark = pytest.mark.matrix


def set_read_only(url, value):
    """Change the default of new sessions, as moving an address does."""
    change = f"ALTER DATABASE {make_url(url).database} SET default_transaction_read_only = {value}"
    execute(url, f"SET TRANSACTION READ WRITE; {change}")


def write(tx):
    tx.execute(text("DELETE FROM players"))


async def on_every_connection(run, work):
    return await asyncio.gather(*(run(work) for _ in range(DEFAULT_POOL_SIZE)))


async def test_one_refused_write_replaces_the_whole_pool(own_postgres_url, monkeypatch):
    monkeypatch.setattr(postgres, "MIN_CONNECTION_AGE_S", 0)
    set_read_only(own_postgres_url, "on")
    async with aclosing(open_store(own_postgres_url)) as store:
        await on_every_connection(store.read, lambda tx: None)
        set_read_only(own_postgres_url, "off")

        with pytest.raises(StoreDown, match="read-only") as raised:
            await store.transact(write)

        assert not is_disconnect(raised.value)  # the intake would suspect its updates
        await on_every_connection(store.transact, write)


async def test_server_that_stays_read_only_is_not_flooded_with_connections(own_postgres_url, monkeypatch):
    monkeypatch.setattr(postgres, "MIN_CONNECTION_AGE_S", 3_600)
    set_read_only(own_postgres_url, "on")
    async with FaultProxy(own_postgres_url, resp=False) as proxy, aclosing(open_store(proxy.url)) as store:
        for _ in range(20):
            with pytest.raises(StoreDown):
                await store.transact(write)

        assert proxy.counts.connections == 1
