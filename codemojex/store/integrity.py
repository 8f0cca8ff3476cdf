"""Detect damage in a SQLite file. Ordinary queries notice it only in the pages that they read."""

from __future__ import annotations

from sqlalchemy import text

from codemojex.store.driver_errors import RESTORE_ADVICE
from codemojex.store.engine import Store
from codemojex.store.errors import StoreDown


async def check_integrity(store: Store, *, quick: bool = False) -> None:
    """Check every page of a SQLite database without blocking writers. Does nothing on PostgreSQL.

    Args:
        quick: skip comparing indexes with their tables.

    Raises:
        StoreDown: the database is damaged or unavailable.
    """
    if store.file is None:
        return
    # Name the "main" schema explicitly. Otherwise SQLite would also open the temporary database, and the long read
    # could then not reset its `temp_store` setting.
    pragma = text("PRAGMA main.quick_check(1)") if quick else text("PRAGMA main.integrity_check(1)")
    result = await store.read(lambda tx: str(tx.scalar(pragma)), long=True)
    if result != "ok":
        raise StoreDown(
            f"The database at {store.name} is damaged. {RESTORE_ADVICE} ({result.splitlines()[-1]})."
        )
