"""Recognizes, compares and names SQLAlchemy's engines."""

from __future__ import annotations

import os
import sys

import sqlalchemy as sa

_DEFAULT_PORTS = {"postgresql": 5432}


def is_async(value: object, *class_names: str) -> bool:
    """Return whether a value is an instance of one of SQLAlchemy's async classes.

    The classes are looked up by name, because importing them would need the greenlet package.
    """
    module = sys.modules.get("sqlalchemy.ext.asyncio")
    return isinstance(value, tuple(getattr(module, name, ()) for name in class_names))


def is_same_database(one: sa.Engine, other: sa.Engine) -> bool:
    """Return whether two engines connect to one database."""
    return one is other or _database_of(one.url) == _database_of(other.url)


def _database_of(url: sa.URL) -> tuple[object, ...]:
    """Return what identifies a database, whichever driver and account connect to it."""
    if (backend := url.get_backend_name()) == "sqlite":
        return backend, os.path.realpath(url.database or "")
    return backend, url.host or url.query.get("host"), url.port or _DEFAULT_PORTS.get(backend), url.database


def can_copy_pool(engine: sa.Engine) -> bool:
    """Return whether a copy of an engine's pool would reach the same database.

    With an in-memory SQLite database, a new connection would see a separate, empty one.
    """
    return engine.name != "sqlite" or (
        isinstance(engine.pool, sa.QueuePool) and ":memory:" not in (engine.url.database or ":memory:")
    )


def display(engine: sa.Engine) -> str:
    """Return an engine's URL without its secrets."""
    return engine.url.set(query={}).render_as_string(hide_password=True)
