"""Change what a database's query planner knows, to check that no plan is good only by chance."""

from __future__ import annotations

from collections.abc import Callable

from sqlalchemy import Connection, text

from codemojex.store.schema import metadata

Preparation = Callable[[Connection], None]

_PRETENDED_PLAYERS = 1_000_000


def disable_autovacuum(tx: Connection) -> None:
    """Keep PostgreSQL from vacuuming or analyzing the tables at a moment of its own choice.

    After a vacuum, an index-only scan reads no rows. If only the smaller population had been vacuumed, the reads of
    such a scan would seem to grow.
    """
    if tx.dialect.name == "postgresql":
        for table in metadata.tables:
            tx.exec_driver_sql(f"ALTER TABLE {table} SET (autovacuum_enabled = false)")


def analyze(tx: Connection) -> None:
    """Gather statistics. The game never does this on SQLite, but an operator might."""
    tx.execute(text("ANALYZE"))


def reverse_sqlite_indexes(tx: Connection) -> None:
    """Create the indexes again in reverse order. Without statistics, their order breaks ties between plans."""
    query = "SELECT name, sql FROM sqlite_master WHERE type = 'index' AND sql IS NOT NULL ORDER BY rowid DESC"
    for name, definition in tx.execute(text(query)).all():
        tx.exec_driver_sql(f"DROP INDEX {name}")
        tx.exec_driver_sql(definition)


def inflate_postgres_statistics(tx: Connection) -> None:
    """Make PostgreSQL plan for a million players, because it rightly scans small tables. This needs a superuser."""
    statement = text(
        "UPDATE pg_class SET reltuples = reltuples * :players / (SELECT count(*) FROM players) "
        "WHERE relnamespace = 'public'::regnamespace AND reltuples > 0"
    )
    tx.execute(statement, {"players": _PRETENDED_PLAYERS})
    # There is one daily a day, however many rooms there are.
    tx.exec_driver_sql(
        "UPDATE pg_statistic SET stanullfrac = 0.999999 FROM pg_attribute "
        "WHERE (starelid, staattnum) = (attrelid, attnum) AND attrelid = 'rooms'::regclass AND attname = 'day'"
    )
