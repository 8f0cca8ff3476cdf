"""Transactions: atomicity, isolation, retries after conflicts, and outage reporting."""

from __future__ import annotations

import asyncio
import sqlite3
from pathlib import Path

import psycopg
import pytest
from sqlalchemy import Connection, insert, make_url, select, text, update
from sqlalchemy.exc import DBAPIError, IntegrityError
from sqlalchemy.util import await_

from codemojex.play.people import players
from codemojex.play.people.players import Person
from codemojex.store import schema
from codemojex.store.engine import MalformedDatabaseUrl, StoreDown, TryAgain, is_outage, open_store
from codemojex.testing.servers import conninfo
from tests.play.makers import ADA, T0
from tests.support.statements import rows


async def _names(store):
    return sorted(row.first_name for row in await rows(store, schema.players))


def _add_players(tx: Connection, *people: Person):
    for person in people:
        players.upsert_player(tx, person, T0)


def _person(n):
    return Person(n, f"P{n:03}")


async def test_transact_and_read_return_the_functions_result(store):
    def one(tx):
        return tx.execute(text("SELECT 1")).scalar_one()

    assert await store.transact(one) == await store.read(one) == 1


@pytest.mark.matrix
async def test_durable_flag_overrides_the_servers_synchronous_commit(own_postgres_url):
    """Telegram discards an update once it is acknowledged, so a server crash must not undo its commit."""
    # The database's own default is asynchronous commit.
    url = make_url(own_postgres_url).set(query={})
    with psycopg.connect(conninfo(url), autocommit=True) as connection:
        connection.execute(f"ALTER DATABASE {url.database} SET synchronous_commit = off")
    store = open_store(url.render_as_string(hide_password=False))

    def commit_mode(tx):
        return tx.execute(text("SHOW synchronous_commit")).scalar_one()

    # Alternate the modes, to show that the setting does not leak into the next transaction.
    found = [await store.transact(commit_mode, durable=durable) for durable in (False, True, False, True)]
    await store.aclose()

    assert found == ["off", "on"] * 2


@pytest.mark.matrix
async def test_url_can_turn_off_synchronous_commit(postgres_url):
    store = open_store(postgres_url)
    assert "synchronous_commit" in postgres_url
    found = await store.transact(lambda tx: tx.execute(text("SHOW synchronous_commit")))
    assert found.scalar_one() == "off"
    await store.aclose()


async def test_exception_rolls_back_the_transaction_and_propagates(store):
    def fail(tx):
        _add_players(tx, ADA)
        raise KeyError("mine")

    with pytest.raises(KeyError, match="mine"):
        await store.transact(fail)
    assert await _names(store) == []


async def test_savepoint_rolls_back_only_its_own_changes(store):
    """This is how a batch survives a poison update between two valid ones."""

    def three(tx):
        for n in (1, 2, 3):
            try:
                with tx.begin_nested():
                    _add_players(tx, _person(n))
                    if n == 2:
                        raise ValueError("poison")
            except ValueError:
                pass

    await store.transact(three)
    assert await _names(store) == ["P001", "P003"]


async def test_failed_statement_in_a_savepoint_does_not_abort_the_transaction(store):
    def insert_duplicate(tx):
        with tx.begin_nested():
            _add_players(tx, _person(2))
            again = {"id": 1, "first_name": "twin", "created_at": T0, "seen_at": T0}
            tx.execute(insert(schema.players).values(**again))

    def around(tx):
        _add_players(tx, _person(1))
        with pytest.raises(IntegrityError):
            insert_duplicate(tx)
        _add_players(tx, _person(3))

    await store.transact(around)
    assert await _names(store) == ["P001", "P003"]


async def test_foreign_keys_are_enforced(store):
    game = {"room_id": 9, "mode": "", "level": "", "theme": "", "keyboard": "", "secret": "", "nonce": ""}
    game |= {"commitment": "", "guess_limit": 1, "state": "open", "opened_by": 9, "opened_at": T0}
    with pytest.raises(IntegrityError):
        await store.transact(lambda tx: tx.execute(insert(schema.games).values(**game)))


async def test_syntax_error_is_not_an_outage(store):
    with pytest.raises(DBAPIError) as error:
        await store.transact(lambda tx: tx.execute(text("SELEKT 1")))
    assert not isinstance(error.value, StoreDown)
    assert not is_outage(error.value)


async def test_concurrent_writers_all_commit(store):
    await asyncio.gather(*(store.transact(lambda tx, n=n: _add_players(tx, _person(n))) for n in range(60)))
    assert len(await _names(store)) == 60


async def test_concurrent_writers_of_two_stores_all_commit(database_url):
    """Two stores share no lock but the database's own."""
    first, second = open_store(database_url), open_store(database_url)
    try:
        await asyncio.gather(
            *(
                (first, second)[n % 2].transact(lambda tx, n=n: _add_players(tx, _person(n)))
                for n in range(40)
            )
        )
        assert len(await _names(first)) == 40
    finally:
        await first.aclose()
        await second.aclose()


