"""PostgreSQL connections: their settings, response deadlines, query plans and explicit transactions."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator
from contextvars import ContextVar
from typing import Any

from sqlalchemy import Connection, Engine, event

from codemojex.store.driver_errors import describe_wrong_encoding
from codemojex.store.errors import StoreDown

# How long a transaction may be idle before the server ends it. A short limit is safe because our transactions wait only
# for the database. Job leases should be longer than this.
IDLE_TIMEOUT_MS = 5_000

# How long a statement waits for a lock before its transaction is retried. This is longer than PostgreSQL's deadlock
# detection, but short enough that a forgotten psql session delays only the work that needs its locks.
LOCK_TIMEOUT_S = 2.0

# An arbitrary advisory lock key that other programs are unlikely to use.
MIGRATION_LOCK_KEY = 0x636F_6465_6D6F_6A78

RESPONSE_TIMEOUT_S = 30.0
# For transactions that read many rows.
LONG_RESPONSE_TIMEOUT_S = 900.0

# A connection is not discarded because of another one's error until it is this old.
MIN_CONNECTION_AGE_S = 2.0

# A pooler's clients cannot be told apart by their own names: one that has no name inherits the previous client's, and
# the pooler may append an address. The game's transactions therefore take this name, which ends with them.
POOLED_TRANSACTION_NAME = "codemojex transaction"

# These options detect a failed connection attempt or a dead peer within seconds.
CONNECT_OPTIONS: dict[str, Any] = {
    "connect_timeout": 5,
    "keepalives_idle": 10,
    "keepalives_interval": 5,
    "keepalives_count": 3,
    "tcp_user_timeout": 15_000,
    "application_name": "codemojex",
}

_timeout_s: ContextVar[float | None] = ContextVar("timeout_s", default=None)


def response_timeout_s() -> float:
    """Return the response timeout for the current context, in seconds."""
    return _timeout_s.get() or RESPONSE_TIMEOUT_S


@contextlib.contextmanager
def response_timeout(timeout_s: float | None) -> Iterator[None]:
    """Set the response timeout for the statements inside the block. None selects `RESPONSE_TIMEOUT_S`."""
    token = _timeout_s.set(timeout_s)
    try:
        yield
    finally:
        _timeout_s.reset(token)


# A server or role may default to other output formats. The driver cannot parse those of times, and floats would be
# rounded.
_FORMATS = ("DateStyle = ISO", "IntervalStyle = postgres", "extra_float_digits = 1")
_FORMATS_SQL = "; ".join(f"SET {setting}" for setting in _FORMATS)
_LOCAL_FORMATS_SQL = "; ".join(f"SET LOCAL {setting}" for setting in _FORMATS)

# The timeouts bound how long locks are waited for and kept. Without them, a paused or disconnected process would
# block every worker that needs its rows. Commits wait for the disk even if the server's default says otherwise, because
# Telegram forgets an update once it is acknowledged. Only DATABASE_URL can turn that off, as the tests do.
# Warnings must reach the client, because only a warning says that a commit has stopped waiting for the standby.
_SETTINGS_SQL = f"""
SELECT set_config('idle_in_transaction_session_timeout', '{IDLE_TIMEOUT_MS}', {{local}}),
       set_config('lock_timeout', '{round(LOCK_TIMEOUT_S * 1_000)}', {{local}}),
       set_config('client_min_messages', 'warning', {{local}}),
       (SELECT set_config(name, 'on', {{local}}) FROM pg_settings
        WHERE name = 'synchronous_commit' AND setting = 'off' AND source <> 'client')
