"""The migrations create exactly the schema that the code declares, on both databases."""

from __future__ import annotations

import asyncio
import sqlite3
from datetime import UTC, datetime, timedelta, timezone
from pathlib import Path

import psycopg
import pytest
from sqlalchemy import UniqueConstraint, inspect, make_url, text, update

from codemojex.play.people import players
from codemojex.store import indexes, revision, schema
from codemojex.store.engine import StoreDown, open_store
from codemojex.store.errors import SchemaError
from codemojex.store.revision import SchemaAhead, SchemaBehind, SchemaMissing
from codemojex.testing.servers import conninfo
from tests.play.makers import ADA, T0
from tests.support.statements import rows
from tests.support.waiting import until

PUBLIC_COLUMNS = {
    "guesses": "id game_id player_id chat_id message_id symbols points admitted_at enqueued_at scored_at told_at",
    "games": "id room_id mode secret nonce commitment state winner_id opened_at closes_at closed_at",
    "players": "id",
    "rooms": "id",
}


@pytest.fixture
async def empty(empty_database_url):
    opened = open_store(empty_database_url)
    yield opened
    await opened.aclose()


@pytest.fixture
async def migrated(empty, monkeypatch):
    """A database built by running every migration, which a new SQLite file normally skips."""
    monkeypatch.setattr(revision, "_make_tables", revision._run_migrations)
    await asyncio.to_thread(revision.upgrade, _url(empty))
    return empty


def _url(store):
    return store.url.render_as_string(hide_password=False)


async def _stamp(store, number):
    stamp = text("UPDATE alembic_version SET version_num = :number")
    await store.transact(lambda tx: tx.execute(stamp, {"number": number}))


@pytest.mark.slow
async def test_migrations_create_the_declared_schema(migrated):
    assert await migrated.read(revision.differences) == []
    assert await migrated.read(indexes.missing_indexes) == {}


@pytest.mark.slow
async def test_check_tables_reports_manual_changes(own_database_url):
    # Another program's table is not a difference.
    store = open_store(own_database_url)
    await store.transact(lambda tx: tx.execute(text("CREATE TABLE theirs (id integer)")))
    await revision.check_tables(store)

    await store.transact(lambda tx: tx.execute(text("ALTER TABLE pins ADD COLUMN colour text")))
    if store.url.get_backend_name() == "postgresql":
        gone = text("ALTER TABLE pins DROP CONSTRAINT fk_pins_game_id_games")
        await store.transact(lambda tx: tx.execute(gone))

    with pytest.raises(SchemaError, match="column colour of pins is unexpected") as refused:
        await revision.check_tables(store)
    assert ("foreign key fk_pins_game_id" in str(refused.value)) == ("postgres" in own_database_url)
    await store.aclose()


@pytest.mark.slow
async def test_partial_indexes_have_the_declared_conditions(migrated):
    """Alembic's schema comparison ignores these conditions."""

    def conditions(connection):
        if connection.dialect.name == "sqlite":  # reflection would skip indexes on expressions
            query = text("SELECT name, sql FROM sqlite_master WHERE type = 'index' AND sql LIKE '% WHERE %'")
            return {name: sql.partition(" WHERE ")[2] for name, sql in connection.execute(query)}
        return {
            index["name"]: index["dialect_options"]["postgresql_where"]
            for table in inspect(connection).get_table_names()
            for index in inspect(connection).get_indexes(table)
            if "postgresql_where" in index.get("dialect_options", {})
        }

    found = await migrated.read(conditions)
    declared = {
        index.name: str(index.dialect_options["sqlite"]["where"])
        for table in schema.metadata.tables.values()
        for index in table.indexes
        if index.dialect_options["sqlite"]["where"] is not None
    }

    def plain(condition):
        return str(condition).replace("(", "").replace(")", "").replace("::text", "").lower()

    assert {name: plain(where).replace("::character varying", "") for name, where in found.items()} == {
        name: plain(where) for name, where in declared.items()
    }


def _first_columns(table):
    """Return the leading column of the primary key and of each unique constraint and index.

    A partial index counts only if it excludes nothing but null values of that column.
    """
    keys = [table.primary_key, *(each for each in table.constraints if isinstance(each, UniqueConstraint))]
    found = {key.columns[0].name for key in keys}
    for index in table.indexes:
        name, where = index.columns[0].name, index.dialect_options["sqlite"]["where"]
        if where is None or str(where) == f"{name} IS NOT NULL":
            found.add(name)
    return found