async def test_row_lock_prevents_lost_updates(store):
    await store.transact(lambda tx: _add_players(tx, _person(1)))
    is_player = schema.players.c.id == 1

    def add_one(tx):
        query = select(schema.players.c.pace_tokens).where(is_player).with_for_update()
        tokens = tx.execute(query).scalar_one() or 0
        await_(asyncio.sleep(0))
        tx.execute(update(schema.players).where(is_player).values(pace_tokens=tokens + 1))

    await asyncio.gather(*(store.transact(add_one) for _ in range(25)))

    assert (await rows(store, schema.players))[0].pace_tokens == 25


async def test_read_sees_one_snapshot_during_concurrent_writes(store):
    await store.transact(lambda tx: _add_players(tx, _person(1)))
    query = select(schema.players.c.id)

    def twice(tx):
        before = tx.execute(query).scalars().all()
        await_(store.transact(lambda other: _add_players(other, _person(2))))
        return before, tx.execute(query).scalars().all()

    before, after = await store.read(twice)
    assert before == after == [1]
    assert await _names(store) == ["P001", "P002"]


async def test_a_reader_does_not_wait_for_a_writer(store):
    def write(tx):
        _add_players(tx, _person(1))
        return await_(asyncio.wait_for(_names(store), 60))

    assert await store.transact(write) == []


async def test_transact_retries_after_a_conflict(store):
    tries = []

    def conflict(tx):
        _add_players(tx, _person(len(tries)))
        tries.append(1)
        if len(tries) < 3:
            raise TryAgain("simulated conflict")
        return "done"

    assert await store.transact(conflict) == "done"
    assert await _names(store) == ["P002"]


async def test_transact_raises_store_down_if_every_attempt_conflicts(store):
    def conflict(tx):
        raise TryAgain("simulated conflict")

    with pytest.raises(StoreDown, match="too busy: simulated conflict"):
        await store.transact(conflict, attempts=3)


@pytest.mark.matrix
async def test_deadlocked_transactions_both_commit(postgres_url):
    """PostgreSQL resolves the deadlock by aborting one transaction, which is then retried."""
    store = open_store(postgres_url)
    await store.transact(lambda tx: _add_players(tx, _person(1), _person(2)))
    barrier = asyncio.Barrier(2)
    tries = []

    def cross(tx, first, second):
        tries.append(first)
        rename = update(schema.players).values(first_name=f"by {first}")
        tx.execute(rename.where(schema.players.c.id == first))
        if len(tries) <= 2:
            await_(barrier.wait())
        tx.execute(rename.where(schema.players.c.id == second))

    await asyncio.gather(
        store.transact(lambda tx: cross(tx, 1, 2)), store.transact(lambda tx: cross(tx, 2, 1))
    )
    # The retry may lock a row before the other transaction wakes up, which causes another deadlock.
    assert len(tries) >= 3
    assert {name.removeprefix("by ") for name in await _names(store)} <= {"1", "2"}
    await store.aclose()


@pytest.mark.slow
async def test_locked_sqlite_file_raises_store_down_after_the_last_attempt(sqlite_url, monkeypatch):
    monkeypatch.setattr("codemojex.store.sqlite.BUSY_TIMEOUT_MS", 20)
    store = open_store(sqlite_url)
    other = sqlite3.connect(sqlite_url.partition(":///")[2], isolation_level=None)
    other.execute("BEGIN IMMEDIATE")

    with pytest.raises(StoreDown, match="locked"):
        await store.transact(lambda tx: _add_players(tx, ADA), attempts=2)
    other.execute("ROLLBACK")
    other.close()

    await store.transact(lambda tx: _add_players(tx, ADA))
    assert await _names(store) == ["Ada"]
    await store.aclose()


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        ("postgresql://u:s3cret@127.0.0.1:9/game", "not responding. Start it, or check DATABASE_URL"),
        ("postgresql://u:s3cret@no-such-host.invalid/game", "resolve"),
        ("sqlite:////no/such/folder/game.sqlite3", "cannot be opened. Check that its folder exists"),
    ],
)
async def test_unreachable_database_error_has_the_fix_but_no_password(url, expected):
    store = open_store(url)
    with pytest.raises(StoreDown) as raised:
        await store.read(lambda tx: tx.execute(text("SELECT 1")))
    assert expected in str(raised.value)
    assert "s3cret" not in str(raised.value) + store.name
    assert is_outage(raised.value)
    await store.aclose()


async def test_file_that_is_not_a_database_raises_store_down(tmp_path: Path):
    path = tmp_path / "notes.txt"
    path.write_text("no database at all, only words " * 100)
    store = open_store(f"sqlite:///{path}")
    with pytest.raises(StoreDown, match="not a database"):
        await store.read(lambda tx: tx.execute(text("SELECT 1 FROM sqlite_master")))
    await store.aclose()


