"""Finds out whether a test's jobs would share one database connection. This module never loads SQLAlchemy or Flask."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from typing import Any

from ..worker.workload import Workload


def shares_one_connection(workload: Workload) -> bool:
    """Return whether an engine gives every thread the same connection, as is usual for in-memory SQLite.

    Concurrent jobs would commit and roll back each other's writes on it.
    """
    return any(isinstance(engine.pool, sys.modules["sqlalchemy"].StaticPool) for engine in _engines(workload))


def _engines(workload: Workload) -> Iterator[Any]:
    """Yield the outbox's engine, and those of Flask-SQLAlchemy in the current app context."""
    adapter, flask = sys.modules.get("emq.sqlalchemy"), sys.modules.get("flask")
    if adapter and isinstance(outbox := workload.outbox(), adapter.Outbox):
        yield outbox._engine()
    if flask and hasattr(flask, "has_app_context") and flask.has_app_context():
        yield from getattr(flask.current_app.extensions.get("sqlalchemy"), "engines", {}).values()
