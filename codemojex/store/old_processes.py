"""Find the running processes of releases that cannot use the current schema."""

from __future__ import annotations

import sqlite3
from contextlib import closing

from sqlalchemy import URL, Connection, text

from codemojex.store import heartbeats, sqlite
from codemojex.store.errors import SchemaError
from codemojex.store.heartbeats import HEARTBEAT_TIMEOUT, release_number
from codemojex.store.urls import display_url
from codemojex.store.version_table import OLDEST_COMPATIBLE_VERSION

FIRST_REVISION_WITH_HEARTBEATS = "0026"

# Every release gives its connections this name, except the one that migrates.
_SELECT_CLIENT_ADDRESSES = text("""
    SELECT DISTINCT coalesce(host(client_addr), 'a local or hidden address') FROM pg_stat_activity
    WHERE datname = current_database() AND application_name = 'codemojex' AND pid <> pg_backend_pid() ORDER BY 1
""")


class OldProcessRunning(SchemaError):
    """A migration was refused, because a running process could not use its result."""

    def __init__(self, url: URL, processes: list[str], advice: str) -> None:
        lines = [
            f"The database at {display_url(url)} was not upgraded, because releases before "
            f"{OLDEST_COMPATIBLE_VERSION} cannot run beside this one. Stop these processes, then try again:",
            *(f"  {process}" for process in processes),
            advice,
        ]
        super().__init__("\n".join(lines))


def require_no_heartbeats(tx: Connection) -> None:
    """Raise `OldProcessRunning` if a process of an incompatible release is sending heartbeats."""
    roles: dict[str, list[str]] = {}
    for each in heartbeats.read_live(tx):
        if release_number(each.version) < release_number(OLDEST_COMPATIBLE_VERSION):
            roles.setdefault(f"process {each.pid} on {each.host}, version {each.version}", []).append(
                each.role
            )
    if roles:
        raise OldProcessRunning(
            tx.engine.url,
            [f"{process} ({', '.join(sorted(names))})" for process, names in sorted(roles.items())],
            f"A process that was killed stays on this list for up to {HEARTBEAT_TIMEOUT.seconds} seconds.",
        )


def require_no_connections(tx: Connection) -> None:
    """Raise `OldProcessRunning` if any release is connected to PostgreSQL. Version 0.1.0 sends no heartbeats."""
    if addresses := tx.scalars(_SELECT_CLIENT_ADDRESSES).all():
        raise OldProcessRunning(
            tx.engine.url,
            [f"every codemojex process that connects from {address}" for address in addresses],
            "If they connect through a pooler, restart it afterwards to close its idle connections.",
        )


def require_closed_file(url: URL) -> None:
    """Raise `OldProcessRunning` if a SQLite file is open anywhere, including in this process."""
    with closing(sqlite.connect(str(url.database), isolation_level=None, timeout=0)) as connection:
        try:
            connection.execute("PRAGMA locking_mode = EXCLUSIVE")
            connection.execute("BEGIN EXCLUSIVE")
        except sqlite3.OperationalError as error:
            if not error.sqlite_errorname.startswith("SQLITE_BUSY"):
                raise
            raise OldProcessRunning(
                url, ["every process that has the file open"], "`fuser` or `lsof` lists them."
            ) from None