def test_foreign_keys_to_players_and_cards_are_indexed():
    """The database searches for referencing rows whenever a player or card is deleted."""
    references = {
        (table, column.name)
        for table in schema.metadata.tables.values()
        for column in table.columns
        for key in column.foreign_keys
        if key.column.table in (schema.players, schema.cards)
    }
    assert len(references) > 10
    assert {(table.name, name) for table, name in references if name not in _first_columns(table)} == set()


@pytest.mark.slow
@pytest.mark.parametrize("table", PUBLIC_COLUMNS)
async def test_columns_that_operators_query_exist(store, table):
    def columns(connection):
        return {column["name"] for column in inspect(connection).get_columns(table)}

    assert set(PUBLIC_COLUMNS[table].split()) <= await store.read(columns)


async def test_ids_sort_in_byte_order(store):
    """A database with a locale would put `a` before `B`."""
    drafts = [f"JOB0000000000{last}" for last in ("a", "B", "z", "0", "Z", "9")]

    def sort(tx):
        for id in drafts:
            values = {"id": id, "chat_id": 1, "kind": "text", "data": "{}", "created_at": T0}
            tx.execute(schema.notices.insert().values(**values))
        found = tx.execute(schema.notices.select().order_by(schema.notices.c.id))
        after = tx.execute(schema.notices.select().where(schema.notices.c.id > "JOB0000000000Z"))
        return [row.id for row in found], {row.id[-1] for row in after}

    found, after = await store.transact(sort)
    assert found == sorted(drafts)
    assert after == {"a", "z"}


async def test_datetimes_are_read_back_in_utc_with_microseconds(store):
    east = timezone(timedelta(hours=5, minutes=30))
    moment = datetime(2026, 3, 29, 2, 30, 0, 123_456, tzinfo=east)

    await store.transact(lambda tx: players.upsert_player(tx, ADA, moment))

    [row] = await rows(store, schema.players)
    assert row.created_at == moment
    assert row.created_at.tzinfo is UTC
    assert row.created_at.isoformat() == "2026-03-28T21:00:00.123456+00:00"


async def test_datetimes_compare_correctly_with_and_without_microseconds(store):
    await store.transact(lambda tx: players.upsert_player(tx, ADA, T0))
    later = update(schema.players).where(schema.players.c.seen_at < T0 + timedelta(microseconds=1))
    changed = await store.transact(lambda tx: tx.execute(later.values(username="x")))
    assert changed.rowcount == 1


async def test_check_raises_schema_missing_for_an_empty_database(empty):
    with pytest.raises(SchemaMissing, match=r"(no tables|not exist) yet.*codemojex db upgrade"):
        await revision.check(empty)
    assert await revision.current(empty) is None


@pytest.mark.slow
async def test_upgrade_creates_the_tables_and_check_passes(empty):
    message = await asyncio.to_thread(revision.upgrade, _url(empty))

    assert f"from no tables to revision {revision.head()}" in message
    await revision.check(empty)
    assert await revision.current(empty) == revision.head()


@pytest.mark.slow
async def test_an_upgrade_works_inside_a_running_event_loop_too(empty):
    revision.upgrade(_url(empty))
    await revision.check(empty)


@pytest.mark.slow
async def test_second_upgrade_changes_nothing_and_reports_that_it_is_up_to_date(store):
    await store.transact(lambda tx: players.upsert_player(tx, ADA, T0))
    assert "already" in await asyncio.to_thread(revision.upgrade, _url(store))
    assert len(await rows(store, schema.players)) == 1


@pytest.mark.slow
async def test_concurrent_upgrades_wait_for_each_other(empty):
    messages = await asyncio.gather(*(asyncio.to_thread(revision.upgrade, _url(empty)) for _ in range(4)))
    assert sum("from no tables" in message for message in messages) == 1
    assert sum("already" in message for message in messages) == 3
    await revision.check(empty)


@pytest.mark.slow
async def test_upgrade_waits_for_a_writer_of_a_new_sqlite_file(tmp_path):
    # Another connection is writing to a file that is not in WAL mode yet.
    path = tmp_path / "new.sqlite3"
    other = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
    other.execute("BEGIN IMMEDIATE")

    upgrade = asyncio.create_task(asyncio.to_thread(revision.upgrade, f"sqlite+aiosqlite:///{path}"))
    await asyncio.wait([upgrade], timeout=0.3)
    other.execute("COMMIT")

    assert "from no tables" in await upgrade
    other.close()


