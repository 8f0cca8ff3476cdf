"""Errors of the database, each with a sentence that names the cure.

DATABASE_URL: what is accepted, and into what it is made.

Drivers' errors, sorted: who is to blame, and for each outage what is wrong and what cures it.
"""

from __future__ import annotations

import re
import sqlite3
from enum import Enum, auto
from typing import NamedTuple

from sqlalchemy import URL, make_url
from sqlalchemy.exc import ArgumentError, DBAPIError

from codemojex.support import version_problem


class StoreError(Exception):
    """Something about the database that a person has to know."""


class MalformedDatabaseUrl(StoreError):
    """DATABASE_URL cannot work as it is written."""


class StoreDown(StoreError):
    """The database does not answer, or cannot do its work; nothing is known to be wrong with the statements.

    A transaction that ended so was not committed, or its commit's answer was lost: do the same again, every
    use case here can be done twice.
    """


class StoreLocked(StoreDown):
    """Somebody keeps a lock that was needed; whatever does not need that one is served."""


class TryAgain(Exception):
    """The transaction met another one; `Store.transact` starts it over."""


class SchemaError(StoreError):
    """The tables are not what this version of the program works on."""


class SchemaMissing(SchemaError):
    """The database has no tables yet."""


class SchemaBehind(SchemaError):
    """The database waits for a migration."""


class SchemaAhead(SchemaError):
    """A newer version of the program has migrated the database."""


_FORMS = "sqlite:///path/to/file or postgresql+psycopg://user:password@host/database"
_POSTGRES_NAMES = {"postgres", "postgresql"}
# Of the driver's function, not of a connection: a URL cannot give what they take.
_FOR_PROGRAMS = {"autocommit", "context", "cursor_factory", "prepare_threshold", "row_factory"}
# Hosting providers add these for the connection pools of other drivers. Poolers are detected on connect.
_FOR_OTHER_DRIVERS = ("pgbouncer", "connection_limit", "pool_timeout", "statement_cache_size", "supa")


def database_url(text: str) -> URL:
    """The URL the program works with: SQLite, or PostgreSQL through psycopg.

    Plain ``sqlite:``, ``postgres:`` and ``postgresql:`` are understood, and so is another driver's name.

    Raises:
        MalformedDatabaseUrl: anything else; the text names the cure and not the password.
        StoreError: the SQLite library is too old.
    """
    _, _, place = text.partition("://")
    if place.count("@") > 1 and not place.startswith("/"):
        # The parser would take the end of a password for the host, and sentences name the host.
        raise MalformedDatabaseUrl(
            "DATABASE_URL: only the @ before the host stands as it is. Percent-encode every other, as %40."
        )
    try:
        url = make_url(text.strip())
    except (ArgumentError, ValueError):
        raise MalformedDatabaseUrl(f"DATABASE_URL cannot be read as a URL. Write it as {_FORMS}.") from None
    backend = url.drivername.split("+")[0]
    if backend == "sqlite":
        return _with_options(_sqlite(url))
    if backend in _POSTGRES_NAMES:
        return _with_options(_postgres(url))
    raise MalformedDatabaseUrl(
        f"DATABASE_URL names {backend!r}, which is not supported. Write it as {_FORMS}."
    )


def shown(url: URL) -> str:
    """Return the URL for display, without its password and options."""
    if url.get_backend_name() == "sqlite":
        return f"sqlite:///{url.database or ''}"  # SQLAlchemy would percent-encode the path
    return url.set(query={}).render_as_string(hide_password=True)


def _with_options(url: URL) -> URL:
    """Return ``url`` if its options are valid."""
    try:
        url.get_dialect()().create_connect_args(url)
    except (ArgumentError, ValueError) as error:
        raise MalformedDatabaseUrl(f"DATABASE_URL has an option that cannot work: {error}.") from None
    except TypeError:  # SQLAlchemy makes a tuple of a repeated option
        raise MalformedDatabaseUrl("DATABASE_URL must have each option only once.") from None
    return url


def _sqlite(url: URL) -> URL:
    if problem := version_problem("SQLite", sqlite3.sqlite_version):
        raise StoreError(f"{problem}: use a Python built with a newer SQLite, or a PostgreSQL database.")
    if url.host:
        raise MalformedDatabaseUrl(
            f"DATABASE_URL has {url.host!r} where a host would stand, and SQLite has none. Write three "
            "slashes before a relative path, four before an absolute one, "
            "like sqlite:////var/lib/game.sqlite3."
        )
    if not url.database or url.database == ":memory:" or "mode=memory" in str(url):
        raise MalformedDatabaseUrl(
            "DATABASE_URL names a database in memory, which no second connection could see. "
            "Name a file, like sqlite:///codemojex.sqlite3."
        )
    return url.set(drivername="sqlite")


