"""Programs of different revisions share one database, as long as the migrations between them only add things."""

import asyncio
import json
from contextlib import aclosing

import pytest
from sqlalchemy import MetaData, NullPool, UniqueConstraint, create_engine, text

from alembic import command
from codemojex.store import backups, revision, version_table
from codemojex.store.backups import pg_archives, tables
from codemojex.store.backups.errors import DamagedBackup
from codemojex.store.engine import open_store
from codemojex.store.errors import SchemaAhead
from codemojex.store.indexes import skip_expression_indexes
from codemojex.store.urls import database_url
from codemojex.store.version_table import OLDEST_COMPATIBLE_REVISION
from tests.store.backups.support import add_history, connected, contents, execute
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow


def schema_at(wanted, *changes):
    found = MetaData()
    with create_engine("sqlite://", poolclass=NullPool).begin() as tx:
        tables.create_all(tx, wanted)
        for change in changes:
            tx.exec_driver_sql(change)
        with skip_expression_indexes():
            found.reflect(tx)
    return found


@pytest.fixture(scope="module")
def oldest():
    return schema_at(OLDEST_COMPATIBLE_REVISION)


@pytest.fixture(scope="module")
def tables_of_0_2():
    return list(schema_at("0030").tables)


def parts(table):
    """Return a table's columns, indexes and constraints in a comparable form."""
    return (
        {("column", each.name, str(each.type), each.nullable) for each in table.c}
        | {("unique" if each.unique else "index", *each.columns.keys()) for each in table.indexes}
        | {
            ("unique", *each.columns.keys())
            for each in table.constraints
            if isinstance(each, UniqueConstraint)
        }
    )


def incompatibilities(old, new):
    """Yield the differences that would make a program written for ``old`` fail."""
    for name, before in old.tables.items():
        if (after := new.tables.get(name)) is None:
            yield f"{name} was removed"
            continue
        yield from (f"{name} lost {part}" for part in parts(before) - parts(after))
        for kind, *columns in parts(after) - parts(before):
            if kind == "unique" and set(columns) <= set(before.c.keys()):
                yield f"{name} has a new restriction on {columns}"
    for table in new.tables.values():
        before = old.tables.get(table.name)
        for column in (each for each in table.c if before is None or each.name not in before.c):
            if before is not None and not column.nullable and column.server_default is None:
                yield f"{column} needs a default"
            for key in column.foreign_keys:
                if key.column.table.name in old.tables and key.ondelete not in ("CASCADE", "SET NULL"):
                    yield f"{column} prevents deleting from {key.column.table}"


def test_migrations_after_the_oldest_compatible_revision_are_additive(oldest):
    assert list(incompatibilities(oldest, schema_at(revision.head()))) == []


@pytest.mark.parametrize(
    "change",
    [
        "DROP TABLE notes",
        "DROP INDEX ix_notices_waiting",
        "ALTER TABLE heartbeats DROP COLUMN reason",
        "ALTER TABLE heartbeats ADD COLUMN zone TEXT NOT NULL",
        "CREATE UNIQUE INDEX one_each ON heartbeats (host)",
        "CREATE TABLE badges (player_id BIGINT, FOREIGN KEY (player_id) REFERENCES players (id))",
    ],
)
def test_compatibility_check_detects_an_incompatible_schema_change(oldest, change):
    assert len(list(incompatibilities(oldest, schema_at(revision.head(), change)))) == 1


def version_num(url):
    """Return the revision as version 0.2.0 reads it."""
    with connected(url) as tx:
        return tx.exec_driver_sql("SELECT version_num FROM alembic_version").scalar_one()


def test_version_0_2_finds_its_own_revision_only_after_a_downgrade(empty_database_url):
    url = empty_database_url
    revision.upgrade(url)
    assert (version_num(url), revision.revision_at(url)) == ("0037", revision.head())

    for target in ("0037", "0030"):
        revision.downgrade(url, to=target)
        assert (version_num(url), revision.revision_at(url)) == ("0030", target)

    revision.upgrade(url)
    assert (version_num(url), revision.revision_at(url)) == ("0037", revision.head())


