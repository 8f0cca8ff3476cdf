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
from tests.play.makers import T0, rows


def _one(tx):
    return tx.execute(text("SELECT 1")).scalar_one()


def _players(tx):
    people = [{"id": n, "first_name": f"P{n}", "created_at": T0, "seen_at": T0} for n in (1, 2)]
    return tx.execute(schema.players.insert(), people)


def _rename(number: int):
    return update(schema.players).where(schema.players.c.id == number).values(first_name="new")


async def _trouble(url: str, statement: str = "SELECT 1", **options: int) -> str:
    store = open_store(url)
    try:
        with pytest.raises(StoreDown) as down:
            await store.transact(lambda tx: tx.execute(text(statement)), **options)
    finally:
        await store.aclose()
    assert "s3cret" not in str(down.value)
    return str(down.value)


@pytest.fixture
def held(postgres_url: str, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """The URL of a database in which another session holds a lock on player 1."""
    monkeypatch.setattr(postgres, "LOCK_S", 0.2)
    with psycopg.connect(_plain(postgres_url)) as other:
        people = "INSERT INTO players (id, first_name, created_at, seen_at) VALUES (%s, 'P', now(), now())"
        other.cursor().executemany(people, [(1,), (2,)])
        other.commit()
        other.execute("SELECT * FROM players WHERE id = 1 FOR UPDATE")
        yield postgres_url
        other.rollback()


def _plain(url: str) -> str:
    return make_url(url).set(drivername="postgresql").render_as_string(hide_password=False)


async def test_a_transaction_goes_on_without_the_row_that_somebody_keeps(held):
    store = open_store(held)

    def both(tx):
        with pytest.raises(Exception) as kept, tx.begin_nested():  # noqa: PT011  classified below
            tx.execute(_rename(1))
        assert is_locked(kept.value)
        assert is_outage(kept.value)
        tx.execute(_rename(2))

    await store.transact(both)

    names = {row.id: row.first_name for row in await rows(store, schema.players)}
    assert names == {1: "P", 2: "new"}
    await store.aclose()


async def test_a_lock_that_is_never_had_is_said_to_be_one_and_how_its_holder_is_found(held):
    store = open_store(held)
    with pytest.raises(StoreLocked) as locked:
        await store.transact(lambda tx: tx.execute(_rename(1)), attempts=2)
    await store.aclose()
    assert "blocked by a lock" in str(locked.value)
    assert "pg_blocking_pids" in str(locked.value)
    assert "not responding" not in str(locked.value)
    assert is_locked(locked.value)


@pytest.fixture
def stranger(own_postgres_url: str) -> Iterator[str]:
    """A database URL for a role that has no privileges except login."""
    url, name = make_url(own_postgres_url), f"t{uuid.uuid4().hex[:16]}"
    with psycopg.connect(_plain(own_postgres_url), autocommit=True) as owner:
        owner.execute(f"CREATE ROLE {name} LOGIN PASSWORD 's3cret'")
        try:
            yield url.set(username=name, password="s3cret").render_as_string(hide_password=False)
        finally:
            owner.execute(f"DROP ROLE {name}")


async def test_a_user_without_rights_is_told_which_to_grant(stranger):
    said = await _trouble(stranger, "SELECT * FROM players")
    assert "Grant SELECT" in said
    assert "permission denied" in said


async def test_a_user_for_whom_no_connection_is_left_is_told_so(stranger, own_postgres_url):
    with psycopg.connect(_plain(own_postgres_url), autocommit=True) as owner:
        owner.execute(f"ALTER ROLE {make_url(stranger).username} CONNECTION LIMIT 0")
    assert "has no free connections. Find" in await _trouble(stranger)


@pytest.mark.parametrize(
    ("part", "said"),
    [
        ({"username": "nobody_of_that_name"}, "rejected the login. Check"),
        ({"database": "no_such_game"}, "does not exist. Create it (`createdb no_such_game`)"),
    ],
)
async def test_a_connection_that_is_refused_names_what_is_wrong_in_the_url(postgres_url, part, said):
    url = make_url(postgres_url).set(**part)
    assert said in await _trouble(url.render_as_string(hide_password=False))


async def test_a_database_that_takes_no_writes_is_called_a_standby(postgres_url):
    url = make_url(postgres_url).update_query_dict({"options": "-c default_transaction_read_only=on"})
    said = await _trouble(url.render_as_string(hide_password=False), "DELETE FROM players")
    assert "at the primary" in said


@pytest.mark.parametrize(
    ("state", "said"),
    [
        ("53100", "out of disk space. Free"),
        ("53200", "out of memory"),
        ("57P03", "is starting or stopping. Wait"),
        ("57014", "statement_timeout"),
        ("40001", "is too busy. Try again later"),
        ("XX000", "server error. Check its log"),
    ],
)
async def test_what_the_server_says_of_itself_decides_the_cure(postgres_url, state, said):
    raised = f"DO $$ BEGIN RAISE EXCEPTION 'in its own words' USING ERRCODE = '{state}'; END $$"
    sentence = await _trouble(postgres_url, raised, attempts=1)
    assert said in sentence
    assert "(in its own words)" in sentence


async def test_a_full_disk_under_a_sqlite_file_is_named(sqlite_url):
    store = open_store(sqlite_url)

    def fill(tx):
        tx.execute(text("PRAGMA max_page_count = 1"))  # limits the file to its current size
        for n in range(100):
            tx.execute(text("CREATE TABLE t" + str(n) + " (a)"))

    with pytest.raises(StoreDown, match=r"out of disk space\. Free"):
        await store.transact(fill)
    await store.aclose()


async def test_a_sqlite_file_that_can_only_be_read_is_named(sqlite_url):
    store = open_store(sqlite_url)

    def write(tx):
        tx.execute(text("PRAGMA query_only = on"))
        _players(tx)

    with pytest.raises(StoreDown, match=r"read-only\. Give this user write access"):
        await store.transact(write)
    await store.aclose()


async def test_a_sqlite_file_that_another_program_holds_names_how_to_find_it(sqlite_url, monkeypatch):
    monkeypatch.setattr("codemojex.store.sqlite.BUSY_MS", 20)
    path = make_url(sqlite_url).database
    other = await asyncio.to_thread(sqlite3.connect, path, isolation_level=None, check_same_thread=False)
    other.execute("BEGIN IMMEDIATE")
    said = await _trouble(sqlite_url, attempts=2)
    other.close()
    assert f"is locked by another program. Find it with `fuser {path}`" in said