def _postgres(url: URL) -> URL:
    if not url.database:
        raise MalformedDatabaseUrl(
            "DATABASE_URL names no database. Add it behind the host, "
            "like postgresql+psycopg://host/codemojex."
        )
    if unfit := sorted(_FOR_PROGRAMS & set(url.query)):
        raise MalformedDatabaseUrl(
            f"DATABASE_URL has the option {unfit[0]}, which only a program can give. Leave it out; behind a "
            "connection pooler nothing is prepared anyway."
        )
    return _for_libpq(url).set(drivername="postgresql+psycopg")


def _for_libpq(url: URL) -> URL:
    """Drop or translate options meant for other drivers, where that cannot change the data or weaken TLS."""
    options = {name: value for name, value in url.query.items() if name not in _FOR_OTHER_DRIVERS}
    if options.get("schema") == "public":
        del options["schema"]
    if options.get("ssl") in ("true", "require"):
        del options["ssl"]
        options.setdefault("sslmode", "require")  # as libpq does in its own URLs
    return url.set(query=options)


class Fault(Enum):
    """Who is to blame.

    A statement is to blame only for what it is or carries; whatever else a database says, the same statement may
    succeed later, so nothing is set aside for it.
    """

    OUTAGE = auto()
    MEETING = auto()  # another transaction, and starting over helps
    LOCKED = auto()  # another transaction that keeps its lock; whatever does not need that lock can go on
    OPTION = auto()
    STATEMENT = auto()


class _Outage(NamedTuple):
    """What is said behind "The database at URL", and what to do."""

    what: str
    cure: str


# By SQLSTATE, or by its class, which is the first two letters.
_POSTGRES = {
    "25006": _Outage(
        "takes no writes: it is a standby, or set to read-only",
        "Name the primary in DATABASE_URL, or take default_transaction_read_only back",
    ),
    "25P03": _Outage(
        "ended a transaction that this process left idle",
        "Nothing is to be done if the process was paused; else give it more of a processor",
    ),
    "28": _Outage(
        "refuses the login", "Check user and password in DATABASE_URL, and the server's pg_hba.conf"
    ),
    "3D000": _Outage(
        "is not there", "Create it (`createdb {database}`), or set DATABASE_URL to one that exists"
    ),
    "40": _Outage("is too busy", "Try again later"),
    "42501": _Outage(
        "does not let this user do what is needed",
        "Grant it SELECT, INSERT, UPDATE and DELETE on all tables, or name their owner in DATABASE_URL",
    ),
    "42703": _Outage("lacks a column", "Run `codemojex db upgrade`"),
    "42P01": _Outage("lacks a table", "Run `codemojex db upgrade`"),
    "42P10": _Outage("lacks an index", "Run `codemojex db upgrade`"),  # which a statement's ON CONFLICT names
    "53100": _Outage("has no room left on its disk", "Make room there"),
    "53200": _Outage("has no memory left", "Give its machine more, or lower work_mem and max_connections"),
    "53300": _Outage(
        "has no connection left",
        "Look in pg_stat_activity for programs that keep theirs and end them, or raise the limit",
    ),
    "55P03": _Outage(
        "answers, but somebody keeps a lock that is needed",
        "Find who with `SELECT pid, pg_blocking_pids(pid), query FROM pg_stat_activity WHERE wait_event_type = "
        "'Lock'`, and have them end their transaction, or end it with pg_terminate_backend(pid)",
    ),
    "57": _Outage("is starting or stopping", "Wait, and look at its log if that lasts"),
    "57014": _Outage(
        "broke off what it was asked", "Raise its statement_timeout, if it has one, or try again later"
    ),
}
_POSTGRES_ILL = _Outage("cannot do its work", "Look at its log")
_POSTGRES_AWAY = _Outage("does not answer", "Start it, or set DATABASE_URL to one that runs")

# The driver gives no SQLSTATE for a connection that never came about, only the server's words, which are English
# unless its lc_messages says otherwise.
_UNNUMBERED = (
    (re.compile(r'database "[^"]*" does not exist'), "3D000"),
    (re.compile(r"authentication failed|pg_hba\.conf|no password supplied|role .*(exist|log in)"), "28"),
    (re.compile(r"too many (clients|connections)|connection slots are reserved"), "53300"),
    (re.compile(r"permission denied for database"), "42501"),
    (re.compile(r"the database system is "), "57"),
)

# Said by the driver of the URL, before any server is asked.
_OPTION = re.compile(
    r"invalid connection option|bad value for connect|connection is bad: .*\binvalid \w+ (value|number)"
)

RESTORE_ADVICE = "Stop codemojex and run `codemojex restore --replace FILE` with a backup"

