"""Lets a job wait its turn for a connection of Django's or SQLAlchemy's pool.

A worker can run more jobs than a pool has connections, and a job may hold one for minutes. A pool's own timeout is
meant for requests, so it would fail healthy jobs. After each timeout, a job therefore asks again, as long as another
job is using a connection that it will give back. Code outside jobs keeps the pool's timeout.

SQLAlchemy's pools are those of the outbox and of Flask-SQLAlchemy. This module never loads any of these libraries.
"""

from __future__ import annotations

import asyncio
import contextlib
import sys
import threading
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary

from ...errors import EmqError
from ...support.clock import now
from ...support.pools import pool_limit
from ..slots import Slot, current_slot

if TYPE_CHECKING:
    from ...outbox.store import Store

MAX_STALL_S = 3_600.0
"""A job stops waiting once the pool has lent no connection for this long."""


class _Turns:
    """Knows who holds a pool's connections and who waits for one.

    Args:
        timeout_error: what the pool raises at its timeout.
        is_usable: returns whether a connection that was lent may still come back to the pool in working order.
        caller_id: identifies the thread or the asyncio task that a wait would block.
    """

    def __init__(
        self, timeout_error: type[Exception], is_usable: Callable[[Any], bool], caller_id: Callable[[], int]
    ) -> None:
        self._timeout_error = timeout_error
        self._is_usable = is_usable
        self._caller_id = caller_id
        self._lock = threading.Lock()
        self._holders: WeakKeyDictionary[Any, tuple[int, Slot | None]] = WeakKeyDictionary()
        self._waiters: set[int] = set()
        self._lent_at = now()

    def take(self, check_out: Callable[[], Any]) -> Any:
        """Return a connection from ``check_out``, which waits until the pool's timeout."""
        caller, slot = self._caller_id(), current_slot()
        self._waiters.add(caller)
        try:
            connection = check_out() if slot is None else self._wait(check_out, slot)
        finally:
            self._waiters.discard(caller)
        with self._lock:
            self._holders[connection], self._lent_at = (caller, slot), now()
        return connection

    def _wait(self, check_out: Callable[[], Any], slot: Slot) -> Any:
        asked_at, was_in_use = now(), True
        while True:
            try:
                return check_out()
            except self._timeout_error:
                # A connection has no holder while it passes from one job to the next, so one look is not enough.
                is_in_use, stalled_s = self._is_in_use(), now() - max(asked_at, self._lent_at)
                if not (slot.open and (is_in_use or was_in_use) and stalled_s < MAX_STALL_S):
                    raise
                was_in_use = is_in_use

    def _is_in_use(self) -> bool:
        """Return whether a running job can give a connection back.

        None can if the database is down, if the connections have leaked, or if each holder waits for a second one.
        """
        with self._lock:
            return any(
                slot and slot.is_running and caller not in self._waiters and self._is_usable(connection)
                for connection, (caller, slot) in self._holders.items()
            )


def adapt_django_pools(connections: Any) -> None:
    """Make Django's pools wait, and check each connection that they lend. Call this before each task."""
    for alias, database in connections.settings.items():
        if database["OPTIONS"].get("pool"):
            # A pool that is misconfigured must fail only the tasks that use it.
            with contextlib.suppress(Exception):
                if "getconn" not in vars(pool := connections[alias].pool):
                    vars(pool).setdefault("getconn", _patient_getconn(pool, database["CONN_HEALTH_CHECKS"]))


def _patient_getconn(pool: Any, checks_itself: bool) -> Callable[..., Any]:
    getconn = partial(type(pool).getconn, pool)
    turns = _Turns(sys.modules["psycopg_pool"].PoolTimeout, lambda each: not each.closed, threading.get_ident)

    def working_connection() -> Any:
        connection = getconn()
        try:
            pool.check_connection(connection)
        except Exception:
            # The database has probably restarted. Replace all its old connections, or each would fail one task.
            pool.putconn(connection)
            pool.check()
            return getconn()
        return connection

    check_out = getconn if checks_itself else working_connection
    return lambda timeout=None: turns.take(check_out) if timeout is None else getconn(timeout)


def adapt_sqlalchemy_pools(outbox: Store | None) -> None:
    """Make SQLAlchemy's pools wait. Call this in the context in which a worker's jobs start."""
    with contextlib.suppress(EmqError):  # the relay reports it
        for engine in outbox._engines() if outbox else ():
            _adapt_engine(engine)
    # Flask-SQLAlchemy shows its engines only inside an app context, which a middleware may push for each job.
    if "flask_sqlalchemy" in sys.modules:
        # Before Flask 2.3, signals need a package that may be missing.
        with contextlib.suppress(RuntimeError):
            sys.modules["flask"].appcontext_pushed.connect(_adapt_flask_engines)


def _adapt_flask_engines(app: Any, **_: object) -> None:
    """Adapt the engines of the first app context that has any. Later contexts then cost nothing."""
    # The application's context must not fail, whatever extension it calls "sqlalchemy".
    with contextlib.suppress(Exception):
        for engine in app.extensions["sqlalchemy"].engines.values():
            _adapt_engine(engine)
        sys.modules["flask"].appcontext_pushed.disconnect(_adapt_flask_engines)


def _adapt_engine(engine: Any) -> None:
    sqlalchemy, pool = sys.modules["sqlalchemy"], engine.pool
    # A timeout of 0 means that no caller may wait, and asking again at once would be a busy loop.
    if pool_limit(pool) is None or not pool.timeout() or "connect" in vars(pool):
        return
    caller_id = (lambda: id(asyncio.current_task())) if engine.dialect.is_async else threading.get_ident
    turns = _Turns(sqlalchemy.exc.TimeoutError, lambda each: each.is_valid, caller_id)
    vars(pool).setdefault("connect", partial(turns.take, partial(type(pool).connect, pool)))
    # Disposing of an engine replaces its pool.
    if not sqlalchemy.event.contains(engine, "engine_disposed", _adapt_engine):
        sqlalchemy.event.listen(engine, "engine_disposed", _adapt_engine)