"""  # noqa: S608 (only constants are interpolated)
_LOCAL_SETTINGS_SQL = (
    f"{_SETTINGS_SQL.format(local='true')}; {_LOCAL_FORMATS_SQL}; "
    f"SET LOCAL application_name = '{POOLED_TRANSACTION_NAME}'"
)

# A typical transaction reads a few recent rows by their keys, so one query plan suits every call. With its default
# settings, PostgreSQL would replan the query for a small batch on each call, which takes longer than running it, and
# would scan small tables instead of using their indexes.
_PLANNER_SETTINGS = {
    "plan_cache_mode": "force_generic_plan",
    "enable_seqscan": "off",
    "random_page_cost": "1.1",  # recent rows are in memory
    "jit": "off",  # with enable_seqscan off, an unavoidable scan would look costly enough to trigger JIT
}
_SET_PLANNER_SQL = "; ".join(f"SET {name} = {value}" for name, value in _PLANNER_SETTINGS.items())
_RESET_PLANNER_SQL = "; ".join(f"SET LOCAL {name} TO DEFAULT" for name in _PLANNER_SETTINGS)

PLAN_MAX_AGE_S = 5.0
"""How long a cached plan is used. PostgreSQL would keep it until the next ANALYZE, however much the tables grow."""

_MAX_PREPARED_STATEMENTS = 200  # per connection

_POOLED_KEY, _PLANNED_AT_KEY = "codemojex_pooled", "codemojex_planned_at"


def require_unicode(engine: Engine) -> Engine:
    """Make ``engine`` raise `StoreDown` for a connection that cannot store emojis, and return it.

    A SQL_ASCII database stores any bytes, so it works if the operator has set the client's encoding to UTF8.
    """

    def check(connection: Any, record: Any) -> None:
        status = record.driver_connection.pgconn.parameter_status
        server, client = (
            (status(name) or b"UTF8").decode() for name in (b"server_encoding", b"client_encoding")
        )
        if client != "UTF8" or server not in ("UTF8", "SQL_ASCII"):
            connection.close()  # the pool does not close a connection that could not be set up
            raise StoreDown(describe_wrong_encoding(engine.url, server, client))

    # This must precede SQLAlchemy's own first query, which fails with a TypeError on SQL_ASCII.
    event.listen(engine, "connect", check, insert=True)
    if not engine.dialect.is_async:  # the store's engine sets the formats in `prepare` and `begin`
        event.listen(engine, "before_cursor_execute", _set_formats)
    return engine


def _set_formats(connection: Connection, _cursor: object, statement: str, *_: object) -> None:
    """Set the output formats before a transaction's first statement, and again after a restore has reset them."""
    driver: Any = connection.connection.driver_connection
    is_first = driver.info.transaction_status.name == "IDLE"
    is_iso = (driver.info.parameter_status("DateStyle") or "ISO").startswith("ISO")
    if (is_first or not is_iso) and not driver.autocommit and statement != _LOCAL_FORMATS_SQL:
        connection.exec_driver_sql(_LOCAL_FORMATS_SQL)


def prepare(connection: Any, record: Any) -> None:
    """Set up a new connection; a listener for SQLAlchemy's "connect".

    A pooler in transaction mode shares its server connections among clients, along with their settings and prepared
    statements. Behind one, each transaction applies its own settings, and nothing is prepared. Such a pooler is
    recognized by the process id that it reports, which is not the server's.
    """
    driver, cursor = record.driver_connection, connection.cursor()
    try:
        cursor.execute("SELECT pg_backend_pid()")
        if cursor.fetchone()[0] == driver.info.backend_pid:
            cursor.execute(f"{_SETTINGS_SQL.format(local='false')}; {_FORMATS_SQL}; {_SET_PLANNER_SQL}")
            driver.prepare_threshold, driver.prepared_max = 1, _MAX_PREPARED_STATEMENTS
            record.info[_PLANNED_AT_KEY] = time.monotonic()
        else:
            driver.prepare_threshold = None
            record.info[_POOLED_KEY] = True
    except BaseException:
        connection.close()  # the pool does not close a connection that could not be set up
        raise
    cursor.close()


def begin(connection: Connection, *, writes: bool, long: bool, durable: bool) -> None:
    """Begin a transaction in one round trip, right after SQLAlchemy's ``begin()``.

    Args:
        writes: False for a read-only snapshot.
        long: the transaction reads many rows, so it uses the server's default planner settings.
        durable: the commit waits until the data is on disk.
    """
    info, now = connection.info, time.monotonic()
    is_pooled = _POOLED_KEY in info
    should_replan = not is_pooled and not long and now - info[_PLANNED_AT_KEY] >= PLAN_MAX_AGE_S
    if should_replan:
        info[_PLANNED_AT_KEY] = now
    connection.exec_driver_sql(
        f"BEGIN ISOLATION LEVEL {'READ COMMITTED' if writes else 'REPEATABLE READ READ ONLY'}"
        + (f"; {_LOCAL_SETTINGS_SQL}" if is_pooled else f"; {_RESET_PLANNER_SQL}" if long else "")
        + ("; DISCARD PLANS" if should_replan else "")
        + ("" if durable else "; SET LOCAL synchronous_commit = off")
    )


def limit_commit(tx: Connection, timeout_s: float) -> None:
    """Give this transaction's commit its own response timeout. Call this after the transaction's last statement."""
    driver: Any = tx.connection.driver_connection
    driver.next_commit_timeout_s = timeout_s


def plan_each_call(tx: Connection) -> None:
    """Plan the rest of this transaction's statements for their actual parameters. Does nothing on SQLite.

    Use this where the number of rows varies widely with the parameters, as in one player's history.
    """
    if tx.dialect.name == "postgresql":
        tx.exec_driver_sql(PLAN_EACH_CALL_SQL)


PLAN_EACH_CALL_SQL = "SET LOCAL plan_cache_mode = force_custom_plan"
