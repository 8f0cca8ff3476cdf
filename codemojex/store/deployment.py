"""Facts about the whole database: which bot owns it, whether it is writable, and what has been deleted."""

from __future__ import annotations

from datetime import datetime

from sqlalchemy import Connection, case, exists, func, select, text

from codemojex.store.schema import deployment
from codemojex.store.statements import upsert

_ONLY = 1


def owner(tx: Connection, bot_id: int) -> int:
    """The bot that the database belongs to: the first that ever asked.

    Telegram numbers messages and updates for each bot anew, so those of a second one would be taken for the first one's
    and passed over.
    """
    insert = upsert(tx.dialect.name, deployment).values(id=_ONLY, bot_id=bot_id)
    claimed = {"bot_id": func.coalesce(deployment.c.bot_id, insert.excluded.bot_id)}
    query = insert.on_conflict_do_update(index_elements=["id"], set_=claimed).returning(deployment.c.bot_id)
    return int(tx.execute(query).scalar_one())


def known_owner(tx: Connection) -> int | None:
    """The bot that the database belongs to; None before one has started."""
    return tx.execute(select(deployment.c.bot_id)).scalar_one_or_none()


def prove_writable(tx: Connection, now: datetime) -> None:
    """Write one row, the same one each time: a full disk, or a server that only reads, refuses it like any other."""
    _put(tx, "written_at", now)


def free_connections(tx: Connection) -> int | None:
    """How many more connections the server takes; None of a SQLite file, which anybody opens."""
    return None if tx.dialect.name == "sqlite" else int(tx.execute(_FREE).scalar_one())


_FREE = text("""
SELECT current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int - count(*)
FROM pg_stat_activity WHERE backend_type = 'client backend'
""")


def note_gone(
    tx: Connection,
    *,
    notices_since: datetime | None = None,
    days_since: str | None = None,
    games: int = 0,
    guesses: int = 0,
) -> None:
    """Note what this transaction has let go of, for whoever holds the rest against it.

    Args:
        notices_since: what was told before may be gone.
        days_since: games of earlier days may be.
        games, guesses: how many were folded.
    """
    told = {"notices_since": notices_since, "days_since": days_since}
    insert = upsert(tx.dialect.name, deployment).values(
        id=_ONLY, games_folded=games, guesses_folded=guesses, **told
    )
    new, old = insert.excluded, deployment.c
    later = {
        name: case((old[name] > new[name], old[name]), else_=func.coalesce(new[name], old[name]))
        for name in told
    }
    more = {name: old[name] + new[name] for name in ("games_folded", "guesses_folded")}
    tx.execute(insert.on_conflict_do_update(index_elements=["id"], set_={**later, **more}))


HAS_DELETED_GAMES = exists().where(deployment.c.days_since.is_not(None))


def has_deleted_games(tx: Connection) -> bool:
    """Return whether retention has ever deleted a game, or part of one."""
    return bool(tx.execute(select(HAS_DELETED_GAMES)).scalar_one())


def maintenance_at(tx: Connection) -> datetime | None:
    """When the maintenance that goes on began; None: there is none."""
    return tx.execute(select(deployment.c.maintenance_at)).scalar_one_or_none()


def set_maintenance(tx: Connection, since: datetime | None) -> None:
    """Begin maintenance, or end it with None."""
    _put(tx, "maintenance_at", since)


def verified_at(tx: Connection) -> datetime | None:
    """What is older held when an audit last looked; None: the next one has to look at everything."""
    return tx.execute(select(deployment.c.verified_at)).scalar_one_or_none()


def set_verified(tx: Connection, at: datetime | None) -> None:
    """Note how far an audit has found nothing, or with None that something old does not hold."""
    _put(tx, "verified_at", at)


def _put(tx: Connection, column: str, value: datetime | None) -> None:
    insert = upsert(tx.dialect.name, deployment).values({"id": _ONLY, column: value})
    tx.execute(insert.on_conflict_do_update(index_elements=["id"], set_={column: insert.excluded[column]}))


def size(tx: Connection) -> int:
    """How many bytes the database has on the disk."""
    return int(tx.execute(_SIZE[tx.dialect.name]).scalar_one())


_SIZE = {
    "sqlite": text("SELECT page_count * page_size FROM pragma_page_count(), pragma_page_size()"),
    "postgresql": text("SELECT pg_database_size(current_database())"),
}
