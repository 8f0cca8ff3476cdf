"""Classify database driver errors, and explain each kind of outage together with its fix."""

from __future__ import annotations

import errno
import re
import sqlite3
from collections.abc import Sequence
from enum import Enum, auto
from typing import NamedTuple, TypeVar

from sqlalchemy import URL
from sqlalchemy.exc import DBAPIError

from codemojex.store.urls import display_url

E = TypeVar("E", bound=Exception)


class Fault(Enum):
    """The cause of a database error.

    STATEMENT means that the SQL or its parameters are invalid. After any other error the statement may succeed later,
    so the update or job that ran it must not be quarantined.
    """

    OUTAGE = auto()
    CONFLICT = auto()  # a conflict with another transaction; retrying helps
    LOCKED = auto()  # another transaction holds a lock; work that does not need it can continue
    OPTION = auto()
    STATEMENT = auto()


class _Outage(NamedTuple):
    """An outage message. ``problem`` completes the sentence "The database at URL ...", and ``fix`` follows it."""

    problem: str
    fix: str


_SCHEMA_ADVICE = "Run `codemojex db upgrade`, and if that changes nothing, `codemojex db check`"

_RECREATE_ADVICE = (
    "If it is empty, have an administrator drop it and run "
    "`CREATE DATABASE {database} OWNER {user} ENCODING 'UTF8' TEMPLATE template0`"
)
# Since PostgreSQL 15, GRANT ALL PRIVILEGES ON DATABASE does not include this right.
_CANNOT_CREATE_TABLES = _Outage("does not let this user create tables", _RECREATE_ADVICE)

STANDBY_WAIT_STATE = "01000"
"""The SQLSTATE of the warning that a commit has stopped waiting for the standby. The store raises it as an error."""

# Keyed by SQLSTATE, or by its class (the first two characters).
_POSTGRES_OUTAGES = {
    STANDBY_WAIT_STATE: _Outage(
        "cannot finish commits, because its synchronous standby does not confirm them",
        "Start the standby, and check that pg_stat_replication on the primary lists it. To run without it, remove it "
        "from synchronous_standby_names and reload the primary; a failover can then lose the latest commits",
    ),
    "25006": _Outage(
        "is a standby or is read-only",
        "Unless a switchover is in progress, point DATABASE_URL at the primary, or turn off "
        "default_transaction_read_only",
    ),
    "25P03": _Outage(
        "ended a transaction that this process left idle",
        "If the process was suspended, no action is needed; otherwise give it more CPU",
    ),
    "28": _Outage(
        "rejected the login", "Check the user and password in DATABASE_URL, and the server's pg_hba.conf"
    ),
    "3D000": _Outage(
        "does not exist",
        "Create it (`createdb {database}`) with the options `--owner {user} --encoding UTF8 --template template0`, "
        "or set DATABASE_URL to one that exists",
    ),
    "40": _Outage("is too busy", "Try again later"),
    "42501": _Outage(
        "denied this user a required privilege",
        "Grant SELECT, INSERT, UPDATE and DELETE on all tables, or connect as their owner",
    ),
    "42703": _Outage("lacks a column", _SCHEMA_ADVICE),
    "42P01": _Outage("lacks a table", _SCHEMA_ADVICE),
    # An ON CONFLICT clause needs the missing index.
    "42P10": _Outage("lacks an index", _SCHEMA_ADVICE),
    "53100": _Outage("is out of disk space", "Free some space"),
    "53200": _Outage("is out of memory", "Add memory, or lower work_mem and max_connections"),
    "53300": _Outage(
        "has no free connections",
        "Find and close unused connections in pg_stat_activity, or raise max_connections or the CONNECTION LIMIT",
    ),
    "55P03": _Outage(
        "is blocked by a lock that another session holds",
        "Find it with `SELECT pid, pg_blocking_pids(pid), query FROM pg_stat_activity WHERE wait_event_type = "
        "'Lock'`, and end its transaction, or terminate it with pg_terminate_backend(pid)",
    ),
    "57": _Outage("is starting or stopping", "Wait, and check its log if this continues"),
    "57014": _Outage(
        "cancelled a statement", "Raise its statement_timeout, if it has one, or try again later"
    ),
}
_POSTGRES_SERVER_ERROR = _Outage("reported a server error", "Check its log")
_POSTGRES_UNAVAILABLE = _Outage("is not responding", "Start it, or check DATABASE_URL")
_NO_PRIMARY = _Outage(
    "has no primary that responds",
    "Unless a switchover is in progress, start the primary or promote a standby",
)

# A failed connection has no SQLSTATE, only the server's message, which is in English
# unless its lc_messages says otherwise.
_SQLSTATE_BY_MESSAGE = (
    (re.compile(r'database "[^"]*" does not exist'), "3D000"),
    (re.compile(r"authentication failed|pg_hba\.conf|no password supplied|role .*(exist|log in)"), "28"),
    (re.compile(r"too many (clients|connections)|connection slots are reserved"), "53300"),
    (re.compile(r"permission denied for database"), "42501"),
    (re.compile(r"the database system is "), "57"),
)

