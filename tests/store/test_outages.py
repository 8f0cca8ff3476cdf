"""Each kind of database outage is reported with its cause and its fix."""

from __future__ import annotations

import asyncio
import sqlite3
import uuid
from collections.abc import Iterator

import psycopg
import pytest
from sqlalchemy import make_url, text, update

from codemojex.store import postgres, schema
from codemojex.store.engine import StoreDown, StoreLocked, is_locked, is_outage, open_store
from tests.play.makers import T0
from tests.support.statements import rows


def _add_players(tx):
    people = [{"id": n, "first_name": f"P{n}", "created_at": T0, "seen_at": T0} for n in (1, 2)]
    return tx.execute(schema.players.insert(), people)


def _rename(number: int):
    return update(schema.players).where(schema.players.c.id == number).values(first_name="new")


async def _outage_message(url: str, statement: str = "SELECT 1", **options: int) -> str:
    store = open_store(url)
    try:
        with pytest.raises(StoreDown) as raised:
            await store.transact(lambda tx: tx.execute(text(statement)), **options)
    finally:
        await store.aclose()
    assert "s3cret" not in str(raised.value)
    return str(raised.value)


@pytest.fixture
def locked_url(postgres_url: str, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """The URL of a database in which another session holds a lock on player 1."""
    monkeypatch.setattr(postgres, "LOCK_TIMEOUT_S", 0.2)
    with psycopg.connect(_libpq_url(postgres_url)) as other:
        people = "INSERT INTO players (id, first_name, created_at, seen_at) VALUES (%s, 'P', now(), now())"
        other.cursor().executemany(people, [(1,), (2,)])
        other.commit()
        other.execute("SELECT * FROM players WHERE id = 1 FOR UPDATE")
        yield postgres_url
        other.rollback()


def _libpq_url(url: str) -> str:
    return make_url(url).set(drivername="postgresql").render_as_string(hide_password=False)


@pytest.mark.matrix
async def test_transaction_continues_after_a_lock_timeout_in_a_savepoint(locked_url):
    store = open_store(locked_url)

    def both(tx):
        with pytest.raises(Exception) as raised, tx.begin_nested():  # noqa: PT011  classified below
            tx.execute(_rename(1))
        assert is_locked(raised.value)
        assert is_outage(raised.value)
        tx.execute(_rename(2))

    await store.transact(both)

    names = {row.id: row.first_name for row in await rows(store, schema.players)}
    assert names == {1: "P", 2: "new"}
    await store.aclose()


@pytest.mark.matrix
async def test_lock_timeout_raises_store_locked_and_says_how_to_find_the_holder(locked_url):
    store = open_store(locked_url)
    with pytest.raises(StoreLocked) as locked:
        await store.transact(lambda tx: tx.execute(_rename(1)), attempts=2)
    await store.aclose()
    assert "blocked by a lock" in str(locked.value)
    assert "pg_blocking_pids" in str(locked.value)
    assert "not responding" not in str(locked.value)
    assert is_locked(locked.value)


@pytest.fixture
def unprivileged_url(own_postgres_url: str) -> Iterator[str]:
    """A database URL for a role that has no privileges except login."""
    url, name = make_url(own_postgres_url), f"t{uuid.uuid4().hex[:16]}"
    with psycopg.connect(_libpq_url(own_postgres_url), autocommit=True) as owner:
        owner.execute(f"CREATE ROLE {name} LOGIN PASSWORD 's3cret'")
        try:
            yield url.set(username=name, password="s3cret").render_as_string(hide_password=False)
        finally:
            owner.execute(f"DROP ROLE {name}")


@pytest.mark.matrix
async def test_permission_error_says_which_privileges_to_grant(unprivileged_url):
    message = await _outage_message(unprivileged_url, "SELECT * FROM players")
    assert "Grant SELECT" in message
    assert "permission denied" in message


@pytest.mark.matrix
async def test_connection_limit_is_reported(unprivileged_url, own_postgres_url):
    with psycopg.connect(_libpq_url(own_postgres_url), autocommit=True) as owner:
        owner.execute(f"ALTER ROLE {make_url(unprivileged_url).username} CONNECTION LIMIT 0")
    assert "has no free connections. Find" in await _outage_message(unprivileged_url)


@pytest.mark.matrix
@pytest.mark.parametrize(
    ("part", "expected"),
    [
        ({"username": "nobody_of_that_name"}, "rejected the login. Check"),
        ({"database": "no_such_game"}, "does not exist. Create it (`createdb no_such_game`)"),
    ],
)
async def test_rejected_connection_error_says_which_part_of_the_url_is_wrong(postgres_url, part, expected):
    url = make_url(postgres_url).set(**part)
    assert expected in await _outage_message(url.render_as_string(hide_password=False))


@pytest.mark.matrix
async def test_read_only_database_error_points_to_the_primary(postgres_url):
    url = make_url(postgres_url).update_query_dict({"options": "-c default_transaction_read_only=on"})
    message = await _outage_message(url.render_as_string(hide_password=False), "DELETE FROM players")
    assert "at the primary" in message


@pytest.mark.matrix
@pytest.mark.parametrize(
    ("state", "expected"),
    [
        ("53100", "out of disk space. Free"),
        ("53200", "out of memory"),
        ("57P03", "is starting or stopping. Wait"),
        ("57014", "statement_timeout"),
        ("40001", "is too busy. Try again later"),
        ("XX000", "server error. Check its log"),
    ],
)
async def test_sqlstate_selects_the_suggested_fix(postgres_url, state, expected):
    raised = f"DO $$ BEGIN RAISE EXCEPTION 'in its own words' USING ERRCODE = '{state}'; END $$"
    message = await _outage_message(postgres_url, raised, attempts=1)
    assert expected in message
    assert "(in its own words)" in message


async def test_full_sqlite_disk_is_reported(sqlite_url):
    store = open_store(sqlite_url)

    def fill(tx):
        tx.execute(text("PRAGMA max_page_count = 1"))  # limits the file to its current size
        for n in range(100):
            tx.execute(text("CREATE TABLE t" + str(n) + " (a)"))

    with pytest.raises(StoreDown, match=r"out of disk space\. Free"):
        await store.transact(fill)
    await store.aclose()


async def test_read_only_sqlite_file_is_reported(sqlite_url):
    store = open_store(sqlite_url)

    def write(tx):
        tx.execute(text("PRAGMA query_only = on"))
        _add_players(tx)

    with pytest.raises(StoreDown, match=r"read-only\. Give this user write access"):
        await store.transact(write)
    await store.aclose()


@pytest.mark.slow
async def test_locked_sqlite_file_error_says_how_to_find_the_holder(sqlite_url, monkeypatch):
    monkeypatch.setattr("codemojex.store.sqlite.BUSY_TIMEOUT_MS", 20)
    path = make_url(sqlite_url).database
    other = await asyncio.to_thread(sqlite3.connect, path, isolation_level=None, check_same_thread=False)
    other.execute("BEGIN IMMEDIATE")
    message = await _outage_message(sqlite_url, attempts=2)
    other.close()
    assert f"is locked by another program. Find it with `fuser {path}`" in message
