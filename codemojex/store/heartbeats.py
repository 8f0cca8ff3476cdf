"""Read and write process heartbeats."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from datetime import datetime, timedelta
from enum import StrEnum
from functools import cache

from sqlalchemy import Connection, Executable, bindparam, func, select

from codemojex.store.clock import database_time
from codemojex.store.schema import heartbeats
from codemojex.store.statements import upsert

HEARTBEAT_RETENTION = timedelta(minutes=10)
# A process counts as down after this long without a heartbeat. That is long enough for a restart or three missed
# heartbeats, and short enough to report a failure within a minute.
HEARTBEAT_TIMEOUT = timedelta(seconds=40)


class Role(StrEnum):
    """A kind of work that players depend on. One process can have several roles."""

    BOT = "bot"
    WORKER = "worker"
    NOTIFIER = "notifier"


class ProcessState(StrEnum):
    """The state that a process reports for one of its roles."""

    STARTING = "starting"
    RUNNING = "running"
    STANDBY = "standby"
    STALLED = "stalled"
    STOPPED = "stopped"


@dataclass(frozen=True, slots=True)
class Heartbeat:
    """The latest report of one process about one role.

    ``role`` and ``state`` are plain strings, so that a newer version can add values during a rolling upgrade.
    """

    process_id: str
    role: str
    host: str
    pid: int
    version: str
    state: str
    reason: str
    started_at: datetime
    seen_at: datetime

    def is_live(self, now: datetime) -> bool:
        """Return whether the process is still sending heartbeats."""
        return self.state != ProcessState.STOPPED and is_recent(self.seen_at, now)


def is_recent(at: datetime, now: datetime) -> bool:
    """Return whether a time is within `HEARTBEAT_TIMEOUT` of ``now``."""
    # Compare in both directions, because a dead process's heartbeat is in the future after the clock is set back.
    return abs(now - at) <= HEARTBEAT_TIMEOUT


def release_number(version: str) -> int:
    """Return a number that orders versions, such as 3001 for "0.3.1"."""
    major, minor, patch, *_ = *map(int, re.findall("[0-9]+", version)), 0, 0, 0
    return (major * 1_000 + minor) * 1_000 + patch


def record(tx: Connection, reports: Sequence[Heartbeat]) -> None:
    """Store heartbeats, and delete expired heartbeats for the same roles.

    If no process runs a role any more, its last heartbeat is therefore kept, however old it is.
    """
    if not reports:
        return
    tx.execute(_upsert_statement(tx.dialect.name), [asdict(report) for report in reports])
    cutoffs = [
        {"own_role": report.role, "cutoff": report.seen_at - HEARTBEAT_RETENTION} for report in reports
    ]
    tx.execute(_DELETE_EXPIRED, cutoffs)


_DELETE_EXPIRED = heartbeats.delete().where(
    heartbeats.c.role == bindparam("own_role"), heartbeats.c.seen_at < bindparam("cutoff")
)


@cache
def _upsert_statement(dialect: str) -> Executable:
    insert = upsert(dialect, heartbeats)
    changes = {name: insert.excluded[name] for name in ("state", "reason", "seen_at")}
    statement: Executable = insert.on_conflict_do_update(index_elements=["process_id", "role"], set_=changes)
    return statement


def try_write(tx: Connection) -> None:
    """Rewrite the overdue heartbeats unchanged. This fails for the same reasons as `record`."""
    is_overdue = heartbeats.c.seen_at < database_time(tx) - HEARTBEAT_TIMEOUT
    for _ in range(2):  # two changes that cancel out, because SQLite does not write a row that stays the same
        tx.execute(heartbeats.update().where(is_overdue).values(pid=-heartbeats.c.pid))


def have_ceased(tx: Connection) -> bool:
    """Return whether there are heartbeats, but all processes have missed at least one."""
    newest = tx.scalar(select(func.max(heartbeats.c.seen_at)))
    return newest is not None and database_time(tx) - newest > HEARTBEAT_TIMEOUT / 2


def read(tx: Connection) -> list[Heartbeat]:
    """Return all heartbeats, the most recently started process first."""
    rows = tx.execute(select(heartbeats).order_by(heartbeats.c.started_at.desc()))
    return [Heartbeat(**row) for row in rows.mappings()]


def read_live(tx: Connection) -> list[Heartbeat]:
    """Return the heartbeats of the running processes."""
    now = database_time(tx)
    return [heartbeat for heartbeat in read(tx) if heartbeat.is_live(now)]
