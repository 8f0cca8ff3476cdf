"""PostgreSQL settings: connection options, response deadlines, commit durability and abandoned locks."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from typing import Any, TypeVar

from sqlalchemy import Connection, text

T = TypeVar("T")

# No transaction here waits for anything but the database; the shortest lease worth its name is longer.
_ASLEEP_MS = 5_000

# A lock is waited for this long by each statement, and the transaction starts over a few times. Longer than
# PostgreSQL takes to find a deadlock, and so short that a forgotten psql holds up only who needs what it locked.
LOCK_S = 2.0

ANSWER_S = 30.0
# Where a statement looks at many rows.
LONG_ANSWER_S = 900.0

# A connection that never comes about, or whose other end is gone, is noticed within seconds.
OPTIONS: dict[str, Any] = {
    "connect_timeout": 5,
    "keepalives_idle": 10,
    "keepalives_interval": 5,
    "keepalives_count": 3,
    "tcp_user_timeout": 15_000,
    "application_name": "codemojex",
}

_patience: ContextVar[float | None] = ContextVar("patience", default=None)


def answer_s() -> float:
    """How long an answer is waited for now, seconds."""
    return _patience.get() or ANSWER_S


@contextlib.contextmanager
def answers_within(*, long: bool) -> Iterator[None]:
    """How long the answers to statements inside are waited for."""
    before = _patience.set(LONG_ANSWER_S if long else None)
    try:
        yield
    finally:
        _patience.reset(before)


def without_disk_wait(
    fn: Callable[[Connection], T],
) -> Callable[[Connection], T]:
    """``fn`` in a transaction whose commit does not wait for the disk.

    Said in the transaction itself: said once for a connection it would hold for others, too, behind a pooler.
    """

    def hastily(tx: Connection) -> T:
        tx.execute(_HASTY)
        return fn(tx)

    return hastily


_HASTY = text("SET LOCAL synchronous_commit = off")


# Has the server bound how long locks are waited for and kept: a process that is paused, or on the far side of a dead
# link, would otherwise keep every other worker waiting for the rows it locked. And a commit is on the disk before it is
# answered, however server and database are set: Telegram forgets a guess on that answer, and a crash would take the
# guess back. Who wants it otherwise can still say so in DATABASE_URL, and tests do.
_SETTINGS = """
SELECT set_config('idle_in_transaction_session_timeout', %(asleep_ms)s, %(local)s),
       set_config('lock_timeout', %(lock_ms)s, %(local)s),
       (SELECT set_config(name, 'on', %(local)s) FROM pg_settings
        WHERE name = 'synchronous_commit' AND setting = 'off' AND source <> 'client')
"""


def _settings(*, local: bool) -> dict[str, Any]:
    """The values of `_SETTINGS`; ``local`` ones hold for this transaction."""
    return {"asleep_ms": str(_ASLEEP_MS), "lock_ms": str(round(LOCK_S * 1_000)), "local": local}


def prepare(connection: Any, record: Any) -> None:
    """Set a new connection up; a listener for SQLAlchemy's "connect".

    A pooler that lends its connections for a transaction each lends them to other clients in between. They would meet
    our settings and prepared statements there, and we theirs: one under the same name may be another statement. So
    each transaction brings its settings, and nothing is prepared. Such a pooler tells a client the number of no
    process, since it does not know yet which will serve it.
    """
    cursor = connection.cursor()
    try:
        cursor.execute("SELECT pg_backend_pid()")
        if cursor.fetchone()[0] == record.driver_connection.info.backend_pid:
            cursor.execute(_SETTINGS, _settings(local=False))
        else:
            record.driver_connection.prepare_threshold = None
            record.info[_POOLED] = True
        connection.commit()
    except BaseException:
        connection.close()  # nobody else closes a connection that could not be set up
        raise
    cursor.close()


def begin(connection: Connection) -> None:
    """Begin a transaction, right after SQLAlchemy's ``begin()``."""
    if _POOLED in connection.info:
        connection.exec_driver_sql(_SETTINGS, _settings(local=True))


_POOLED = "codemojex_pooled"
