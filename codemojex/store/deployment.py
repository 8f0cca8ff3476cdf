"""Read and write the `deployment` row: the owning bot, write check, maintenance mode and retention cutoffs."""

from __future__ import annotations

from datetime import datetime

from sqlalchemy import Connection, case, exists, func, select, text

from codemojex.store import monitor_state
from codemojex.store.schema import deployment
from codemojex.store.statements import upsert

_ROW_ID = 1


def claim_owner(tx: Connection, bot_id: int) -> int:
    """Claim the database for ``bot_id`` if it has no owner yet, and return the owner's id.

    Telegram numbers messages and updates separately for each bot, so a second bot's ids would look like duplicates.
    """
    insert = upsert(tx.dialect.name, deployment).values(id=_ROW_ID, bot_id=bot_id)
    owner_update = {"bot_id": func.coalesce(deployment.c.bot_id, insert.excluded.bot_id)}
    query = insert.on_conflict_do_update(index_elements=["id"], set_=owner_update).returning(
        deployment.c.bot_id
    )
    return int(tx.execute(query).scalar_one())


def known_owner(tx: Connection) -> int | None:
    """Return the id of the bot that owns the database, or None if no bot has started yet."""
    return tx.execute(select(deployment.c.bot_id)).scalar_one_or_none()


def record_write_check(tx: Connection, now: datetime) -> None:
    """Test that the database is writable by storing ``now``. This fails if the disk is full or the server read-only."""
    set_written_at(tx, now)


def wait_for_standby(tx: Connection) -> None:
    """Rewrite the row unchanged. PostgreSQL waits for a synchronous standby only in a transaction that writes."""
    tx.execute(deployment.update().values(bot_id=deployment.c.bot_id))


def written_at(tx: Connection) -> datetime | None:
    """Return the game time that a running process last recorded."""
    return tx.execute(select(deployment.c.written_at)).scalar_one_or_none()


def set_written_at(tx: Connection, now: datetime) -> None:
    """Record the game time as the database's last use.

    Only a running process, or an operator who accepts the database, may do this. An old time is the only evidence that
    a database is older than its backups.
    """
    _set_column(tx, "written_at", now)


def free_connections(tx: Connection) -> int | None:
    """Return how many more connections this role may open to this database, or None for SQLite, which has no limit."""
    return None if tx.dialect.name == "sqlite" else int(tx.execute(_COUNT_FREE_CONNECTIONS).scalar_one())


# The backend_type of another role's connection is hidden, and a negative limit means none.
_COUNT_FREE_CONNECTIONS = text("""
WITH clients AS (
  SELECT * FROM pg_stat_activity
  WHERE datid IS NOT NULL AND usesysid IS NOT NULL AND coalesce(backend_type, 'client backend') = 'client backend')
SELECT greatest(0, least(
  current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
    - coalesce(current_setting('reserved_connections', true)::int, 0) - (SELECT count(*) FROM clients),
  CASE WHEN NOT rolsuper AND rolconnlimit >= 0
    THEN rolconnlimit - (SELECT count(*) FROM clients WHERE usename = rolname) END,
  CASE WHEN NOT rolsuper AND datconnlimit >= 0
    THEN datconnlimit - (SELECT count(*) FROM clients WHERE datid = pg_database.oid) END))
FROM pg_roles, pg_database WHERE rolname = session_user AND datname = current_database()
""")


def record_deletions(
    tx: Connection,
    *,
    notices_since: datetime | None = None,
    days_since: str | None = None,
    games: int = 0,
    guesses: int = 0,
) -> None:
    """Record what retention has deleted in this transaction, so that the audit can allow for it.

    Args:
        notices_since: notices from before this time may have been deleted.
        days_since: games from before this day may have been deleted.
        games, guesses: how many were summarized and deleted.
    """
    cutoffs = {"notices_since": notices_since, "days_since": days_since}
    insert = upsert(tx.dialect.name, deployment).values(
        id=_ROW_ID, games_folded=games, guesses_folded=guesses, **cutoffs
    )
    new_row, old_row = insert.excluded, deployment.c
    latest_cutoffs = {
        name: case(
            (old_row[name] > new_row[name], old_row[name]), else_=func.coalesce(new_row[name], old_row[name])
        )
        for name in cutoffs
    }
    new_totals = {name: old_row[name] + new_row[name] for name in ("games_folded", "guesses_folded")}
    tx.execute(insert.on_conflict_do_update(index_elements=["id"], set_={**latest_cutoffs, **new_totals}))


HAS_DELETED_GAMES = exists().where(deployment.c.days_since.is_not(None))


def maintenance_at(tx: Connection) -> datetime | None:
    """Return when maintenance mode was turned on, or None if it is off."""
    return tx.execute(_SELECT_MAINTENANCE_AT).scalar_one_or_none()


def set_maintenance(tx: Connection, since: datetime | None) -> None:
    """Turn maintenance mode on, or off if ``since`` is None."""
    _set_column(tx, "maintenance_at", since)


def end_maintenance(tx: Connection, now: datetime) -> None:
    """Turn maintenance mode off, and record the time for the checks."""
    set_maintenance(tx, None)
    monitor_state.write(tx, monitor_state.MAINTENANCE_END, now.isoformat())


def maintenance_ended_at(tx: Connection) -> datetime | None:
    """Return the time of the last `end_maintenance`, if any."""
    text = monitor_state.read(tx, monitor_state.MAINTENANCE_END)
    return datetime.fromisoformat(text) if text else None


def verified_at(tx: Connection) -> datetime | None:
    """Return the audit checkpoint, before which all rows were consistent. None means that a full audit is due."""
    return tx.execute(select(deployment.c.verified_at)).scalar_one_or_none()


def set_verified(tx: Connection, at: datetime | None) -> None:
    """Store the audit checkpoint. Pass None to make the next audit a full one."""
    _set_column(tx, "verified_at", at)


def _set_column(tx: Connection, column: str, value: datetime | None) -> None:
    insert = upsert(tx.dialect.name, deployment).values({"id": _ROW_ID, column: value})
    tx.execute(insert.on_conflict_do_update(index_elements=["id"], set_={column: insert.excluded[column]}))


def size(tx: Connection) -> int:
    """Return the size of the database on disk, in bytes."""
    return int(tx.execute(_SIZE_QUERIES[tx.dialect.name]).scalar_one())


_SIZE_QUERIES = {
    "sqlite": text("SELECT page_count * page_size FROM pragma_page_count(), pragma_page_size()"),
    "postgresql": text("SELECT pg_database_size(current_database())"),
}

_SELECT_MAINTENANCE_AT = select(deployment.c.maintenance_at)
