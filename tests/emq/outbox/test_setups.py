"""Each way to set up SQLAlchemy keeps the promise, or gets a warning that names the cure."""

from __future__ import annotations

import contextlib
from unittest.mock import Mock

import pytest
import sqlalchemy as sa
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import AsyncSession

import emq
from emq.outbox.rows import RESEND_UNTIL_MS
from tests.emq.outbox.shops import OPENERS
from tests.support.log_events import records
from tests.support.servers import in_matrix

on_postgres = pytest.mark.parametrize("empty_database_url", [in_matrix("postgres")], indirect=True)
on_sqlite = pytest.mark.parametrize("empty_database_url", ["sqlite"], indirect=True)


def count_orders(shop) -> int:
    with shop.engine.connect() as connection:
        return len(connection.execute(shop.orders.select()).all())


@on_postgres
@pytest.mark.parametrize("own_map", [None, {None: "shared"}], ids=str)
async def test_the_job_of_a_tenant_goes_to_the_table_that_workers_read(shop, conn, own_map):
    for schema in ("shared", "tenant"):
        tenant = shop.engine.execution_options(schema_translate_map={None: schema})
        with tenant.begin() as connection:
            connection.execute(sa.schema.CreateSchema(schema))
            shop.metadata.create_all(connection)
    shop.use_engine(shop.url, execution_options={"schema_translate_map": own_map})

    with orm.Session(tenant) as session, session.begin():
        shop.note.using(transaction=session).enqueue("order")
        session.execute(shop.orders.insert().values(id=1))
    await shop.work(conn)

    assert (shop.ran, count_orders(shop)) == (["order"], 0)


async def test_an_outbox_that_the_lifespan_assigns_is_relayed(shop, valkey_url, keys):
    @contextlib.asynccontextmanager
    async def lifespan():
        shop.app.outbox = outbox
        yield

    handle = shop.commit("order")
    outbox, shop.app.outbox, shop.app.lifespan = shop.app.outbox, None, lifespan

    async with emq.connect(valkey_url, remember_ms=0) as conn:
        await shop.work(conn)
        assert await conn.command("PTTL", keys.job(handle.id)) > RESEND_UNTIL_MS
    assert (shop.ran, shop.rows()) == (["order"], [])


@pytest.mark.parametrize("kind", ["connection", "session"])
@pytest.mark.parametrize("depth", [1, 2])
@pytest.mark.parametrize("ending", ["commit", "rollback", "close"])
def test_a_savepoint_that_is_the_first_write_shares_the_fate_of_its_transaction(shop, kind, depth, ending):
    with contextlib.closing(OPENERS[kind](shop)) as transaction:
        with contextlib.ExitStack() as savepoints:
            for _ in range(depth):
                savepoints.enter_context(transaction.begin_nested())
            transaction.execute(shop.orders.insert().values(id=1))
            shop.note.using(transaction=transaction).enqueue("order")
        assert shop.rows() == []
        getattr(transaction, ending)()

    assert len(shop.rows()) == count_orders(shop) == (ending == "commit")


@pytest.mark.parametrize("ending", ["commit", "rollback"])
@pytest.mark.parametrize("store", ["async"])
async def test_an_async_savepoint_shares_the_fate_of_its_transaction(shop, ending):
    async with AsyncSession(shop.use_engine(shop.url, poolclass=sa.NullPool)) as session:
        async with session.begin_nested():
            await shop.note.using(transaction=session).aenqueue("order")
        await getattr(session, ending)()

    assert len(shop.rows()) == (ending == "commit")


@on_sqlite
def test_under_autocommit_a_savepoint_still_commits_when_it_is_released(shop):
    with shop.engine.execution_options(isolation_level="AUTOCOMMIT").connect() as connection:
        with connection.begin_nested():
            shop.note.using(transaction=connection).enqueue("order")

        assert len(shop.rows()) == 1


@pytest.mark.parametrize("key", ["table", "model", "base"])
def test_a_session_with_binds_writes_the_job_in_the_transaction_of_its_models(shop, key):
    class Base(orm.DeclarativeBase): ...

    class Order(Base):
        __table__ = shop.orders

    derived, elsewhere = shop.engine.execution_options(logging_token="request"), sa.create_engine("sqlite://")
    binds = {{"table": shop.orders, "model": Order, "base": Base}[key]: derived, int: elsewhere}
    with orm.Session(binds=binds) as session:
        session.add(Order(id=1))
        shop.note.using(transaction=session).enqueue("order")

        assert len(session.connection({"mapper": Order}).execute(shop.table.select()).all()) == 1
    assert shop.rows() == []


@pytest.mark.parametrize("has_default", [True, False])
def test_a_session_with_two_transactions_in_the_database_must_choose_one(shop, has_default):
    class Base(orm.DeclarativeBase): ...

    class Order(Base):
        __table__ = shop.orders

    binds = {Order: shop.engine.execution_options(logging_token="orders"), int: shop.engine}
    with orm.Session(shop.engine if has_default else None, binds=binds) as session, session.begin():
        for _ in range(2):
            with pytest.raises(emq.MalformedArgument, match="bind_arguments"):
                shop.note.using(transaction=session).enqueue("refused")
        shop.note.using(transaction=session.connection(bind_arguments={"mapper": Order})).enqueue("chosen")

    assert len(shop.rows()) == 1


def test_a_session_that_names_one_engine_several_times_need_not_choose(shop):
    with orm.Session(shop.engine, binds={shop.orders: shop.engine}) as session, session.begin():
        shop.note.using(transaction=session).enqueue("order")

    assert len(shop.rows()) == 1


@pytest.mark.parametrize("is_own", [True, False], ids=["the outbox's engine", "another"])
def test_engines_that_are_derived_for_each_request_wake_a_relay_and_gather_no_listeners(
    shop, monkeypatch, is_own
):
    monkeypatch.setattr("emq.sqlalchemy.transactions.wake", wake := Mock())
    base = shop.engine if is_own else sa.create_engine(shop.url)
    for engine in [base.execution_options(logging_token=str(number)) for number in range(4)]:
        with orm.Session(engine) as session, session.begin():
            shop.note.using(transaction=session).enqueue("order")
        base.dispose()

    assert (len(base.pool.dispatch.checkin), wake.call_count) == (1, 2 * 4)  # at each commit and checkin


@on_sqlite
async def test_an_unsupported_database_gets_one_warning_and_still_works(shop, conn, monkeypatch, caplog):
    monkeypatch.setattr(shop.engine.dialect, "name", "other")
    shop.write(["order"])
    assert len(records(caplog, "emq.outbox.unsupported")) == 1

    await shop.work(conn)

    assert (shop.ran, len(records(caplog, "emq.outbox.unsupported"))) == (["order"], 1)
