"""Joins the caller's transaction: finds its connection, and wakes a relay when it commits."""

from __future__ import annotations

import contextlib
import logging
import threading
from collections.abc import Iterable
from typing import Any
from weakref import WeakSet

import sqlalchemy as sa
from sqlalchemy import event, orm

from ..errors import MalformedArgument
from ..outbox.waker import PAUSE_S, wake
from ..sync import Producer
from .engines import display, is_async, is_same_database

log: logging.Logger = logging.getLogger("emq.outbox")

_WAKES = "emq_wakes"  # the key in a connection's `info` of the queues that it has written for, by producer
_COMMITTED_WAKES = "emq_committed_wakes"  # the same, for the last transaction that began to commit

_listening = threading.Lock()
_guarded: WeakSet[sa.Connection] = WeakSet()
_warned_tables: WeakSet[object] = WeakSet()


def connection_of(transaction: Any, insert: sa.Insert, own: sa.Engine) -> sa.Connection:
    """Return the connection on which a session or a connection writes to the database of the engine ``own``."""
    if isinstance(transaction, sa.Connection):
        return transaction
    if is_async(transaction, "AsyncSession", "async_scoped_session", "AsyncConnection"):
        raise MalformedArgument("with an async transaction, await aenqueue or aenqueue_many")
    session = transaction() if isinstance(transaction, orm.scoped_session) else transaction
    if not isinstance(session, orm.Session):
        raise MalformedArgument(
            f"transaction must be a Session or a Connection, not {type(session).__name__}"
        )
    try:
        default = [session.get_bind(clause=insert)]
    except sa.exc.UnboundExecutionError:
        default = []
    # A session has a transaction for each bind, even if two share a pool. `binds` is private in SQLAlchemy 2.0.
    binds = getattr(session, "binds", None) or getattr(session, "_Session__binds", {})
    usable = [
        bind for bind in dict.fromkeys([*default, *binds.values()]) if is_same_database(bind.engine, own)
    ]
    if len(usable) > 1 and insert.table not in _warned_tables:
        _warned_tables.add(insert.table)
        log.warning(
            "this session has several binds for %s, which commit separately, so a job may commit without its data. "
            'Choose one: transaction=session.connection(bind_arguments={"mapper": YourModel})',
            display(own),
            extra={"event_key": "emq.outbox.several_binds"},
        )
    # An unbound session prefers the outbox's engine to the others.
    choices = [own] if own in usable and not default else [*usable, *default, own]
    return session.connection(bind_arguments={"bind": choices[0]})


def guard_savepoint(connection: sa.Connection) -> None:
    """Keep the release of a savepoint from committing.

    By default, Python's sqlite3 does not begin a transaction before a savepoint. If that is the first write, SQLite
    takes it for the transaction, and commits when it is released.
    """
    if connection.dialect.name != "sqlite" or not connection.in_nested_transaction():
        return
    driver: Any = connection.connection.driver_connection
    with contextlib.suppress(
        connection.dialect.loaded_dbapi.ProgrammingError
    ):  # it is bound to aiosqlite's thread
        # In these modes, the application begins its own transactions. aiosqlite does not pass `autocommit` on.
        if (
            driver.isolation_level is None
            or getattr(getattr(driver, "_conn", driver), "autocommit", 0) is True
        ):
            return
    _guarded.add(connection)


def _shadow_savepoint(connection: sa.Connection, name: str, _context: None) -> None:
    """Open a second savepoint of this name. SQLite releases that one, and the first lasts until the commit."""
    if connection in _guarded:
        connection.dialect.do_savepoint(connection, name)


def wake_after_commit(connection: sa.Connection, producer: Producer, queues: Iterable[str]) -> None:
    """Arrange for a relay to be woken. The connection's engine must be watched."""
    connection.info.setdefault(_WAKES, {}).setdefault(producer, set()).update(queues)


def watch(engine: sa.Engine) -> None:
    """Add the listeners, unless the engine has them or inherits them, as one that is derived for a request does."""
    listeners: list[tuple[Any, str, Any]] = [
        (engine, "commit", _wake_soon),
        (engine, "release_savepoint", _shadow_savepoint),
        (engine.pool, "checkin", _wake_at_checkin),
    ]
    with _listening:
        for target, name, listener in listeners:
            if listener not in getattr(target.dispatch, name):  # `event.contains` would miss an inherited one
                event.listen(target, name, listener)


def _wake_soon(connection: sa.Connection) -> None:
    """Wake a relay shortly after a commit, for a connection that stays open. SQLAlchemy's event precedes the commit."""
    if not connection.invalidated and (wakes := connection.info.pop(_WAKES, None)):
        connection.info[_COMMITTED_WAKES] = wakes
        for producer, queues in wakes.items():
            wake(producer, queues, PAUSE_S)


def _wake_at_checkin(_dbapi_connection: object, record: Any) -> None:
    """Wake a relay at once when the connection returns to its pool, as it does after a session's commit."""
    record.info.pop(_WAKES, None)  # these were rolled back
    for producer, queues in record.info.pop(_COMMITTED_WAKES, {}).items():
        wake(producer, queues)