# Matches the driver's errors about invalid URL options, which it raises before it contacts a server.
_INVALID_OPTION_PATTERN = re.compile(
    r"invalid connection option|bad value for connect|connection is bad: .*\binvalid \w+ (value|number)"
)

RESTORE_ADVICE = "Stop codemojex and run `codemojex restore --replace FILE` with a backup"

# Keyed by SQLite's primary result code.
_SQLITE_OUTAGES = {
    sqlite3.SQLITE_BUSY: _Outage(
        "is locked by another program", "Find it with `fuser {database}`, and end its transaction"
    ),
    sqlite3.SQLITE_CANTOPEN: _Outage(
        "cannot be opened",
        "Check that its folder exists and that this user may write there, or set DATABASE_URL to another file",
    ),
    sqlite3.SQLITE_CORRUPT: _Outage("is damaged", RESTORE_ADVICE),
    sqlite3.SQLITE_ERROR: _Outage("lacks a table, a column or an index", _SCHEMA_ADVICE),
    sqlite3.SQLITE_FULL: _Outage("is out of disk space", "Free some space"),
    sqlite3.SQLITE_NOTADB: _Outage(
        "is not a SQLite database, or is damaged",
        "Set DATABASE_URL to another file, or run `codemojex restore --replace FILE` with a backup",
    ),
    sqlite3.SQLITE_READONLY: _Outage(
        "is read-only", "Give this user write access to the file, its -wal and -shm files, and the folder"
    ),
}
_SQLITE_UNAVAILABLE = _Outage(
    "cannot be read or written", "Check its disk, or set DATABASE_URL to another file"
)
_OUT_OF_DESCRIPTORS = _Outage(
    "cannot be used while this process is out of files", "Raise its limit (`ulimit -n`)"
)

_CONFLICT_STATES = {
    "40001",  # serialization failure
    "40P01",  # deadlock
    "57014",  # cancelled: a statement_timeout, or an operator
    "0A000",  # a cached plan that a migration invalidated
    "26000",  # a prepared statement that a connection pooler lost
    "42P05",  # a prepared statement that already exists on a pooled connection
}
_STATEMENT_CLASSES = ("22", "23", "42")  # data exception, integrity violation, syntax or access
# These states report a missing privilege, table, column or unique index. In each case the deployment is at fault, not
# the statement.
_DEPLOYMENT_STATES = {"42501", "42P01", "42703", "42P10"}

_SQLITE_SCHEMA_MESSAGES = ("no such table", "no such column", "ON CONFLICT clause does not match any")
_SQLITE_CONFLICT_CODES = {
    sqlite3.SQLITE_BUSY,
    sqlite3.SQLITE_LOCKED,
    sqlite3.SQLITE_INTERRUPT,
    sqlite3.SQLITE_PROTOCOL,
    sqlite3.SQLITE_SCHEMA,
}
_SQLITE_STATEMENT_CODES = {
    sqlite3.SQLITE_ERROR,
    sqlite3.SQLITE_CONSTRAINT,
    sqlite3.SQLITE_MISMATCH,
    sqlite3.SQLITE_MISUSE,
    sqlite3.SQLITE_RANGE,
    sqlite3.SQLITE_TOOBIG,
}


def classify_error(error: DBAPIError) -> Fault:
    """Classify ``error`` by its cause."""
    cause = error.orig
    if isinstance(cause, sqlite3.Error):
        return _classify_sqlite(cause)
    if error.connection_invalidated:
        return Fault.OUTAGE
    return _classify_postgres(cause)


def is_read_only(error: DBAPIError) -> bool:
    """Return whether PostgreSQL refused a write, because it is a standby or the transaction is read-only."""
    return getattr(error.orig, "sqlstate", None) == "25006"


def may_be_concurrent_deletion(error: DBAPIError) -> bool:
    """Return whether PostgreSQL reported a foreign key violation. On SQLite, no two writers can cause one together."""
    return getattr(error.orig, "sqlstate", None) == "23503"


def may_only_read(error: BaseException | None) -> bool:
    """Return whether a write failed because the account, the file or the server that the URL names is read-only."""
    if not isinstance(error, DBAPIError) or primary_error_of(error):
        return False
    is_denied = getattr(error.orig, "sqlstate", None) == "42501"
    return is_denied or is_read_only(error) or _primary_code(error.orig) == sqlite3.SQLITE_READONLY


def is_standby_wait(error: BaseException | None) -> bool:
    """Return whether a commit gave up waiting for a synchronous standby."""
    return isinstance(error, DBAPIError) and getattr(error.orig, "sqlstate", None) == STANDBY_WAIT_STATE


def primary_error_of(error: BaseException | None) -> BaseException | None:
    """If a standby refused a write because none of the URL's other hosts could be used, return the primary's error."""
    if isinstance(error, DBAPIError) and error.orig and is_read_only(error):
        return error.orig.__cause__
    return None


