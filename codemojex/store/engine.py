"""Connections and transactions. Driver errors are classified here as outages or other errors.

A transaction is a plain function that must be safe to rerun. It is retried after a deadlock, a locked file or a
conflict with a concurrent write. It runs in a greenlet on the event loop's thread, and yields while it waits for the
database. On SQLite it starts with BEGIN IMMEDIATE, so a writer waits at the start instead of failing halfway. On
PostgreSQL it is READ COMMITTED, and code that needs ordering takes row locks.

The greenlets come from SQLAlchemy's undocumented bridge. A thread for each transaction would avoid that, but a thread
adds latency, and keeps running after its caller is cancelled.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import dataclass
from pathlib import Path
from types import CoroutineType
from typing import Any, NamedTuple, TypeVar

from sqlalchemy import URL, Connection, Engine, Transaction, create_engine, event
from sqlalchemy.exc import DBAPIError
from sqlalchemy.exc import TimeoutError as PoolTimeout
from sqlalchemy.pool import AsyncAdaptedQueuePool
from sqlalchemy.util import greenlet_spawn

from codemojex.concurrency.retry import Retry
from codemojex.store import changes, postgres
from codemojex.store.driver_errors import (
    Fault,
    classify_error,
    describe_outage,
    driver_message,
    is_out_of_file_descriptors,
    is_read_only,
    is_standby_wait,
    may_be_concurrent_deletion,
)
from codemojex.store.errors import (
    MalformedDatabaseUrl,
    StoreDown,
    StoreError,
    StoreLocked,
    TryAgain,
    UncertainCommit,
)
from codemojex.store.prepared import PreparingConnection
from codemojex.store.sqlite import FileReplacementDetector, begin, prepare, run_in_thread
from codemojex.store.stalled_sessions import StalledSessions
from codemojex.store.urls import database_url, display_url
from codemojex.store.wal import WriteAheadLog

__all__ = [
    "MalformedDatabaseUrl",
    "Store",
    "StoreDown",
    "StoreLocked",
    "TryAgain",
    "is_general_outage",
    "is_locked",
    "is_outage",
    "open_store",
]

T = TypeVar("T")
Work = Callable[[Connection], T]

_MIN_BACKOFF_S = 0.01
_MAX_BACKOFF_S = 0.5
# How many lock timeouts a transaction tolerates before it gives up. Together, the waits last longer than the idle
# timeout after which PostgreSQL releases a stalled process's locks; see `postgres`.
_MAX_LOCK_TIMEOUTS = 3
# If one transaction deletes a row while another adds a reference to it, the later one violates a foreign key. Its next
# attempt sees the other's change. A violation that keeps recurring is a bug, and must not be reported as an outage.
_MAX_FOREIGN_KEY_ATTEMPTS = 5


DEFAULT_POOL_SIZE = 8
"""The default size of a process's connection pool."""


def open_store(url: str, *, connections: int = DEFAULT_POOL_SIZE) -> Store:
    """Return a store for ``url``, without connecting or creating a file.

    Args:
        url: DATABASE_URL.
        connections: the size of the connection pool.

    Raises:
        MalformedDatabaseUrl: the URL is invalid.
    """
    return Store(database_url(url), connections)


def is_outage(error: BaseException) -> bool:
    """Return whether the database, another transaction or a lack of file descriptors caused an error.

    Code inside a transaction must let such an error propagate, so that `Store.transact` can retry or raise `StoreDown`.
    """
    if isinstance(error, StoreDown | TryAgain | PoolTimeout) or is_out_of_file_descriptors(error):
        return True
    return isinstance(error, DBAPIError) and classify_error(error) is not Fault.STATEMENT


def is_locked(error: BaseException) -> bool:
    """Return whether a wait for a lock exceeded `postgres.LOCK_TIMEOUT_S`. Such an error is also an outage.

    Work that does not need the lock can continue, even in the same transaction after it rolls back to a savepoint. This
    is never true on SQLite, which has a single lock for all writers.
    """
    if isinstance(error, StoreLocked):
        return True
    return isinstance(error, DBAPIError) and classify_error(error) is Fault.LOCKED


def is_general_outage(error: BaseException) -> bool:
    """Return whether an error is an outage that blocks all work, rather than a timeout on one lock."""
    return is_outage(error) and not is_locked(error)


