"""Detect damage in a SQLite file. Ordinary queries notice it only in the pages that they read."""

from __future__ import annotations

import contextlib

from sqlalchemy import Connection, text

from codemojex.store import monitor_state
from codemojex.store.driver_errors import RESTORE_ADVICE
from codemojex.store.engine import Store
from codemojex.store.errors import StoreDown, StoreError
from codemojex.store.schema import metadata

# Name the "main" schema explicitly. Otherwise SQLite would also open the temporary database, and the long read could
# then not reset its `temp_store` setting.
_CHECK = text("PRAGMA main.integrity_check(1)")


async def check_integrity(store: Store) -> None:
    """Check every page and index of a SQLite database without blocking writers, and record the result.

    PostgreSQL is not checked. The record is in the database itself, so that a restore clears it.

    Raises:
        StoreDown: the database is damaged or unavailable.
    """
    damage = "" if store.file is None else await _find_damage(store)
    with contextlib.suppress(StoreError):  # the file may be read-only, or too damaged to write to
        if await store.read(known_damage) != damage:
            await store.transact(lambda tx: monitor_state.write(tx, monitor_state.DAMAGE, damage))
    if damage:
        raise StoreDown(f"The database at {store.name} is damaged. {RESTORE_ADVICE} ({damage}).")


async def _find_damage(store: Store) -> str:
    try:
        result = await store.read(lambda tx: str(tx.scalar(_CHECK)), long=True)
    except StoreDown as error:
        if RESTORE_ADVICE not in str(error):
            raise
        return "it cannot be read to its end"
    return "" if result == "ok" else result.splitlines()[-1]


def known_damage(tx: Connection) -> str:
    """Return what the last `check_integrity` found, or "" if the database was intact."""
    return monitor_state.read(tx, monitor_state.DAMAGE)


def read_every_table(tx: Connection) -> None:
    """Read one row of each table of a SQLite file. This fails for gross damage, at a cost that no data raises."""
    if tx.dialect.name == "sqlite":
        for table in metadata.sorted_tables:
            tx.execute(table.select().limit(1)).all()
