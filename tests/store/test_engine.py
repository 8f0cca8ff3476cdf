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
from tests.play.makers import ADA, T0, rows


async def _names(store):
    return sorted(row.first_name for row in await rows(store, schema.players))


def _see(tx: Connection, *people: Person):
    for person in people:
        players.seen(tx, person, T0)


def _person(n):
    return Person(n, f"P{n:03}")


async def test_what_a_transaction_returns_is_returned(store):
    def one(tx):
        return tx.execute(text("SELECT 1")).scalar_one()

    assert await store.transact(one) == await store.read(one) == 1


async def test_a_commit_waits_for_the_disk_unless_it_need_not(own_postgres_url):
    """Telegram discards an update once it is acknowledged, so a server crash must not undo its commit."""
    # The database's own default is asynchronous commit.
    url = make_url(own_postgres_url).set(query={})
    with psycopg.connect(conninfo(url), autocommit=True) as connection:
        connection.execute(f"ALTER DATABASE {url.database} SET synchronous_commit = off")
    store = open_store(url.render_as_string(hide_password=False))

    def said(tx):
        return tx.execute(text("SHOW synchronous_commit")).scalar_one()

    # Alternate the modes, to show that the setting does not leak into the next transaction.
    found = [await store.transact(said, durable=durable) for durable in (False, True, False, True)]
    await store.aclose()

    assert found == ["off", "on"] * 2


async def test_who_wants_no_commit_to_wait_for_the_disk_says_so_in_the_url(postgres_url):
    store = open_store(postgres_url)
    assert "synchronous_commit" in postgres_url
    found = await store.transact(lambda tx: tx.execute(text("SHOW synchronous_commit")))
    assert found.scalar_one() == "off"
    await store.aclose()


async def test_an_exception_takes_everything_back_and_is_passed_on(store):
    def fail(tx):
        _see(tx, ADA)
        raise KeyError("mine")

    with pytest.raises(KeyError, match="mine"):
        await store.transact(fail)
    assert await _names(store) == []


async def test_a_savepoint_takes_back_its_own_part_only(store):
    """This is how a batch survives a poison update between two valid ones."""

    def three(tx):
        for n in (1, 2, 3):
            try:
                with tx.begin_nested():
                    _see(tx, _person(n))
                    if n == 2:
                        raise ValueError("poison")
            except ValueError:
                pass

    await store.transact(three)
    assert await _names(store) == ["P001", "P003"]


async def test_a_statement_that_fails_inside_a_savepoint_spoils_nothing_around_it(store):
    def twin(tx):
        with tx.begin_nested():
            _see(tx, _person(2))
            again = {"id": 1, "first_name": "twin", "created_at": T0, "seen_at": T0}
            tx.execute(insert(schema.players).values(**again))

    def around(tx):
        _see(tx, _person(1))
        with pytest.raises(IntegrityError):
            twin(tx)
        _see(tx, _person(3))

    await store.transact(around)
    assert await _names(store) == ["P001", "P003"]


async def test_foreign_keys_are_enforced(store):
    game = {"room_id": 9, "mode": "", "level": "", "theme": "", "keyboard": "", "secret": "", "nonce": ""}
    game |= {"commitment": "", "guess_limit": 1, "state": "open", "opened_by": 9, "opened_at": T0}
    with pytest.raises(IntegrityError):
        await store.transact(lambda tx: tx.execute(insert(schema.games).values(**game)))


async def test_a_broken_statement_is_no_outage(store):
    with pytest.raises(DBAPIError) as error:
        await store.transact(lambda tx: tx.execute(text("SELEKT 1")))
    assert not isinstance(error.value, StoreDown)
    assert not is_outage(error.value)


async def test_many_writers_wait_for_each_other_and_all_get_their_turn(store):
    await asyncio.gather(*(store.transact(lambda tx, n=n: _see(tx, _person(n))) for n in range(60)))
    assert len(await _names(store)) == 60


async def test_writers_of_two_processes_wait_for_each_other_too(database_url):
    """Two stores share no lock but the database's own."""
    first, second = open_store(database_url), open_store(database_url)
    try:
        await asyncio.gather(
            *((first, second)[n % 2].transact(lambda tx, n=n: _see(tx, _person(n))) for n in range(40))
        )
        assert len(await _names(first)) == 40
    finally:
        await first.aclose()
        await second.aclose()