@pytest.mark.matrix
@pytest.mark.parametrize("option", ["colour=blue", "connect_timeout=soon", "sslmode=maybe", "keepalives=x"])
async def test_invalid_driver_option_raises_malformed_url(postgres_url, option):
    store = open_store(f"{postgres_url}&{option}")
    with pytest.raises(MalformedDatabaseUrl, match="DATABASE_URL has an invalid option"):
        await store.read(lambda tx: tx.execute(text("SELECT 1")))
    await store.aclose()


def _disconnect_all(postgres_url):
    with psycopg.connect(postgres_url.replace("+psycopg", ""), autocommit=True) as connection:
        connection.execute(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
            "WHERE datname = current_database() AND pid <> pg_backend_pid()"
        )


@pytest.mark.matrix
async def test_transact_reconnects_if_an_idle_connection_was_closed(postgres_url):
    store = open_store(postgres_url)
    await store.transact(lambda tx: _add_players(tx, _person(1)))
    await asyncio.to_thread(_disconnect_all, postgres_url)
    await store.transact(lambda tx: _add_players(tx, _person(2)))
    assert await _names(store) == ["P001", "P002"]
    await store.aclose()


@pytest.mark.matrix
async def test_disconnect_during_a_transaction_raises_store_down_and_rolls_back(postgres_url):
    store = open_store(postgres_url)

    def cut(tx):
        _add_players(tx, _person(1))
        await_(asyncio.to_thread(_disconnect_all, postgres_url))
        with tx.begin_nested():
            _add_players(tx, _person(2))

    with pytest.raises(StoreDown) as raised:
        await store.transact(cut)
    assert is_outage(raised.value.__cause__)
    assert await _names(store) == []
    await store.aclose()


async def test_cancelled_transaction_rolls_back_and_releases_its_locks(store):
    inside = asyncio.Event()

    def hang(tx):
        _add_players(tx, _person(1))
        inside.set()
        await_(asyncio.Event().wait())

    task = asyncio.create_task(store.transact(hang))
    await inside.wait()
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task
    await asyncio.wait_for(store.transact(lambda tx: _add_players(tx, _person(2))), 60)
    assert await _names(store) == ["P002"]


async def test_a_store_can_be_closed_twice_and_used_again(store):
    await store.transact(lambda tx: _add_players(tx, _person(1)))
    await store.aclose()
    await store.aclose()
    assert await _names(store) == ["P001"]


async def test_store_has_a_kind_and_a_name(store):
    assert store.kind in {"SQLite", "PostgreSQL"}
    assert store.name.startswith(("sqlite:///", "postgresql+psycopg://"))


def test_open_store_does_not_connect_or_create_a_file(tmp_path):
    open_store(f"sqlite:///{tmp_path / 'game.sqlite3'}")
    open_store("postgresql://127.0.0.1:9/game")
    assert list(tmp_path.iterdir()) == []


@pytest.mark.matrix
def test_store_works_on_uvloop(sqlite_url, postgres_url):
    uvloop = pytest.importorskip("uvloop")

    async def use(url):
        store = open_store(url)
        await store.transact(lambda tx: _add_players(tx, ADA))
        names = await _names(store)
        await store.aclose()
        return names

    async def both():
        return [await use(url) for url in (sqlite_url, postgres_url)]

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        assert runner.run(both()) == [["Ada"], ["Ada"]]


@pytest.mark.slow
async def test_commit_survives_a_killed_process(database_url, tmp_path):
    import os
    import sys

    program = tmp_path / "writer.py"
    program.write_text(
        "import asyncio, os, signal, sys\n"
        "from codemojex.store.engine import open_store\n"
        "from tests.store.test_engine import _add_players, _person\n"
        "async def main():\n"
        "    await open_store(sys.argv[1]).transact(lambda tx: _add_players(tx, _person(1)))\n"
        "    os.kill(os.getpid(), signal.SIGKILL)\n"
        "asyncio.run(main())\n"
    )
    root = Path(__file__).parents[2]
    process = await asyncio.create_subprocess_exec(
        sys.executable, program, database_url, env={**os.environ, "PYTHONPATH": str(root)}
    )
    assert await process.wait() == -9
    store = open_store(database_url)
    assert await _names(store) == ["P001"]
    await store.aclose()


@pytest.mark.matrix
async def test_a_reader_cannot_write_on_postgresql(postgres_url):
    store = open_store(postgres_url)
    with pytest.raises(StoreDown):
        await store.read(lambda tx: _add_players(tx, ADA))
    assert await _names(store) == []
    await store.aclose()


async def test_an_async_transaction_function_is_refused(store):
    async def work(tx):
        tx.execute(text("SELECT 1"))

    with pytest.raises(TypeError, match="plain function"):
        await store.transact(work)
