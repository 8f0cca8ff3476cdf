"""Joins the caller's transaction: finds its connection, and wakes a relay when it commits."""

from __future__ import annotations

import contextlib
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

# Under this key, a connection's `info` dictionary holds the queues whose relays must be woken after the commit. These
# are the queues for which the open transaction has written rows, grouped by producer.
_WAKES = "emq_wakes"
# When the transaction begins to commit, those queues move from `_WAKES` to this key.
_COMMITTED_WAKES = "emq_committed_wakes"

_listening = threading.Lock()
_guarded: WeakSet[sa.Connection] = WeakSet()


def connection_of(transaction: Any, insert: sa.Insert, own: sa.Engine) -> sa.Connection:
    """Return the connection through which ``transaction`` writes to the database of ``own``, the outbox's engine.

    ``transaction`` is a session or a connection. A connection is returned as it is.
    """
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
    # A session has a separate transaction for each bind, even if two binds share a pool, so the choice of bind
    # matters. The `binds` attribute is private in SQLAlchemy 2.0.
    binds = getattr(session, "binds", None) or getattr(session, "_Session__binds", {})
    usable = [
        bind for bind in dict.fromkeys([*default, *binds.values()]) if is_same_database(bind.engine, own)
    ]
    if len(usable) > 1:
        raise MalformedArgument(
            f"this session has several binds for {display(own)}, which commit separately, so a job could commit "
            'without its data; choose one with transaction=session.connection(bind_arguments={"mapper": YourModel}), '
            "and await that call if the session is async"
        )
    return session.connection(bind_arguments={"bind": [*usable, *default, own][0]})


def guard_savepoint(connection: sa.Connection) -> None:
    """Keep SQLite from committing the outbox's row when the current savepoint is released.

    By default, Python's sqlite3 does not begin a transaction before a savepoint. If the savepoint comes before any
    write, SQLite treats it as the transaction itself, and commits when it is released. A later rollback would then
    not undo the row.
    """
    if connection.dialect.name != "sqlite" or not connection.in_nested_transaction():
        return
    driver: Any = connection.connection.driver_connection
    # With aiosqlite, reading `isolation_level` or `autocommit` can raise `ProgrammingError`, because the sqlite3
    # connection belongs to aiosqlite's own thread.
    with contextlib.suppress(connection.dialect.loaded_dbapi.ProgrammingError):
        # If `isolation_level` is None or `autocommit` is True, the application begins its own transactions, so the
        # savepoint needs no guard. aiosqlite does not expose `autocommit`, so it is read from the connection that
        # aiosqlite wraps.
        if (
            driver.isolation_level is None
            or getattr(getattr(driver, "_conn", driver), "autocommit", 0) is True
        ):
            return
    _guarded.add(connection)


def _shadow_savepoint(connection: sa.Connection, name: str, _context: None) -> None:
    """Just before a savepoint is released, open a second one with the same name, if `guard_savepoint` asked for it.

    SQLite then releases the second one, and the first stays open until the real commit.
    """
    if connection in _guarded:
        connection.dialect.do_savepoint(connection, name)


def wake_after_commit(connection: sa.Connection, producer: Producer, queues: Iterable[str]) -> None:
    """Arrange for a relay to be woken when the connection commits. Call `watch` on its engine first."""
    connection.info.setdefault(_WAKES, {}).setdefault(producer, set()).update(queues)


def watch(engine: sa.Engine) -> None:
    """Add emq's event listeners to an engine, unless it already has them.

    An engine that is derived from another, for example for one request, inherits that engine's listeners.
    """
    listeners: list[tuple[Any, str, Any]] = [
        (engine, "commit", _wake_soon),
        (engine, "release_savepoint", _shadow_savepoint),
        (engine.pool, "checkin", _wake_at_checkin),
    ]
    with _listening:
        for target, name, listener in listeners:
            # The listeners are searched directly, because `event.contains` does not see an inherited one.
            if listener not in getattr(target.dispatch, name):
                event.listen(target, name, listener)


def _wake_soon(connection: sa.Connection) -> None:
    """Wake a relay shortly after a commit, in case the connection stays open and is not returned to its pool.

    The wake is delayed, because SQLAlchemy fires this event before the commit is made.
    """
    if not connection.invalidated and (wakes := connection.info.pop(_WAKES, None)):
        connection.info[_COMMITTED_WAKES] = wakes
        for producer, queues in wakes.items():
            wake(producer, queues, PAUSE_S)


def _wake_at_checkin(_dbapi_connection: object, record: Any) -> None:
    """Wake a relay at once when the connection returns to its pool, as it does after a session's commit."""
    # A commit would have removed `_WAKES`, so any queues that are still there belong to a transaction that was rolled
    # back.
    record.info.pop(_WAKES, None)
    for producer, queues in record.info.pop(_COMMITTED_WAKES, {}).items():
        wake(producer, queues)