async def test_no_update_is_lost_between_reading_and_writing_a_locked_row(store):
    await store.transact(lambda tx: _see(tx, _person(1)))
    mine = schema.players.c.id == 1

    def add_one(tx):
        query = select(schema.players.c.pace_tokens).where(mine).with_for_update()
        tokens = tx.execute(query).scalar_one() or 0
        await_(asyncio.sleep(0))
        tx.execute(update(schema.players).where(mine).values(pace_tokens=tokens + 1))

    await asyncio.gather(*(store.transact(add_one) for _ in range(25)))

    assert (await rows(store, schema.players))[0].pace_tokens == 25


async def test_a_reader_sees_one_moment_while_others_write(store):
    await store.transact(lambda tx: _see(tx, _person(1)))
    query = select(schema.players.c.id)

    def twice(tx):
        before = tx.execute(query).scalars().all()
        await_(store.transact(lambda other: _see(other, _person(2))))
        return before, tx.execute(query).scalars().all()

    before, after = await store.read(twice)
    assert before == after == [1]
    assert await _names(store) == ["P001", "P002"]


async def test_a_reader_does_not_wait_for_a_writer(store):
    def write(tx):
        _see(tx, _person(1))
        return await_(asyncio.wait_for(_names(store), 60))

    assert await store.transact(write) == []


async def test_a_transaction_that_met_another_starts_over(store):
    tries = []

    def meet(tx):
        _see(tx, _person(len(tries)))
        tries.append(1)
        if len(tries) < 3:
            raise TryAgain("met another")
        return "done"

    assert await store.transact(meet) == "done"
    assert await _names(store) == ["P002"]


async def test_a_transaction_that_always_meets_another_gives_up_with_a_sentence(store):
    def meet(tx):
        raise TryAgain("met another")

    with pytest.raises(StoreDown, match="too busy: met another"):
        await store.transact(meet, attempts=3)


async def test_two_that_lock_each_others_rows_both_finish(postgres_url):
    """PostgreSQL resolves the deadlock by aborting one transaction, which is then retried."""
    store = open_store(postgres_url)
    await store.transact(lambda tx: _see(tx, _person(1), _person(2)))
    met = asyncio.Barrier(2)
    tries = []

    def cross(tx, first, second):
        tries.append(first)
        rename = update(schema.players).values(first_name=f"by {first}")
        tx.execute(rename.where(schema.players.c.id == first))
        if len(tries) <= 2:
            await_(met.wait())
        tx.execute(rename.where(schema.players.c.id == second))

    await asyncio.gather(
        store.transact(lambda tx: cross(tx, 1, 2)), store.transact(lambda tx: cross(tx, 2, 1))
    )
    # The retry may lock a row before the other transaction wakes up, which causes another deadlock.
    assert len(tries) >= 3
    assert {name.removeprefix("by ") for name in await _names(store)} <= {"1", "2"}
    await store.aclose()


async def test_a_sqlite_file_that_another_process_keeps_locked_is_an_outage_after_every_attempt(
    sqlite_url, monkeypatch
):
    monkeypatch.setattr("codemojex.store.sqlite.BUSY_MS", 20)
    store = open_store(sqlite_url)
    other = sqlite3.connect(sqlite_url.partition(":///")[2], isolation_level=None)
    other.execute("BEGIN IMMEDIATE")

    with pytest.raises(StoreDown, match="locked"):
        await store.transact(lambda tx: _see(tx, ADA), attempts=2)
    other.execute("ROLLBACK")
    other.close()

    await store.transact(lambda tx: _see(tx, ADA))
    assert await _names(store) == ["Ada"]
    await store.aclose()


@pytest.mark.parametrize(
    ("url", "said"),
    [
        ("postgresql://u:s3cret@127.0.0.1:9/game", "not responding. Start it, or check DATABASE_URL"),
        ("postgresql://u:s3cret@no-such-host.invalid/game", "resolve"),
        ("sqlite:////no/such/folder/game.sqlite3", "cannot be opened. Check that its folder exists"),
    ],
)
async def test_a_database_that_does_not_answer_is_an_outage_with_a_cure_and_no_password(url, said):
    store = open_store(url)
    with pytest.raises(StoreDown) as down:
        await store.read(lambda tx: tx.execute(text("SELECT 1")))
    assert said in str(down.value)
    assert "s3cret" not in str(down.value) + store.name
    assert is_outage(down.value)
    await store.aclose()


