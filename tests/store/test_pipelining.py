"""Pipelined calls share their round trips, get their own results, and fail together."""

from __future__ import annotations

import asyncio
from contextlib import aclosing
from contextvars import ContextVar
from functools import partial

import pytest
from sqlalchemy import text
from sqlalchemy.exc import IntegrityError

from codemojex.play.people import players
from codemojex.play.people.players import Person
from codemojex.store import postgres, schema
from codemojex.store.engine import StoreDown, is_disconnect, open_store
from codemojex.store.pipelining import run_pipelined
from codemojex.store.threads import compute_in_thread
from tests.play.makers import T0
from tests.support.proxy import FaultProxy
from tests.support.statements import round_trips, rows

on_postgres = pytest.mark.matrix


@pytest.fixture
async def postgres_store(postgres_url):
    store = open_store(postgres_url, connections=1)
    await store.read(lambda _: None)
    yield store
    await store.aclose()


def register(tx, id):
    """Run one statement for an even id, and two for an odd one."""
    player = players.upsert_player(tx, Person(id, f"P{id}"), T0)
    return (players.known_player(tx, id) if id % 2 else player).first_name


def register_all(tx, count=6, *others):
    return list(run_pipelined(tx, *(partial(register, tx, id) for id in range(1, count + 1)), *others))


def sql(tx, statement):
    return partial(tx.execute, text(statement))


async def test_each_call_gets_its_own_result(store):
    for _ in range(3):  # the statements are prepared after the first run
        assert await store.transact(register_all) == [f"P{id}" for id in range(1, 7)]


@on_postgres
async def test_calls_share_their_round_trips(postgres_store):
    with round_trips(postgres_store) as sizes:
        await postgres_store.transact(lambda tx: register_all(tx, 50))
    assert sizes == [1, 50, 25]  # the first is BEGIN


@on_postgres
async def test_an_inner_pipeline_shares_the_round_trips_of_the_outer_one(postgres_store):
    with round_trips(postgres_store) as sizes:
        await postgres_store.transact(lambda tx: register_all(tx, 2, partial(register_all, tx, 4)))
    assert sizes == [1, 6, 3]


async def test_a_call_sees_what_the_first_statements_of_earlier_calls_wrote(store):
    def register_and_count(tx):
        return run_pipelined(tx, partial(register_all, tx, 4), sql(tx, "SELECT count(*) FROM players"))[
            1
        ].scalar()

    assert await store.transact(register_and_count) == 4


@on_postgres
async def test_a_pipeline_passes_through_pgbouncer(postgres_url, pooled):
    store = open_store(pooled(postgres_url))
    for _ in range(3):
        assert (await store.transact(lambda tx: register_all(tx, 50)))[-2:] == ["P49", "P50"]
    await store.aclose()


async def test_a_call_may_wait_for_a_thread_or_start_a_pipeline(store):
    def work(tx):
        return register_all(
            tx, 2, partial(compute_in_thread, lambda: "computed"), partial(register_all, tx, 2)
        )

    assert await store.transact(work) == ["P1", "P2", "computed", ["P1", "P2"]]


@on_postgres
async def test_each_call_keeps_its_own_context_variables(postgres_store):
    variable = ContextVar("variable", default=0)

    def call(tx, id):
        variable.set(id)
        register(tx, id)
        return variable.get()

    def work(tx):
        return run_pipelined(tx, partial(call, tx, 1), partial(call, tx, 2)), variable.get()

    assert await postgres_store.transact(work) == ((1, 2), 0)


@pytest.mark.parametrize("expected", [IntegrityError, ZeroDivisionError])
async def test_a_failure_unwinds_every_call_and_a_savepoint_undoes_them(store, expected):
    unwound = []

    def bystander(tx):
        try:
            for id in range(11, 20):
                register(tx, id)
        finally:
            unwound.append(True)

    def fail(tx):
        register(tx, 7)
        if expected is IntegrityError:
            tx.execute(schema.players.insert().values(id=7, first_name="Twin", created_at=T0, seen_at=T0))
        return 1 / 0

    def work(tx):
        inner = [partial(bystander, tx), partial(fail, tx)]
        with pytest.raises(expected), tx.begin_nested():
            run_pipelined(tx, partial(register, tx, 9), partial(run_pipelined, tx, *inner))
        assert unwound
        register_all(tx, 2)

    await store.transact(work)
    assert [row.id for row in await rows(store, schema.players)] == [1, 2]


@on_postgres
async def test_a_connection_that_breaks_during_a_pipeline_is_an_outage(postgres_store):
    with pytest.raises(StoreDown) as failure:
        await postgres_store.transact(
            lambda tx: register_all(tx, 6, sql(tx, "SELECT pg_terminate_backend(pg_backend_pid())"))
        )
    assert is_disconnect(failure.value)
    assert await rows(postgres_store, schema.players) == []
    assert len(await postgres_store.transact(register_all)) == 6


def fatal_error(code, message):
    """Return an ErrorResponse of PostgreSQL's protocol."""
    fields = f"SFATAL\0C{code}\0M{message}\0\0".encode()
    return b"E" + (4 + len(fields)).to_bytes(4) + fields


@on_postgres
@pytest.mark.parametrize(
    "send",
    [
        lambda tx: run_pipelined(tx, sql(tx, "SELECT 1"), sql(tx, "SELECT 2")),
        lambda tx: tx.execute(text("DELETE FROM players WHERE id = :id"), [{"id": 1}, {"id": 2}]),
    ],
    ids=["run_pipelined", "executemany"],
)
async def test_a_pipeline_that_a_server_and_its_pooler_both_end_is_an_outage(postgres_url, caplog, send):
    """The driver takes the second error for the pipeline's last answer, before it sees the connection close."""
    errors = fatal_error("57P01", "terminating connection") + fatal_error("08P01", "server conn crashed?")
    async with FaultProxy(postgres_url, resp=False) as proxy, aclosing(open_store(proxy.url)) as store:

        def work(tx):
            proxy.freeze()
            asyncio.get_running_loop().call_soon(proxy.answer, errors)
            send(tx)

        with pytest.raises(StoreDown, match="is not responding") as failure:
            await store.transact(work)

        assert is_disconnect(failure.value)
        assert [record.message for record in caplog.records if record.exc_info] == []
        assert len(await store.transact(register_all)) == 6


@on_postgres
async def test_a_pipeline_has_a_deadline(postgres_store, monkeypatch):
    def work(tx):
        with monkeypatch.context() as patch:
            patch.setattr(postgres, "RESPONSE_TIMEOUT_S", 0.05)
            register_all(tx, 6, sql(tx, "SELECT pg_sleep(60)"))

    with pytest.raises(StoreDown):
        await postgres_store.transact(work)
    assert await rows(postgres_store, schema.players) == []


@on_postgres
async def test_a_cancelled_pipeline_is_rolled_back_and_frees_its_connection(postgres_store):
    started = asyncio.Event()

    def work(tx):
        register_all(tx, 6, sql(tx, "SELECT pg_sleep(3)"), started.set)

    task = asyncio.create_task(postgres_store.transact(work))
    await started.wait()
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task
    assert await rows(postgres_store, schema.players) == []