# By the primary part of SQLite's codes.
_SQLITE = {
    sqlite3.SQLITE_BUSY: _Outage(
        "is held by another program", "Find it with `fuser {database}`, and have it end its transaction"
    ),
    sqlite3.SQLITE_CANTOPEN: _Outage(
        "cannot be opened",
        "Check that its folder exists and that this user may write there, or set DATABASE_URL to another file",
    ),
    sqlite3.SQLITE_CORRUPT: _Outage("is damaged", RESTORE_ADVICE),
    sqlite3.SQLITE_ERROR: _Outage("lacks a table, a column or an index", "Run `codemojex db upgrade`"),
    sqlite3.SQLITE_FULL: _Outage("has no room left on its disk", "Make room there"),
    sqlite3.SQLITE_NOTADB: _Outage(
        "is a file of another kind, or is damaged",
        "Set DATABASE_URL to another file, or run `codemojex restore --replace FILE` with a backup",
    ),
    sqlite3.SQLITE_READONLY: _Outage(
        "can only be read", "Let this user write the file, those beside it with -wal and -shm, and the folder"
    ),
}
_SQLITE_AWAY = _Outage("cannot be read or written", "Check its disk, or set DATABASE_URL to another file")

_MEETINGS = {
    "40001",  # serialization failure
    "40P01",  # deadlock
    "57014",  # cancelled: a statement_timeout, or an operator
    "0A000",  # a prepared plan that a migration made useless
    "26000",  # a prepared statement that a connection pooler lost
    "42P05",  # or one that it has already
}
_STATEMENTS = ("22", "23", "42")  # data exception, integrity violation, syntax or access
_MISSING = {
    "42501",
    "42P01",
    "42703",
    "42P10",
}  # privilege, table, column, unique index: the deployment's trouble, not one statement's

_LACKING = ("no such table", "no such column", "ON CONFLICT clause does not match any")
_LOCKED = {
    sqlite3.SQLITE_BUSY,
    sqlite3.SQLITE_LOCKED,
    sqlite3.SQLITE_INTERRUPT,
    sqlite3.SQLITE_PROTOCOL,
    sqlite3.SQLITE_SCHEMA,
}
_WRONG = {
    sqlite3.SQLITE_ERROR,
    sqlite3.SQLITE_CONSTRAINT,
    sqlite3.SQLITE_MISMATCH,
    sqlite3.SQLITE_MISUSE,
    sqlite3.SQLITE_RANGE,
    sqlite3.SQLITE_TOOBIG,
}


def fault_of(error: DBAPIError) -> Fault:
    """Who is to blame for ``error``."""
    cause = error.orig
    if isinstance(cause, sqlite3.Error):
        return _of_sqlite(cause)
    if error.connection_invalidated:
        return Fault.OUTAGE
    return _of_postgres(cause)


def reason_of(error: DBAPIError) -> str:
    """The driver's own words in one short line. They never hold the password."""
    lines = str(error.orig).strip().splitlines() or [type(error.orig).__name__]
    return lines[0][:200].rstrip(".")


def explained(error: DBAPIError | OSError, url: URL) -> str:
    """What is wrong with the database at ``url``, what cures it, and the driver's own words."""
    reason = reason_of(error) if isinstance(error, DBAPIError) else str(error)
    if url.get_backend_name() == "sqlite":
        found = _SQLITE.get(_primary(getattr(error, "orig", None)), _SQLITE_AWAY)
    else:
        state = getattr(getattr(error, "orig", None), "sqlstate", None) or _unnumbered(reason)
        away = _POSTGRES_ILL if state else _POSTGRES_AWAY
        found = _POSTGRES.get(state) or _POSTGRES.get(state[:2]) or away
    cure = found.cure.replace("{database}", url.database or "")
    return f"The database at {shown(url)} {found.what}. {cure} ({reason})."


def _unnumbered(reason: str) -> str:
    return next((state for words, state in _UNNUMBERED if words.search(reason)), "")


def _primary(cause: object) -> int:
    return int(getattr(cause, "sqlite_errorcode", 0)) & 0xFF


def _of_sqlite(cause: sqlite3.Error) -> Fault:
    code = _primary(cause)
    if code in _LOCKED:
        return Fault.MEETING  # its one lock is everybody's
    # The driver raises some errors itself, without a code: for values it cannot bind.
    if code in _WRONG or not code:
        return Fault.OUTAGE if str(cause).startswith(_LACKING) else Fault.STATEMENT
    return Fault.OUTAGE


def _of_postgres(cause: BaseException | None) -> Fault:
    import psycopg  # loaded already where there is such an error

    if not isinstance(cause, psycopg.Error):
        return Fault.STATEMENT
    state = cause.sqlstate
    if state == "55P03":
        return Fault.LOCKED
    if state in _MEETINGS:
        return Fault.MEETING
    if state is not None:
        return Fault.STATEMENT if state.startswith(_STATEMENTS) and state not in _MISSING else Fault.OUTAGE
    if _OPTION.search(str(cause)):
        return Fault.OPTION
    if isinstance(cause, psycopg.ProgrammingError):
        return Fault.STATEMENT
    # Without a SQLSTATE the server has not spoken: the connection failed, or failed to come about.
    return Fault.OUTAGE if isinstance(cause, psycopg.OperationalError) else Fault.STATEMENT