def test_upgrade_succeeds_after_a_downgrade_by_version_0_2(own_database_url):
    """That version undoes only its own migrations, so the later ones must be safe to repeat."""
    revision.downgrade(own_database_url, to="0037")
    with connected(own_database_url) as tx:
        command.downgrade(revision._alembic_config(connection=tx), "0024")
        tx.commit()
    assert revision.revision_at(own_database_url) == "0024"

    revision.upgrade(own_database_url)

    with connected(own_database_url) as tx:
        assert (version_table.read_revision(tx), revision.differences(tx)) == (revision.head(), [])


def test_backup_of_an_upgraded_database_made_by_version_0_2_can_be_restored(
    tables_of_0_2, postgres_url, empty_postgres_url, tmp_path
):
    """That version leaves out the tables that it does not know."""
    add_history(postgres_url)
    pg_archives.dump(database_url(postgres_url), tables_of_0_2, tmp_path / "backup")

    backups.restore(empty_postgres_url, tmp_path / "backup")

    assert contents(empty_postgres_url) == contents(postgres_url)
    with connected(empty_postgres_url) as tx:
        assert (version_table.read(tx), revision.differences(tx)) == ((revision.head(), "0037"), [])


def test_backup_that_lacks_only_one_of_the_newer_tables_is_refused(
    postgres_url, empty_postgres_url, tmp_path
):
    names = sorted(set(schema_at(revision.head()).tables) - {"friendships"})
    pg_archives.dump(database_url(postgres_url), names, tmp_path / "backup")

    with pytest.raises(DamagedBackup, match="friendships"):
        backups.restore(empty_postgres_url, tmp_path / "backup")


def drop_newer_tables(url):
    """Leave the database as version 0.2.0 does when it restores its own backup."""
    for name in ("friendships", "friend_links", "sightings", "monitor_state"):
        execute(url, f"DROP TABLE {name}")


@pytest.mark.parametrize("start", ["0037", revision.head()])
def test_upgrade_creates_the_tables_that_a_restore_by_version_0_2_left_out(own_database_url, start):
    revision.downgrade(own_database_url, to=start)
    drop_newer_tables(own_database_url)

    assert "friend_links, friendships" in revision.upgrade(own_database_url)

    with connected(own_database_url) as tx:
        assert (version_table.read(tx), revision.differences(tx)) == ((revision.head(), "0037"), [])


def test_downgrade_succeeds_after_a_restore_by_version_0_2(own_database_url):
    drop_newer_tables(own_database_url)

    revision.downgrade(own_database_url, to="0030")

    with connected(own_database_url) as tx:
        assert (version_table.read_revision(tx), tables.columns(tx)) == ("0030", tables.columns_at("0030"))


def migrate_to_the_future(url, oldest_compatible):
    execute(url, "ALTER TABLE players ADD COLUMN badge TEXT")
    with connected(url) as tx:
        stamp = text("UPDATE alembic_version SET version_num = :oldest, latest_num = '0999'")
        tx.execute(stamp, {"oldest": oldest_compatible})
        tx.commit()


@pytest.mark.parametrize("oldest_compatible", ["0030", revision.head()])
def test_commands_run_on_a_newer_compatible_revision(own_database_url, oldest_compatible, tmp_path):
    migrate_to_the_future(own_database_url, oldest_compatible)

    for name in ("upgrade", "check"):
        done = run_codemojex("db", name, "--json", home=tmp_path, DATABASE_URL=own_database_url)
        assert (done.returncode, json.loads(done.stdout)["revision"]) == (0, "0999")
    assert run_codemojex("stats", home=tmp_path, DATABASE_URL=own_database_url).returncode == 0


async def test_a_newer_revision_that_removed_something_is_refused(own_database_url):
    migrate_to_the_future(own_database_url, "0998")

    async with aclosing(open_store(own_database_url)) as store:
        with pytest.raises(SchemaAhead, match="0999"):
            await revision.check(store)
    with pytest.raises(SchemaAhead, match="0999"):
        await asyncio.to_thread(revision.upgrade, own_database_url)


@pytest.mark.matrix
def test_backup_refuses_a_newer_revision_rather_than_omit_its_tables(own_postgres_url, tmp_path):
    migrate_to_the_future(own_postgres_url, "0030")

    with pytest.raises(SchemaAhead, match="0999"):
        backups.back_up(own_postgres_url, tmp_path / "backup")
