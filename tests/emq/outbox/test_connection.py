"""The relay has a database connection of its own, and says so when it cannot use it."""

from __future__ import annotations

import asyncio

import httpx
import pytest
import sqlalchemy as sa

from emq.outbox.store import RELAY_SETTINGS_SQL
from emq.prometheus import serving
from tests.support.log_events import records
from tests.support.proxy import FaultProxy
from tests.support.servers import in_matrix
from tests.support.waiting import running, until

pytestmark = pytest.mark.parametrize("empty_database_url", [in_matrix("postgres")], indirect=True)

OTHERS = "FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid() AND usename IS NOT NULL"


@pytest.fixture(params=["sqlalchemy", "async", "django"])
def store(request) -> str:
    return request.param


@pytest.fixture
def abandons_at_once(monkeypatch) -> None:
    """Make the relay leave a connection that hangs to close in the background."""
    monkeypatch.setattr("emq.outbox.database.CLOSE_TIMEOUT_S", 0.01)


def execute(shop, sql: str) -> list:
    with shop.engine.begin() as connection:
        result = connection.exec_driver_sql(sql)
        return result.scalars().all() if result.returns_rows else []


@pytest.mark.parametrize("store", ["sqlalchemy", "django"])
async def test_rows_are_sent_while_tasks_hold_the_whole_pool(shop, jobs):
    shop.commit("order")
    shop.exhaust_pool()

    await shop.relay_once(jobs.conn)

    assert (await jobs.counts()).pending == 1


async def test_the_relay_takes_no_part_in_serializable_transactions(shop, conn):
    shop.commit("order")
    level = "current_setting('transaction_isolation')"
    execute(shop, f"ALTER TABLE emq_outbox ADD CHECK ({level} = 'read committed')")
    shop.make_serializable()

    await shop.work(conn)

    assert shop.ran == ["order"]


@pytest.mark.usefixtures("abandons_at_once")
@pytest.mark.parametrize("fault", ["freeze", "cut"])
async def test_a_broken_connection_is_reported_and_replaced(
    shop, conn, short_intervals, monkeypatch, caplog, fault
):
    monkeypatch.setattr("emq.outbox.database.DEADLINE_S", 1)
    shop.write(["first", "second"])
    second = shop.rows()[1]
    shop.edit(second, due_ms=2**62)
    async with FaultProxy(shop.url.render_as_string(False), resp=False) as proxy:
        shop.connect_through(proxy.url)
        async with shop.relay(conn) as relay, relay.running():
            await until(lambda: shop.rows()[0].sent_ms)

            async with relay._database._lock:  # between transactions, so that a query meets the fault
                getattr(proxy, fault)()
            await until(lambda: records(caplog, "emq.outbox.failed"))
            shop.edit(second, due_ms=0)

            await until(lambda: shop.rows()[1].sent_ms and relay.problem is None)
        abandoned = relay._database._closing
    await until(lambda: not abandoned)


@pytest.mark.parametrize("store", ["django"])
async def test_django_replaces_a_connection_that_breaks_just_before_a_rollback(shop, jobs):
    shop.write(["order"])
    async with FaultProxy(shop.url.render_as_string(False), resp=False) as proxy:
        shop.connect_through(proxy.url)
        async with shop.relay(jobs.conn) as relay:
            async with relay._database.session() as connection:
                await connection.run(lambda table: table.page(0, 1))
                proxy.cut()

            await relay.drain()

    assert (await jobs.counts()).pending == 1


async def test_a_locked_table_is_reported_and_gathers_no_connections(shop, store, conn, monkeypatch):
    module = "emq.django.outbox.store" if store == "django" else "emq.sqlalchemy.table"
    monkeypatch.setattr(f"{module}.RELAY_SETTINGS_SQL", RELAY_SETTINGS_SQL.replace("10s", "50ms"))
    async with shop.relay(conn) as relay:
        with shop.engine.begin() as migration:
            migration.exec_driver_sql("LOCK emq_outbox")
            async with relay.running():
                await until(lambda: "statement timeout" in (relay.problem or ""))

    await until(lambda: execute(shop, f"SELECT count(*) {OTHERS}") == [0])


async def test_a_row_that_another_relay_has_locked_is_deleted_later_and_keeps_its_receipt(shop, jobs):
    shop.write(["locked", "free"])
    async with shop.relay(jobs.conn) as relay:
        await relay.drain()
        ids = [row.job_id for row in shop.rows()]
        await asyncio.gather(*map(jobs.admin.remove, ids))
        relay.note_settled(ids)
        with shop.engine.begin() as other:
            other.execute(sa.select(shop.table).where(shop.table.c.id == 1).with_for_update())
            await relay._watcher.check_settled()
        assert [row.id for row in shop.rows()] == [1]

        await relay._watcher.check_settled()

        assert shop.rows() == []


async def test_a_stopped_worker_leaves_no_connection(shop, conn):
    shop.commit("order")
    async with running(shop.worker(conn)):
        await until(lambda: shop.ran)

    await until(lambda: execute(shop, f"SELECT count(*) {OTHERS}") == [0])


@pytest.mark.usefixtures("abandons_at_once")
@pytest.mark.parametrize("store", ["sqlalchemy"])
async def test_a_hung_database_leaves_out_only_the_metrics_of_the_outbox(shop, conn):
    async with shop.relay(conn) as relay, serving(0, relay.metrics, host="127.0.0.1") as port:
        with shop.engine.begin() as migration:
            migration.exec_driver_sql("LOCK emq_outbox")
            async with httpx.AsyncClient(trust_env=False, timeout=30) as client:
                response = await client.get(f"http://127.0.0.1:{port}/metrics")

    assert (response.status_code, "emq_outbox" in response.text) == (200, False)
