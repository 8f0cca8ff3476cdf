"""Keep the recording machine and the day of the recording out of the recorded data."""

from __future__ import annotations

import re
import socket
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from pathlib import Path

from sqlalchemy import DateTime, MetaData, NullPool, create_engine

from codemojex.store.indexes import skip_expression_indexes
from tests.compat.data.recordings import read

_RECENT = timedelta(hours=12)
# JSON escapes the quote once for each level of nesting.
_TRACEBACK_FOLDER = re.compile(r'(File \\+")/[^"]*/')


def scrub(database_url: str, stopped_at: datetime) -> None:
    """Replace the host name, and move the times that commands took from the real clock to ``stopped_at``."""
    engine, now = create_engine(database_url, poolclass=NullPool), datetime.now(UTC)
    with engine.begin() as tx:
        found = MetaData()
        with skip_expression_indexes():
            found.reflect(tx)
        tx.execute(found.tables["heartbeats"].update().values(host="recorded.invalid"))
        for table in found.tables.values():
            for column in table.columns:
                if isinstance(column.type, DateTime):
                    tx.execute(
                        table.update().where(column.between(now - _RECENT, now)).values({column: stopped_at})
                    )
    if engine.dialect.name == "sqlite":
        with engine.connect().execution_options(isolation_level="AUTOCOMMIT") as connection:
            connection.exec_driver_sql("VACUUM")  # free pages still hold the old values


def scrub_tracebacks(queue_dump: Path) -> None:
    """Remove the folders from the file names in a queue's stored tracebacks."""
    queue_dump.write_text(_TRACEBACK_FOLDER.sub(r"\1", queue_dump.read_text("utf-8")), "utf-8")


def traces(folder: Path, paths: Iterable[Path]) -> list[str]:
    """Return the files in ``folder`` that contain this machine's host name or one of ``paths``."""
    words = [re.escape(str(path)) for path in paths]
    if len(host := socket.gethostname()) > 6 and host != "localhost":  # a short name occurs by chance
        words.append(re.escape(host))
    pattern = re.compile("|".join(words).encode())
    files = (file for file in sorted(folder.rglob("*")) if file.is_file())
    return [str(file.relative_to(folder)) for file in files if pattern.search(read(file))]