def most_specific(errors: Sequence[E]) -> E:
    """Of several hosts' connection errors, return the one that says the most: a running server's, if there is one."""
    return min(errors, key=lambda error: _infer_sqlstate(str(error)) in ("", "57"))


def is_out_of_file_descriptors(error: BaseException) -> bool:
    """Return whether the process or the system had no file descriptor left. The same call may succeed later."""
    return isinstance(error, OSError) and error.errno in (errno.EMFILE, errno.ENFILE)


def driver_message(error: DBAPIError) -> str:
    """Return the driver's message as one short line. It never includes the password."""
    lines = str(error.orig).strip().splitlines() or [type(error.orig).__name__]
    return lines[0][:200].rstrip(".")


def describe_outage(error: DBAPIError | OSError, url: URL) -> str:
    """Describe the problem with the database at ``url``, the fix, and the driver's message."""
    unavailable = _POSTGRES_UNAVAILABLE
    if primary_error := primary_error_of(error):
        error, unavailable = DBAPIError(None, None, primary_error), _NO_PRIMARY
    reason = driver_message(error) if isinstance(error, DBAPIError) else str(error)
    if is_out_of_file_descriptors(error):
        outage = _OUT_OF_DESCRIPTORS
    elif url.get_backend_name() == "sqlite":
        outage = _SQLITE_OUTAGES.get(_primary_code(getattr(error, "orig", None)), _SQLITE_UNAVAILABLE)
    else:
        state = getattr(getattr(error, "orig", None), "sqlstate", None) or _infer_sqlstate(reason)
        fallback = _POSTGRES_SERVER_ERROR if state else unavailable
        outage = _POSTGRES_OUTAGES.get(state) or _POSTGRES_OUTAGES.get(state[:2]) or fallback
        if state == "42501" and (getattr(error, "statement", None) or "").lstrip().startswith("CREATE TABLE"):
            outage = _CANNOT_CREATE_TABLES
    return _describe(outage, url, reason)


def describe_wrong_encoding(url: URL, server_encoding: str, client_encoding: str) -> str:
    """Describe a PostgreSQL connection that cannot carry emojis, and the fix."""
    if server_encoding == "UTF8":
        fix = "Add the option client_encoding=utf8 to DATABASE_URL"
        return _describe(_Outage("needs a connection in UTF8", fix), url, f"this one uses {client_encoding}")
    fix = _RECREATE_ADVICE
    if server_encoding == "SQL_ASCII":
        fix += ". If it holds a game already, add the option client_encoding=utf8 to DATABASE_URL instead"
    return _describe(_Outage("must have the encoding UTF8", fix), url, f"its encoding is {server_encoding}")


def _describe(outage: _Outage, url: URL, reason: str) -> str:
    database, user = url.database or "", url.username or "USER_NAME"
    if url.get_backend_name() != "sqlite":
        database, user = map(url.get_dialect()().identifier_preparer.quote, (database, user))
    fix = outage.fix.format(database=database, user=user)
    return f"The database at {display_url(url)} {outage.problem}. {fix} ({reason})."


def _infer_sqlstate(reason: str) -> str:
    return next((state for pattern, state in _SQLSTATE_BY_MESSAGE if pattern.search(reason)), "")


def _primary_code(cause: object) -> int:
    return int(getattr(cause, "sqlite_errorcode", 0)) & 0xFF


def _classify_sqlite(cause: sqlite3.Error) -> Fault:
    code = _primary_code(cause)
    if code in _SQLITE_CONFLICT_CODES:
        return Fault.CONFLICT  # never LOCKED, because all SQLite writers share a single lock
    # An error without a code comes from the driver itself, which could not bind a value.
    if code in _SQLITE_STATEMENT_CODES or not code:
        return Fault.OUTAGE if str(cause).startswith(_SQLITE_SCHEMA_MESSAGES) else Fault.STATEMENT
    return Fault.OUTAGE


def _classify_postgres(cause: BaseException | None) -> Fault:
    import psycopg  # already loaded if it raised this error

    if not isinstance(cause, psycopg.Error):
        return Fault.STATEMENT
    state = cause.sqlstate
    if state == "55P03":
        return Fault.LOCKED
    if state in _CONFLICT_STATES:
        return Fault.CONFLICT
    if state is not None:
        return (
            Fault.STATEMENT
            if state.startswith(_STATEMENT_CLASSES) and state not in _DEPLOYMENT_STATES
            else Fault.OUTAGE
        )
    if _INVALID_OPTION_PATTERN.search(str(cause)):
        return Fault.OPTION
    if isinstance(cause, psycopg.ProgrammingError):
        return Fault.STATEMENT
    # No SQLSTATE means no reply from the server: the connection failed or was never made.
    return Fault.OUTAGE if isinstance(cause, psycopg.OperationalError) else Fault.STATEMENT
