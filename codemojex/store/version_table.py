"""Read and write `alembic_version`, which records the schema revision and which releases can use the database.

``version_num`` is the oldest compatible revision, and ``latest_num`` is the actual revision.
A release starts only if its own revision is in that range.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

from sqlalchemy import Connection, column, inspect, select, table
from sqlalchemy.exc import NoSuchTableError

TABLE_NAME = "alembic_version"

OLDEST_COMPATIBLE_VERSION, OLDEST_COMPATIBLE_REVISION = "0.3.0", "0037"
"""The oldest release that can use the current schema, and its revision.

Later migrations only make additions that it can ignore. A migration that removes or restricts something must raise
both, and add a row to `_OLDEST_COMPATIBLE_SINCE`.
"""

LAST_SINGLE_COLUMN_REVISION = "0030"
"""The revision of version 0.2.0. All later migrations are safe to repeat."""

# The oldest compatible revision from each revision on. A downgrade or a restore writes what its release wrote.
_OLDEST_COMPATIBLE_SINCE = {"0031": LAST_SINGLE_COLUMN_REVISION, "0039": OLDEST_COMPATIBLE_REVISION}
_TABLE = table(TABLE_NAME, column("version_num"), column("latest_num"))


class Stamp(NamedTuple):
    """A database's revision, and the oldest revision that a release may expect and still use the database."""

    revision: str
    oldest_compatible: str

    @classmethod
    def from_row(cls, version_num: str, latest_num: str | None = None) -> Stamp:
        """Interpret the table's only row."""
        # Ignore `latest_num` if it is stale: the `db downgrade` of version 0.2.0 lowers only `version_num`.
        if latest_num is None or version_num < LAST_SINGLE_COLUMN_REVISION:
            return cls(version_num, version_num)
        return cls(max(version_num, latest_num), version_num)


def read(tx: Connection) -> Stamp | None:
    """Return the database's stamp, or None if it has none."""
    try:
        names = _column_names(tx)
    except NoSuchTableError:
        return None
    row = tx.execute(
        select(*(version_column for version_column in _TABLE.c if version_column.name in names))
    ).one_or_none()
    return None if row is None else Stamp.from_row(*row)


def read_revision(tx: Connection) -> str | None:
    """Return the database's revision, or None if it has none."""
    stamp = read(tx)
    return None if stamp is None else stamp.revision


def create(tx: Connection, revision: str) -> None:
    """Create the table in a database whose schema was built without running the migrations."""
    tx.exec_driver_sql(
        "CREATE TABLE alembic_version (version_num VARCHAR(32) NOT NULL, latest_num VARCHAR(32),"
        " CONSTRAINT alembic_version_pkc PRIMARY KEY (version_num))"
    )
    tx.execute(_TABLE.insert(), _row_for_revision(revision))


def write(tx: Connection, revision: str) -> None:
    """Record that the database is at ``revision``."""
    values: dict[str, str | None] = {**_row_for_revision(revision)}
    if "latest_num" in _column_names(tx):
        values.setdefault("latest_num", None)
    tx.execute(_TABLE.update().values(values))


@contextmanager
def plain_alembic_version(tx: Connection) -> Iterator[None]:
    """Put the actual revision in ``version_num`` while migrations run, because Alembic reads it from there.

    The value is replaced before the commit, so other transactions never see it.
    """
    if (original_revision := read_revision(tx)) is not None:
        tx.execute(_TABLE.update().values(version_num=original_revision))
    yield
    write(tx, tx.execute(select(_TABLE.c.version_num)).scalar_one())


def _column_names(tx: Connection) -> set[str]:
    return {column_info["name"] for column_info in inspect(tx).get_columns(TABLE_NAME)}


def _row_for_revision(revision: str) -> dict[str, str]:
    if revision <= LAST_SINGLE_COLUMN_REVISION:
        return {"version_num": revision}
    oldest_compatible = max(oldest for since, oldest in _OLDEST_COMPATIBLE_SINCE.items() if since <= revision)
    return {"version_num": oldest_compatible, "latest_num": revision}