async def test_a_file_that_is_no_database_is_an_outage_with_a_cure(tmp_path: Path):
    path = tmp_path / "notes.txt"
    path.write_text("no database at all, only words " * 100)
    store = open_store(f"sqlite:///{path}")
    with pytest.raises(StoreDown, match="not a database"):
        await store.read(lambda tx: tx.execute(text("SELECT 1 FROM sqlite_master")))
    await store.aclose()


@pytest.mark.parametrize("option", ["colour=blue", "connect_timeout=soon", "sslmode=maybe", "keepalives=x"])
async def test_an_option_that_the_driver_does_not_take_is_a_malformed_url(postgres_url, option):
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


async def test_a_connection_that_was_cut_while_idle_costs_nobody_a_transaction(postgres_url):
    store = open_store(postgres_url)
    await store.transact(lambda tx: _see(tx, _person(1)))
    await asyncio.to_thread(_disconnect_all, postgres_url)
    await store.transact(lambda tx: _see(tx, _person(2)))
    assert await _names(store) == ["P001", "P002"]
    await store.aclose()


async def test_a_connection_that_is_cut_inside_a_transaction_is_an_outage_and_nothing_is_kept(postgres_url):
    store = open_store(postgres_url)

    def cut(tx):
        _see(tx, _person(1))
        await_(asyncio.to_thread(_disconnect_all, postgres_url))
        with tx.begin_nested():
            _see(tx, _person(2))

    with pytest.raises(StoreDown) as down:
        await store.transact(cut)
    assert is_outage(down.value.__cause__)
    assert await _names(store) == []
    await store.aclose()


async def test_a_cancelled_transaction_keeps_nothing_and_blocks_nobody(store):
    inside = asyncio.Event()

    def hang(tx):
        _see(tx, _person(1))
        inside.set()
        await_(asyncio.Event().wait())

    task = asyncio.create_task(store.transact(hang))
    await inside.wait()
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task
    await asyncio.wait_for(store.transact(lambda tx: _see(tx, _person(2))), 60)
    assert await _names(store) == ["P002"]


async def test_a_store_can_be_closed_twice_and_used_again(store):
    await store.transact(lambda tx: _see(tx, _person(1)))
    await store.aclose()
    await store.aclose()
    assert await _names(store) == ["P001"]


async def test_a_store_says_what_it_is(store):
    assert store.kind in {"SQLite", "PostgreSQL"}
    assert store.name.startswith(("sqlite:///", "postgresql+psycopg://"))


def test_opening_a_store_connects_to_nothing(tmp_path):
    open_store(f"sqlite:///{tmp_path / 'game.sqlite3'}")
    open_store("postgresql://127.0.0.1:9/game")
    assert list(tmp_path.iterdir()) == []


def test_it_works_on_uvloop_as_well(sqlite_url, postgres_url):
    uvloop = pytest.importorskip("uvloop")

    async def use(url):
        store = open_store(url)
        await store.transact(lambda tx: _see(tx, ADA))
        names = await _names(store)
        await store.aclose()
        return names

    async def both():
        return [await use(url) for url in (sqlite_url, postgres_url)]

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        assert runner.run(both()) == [["Ada"], ["Ada"]]


@pytest.mark.usefixtures("starts_processes")
async def test_a_commit_survives_the_death_of_the_process(database_url, tmp_path):
    import os
    import sys

    program = tmp_path / "writer.py"
    program.write_text(
        "import asyncio, os, signal, sys\n"
        "from codemojex.store.engine import open_store\n"
        "from tests.store.test_engine import _see, _person\n"
        "async def main():\n"
        "    await open_store(sys.argv[1]).transact(lambda tx: _see(tx, _person(1)))\n"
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


async def test_a_reader_cannot_write_on_postgresql(postgres_url):
    store = open_store(postgres_url)
    with pytest.raises(StoreDown):
        await store.read(lambda tx: _see(tx, ADA))
    assert await _names(store) == []
    await store.aclose()