def is_disconnect(error: BaseException) -> bool:
    """Return whether the connection was lost during a transaction.

    The database may be down, or may have ended a transaction that took too long. If the database responds again
    immediately, the transaction itself was probably the cause.
    """
    cause = error.__cause__ if isinstance(error, StoreDown) else error
    return isinstance(cause, DBAPIError) and cause.connection_invalidated


@dataclass(slots=True)
class StoreCounts:
    """Cumulative counters since the store was opened.

    Attributes:
        begun: transactions begun, including reads.
        waited_s: total seconds that they waited for a connection and, on SQLite, for other writers.
        repeated: attempts that ended in a conflict with another transaction.
        down: transactions abandoned because the database was unavailable.
    """

    begun: int = 0
    waited_s: float = 0.0
    repeated: int = 0
    down: int = 0


class _Mode(NamedTuple):
    """The options of one transaction; see `Store.transact`."""

    writes: bool
    long: bool
    durable: bool = True
    changed: set[changes.Topic] | None = None


class Store:
    """Runs functions in database transactions.

    Attributes:
        listeners: called after each transaction that has recorded changes; see the `changes` module.
        last_standby_wait: the monotonic time and the error message of the last commit that gave up waiting for a
            synchronous standby.
        last_conflict: the same for the last attempt that gave up waiting for a lock or another transaction.
    """

    def __init__(self, url: URL, connections: int = DEFAULT_POOL_SIZE) -> None:
        self.url = url
        self.counts = StoreCounts()
        self.listeners: list[changes.Listener] = []
        self.last_standby_wait: tuple[float, str] | None = None
        self.last_conflict: tuple[float, str] | None = None
        self._is_sqlite = url.get_backend_name() == "sqlite"
        # This process's SQLite writers wait on this lock in arrival order. SQLite's file lock, which coordinates
        # separate processes, does not serve waiters in order.
        self._write_lock: asyncio.Lock | None = asyncio.Lock() if self._is_sqlite else None
        self._engine, self._discard_connections = _build_engine(url, connections)
        self._stalled_sessions = StalledSessions(self.read)
        self._files = FileReplacementDetector(url.database or "") if self._is_sqlite else None
        self._log = WriteAheadLog(self.file, self._write_lock) if self.file and self._write_lock else None
        if self._files:
            event.listen(self._engine, "connect", self._files.opened)

    @property
    def file(self) -> Path | None:
        """The path of the SQLite file, or None for PostgreSQL."""
        return Path(self.url.database or "").absolute() if self._is_sqlite else None

    @property
    def name(self) -> str:
        """The database URL for messages, without its password."""
        return display_url(self.url)

    @property
    def kind(self) -> str:
        """The name of the database product: "SQLite" or "PostgreSQL"."""
        return "SQLite" if self._is_sqlite else "PostgreSQL"

    async def transact(
        self, fn: Work[T], *, attempts: int = 8, long: bool = False, durable: bool = True
    ) -> T:
        """Run ``fn(tx)`` in one transaction and commit it. An exception rolls everything back.

        Args:
            fn: must have no effects outside the database, because it is run again after a conflict (a deadlock, a
                serialization failure, a concurrent deletion, a locked file or `TryAgain`).
            attempts: the maximum number of attempts.
            long: the transaction reads many rows. On PostgreSQL it gets a much longer timeout; on SQLite it runs in a
                thread, so that it does not block the event loop.
            durable: return only when this commit and all earlier ones are on disk. Pass False if what it writes can be
                recomputed: a power failure may then undo it.

        Raises:
            StoreDown: the database is unavailable, or every attempt had a conflict. The transaction may have been
                committed.
            StoreLocked: another transaction holds a required lock. Nothing was committed.
        """
        if self._log:
            self._log.check()
        changed_topics: set[changes.Topic] = set()
        try:
            result = await self._run_with_retries(fn, attempts, _Mode(True, long, durable, changed_topics))
            if self._log:
                await _finish_commit(self._log, durable=durable)
        finally:
            if changed_topics:  # even after an error, because the commit may have succeeded
                for listener in self.listeners:
                    listener(changed_topics)
        return result

    async def read(self, fn: Work[T], *, attempts: int = 8, long: bool = False, durable: bool = False) -> T:
        """Run ``fn(tx)`` on one snapshot of the database; writing is an error.

        Args:
            attempts, long: as for `transact`.
            durable: return only when the durable commits that this read saw are on disk. This matters only on SQLite,
                which shows a commit to readers shortly before it reaches the disk.

        Raises:
            StoreDown: the database is unavailable, or every attempt had a conflict.
            StoreLocked: another transaction holds a required lock.
        """
        result = await self._run_with_retries(fn, attempts, _Mode(writes=False, long=long))
        if durable and self._log:
            await self._log.sync()
        return result

    async def erase_remnants(self, *, rebuild: bool) -> None:
        """Erase what SQLite's files still hold of deleted rows; see `WriteAheadLog.truncate`."""
        if self._log:
            await self._log.truncate(rebuild=rebuild)

    async def aclose(self) -> None:
        """Close every connection. The store can be used again; it then opens new ones."""
        await self._stalled_sessions.aclose()
        await greenlet_spawn(self._engine.dispose)
        if self._files:
            self._files.closed()
        if self._log:
            self._log.closed()

    async def _run_with_retries(self, fn: Work[T], attempts: int, mode: _Mode) -> T:
        retry, lock_timeouts, violations = Retry(_MIN_BACKOFF_S, _MAX_BACKOFF_S), 0, 0
        lock = self._write_lock if mode.writes else None
        timeout_s = postgres.LONG_RESPONSE_TIMEOUT_S if mode.long else None
        for attempts_left in reversed(range(attempts)):
            requested_at = time.monotonic()
            try:
                async with lock or nullcontext():
                    with nullcontext() if self._is_sqlite else postgres.response_timeout(timeout_s):
                        return await greenlet_spawn(self._attempt, fn, mode, requested_at)
            except StoreDown:
                self.counts.down += 1
                raise
            except TryAgain as conflict:
                self.counts.repeated += 1
                if isinstance(conflict.__cause__, DBAPIError):
                    self.last_conflict = time.monotonic(), describe_outage(conflict.__cause__, self.url)
                lock_timeouts += conflict.__cause__ is not None and is_locked(conflict.__cause__)
                if not attempts_left or lock_timeouts == _MAX_LOCK_TIMEOUTS:
                    self.counts.down += 1
                    raise self._final_error(conflict) from conflict
            except DBAPIError as error:
                violations += 1
                is_last = not attempts_left or violations == _MAX_FOREIGN_KEY_ATTEMPTS
                if is_last or not may_be_concurrent_deletion(error):
                    raise
                self.counts.repeated += 1
            await retry.pause()
        raise AssertionError("unreachable")

    def _attempt(self, fn: Work[T], mode: _Mode, requested_at: float) -> T:
        pool = self._engine.pool  # read first, because the store may be closed while this connects
        try:
            with (Connection if mode.long else PreparingConnection)(self._engine) as tx:
                try:
                    return self._commit(fn, tx, mode, requested_at)
                except Exception as error:
                    if is_locked(error) or is_locked(error.__cause__ or error):  # `fn` may have wrapped it
                        self._stalled_sessions.watch()
                    raise
                finally:
                    if self._engine.pool is not pool:
                        tx.invalidate()  # the store was closed, so the old pool would leak this connection
        except DBAPIError as error:
            if mode.writes and is_read_only(error):
                self._discard_connections()  # after a switchover, only a new connection reaches the primary
            store_error = translate_error(error, self.url)
            if store_error is None:
                raise
            raise store_error from error
        except PoolTimeout as error:
            raise TryAgain("every connection is in use") from error
        except OSError as error:
            raise StoreDown(describe_outage(error, self.url)) from error

    def _begin(self, tx: Connection, mode: _Mode) -> Transaction:
        """Begin a transaction. BEGIN doubles as the health check: if the connection has died, reconnect once."""
        try:
            return self._send_begin(tx, mode)
        except DBAPIError as error:
            if not error.connection_invalidated:
                raise
        tx.rollback()
        return self._send_begin(tx, mode)

    def _send_begin(self, tx: Connection, mode: _Mode) -> Transaction:
        # BEGIN is sent here rather than from SQLAlchemy's "begin" event, because registering a listener for that event
        # would add dispatch overhead to every statement.
        transaction = tx.begin()
        if self._is_sqlite:
            begin(tx, writes=mode.writes)
        else:
            postgres.begin(tx, writes=mode.writes, long=mode.long, durable=mode.durable)
        return transaction

    def _commit(self, fn: Work[T], tx: Connection, mode: _Mode, requested_at: float) -> T:
        with self._begin(tx, mode) as transaction:
            self.counts.begun += 1
            self.counts.waited_s += time.monotonic() - requested_at
            if mode.changed is not None:
                changes.collect(tx, mode.changed)
            result = run_in_thread(fn, tx) if mode.long and self._is_sqlite else fn(tx)
            if isinstance(result, CoroutineType):
                result.close()  # its statements have not run, so a commit would report work that was never done
                raise TypeError("A transaction function must be a plain function, not an `async def`.")
            if mode.writes:
                self._send_commit(transaction)
        if self._files and mode.writes and not self._files.are_unchanged(tx.info):
            raise StoreDown(
                f"The database at {self.name} is not the file that was opened: it was replaced, "
                "or it or its write-ahead log (-wal) was deleted. Updates are not being acknowledged. Stop all "
                "codemojex processes with SIGTERM, which flushes their data to the file they have open; check "
                "that the right file is in place, and start again."
            )
        return result

    def _send_commit(self, transaction: Transaction) -> None:
        try:
            transaction.commit()
        except DBAPIError as error:
            if not error.connection_invalidated:
                raise
            message = describe_outage(error, self.url)
            if is_standby_wait(error):
                self.last_standby_wait = time.monotonic(), message
            raise UncertainCommit(message) from error

    def _final_error(self, conflict: TryAgain) -> StoreDown:
        cause = conflict.__cause__
        if not isinstance(cause, DBAPIError):
            return StoreDown(f"The database at {self.name} is too busy: {conflict}.")
        return (StoreLocked if is_locked(cause) else StoreDown)(describe_outage(cause, self.url))


