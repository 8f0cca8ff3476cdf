"""Read and fill databases without the code under test."""

from __future__ import annotations

import gzip
import os
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

from sqlalchemy import Connection, NullPool, create_engine, select

from codemojex.store import schema
from tests.play.histories import play_history
from tests.support.forks import Program

NOW = datetime(2026, 12, 21, 12, 0, 0, 123456, tzinfo=UTC)
AWKWARD_NAME = "\\.\n\\N\t'%s' 🍎\r\nCOPY x FROM stdin;\n"


@contextmanager
def connected(url: str) -> Iterator[Connection]:
    with create_engine(url, poolclass=NullPool).begin() as tx:
        yield tx


def execute(url: str, statement: str) -> None:
    with connected(url) as tx:
        tx.exec_driver_sql(statement)


def contents(url: str) -> dict[str, set[tuple]]:
    """Return every row of every table."""
    with connected(url) as tx:
        return {
            name: set(map(tuple, tx.execute(select(table)))) for name, table in schema.metadata.tables.items()
        }


def add_player(url: str, id: int, name: str = AWKWARD_NAME) -> None:
    with connected(url) as tx:
        tx.execute(schema.players.insert().values(id=id, first_name=name, created_at=NOW, seen_at=NOW))


def add_history(url: str) -> None:
    add_player(url, 2**40)
    with connected(url) as tx:
        play_history(tx, 2, 3)


def released_backup(url: str) -> bytes:
    """Return a backup that version 0.1.0 made of this kind of database."""
    kind = "sqlite" if url.startswith("sqlite") else "postgresql"
    file = Path(__file__).parents[2] / "compat/releases/2272a5b/data" / kind / "backup.gz"
    return gzip.decompress(file.read_bytes())


def crash_during(*words: str, url: str, folder: Path) -> None:
    """Run a command that a signal kills while it writes; see crash.py."""
    environment = {"PATH": os.environ["PATH"], "DATABASE_URL": url}
    program = Program.start(
        "crash", ["tests.store.backups.crash", *words], environment, folder, folder / "log"
    )
    assert program.wait() < 0, program.output
