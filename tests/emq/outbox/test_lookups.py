"""A handle reads the outbox even if its caller, and others like it, hold every connection of the pool."""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
from concurrent.futures import ThreadPoolExecutor

import anyio
import pytest
import sqlalchemy as sa

from emq.errors import OutboxError
from emq.ids import mint
from emq.sqlalchemy import lookups
from tests.emq.outbox.shops import Connections
from tests.support.waiting import WITHIN_S, eventually, until

on_sqlite = pytest.mark.parametrize("empty_database_url", ["sqlite"], indirect=True)
with_async_engine = pytest.mark.parametrize("store", ["async"])

# A lookup that waited for this pool would outlast its test.
SMALL_POOL = {"pool_size": 1, "max_overflow": 1, "pool_timeout": 10 * WITHIN_S}


@pytest.fixture
def job_id(shop) -> str:
    return shop.commit("order").id


@pytest.fixture
def engine(shop, store, job_id):
    # Early releases of SQLAlchemy 2.0 give aiosqlite no pool by default.
    poolclass = sa.AsyncAdaptedQueuePool if store == "async" else sa.QueuePool
    return shop.use_engine(shop.url, poolclass=poolclass, **SMALL_POOL)


@pytest.fixture
def extra(shop, engine) -> Connections:
    """Fill the pool, and count the connections beyond it."""
    for _ in range(2):
        shop.enter_context(engine.connect())
    return Connections(engine)


@pytest.fixture
async def async_extra(engine):
    async with engine.connect(), engine.connect():
        yield Connections(engine.sync_engine)
    await engine.dispose()


@contextlib.contextmanager
def slow_lookup(shop, engine, job_id):
    """Keep one lookup on its connection during the block."""
    has_begun, may_end = threading.Event(), threading.Event()
    sa.event.listen(
        engine, "before_cursor_execute", lambda *_: (has_begun.set(), may_end.wait(WITHIN_S)), once=True
    )
    with ThreadPoolExecutor(1) as thread:
        status = thread.submit(shop.note.handle(job_id).status)
        assert has_begun.wait(WITHIN_S)
        try:
            yield
        finally:
            may_end.set()
    assert status.result() == "pending"


@contextlib.asynccontextmanager
async def slow_async_lookup(shop, engine, job_id):
    has_begun, may_end = asyncio.Event(), asyncio.Event()

    def pause(connection, *_) -> None:
        has_begun.set()
        connection.connection.dbapi_connection.run_async(lambda _: may_end.wait())

    sa.event.listen(engine.sync_engine, "before_cursor_execute", pause, once=True)
    status = asyncio.create_task(shop.note.async_handle(job_id).status())
    await has_begun.wait()
    try:
        yield status
    finally:
        may_end.set()


def count_users() -> int:
    lenders = lookups._lenders.values()
    return sum(len(spare.users) for each in lenders for spare in (each.spare, *each.async_spares.values()))


@on_sqlite
@pytest.mark.parametrize(
    "options", [SMALL_POOL, {"pool_size": 0}, {"pool_size": 1, "max_overflow": -1}], ids=str
)
def test_a_lookup_uses_the_pool_while_it_has_room(shop, job_id, options):
    engine = shop.use_engine(shop.url, **options)
    checked_out = []
    with engine.connect():
        sa.event.listen(engine, "engine_connect", lambda _: checked_out.append(engine.pool.checkedout()))

        assert [shop.note.handle(job_id).status() for _ in range(2)] == ["pending"] * 2

    assert checked_out == [2, 2]


def test_every_operation_works_with_a_full_pool_and_leaves_no_connection(shop, job_id, extra):
    handle = shop.note.handle(job_id)

    assert (handle.status(), shop.note.handle(mint("JOB")).status()) == ("pending", "absent")
    with pytest.raises(TimeoutError):
        handle.result(1)
    handle.cancel()

    assert (shop.rows(), extra.peak, extra.open) == ([], 1, 0)


@on_sqlite
async def test_an_async_handle_works_with_the_full_pool_of_a_blocking_engine(shop, job_id, extra):
    statuses = await asyncio.gather(*(shop.note.async_handle(job_id).status() for _ in range(5)))

    assert (set(statuses), extra.peak, extra.open) == ({"pending"}, 1, 0)


def test_lookups_that_wait_share_one_connection(shop, engine, job_id, extra):
    with ThreadPoolExecutor(5) as threads, slow_lookup(shop, engine, job_id):
        statuses = [threads.submit(shop.note.handle(job_id).status) for _ in range(5)]
        eventually(lambda: count_users() == 6)

    assert ({status.result() for status in statuses}, extra.opened, extra.open) == ({"pending"}, 1, 0)


@on_sqlite
def test_a_lookup_waits_for_the_extra_connection_only_until_its_deadline(
    shop, engine, job_id, extra, monkeypatch
):
    with slow_lookup(shop, engine, job_id):
        monkeypatch.setattr("emq.sqlalchemy.lookups.DEADLINE_S", 0)
        with pytest.raises(OutboxError):
            shop.note.handle(job_id).status()

    assert (extra.opened, extra.open) == (1, 0)


