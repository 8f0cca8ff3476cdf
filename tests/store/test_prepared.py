"""A prepared statement behaves as it does in SQLAlchemy."""

from __future__ import annotations

import asyncio
import gc
import weakref
from datetime import datetime, timedelta

import pytest
from sqlalchemy import Connection, CursorResult, bindparam, func, insert, select, update
from sqlalchemy.exc import IntegrityError, StatementError

from codemojex.play.people import players as player_queries
from codemojex.store.engine import Store, StoreDown, is_disconnect
from codemojex.store.schema import players
from codemojex.store.statements import in_list
from tests.play.makers import ADA, T0
from tests.support.statements import sent_by

RUNS = 4  # the first, the one that prepares the statement, and two prepared ones


@pytest.fixture(autouse=True)
async def ada(store: Store) -> None:
    await store.transact(lambda tx: player_queries.upsert_player(tx, ADA, T0))


async def prepare(store: Store, statement, parameters=None) -> None:
    results = await store.transact(lambda tx: [tx.execute(statement, parameters) for _ in range(RUNS)][-1:])
    assert not isinstance(results[0], CursorResult)


async def test_every_run_converts_parameters_constants_and_columns(store):
    query = select(players.c.id.label("player"), players.c.seen_at, players.c.named, players.c.locale).where(
        in_list(players.c.id, "ids"),
        players.c.created_at.in_([T0, T0 + timedelta(days=1)]),
        players.c.seen_at <= bindparam("now"),
        players.c.created_at <= bindparam("now"),
        players.c.first_name.not_like("%!"),
    )

    def run(tx: Connection) -> None:
        for _ in range(RUNS):
            row = tx.execute(query, {"ids": {ADA.id}, "now": T0}).one()
            assert row._asdict() == {"player": ADA.id, "seen_at": T0, "named": False, "locale": None}
            assert row.named is False
            assert row._mapping[players.c.seen_at] == T0
            assert tx.execute(query, {"now": T0 - timedelta(seconds=1), "ids": [ADA.id]}).all() == []
            assert tx.scalars(query, {"ids": [0], "now": T0}).all() == []
            assert [tx.scalar(query, {"ids": [id], "now": T0}) for id in (ADA.id, 0)] == [ADA.id, None]
        assert not isinstance(tx.execute(query, {"ids": [], "now": T0}), CursorResult)

    await store.read(run)


async def test_an_update_sets_the_columns_given_in_each_run_and_counts_its_rows(store):
    statement = update(players).where(players.c.id == bindparam("player"))
    returning = statement.returning(players.c.username, players.c.locale)

    def run(tx: Connection) -> None:
        for n in range(RUNS):
            assert tx.execute(statement, {"player": ADA.id, "username": f"ada{n}"}).rowcount == 1
            assert tx.execute(statement, {"player": 0, "username": "other"}).rowcount == 0
            rows = tx.execute(returning, [{"player": ADA.id, "locale": f"l{n}"}]).all()
            assert rows == [(f"ada{n}", f"l{n}")]

    await store.transact(run)


async def test_an_insert_applies_the_columns_defaults(store):
    statement = insert(players).returning(players)

    def run(tx: Connection) -> list[tuple]:
        values = {"first_name": "Bo", "created_at": T0, "seen_at": T0}
        results = [tx.execute(statement, {"id": 900 + n, **values}).one() for n in range(RUNS)]
        assert not isinstance(tx.execute(statement, {"id": 899, **values}), CursorResult)
        return [row[1:] for row in results]

    assert len(set(await store.transact(run))) == 1


async def test_statements_that_vary_between_runs_are_left_to_sqlalchemy(store):
    by_ids = select(players.c.id).where(players.c.id.in_(bindparam("ids", expanding=True)))
    counter = iter(range(RUNS))
    computed = select(bindparam("n", callable_=lambda: next(counter), type_=players.c.id.type))
    new_player = insert(players).values(first_name="Bo", created_at=T0, seen_at=T0)

    def run(tx: Connection) -> None:
        for n in range(RUNS):
            assert tx.scalars(by_ids, {"ids": [*range(-n, 0), ADA.id]}).all() == [ADA.id]
            assert tx.scalars(computed).one() == n
            assert tx.execute(new_player, {"id": 900 + n}).inserted_primary_key == (900 + n,)

    await store.transact(run)


async def test_errors_keep_their_types_and_do_not_quote_parameters(store):
    statement = update(players).values(first_name=bindparam("name"), username=bindparam("secret"))
    statement = statement.values(seen_at=bindparam("now"))
    values = {"name": "Ada", "secret": "swordfish", "now": T0}
    await prepare(store, statement, values)

    for change, expected in ({"name": None}, IntegrityError), ({"now": datetime.min}, StatementError):
        with pytest.raises(expected) as caught:
            await store.transact(lambda tx, change=change: tx.execute(statement, values | change))
        assert "parameters" not in str(caught.value)


async def test_a_listener_sees_prepared_statements(store):
    query = select(players.c.username)
    await prepare(store, query)

    with sent_by(store) as sent:
        await store.read(lambda tx: tx.execute(query).all())

    assert sum("username" in statement for statement, _ in sent) == 1


async def test_a_statement_is_forgotten_with_its_last_reference(store):
    query = select(players.c.username).where(players.c.id == 1)
    await prepare(store, query)  # SQLAlchemy's own cache keeps the first statement of each shape
    query = select(players.c.username).where(players.c.id == 2)
    await prepare(store, query)

    reference = weakref.ref(query)
    del query
    gc.collect(1)

    assert reference() is None


async def test_a_lost_connection_is_an_outage_and_is_replaced(store):
    if store.file:
        pytest.skip("SQLite has no server")
    query = select(func.pg_terminate_backend(func.pg_backend_pid())).where(players.c.id == bindparam("id"))
    await prepare(store, query, {"id": 0})

    with pytest.raises(StoreDown) as caught:
        await store.transact(lambda tx: tx.execute(query, {"id": ADA.id}))

    assert is_disconnect(caught.value)
    await prepare(store, query, {"id": 0})


async def test_a_cancelled_statement_leaves_the_store_usable(store):
    if store.file:
        pytest.skip("short SQLite statements do not yield")
    query, started = select(func.pg_sleep(bindparam("seconds"))), asyncio.Event()
    await prepare(store, query, {"seconds": 0.0})

    sleep = asyncio.create_task(store.read(lambda tx: (started.set(), tx.execute(query, {"seconds": 30.0}))))
    await started.wait()
    sleep.cancel()

    with pytest.raises(asyncio.CancelledError):
        await sleep
    await prepare(store, query, {"seconds": 0.0})
