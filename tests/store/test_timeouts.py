"""When PostgreSQL accepts data but never responds, requests time out, roll back, and leave the store usable."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator

import psycopg
import pytest
from sqlalchemy import insert, make_url, text

from codemojex.store import postgres, schema
from codemojex.store.engine import Store, StoreDown, open_store
from tests.play.makers import T0
from tests.support.proxy import FaultProxy
from tests.support.statements import rows
from tests.support.waiting import until

pytestmark = [pytest.mark.matrix, pytest.mark.timeout(120)]


@pytest.fixture(autouse=True)
def short_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(postgres, "RESPONSE_TIMEOUT_S", 2.0)
    monkeypatch.setattr(postgres, "MIN_CONNECTION_AGE_S", 0)


@pytest.fixture
async def proxy(postgres_url: str) -> AsyncIterator[FaultProxy]:
    async with FaultProxy(postgres_url, resp=False) as running:
        yield running


@pytest.fixture
async def proxied_store(proxy: FaultProxy) -> AsyncIterator[Store]:
    """A store that connects through the proxy."""
    store = open_store(proxy.url)
    yield store
    await store.aclose()


def player(number: int) -> dict[str, object]:
    return {"id": number, "first_name": f"P{number}", "created_at": T0, "seen_at": T0}


def one(tx):
    return tx.execute(text("SELECT 1")).scalar_one()


async def test_transact_reconnects_if_an_idle_connection_is_frozen(proxied_store, proxy):
    # Fill the pool first.
    await asyncio.gather(*(proxied_store.transact(one) for _ in range(3)))

    proxy.freeze()

    assert await asyncio.gather(*(proxied_store.transact(one) for _ in range(8))) == [1] * 8


async def test_timeout_frees_a_transaction_that_has_only_just_taken_a_frozen_connection(proxied_store, proxy):
    await asyncio.gather(*(proxied_store.transact(one) for _ in range(3)))
    proxy.freeze()

    # The long transaction's own deadline is 15 minutes away.
    assert await asyncio.gather(proxied_store.transact(one, long=True), proxied_store.transact(one)) == [1, 1]


async def test_timeout_does_not_disturb_a_transaction_that_has_begun(proxied_store):
    def sleep(seconds):
        return lambda tx: tx.execute(text(f"SELECT 1 FROM pg_sleep({seconds})")).scalar_one()  # noqa: S608

    long = asyncio.create_task(proxied_store.read(sleep(3), long=True))
    with pytest.raises(StoreDown):
        await proxied_store.read(sleep(600))

    assert await long == 1


@pytest.mark.parametrize("count", [1, 3], ids=["a statement", "a pipeline"])
async def test_freeze_during_a_transaction_raises_store_down_and_rolls_back(proxied_store, proxy, count):
    def freeze_midway(tx):
        tx.execute(insert(schema.players), [player(1)])
        proxy.freeze()
        tx.execute(insert(schema.players), [player(2 + n) for n in range(count)])

    with pytest.raises(StoreDown, match="no answer within 2 s"):
        await proxied_store.transact(freeze_midway)
    assert await rows(proxied_store, schema.players) == []


async def test_freeze_before_the_commit_raises_store_down(proxied_store, proxy):
    def freeze_midway(tx):
        tx.execute(insert(schema.players), [player(1)])
        proxy.freeze()

    with pytest.raises(StoreDown):
        await proxied_store.transact(freeze_midway)
    assert await rows(proxied_store, schema.players) == []


async def test_rollback_on_a_frozen_connection_frees_its_pool_slot(proxy):
    store = open_store(proxy.url, connections=1)

    def fail(tx):
        one(tx)
        proxy.freeze()
        raise KeyError("mine")

    # The rollback is what times out here.
    with pytest.raises((KeyError, StoreDown)):
        await store.transact(fail)

    assert await store.transact(one) == 1
    await store.aclose()


async def test_unresponsive_server_raises_store_down_until_it_recovers(proxied_store, proxy):
    await proxied_store.transact(one)

    proxy.half_open()
    with pytest.raises(StoreDown):
        await proxied_store.transact(one)
    proxy.heal()

    assert await proxied_store.transact(one) == 1


async def test_timed_out_statement_is_cancelled_on_the_server(proxied_store, postgres_url):
    def slow(tx):
        tx.execute(text("SELECT pg_sleep(600)"))

    with pytest.raises(StoreDown):
        await proxied_store.transact(slow)

    conninfo = make_url(postgres_url).set(drivername="postgresql").render_as_string(hide_password=False)
    async with await psycopg.AsyncConnection.connect(conninfo, autocommit=True) as connection:

        async def ended() -> bool:
            found = await connection.execute(
                "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND query LIKE %s "
                "AND state = 'active' AND pid <> pg_backend_pid()",
                ["%pg_sleep(600)%"],
            )
            return await found.fetchone() is None

        await until(ended, "the statement has been cancelled")


@pytest.mark.parametrize("method", ["transact", "read"])
async def test_long_transaction_gets_a_longer_timeout(proxied_store, method):
    def slow(tx):
        return tx.execute(text("SELECT 1 FROM pg_sleep(4)")).scalar_one()

    assert await getattr(proxied_store, method)(slow, long=True) == 1
    with pytest.raises(StoreDown):
        await getattr(proxied_store, method)(slow)