@on_sqlite
def test_a_lookup_that_loses_the_last_connection_to_a_request_does_not_fail(shop, job_id, monkeypatch):
    engine = shop.use_engine(shop.url, pool_size=1, max_overflow=0, pool_timeout=0)
    connect = engine.connect
    monkeypatch.setattr(engine, "connect", lambda: shop.enter_context(connect()) and connect())

    assert shop.note.handle(job_id).status() == "pending"


@on_sqlite
def test_two_lookups_do_not_count_on_the_same_free_connection(shop, engine, job_id, monkeypatch):
    connect, statuses = engine.connect, []

    def connect_after_another_lookup() -> sa.Connection:
        monkeypatch.setattr(engine, "connect", None)
        statuses.append(shop.note.handle(job_id).status())
        return connect()

    with engine.connect():
        monkeypatch.setattr(engine, "connect", connect_after_another_lookup)
        statuses.append(shop.note.handle(job_id).status())

    assert statuses == ["pending"] * 2


@on_sqlite
def test_the_extra_connection_comes_from_the_creator_and_a_failure_does_not_block_it(shop, job_id):
    failures = []

    def creator():
        if failures:
            raise failures.pop()
        return shop.engine.dialect.connect(shop.url.database)

    engine = shop.use_engine(
        shop.url.set(database=f"{shop.url.database}.unused"), creator=creator, **SMALL_POOL
    )
    with engine.connect(), engine.connect():
        failures.append(ConnectionRefusedError())
        with pytest.raises(OutboxError):
            shop.note.handle(job_id).status()

        assert shop.note.handle(job_id).status() == "pending"


@on_sqlite
def test_the_extra_connection_closes_if_the_engine_is_disposed_meanwhile(shop, engine, job_id, extra):
    with slow_lookup(shop, engine, job_id):
        engine.dispose()

    assert (extra.opened, extra.open) == (1, 0)


@on_sqlite
@pytest.mark.slow
@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_forked_process_does_not_wait_for_its_parents_lookup(shop, engine, job_id, extra):
    with slow_lookup(shop, engine, job_id):
        if not (pid := os.fork()):
            is_pending = False
            try:
                is_pending = shop.note.handle(job_id).status() == "pending"
            finally:
                os._exit(not is_pending)

        assert os.waitpid(pid, 0)[1] == 0


@with_async_engine
async def test_async_lookups_share_one_connection(shop, engine, job_id, async_extra):
    handle = shop.note.async_handle(job_id)
    async with slow_async_lookup(shop, engine, job_id) as first:
        others = asyncio.gather(*(handle.status() for _ in range(5)))
        await until(lambda: count_users() == 6)

    assert ({await first, *await others}, async_extra.opened, async_extra.open) == ({"pending"}, 1, 0)
    await handle.cancel()
    assert (shop.rows(), async_extra.open) == ([], 0)


@with_async_engine
async def test_cancelled_lookups_return_at_once_and_leave_no_connection(shop, engine, job_id, async_extra):
    async with slow_async_lookup(shop, engine, job_id) as running:
        waiting = asyncio.create_task(shop.note.async_handle(job_id).status())
        await until(lambda: count_users() == 2)
        running.cancel()
        waiting.cancel()
        await asyncio.wait([running, waiting])
        assert async_extra.open == 1  # other lookups may be about to use it

    await until(lambda: (async_extra.opened, async_extra.open) == (1, 0))
    assert await shop.note.async_handle(job_id).status() == "pending"


@with_async_engine
async def test_a_request_that_anyio_cancels_leaves_no_connection(shop, engine, job_id, async_extra, caplog):
    with anyio.CancelScope() as request:
        sa.event.listen(engine.sync_engine, "before_cursor_execute", lambda *_: request.cancel())
        await shop.note.async_handle(job_id).status()

    await until(lambda: not lookups._lenders[engine.pool].async_spares)
    assert (request.cancelled_caught, async_extra.open, caplog.records) == (True, 0, [])


@on_sqlite
@with_async_engine
async def test_an_async_lookup_has_a_deadline(shop, engine, job_id, async_extra, monkeypatch):
    async with slow_async_lookup(shop, engine, job_id) as first:
        monkeypatch.setattr("emq.sqlalchemy.lookups.DEADLINE_S", 0)
        with pytest.raises(OutboxError):
            await shop.note.async_handle(job_id).status()

    assert (await first, async_extra.open) == ("pending", 0)


@with_async_engine
async def test_another_event_loop_does_not_use_this_loops_connection(shop, engine, job_id, async_extra):
    async with slow_async_lookup(shop, engine, job_id) as first:
        second = await asyncio.to_thread(asyncio.run, shop.note.async_handle(job_id).status())

    assert (await first, second, async_extra.open) == ("pending", "pending", 0)


@on_sqlite
def test_an_in_memory_database_gets_no_extra_connection(shop):
    engine = shop.use_engine(
        sa.make_url("sqlite://"), poolclass=sa.QueuePool, pool_size=1, max_overflow=0, pool_timeout=0
    )
    shop.metadata.create_all(engine)
    with engine.begin() as connection:
        handle = shop.note.using(transaction=connection).enqueue("order")

    with engine.connect(), pytest.raises(OutboxError) as raised:
        handle.status()

    assert (type(raised.value.__cause__), handle.status()) == (sa.exc.TimeoutError, "pending")