@pytest.mark.matrix
async def test_blocked_upgrade_does_not_block_other_writers_for_long(own_postgres_url):
    # The upgrade must create an index on a table that an open transaction has locked.
    server = conninfo(make_url(own_postgres_url))
    write = "LOCK TABLE guesses IN ROW EXCLUSIVE MODE"
    with psycopg.connect(server) as other, psycopg.connect(server, autocommit=True) as player:
        player.execute("DROP INDEX ix_guesses_waiting")
        other.execute(write)

        upgrade = asyncio.create_task(asyncio.to_thread(revision.upgrade, own_postgres_url))
        waits = "SELECT count(*) FROM pg_locks WHERE relation = 'guesses'::regclass AND NOT granted"
        await until(lambda: player.execute(waits).fetchone() != (0,))

        # Another writer gets its lock meanwhile, and the upgrade finishes once the table is free.
        player.execute("SET lock_timeout = '20s'")
        with player.transaction():
            await asyncio.to_thread(player.execute, write)
        assert not upgrade.done()
        other.rollback()
        assert "ix_guesses_waiting" in await upgrade


@pytest.mark.matrix
def test_an_upgrade_waits_for_a_lock_until_postgresql_cancels_an_autovacuum(postgres_url):
    # The server cancels an autovacuum only when it has blocked another session for `deadlock_timeout`.
    query = text(
        "SELECT current_setting('lock_timeout')::interval > current_setting('deadlock_timeout')::interval"
    )

    assert revision._with_migration_lock(make_url(postgres_url), lambda connection: connection.scalar(query))


@pytest.mark.slow
async def test_failed_upgrade_is_rolled_back(empty, monkeypatch):
    # Another program's table has a name that the migration needs.
    await empty.transact(lambda tx: tx.execute(text("CREATE TABLE notices (id INTEGER)")))

    with pytest.raises(Exception, match="notices"):
        await asyncio.to_thread(revision.upgrade, _url(empty))

    tables = await empty.read(lambda tx: set(inspect(tx).get_table_names()))
    assert tables == {"notices"}


def test_head_is_the_newest_migration():
    assert revision.head() == revision._script_directory().get_current_head()


@pytest.mark.slow
async def test_schema_behind_error_names_both_revisions_and_the_fix(own_database_url, monkeypatch):
    store = open_store(own_database_url)
    present = revision.head()
    monkeypatch.setattr(revision, "head", lambda: "0099")

    with pytest.raises(
        SchemaBehind, match=rf"revision {present}, but this version needs 0099.*codemojex db upgrade"
    ):
        await revision.check(store)
    await store.aclose()


@pytest.mark.slow
async def test_newer_schema_raises_schema_ahead_and_is_left_unchanged(own_database_url):
    store = open_store(own_database_url)
    await _stamp(store, "9999")

    with pytest.raises(SchemaAhead, match=r"9999.*newer"):
        await revision.check(store)
    with pytest.raises(SchemaAhead, match=r"9999.*newer"):
        await asyncio.to_thread(revision.upgrade, own_database_url)

    assert await revision.current(store) == "9999"
    await store.aclose()


def test_revision_errors_are_subclasses_of_schema_error():
    assert {SchemaMissing.__base__, SchemaBehind.__base__, SchemaAhead.__base__} == {SchemaError}


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        ("postgresql://u:s3cret@127.0.0.1:9/game", "not responding"),
        ("sqlite:////no/such/folder/game.db", "cannot be opened"),
    ],
)
def test_upgrade_of_an_unreachable_database_raises_store_down(url, expected):
    with pytest.raises(StoreDown) as raised:
        revision.upgrade(url)
    assert expected in str(raised.value)
    assert "s3cret" not in str(raised.value)


@pytest.mark.slow
def test_an_upgrade_prints_nothing_and_leaves_logging_alone(tmp_path, capfd):
    import logging

    root = logging.getLogger()
    before = root.level, list(root.handlers), logging.getLogger("sqlalchemy.engine").level
    revision.upgrade(f"sqlite:///{tmp_path / 'game.sqlite3'}")
    assert (root.level, list(root.handlers), logging.getLogger("sqlalchemy.engine").level) == before
    assert capfd.readouterr() == ("", "")


@pytest.mark.slow
def test_the_migrations_are_found_in_the_tree_and_in_an_installed_package(tmp_path, monkeypatch):
    tree = Path(__file__).parents[2] / "alembic"
    installed = tmp_path / "store" / "alembic"
    installed.mkdir(parents=True)
    assert revision._migrations_dir() == tree

    monkeypatch.setattr(revision, "__file__", str(tmp_path / "store" / "revision.py"))

    assert revision._migrations_dir() == installed
