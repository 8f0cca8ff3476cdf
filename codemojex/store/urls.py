"""Parse, normalize and redact DATABASE_URL."""

from __future__ import annotations

import itertools
import re
import sqlite3

from sqlalchemy import URL, make_url
from sqlalchemy.exc import ArgumentError

from codemojex.config.support import version_problem
from codemojex.store.errors import MalformedDatabaseUrl, StoreError

_URL_FORMATS = "sqlite:///path/to/file or postgresql+psycopg://user:password@host/database"
_HOST_LIST = re.compile(r"(?P<start>postgres[\w+]*://(?:[^@]*@)?)(?P<hosts>[^@/?]*,[^@/?]*)(?P<end>/[^@]*)")
_POSTGRES_NAMES = {"postgres", "postgresql"}
# Arguments of the driver's connect function, whose values cannot be written in a URL.
_PYTHON_ONLY_OPTIONS = {"autocommit", "context", "cursor_factory", "prepare_threshold", "row_factory"}
# Hosting providers add these options for other drivers' connection pools. They can be dropped, because a pooler is
# detected automatically when connecting.
_OTHER_DRIVERS_OPTIONS = ("pgbouncer", "connection_limit", "pool_timeout", "statement_cache_size", "supa")


def database_url(text: str) -> URL:
    """Parse and normalize a database URL to SQLite or PostgreSQL with psycopg.

    Plain ``sqlite:``, ``postgres:`` and ``postgresql:`` are accepted, as are other drivers' names.

    Raises:
        MalformedDatabaseUrl: the URL is invalid. The message gives the fix and omits the password.
        StoreError: the SQLite library is too old.
    """
    _, _, location = text.partition("://")
    if location.count("@") > 1 and not location.startswith("/"):
        # Otherwise part of the password would be parsed as the host name, which appears in error messages.
        raise MalformedDatabaseUrl(
            "DATABASE_URL must have only one @, before the host. Percent-encode any other as %40. "
            "To name two hosts, write user:password@host:port,host:port/database."
        )
    try:
        url = _parse(text.strip())
    except (ArgumentError, ValueError):
        raise MalformedDatabaseUrl(f"DATABASE_URL is not a valid URL. Write it as {_URL_FORMATS}.") from None
    backend = url.drivername.split("+")[0]
    if backend == "sqlite":
        return _validate_options(_normalize_sqlite(url))
    if backend in _POSTGRES_NAMES:
        return _validate_options(_normalize_postgres(url))
    raise MalformedDatabaseUrl(
        f"DATABASE_URL uses {backend!r}, which is not supported. Write it as {_URL_FORMATS}."
    )


def display_url(url: URL) -> str:
    """Return the URL for display, without its password and options."""
    if url.get_backend_name() == "sqlite":
        return f"sqlite:///{url.database or ''}"  # SQLAlchemy would percent-encode the path
    if not url.host and ("," in (hosts := url.query.get("host", "")) or isinstance(hosts, tuple)):
        _, options = url.get_dialect()().create_connect_args(url)
        ports = itertools.cycle(str(options.get("port", "")).split(","))
        addresses = (
            URL.create("", host=host, port=int(port) if port else None).render_as_string().removeprefix("://")
            for host, port in zip(options["host"].split(","), ports, strict=False)
        )
        login, _, database = url.set(query={}).render_as_string(hide_password=True).rpartition("/")
        return f"{login}{','.join(addresses)}/{database}"
    return url.set(query={}).render_as_string(hide_password=True)


def _parse(text: str) -> URL:
    """Like `make_url`, but also accept libpq's list of hosts with their ports, as in ``//a:5432,b:5433/game``."""
    parts = _HOST_LIST.fullmatch(text)
    if parts is None or not re.search(r":.*,|\s", parts["hosts"]):
        return make_url(text)
    hosts = [make_url(f"postgresql://{address.strip()}") for address in parts["hosts"].split(",")]
    return make_url(parts["start"] + parts["end"]).update_query_dict(
        {
            "host": ",".join(each.host or "" for each in hosts),
            "port": ",".join(str(each.port or "") for each in hosts),
        }
    )


def _validate_options(url: URL) -> URL:
    """Return ``url`` if its options are valid."""
    try:
        url.get_dialect()().create_connect_args(url)
    except (ArgumentError, ValueError) as error:
        raise MalformedDatabaseUrl(f"DATABASE_URL has an invalid option: {error}.") from None
    except TypeError:  # SQLAlchemy makes a tuple of a repeated option
        raise MalformedDatabaseUrl("DATABASE_URL must have each option only once.") from None
    return url


def _normalize_sqlite(url: URL) -> URL:
    if problem := version_problem("SQLite", sqlite3.sqlite_version):
        raise StoreError(f"{problem}: use a Python built with a newer SQLite, or a PostgreSQL database.")
    if url.host:
        raise MalformedDatabaseUrl(
            f"DATABASE_URL must not have a host for SQLite, but has {url.host!r}. Write three "
            "slashes before a relative path, four before an absolute one, "
            "like sqlite:////var/lib/game.sqlite3."
        )
    if not url.database or url.database == ":memory:" or "mode=memory" in str(url):
        raise MalformedDatabaseUrl(
            "DATABASE_URL must not be an in-memory database, because connections cannot share one. "
            "Use a file, like sqlite:///codemojex.sqlite3."
        )
    return url.set(drivername="sqlite")


def _normalize_postgres(url: URL) -> URL:
    if not url.database:
        raise MalformedDatabaseUrl(
            "DATABASE_URL has no database name. Add it after the host, "
            "like postgresql+psycopg://host/codemojex."
        )
    if unsupported_options := sorted(_PYTHON_ONLY_OPTIONS & set(url.query)):
        raise MalformedDatabaseUrl(
            f"DATABASE_URL has the option {unsupported_options[0]}, which cannot be set in a URL. Remove it; "
            "prepared statements are disabled automatically behind a connection pooler."
        )
    return _adapt_options_for_libpq(url).set(drivername="postgresql+psycopg")


def _adapt_options_for_libpq(url: URL) -> URL:
    """Drop or translate options meant for other drivers, where that cannot change the data or weaken TLS."""
    options = {name: value for name, value in url.query.items() if name not in _OTHER_DRIVERS_OPTIONS}
    if options.get("schema") == "public":
        del options["schema"]
    if options.get("ssl") in ("true", "require"):
        del options["ssl"]
        options.setdefault("sslmode", "require")  # libpq translates ssl=true in the same way
    return url.set(query=options)
