"""Support for the SQLAlchemy engines that emq can find: those of the outbox and of Flask-SQLAlchemy."""

from __future__ import annotations

import asyncio
import contextlib
import sys
import threading
from functools import partial
from typing import Any

from ..errors import EmqError
from ..integration import Integration


class SQLAlchemy(Integration):
    """Makes a job wait its turn for a connection of an engine's pool; see `emq.integrations.pool_turns`."""

    def is_row(self, kind: type) -> bool:
        mapper = getattr(sys.modules.get("sqlalchemy.orm"), "Mapper", None)
        return mapper is not None and isinstance(
            sys.modules["sqlalchemy"].inspect(kind, raiseerr=False), mapper
        )

    def start_worker(self, outbox: Any) -> None:
        with contextlib.suppress(EmqError):  # the relay reports it
            for engine in outbox.engines() if outbox else ():
                _adapt_engine(engine)
        # Flask-SQLAlchemy shows its engines only inside an app context, which a middleware may push for each job.
        if "flask_sqlalchemy" in sys.modules:
            # Before Flask 2.3, signals need a package that may be missing.
            with contextlib.suppress(RuntimeError):
                sys.modules["flask"].appcontext_pushed.connect(_adapt_flask_engines)

    def shares_one_connection(self, outbox: Any) -> bool:
        """An engine for in-memory SQLite usually gives every thread the same connection."""
        engines, flask = [*outbox.engines()] if outbox else [], sys.modules.get("flask")
        if flask and hasattr(flask, "has_app_context") and flask.has_app_context():
            engines += getattr(flask.current_app.extensions.get("sqlalchemy"), "engines", {}).values()
        return any(isinstance(engine.pool, sys.modules["sqlalchemy"].StaticPool) for engine in engines)


def pool_limit(pool: Any) -> int | None:
    """Return how many connections a pool lends before it makes callers wait, or ``None`` if it never does."""
    if not isinstance(pool, sys.modules["sqlalchemy.pool"].QueuePool):
        return None
    # SQLAlchemy has no public way to read `max_overflow`. Without it, only `pool_size` is certain.
    max_overflow = getattr(pool, "_max_overflow", 0)
    return None if max_overflow < 0 else int(pool.size() + max_overflow)


def _adapt_flask_engines(app: Any, **_: object) -> None:
    """Adapt the engines of the first app context that has any. Later contexts then cost nothing."""
    # The application's context must not fail, whatever extension it calls "sqlalchemy".
    with contextlib.suppress(Exception):
        for engine in app.extensions["sqlalchemy"].engines.values():
            _adapt_engine(engine)
        sys.modules["flask"].appcontext_pushed.disconnect(_adapt_flask_engines)


def _adapt_engine(engine: Any) -> None:
    from .pool_turns import Turns

    sqlalchemy, pool = sys.modules["sqlalchemy"], engine.pool
    # A timeout of 0 means that no caller may wait, and asking again at once would be a busy loop.
    if pool_limit(pool) is None or not pool.timeout() or "connect" in vars(pool):
        return
    caller_id = (lambda: id(asyncio.current_task())) if engine.dialect.is_async else threading.get_ident
    turns = Turns(sqlalchemy.exc.TimeoutError, lambda each: each.is_valid, caller_id)
    vars(pool).setdefault("connect", partial(turns.take, partial(type(pool).connect, pool)))
    # Disposing of an engine replaces its pool.
    if not sqlalchemy.event.contains(engine, "engine_disposed", _adapt_engine):
        sqlalchemy.event.listen(engine, "engine_disposed", _adapt_engine)