async def _finish_commit(log: WriteAheadLog, *, durable: bool) -> None:
    """Sync and checkpoint the write-ahead log after a commit.

    Any failure raises `UncertainCommit`, so that callers do not assume that the transaction was rolled back.
    """
    try:
        await log.committed(durable=durable)
    except Exception as error:
        reason = str(error) if isinstance(error, StoreDown) else f"Cannot finish a commit: {error}."
        raise UncertainCommit(reason) from error


def translate_error(error: DBAPIError, url: URL) -> StoreError | TryAgain | None:
    """Translate a driver error into the store's exception, or return None if the statement is at fault."""
    fault = classify_error(error)
    if fault in (Fault.CONFLICT, Fault.LOCKED):
        return TryAgain(driver_message(error))
    if fault is Fault.OUTAGE:
        return StoreDown(describe_outage(error, url))
    if fault is Fault.OPTION:
        return MalformedDatabaseUrl(f"DATABASE_URL has an invalid option: {driver_message(error)}.")
    return None


def _build_engine(url: URL, connections: int) -> tuple[Engine, Callable[[], None]]:
    """Return the engine, and its `Connector.discard_connections`."""
    # Hide parameters, because error messages are logged and a settlement's parameters contain the secret.
    options: dict[str, Any] = {"pool_size": connections, "max_overflow": 0, "hide_parameters": True}
    options["pool_use_lifo"] = True  # the last connection used has the statements, plans and pages cached
    if url.get_backend_name() == "sqlite":
        engine = create_engine(
            url.set(drivername="sqlite+codemojex"),
            poolclass=AsyncAdaptedQueuePool,
            connect_args={"check_same_thread": False},  # see `run_in_thread`
            **options,
        )
        event.listen(engine, "connect", prepare)
        return engine, lambda: None
    # These imports are slow, and a SQLite deployment needs neither.
    from sqlalchemy.ext.asyncio import create_async_engine

    from codemojex.store.postgres_hosts import Connector

    connector = Connector(url)
    engine = create_async_engine(url, async_creator=connector.connect, **options).sync_engine
    event.listen(engine, "connect", postgres.prepare)
    return postgres.require_unicode(engine), connector.discard_connections
