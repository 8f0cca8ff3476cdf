"""SQLite connections: their settings, explicit transactions, and waiting for the file lock.

A typical transaction takes less time than a handoff to another thread, so it runs on the event loop. When the file is
locked, the caller yields to the loop and retries every millisecond. SQLite's own busy handler is not used, because its
backoff starves some callers. Commits do not wait for the disk: the `wal` module syncs afterwards, in a thread.

Writers begin with BEGIN IMMEDIATE. Otherwise two of them would conflict at their first write, when waiting no longer
helps.
"""

from __future__ import annotations

import asyncio
import contextlib
import errno
import os
import sqlite3
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

from sqlalchemy import Connection
from sqlalchemy.dialects import registry
from sqlalchemy.dialects.sqlite.pysqlite import SQLiteDialect_pysqlite
from sqlalchemy.exc import DBAPIError
from sqlalchemy.util.concurrency import await_, in_greenlet

from codemojex import durability
from codemojex.store import disk_space

T = TypeVar("T")

BUSY_TIMEOUT_MS = 1_000  # after this wait, `Store` counts a conflict and retries the transaction
WAL_SIZE_LIMIT_BYTES = 8 * 1024 * 1024  # the write-ahead log is checkpointed when it grows beyond this size

_BUSY_CODES = frozenset({sqlite3.SQLITE_BUSY, sqlite3.SQLITE_BUSY_RECOVERY})
_POLL_INTERVAL_S = 0.001
# A generous estimate of what VACUUM writes for each instruction of SQLite's virtual machine.
_BYTES_PER_INSTRUCTION = 256


class Dialect(SQLiteDialect_pysqlite):
    """The standard dialect, marked as async so that waiting for the pool yields to the event loop."""

    supports_statement_cache = True
    is_async = True


registry.register("sqlite.codemojex", __name__, "Dialect")


def retry_while_busy(statement: Callable[[], T], wait_ms: int) -> T:
    """Run a statement, retrying for up to ``wait_ms`` while the file is locked."""
    deadline = time.monotonic() + wait_ms / 1_000
    while True:
        try:
            return statement()
        except sqlite3.OperationalError as error:
            # Retrying would never clear SQLITE_BUSY_SNAPSHOT.
            if error.sqlite_errorcode not in _BUSY_CODES or time.monotonic() >= deadline:
                raise
        if in_greenlet():
            await_(asyncio.sleep(_POLL_INTERVAL_S))
        else:
            time.sleep(_POLL_INTERVAL_S)


def run_in_thread(fn: Callable[[Connection], T], tx: Connection) -> T:
    """Run a long ``fn(tx)`` in a thread, so that the event loop keeps running. Cancellation interrupts it."""
    driver: Any = tx.connection.driver_connection

    async def wait() -> T:
        task = asyncio.ensure_future(asyncio.to_thread(fn, tx))
        try:
            return await asyncio.shield(task)
        except asyncio.CancelledError:
            while not task.done():  # repeat, because an interrupt between statements has no effect
                driver.interrupt()
                with contextlib.suppress(asyncio.CancelledError):
                    await asyncio.wait({task}, timeout=_POLL_INTERVAL_S)
            task.exception()
            raise

    driver.execute("PRAGMA temp_store = FILE")  # a sort may not fit in memory
    try:
        return await_(wait())
    finally:
        driver.execute("PRAGMA temp_store = MEMORY")


# This makes SQLite's own syncs flush the drive's cache on macOS, and has no effect elsewhere. Every connection that
# can write needs it, and even a reader runs a checkpoint if it is the last to close.
_FULL_SYNC_PRAGMA = "PRAGMA fullfsync = ON"

_PRAGMAS = (
    _FULL_SYNC_PRAGMA,
    "PRAGMA journal_mode = WAL",
    "PRAGMA synchronous = NORMAL",
    "PRAGMA foreign_keys = ON",
    "PRAGMA wal_autocheckpoint = 0",  # the `wal` module runs the checkpoints instead
    f"PRAGMA journal_size_limit = {WAL_SIZE_LIMIT_BYTES}",
    "PRAGMA temp_store = MEMORY",  # otherwise pages changed after a savepoint are copied to a file
    "PRAGMA secure_delete = ON",  # only some builds of SQLite overwrite a forgotten player's rows by default
)


def connect(database: str | Path, **options: Any) -> sqlite3.Connection:
    """Open a connection outside the store, as `sqlite3.connect` does, whose writes survive a power failure."""
    connection: sqlite3.Connection = sqlite3.connect(database, **options)
    connection.execute(_FULL_SYNC_PRAGMA)
    return connection


def prepare(connection: Any, _record: object, *, busy_ms: int = 0) -> None:
    """Set up a new connection; a listener for SQLAlchemy's "connect".

    Args:
        busy_ms: SQLite's own busy timeout. Use 0 if `begin` does the waiting.
    """
    connection.isolation_level = None
    cursor = connection.cursor()
    try:
        for pragma in (f"PRAGMA busy_timeout = {busy_ms}", *_PRAGMAS):
            # SQLite ignores the busy timeout when switching to WAL mode while another connection is about to write.
            retry_while_busy(partial(cursor.execute, pragma), busy_ms or BUSY_TIMEOUT_MS)
    except BaseException:
        # The pool does not close a connection that could not be set up.
        connection.close()
        raise
    cursor.close()


def copy(source: str, target: str, *, reserve_bytes: int = disk_space.RESERVE_BYTES) -> None:
    """Copy one snapshot of the database at ``source``, which may be in use, to a missing or empty file at ``target``.

    The copy is rebuilt from the rows, because unused parts of pages can hold deleted data even with `secure_delete`.
    A damaged database is copied page by page instead, because rebuilding could drop rows and hide the damage.

    Raises:
        OSError: the target cannot be written, or it would leave less than ``reserve_bytes`` free.
    """
    file = Path(target).absolute()
    with contextlib.closing(connect(source)) as connection:
        ((page_count, page_size),) = connection.execute("SELECT * FROM pragma_page_count, pragma_page_size")

        def require_space(*_progress: int) -> None:
            written_bytes = file.stat().st_size if file.exists() else 0
            disk_space.require_space(
                file.parent, max(page_count * page_size - written_bytes, 0), reserve_bytes
            )

        require_space()
        is_intact = _is_intact(connection)
        with writing_to(target):
            if is_intact:
                _rebuild(connection, file, require_space)
                return
            # Hold one snapshot throughout. Otherwise the copy would start again after every write of the game.
            connection.executescript("BEGIN; PRAGMA schema_version")
            with contextlib.closing(connect(file)) as target_connection:
                connection.backup(
                    target_connection, pages=disk_space.STEP_BYTES // page_size, progress=require_space
                )
                target_connection.execute("PRAGMA journal_mode = DELETE")


def _is_intact(connection: sqlite3.Connection) -> bool:
    try:
        return connection.execute("PRAGMA quick_check(1)").fetchall() == [("ok",)]
    except (sqlite3.DatabaseError, UnicodeDecodeError):  # SQLite's message may quote corrupt bytes
        return False


def _rebuild(connection: sqlite3.Connection, file: Path, check: Callable[[], None]) -> None:
    """Write a database's rows to ``file`` and sync it. Call ``check`` at intervals, and stop if it raises."""
    errors: list[BaseException] = []

    def should_stop() -> bool:
        try:
            check()
        except BaseException as error:  # the driver would discard it
            errors.append(error)
        return bool(errors)

    connection.set_progress_handler(should_stop, disk_space.STEP_BYTES // _BYTES_PER_INSTRUCTION)
    try:
        connection.execute("VACUUM INTO CAST(? AS TEXT)", [os.fsencode(file)])  # a path need not be UTF-8
    except sqlite3.OperationalError as error:
        if error.sqlite_errorcode != sqlite3.SQLITE_INTERRUPT:
            raise
        # Python raises a pending Ctrl-C on entering `should_stop`, before that function can catch it.
        raise errors[0] if errors else KeyboardInterrupt from None
    with file.open("rb") as stream:  # older versions of SQLite do not sync the file
        durability.sync(stream.fileno())


@contextlib.contextmanager
def writing_to(file: str) -> Iterator[None]:
    """Turn SQLite's write errors into an `OSError` that names ``file``, the only file that the block writes.

    Otherwise they would be blamed on the game's database.
    """
    try:
        yield
    except Exception as error:
        cause: BaseException | None = error
        while cause is not None and not isinstance(cause, sqlite3.Error):
            cause = cause.__context__
        name = getattr(cause, "sqlite_errorname", "")
        for prefix, number in _ERRNO_BY_WRITE_ERROR.items():
            if name.startswith(prefix) and not name.endswith("_READ"):
                raise OSError(number, os.strerror(number), file) from None
        raise


_ERRNO_BY_WRITE_ERROR = {
    "SQLITE_FULL": errno.ENOSPC,
    "SQLITE_IOERR": errno.EIO,
    "SQLITE_READONLY": errno.EROFS,
    "SQLITE_CANTOPEN": errno.EACCES,
}


class FileReplacementDetector:
    """Detects that a database's files were deleted or replaced while connections have them open.

    SQLite keeps accepting commits to such a file, and they are lost.

    Args:
        path: the database file.
    """

    def __init__(self, path: str) -> None:
        self._path = path
        self._wal_path = f"{os.path.realpath(path)}-wal"
        self._file_inode = 0
        self._has_changed = False

    def opened(self, _connection: Any, record: Any) -> None:
        """Record the inodes that a new connection has open; a listener for SQLAlchemy's "connect"."""
        self._file_inode = self._file_inode or _inode(self._path)
        record.info[_FILE_INODE_KEY], record.info[_WAL_INODE_KEY] = self._file_inode, _inode(self._wal_path)

    def are_unchanged(self, info: dict[Any, Any]) -> bool:
        """Return whether the files are unchanged. After one mismatch, return False until `closed` is called.

        Call this after a commit and before acknowledging the update to Telegram.

        Args:
            info: the connection's info dictionary, which holds the inodes that it opened. The connection may still be
                open after `closed` was called. SQLite never deletes the write-ahead log while a connection is open.
        """
        wal_inode = _inode(self._wal_path)
        # The log does not exist before the first write.
        info[_WAL_INODE_KEY] = info.get(_WAL_INODE_KEY) or wal_inode
        self._has_changed = self._has_changed or (info[_FILE_INODE_KEY], info[_WAL_INODE_KEY]) != (
            _inode(self._path),
            wal_inode,
        )
        return not self._has_changed

    def closed(self) -> None:
        """Reset the state after all connections have been closed."""
        self._file_inode, self._has_changed = 0, False


_FILE_INODE_KEY, _WAL_INODE_KEY = "codemojex_file", "codemojex_log"


def _inode(path: str) -> int:
    """Return the inode number of ``path``, or 0 if the file does not exist."""
    try:
        return os.stat(path).st_ino
    except OSError:
        return 0


def begin(connection: Connection, *, writes: bool = True) -> None:
    """Begin a transaction, right after SQLAlchemy's ``begin()``. A writer takes the write lock immediately."""
    driver: Any = connection.connection.driver_connection
    try:
        retry_while_busy(partial(driver.execute, "BEGIN IMMEDIATE" if writes else "BEGIN"), BUSY_TIMEOUT_MS)
        if not writes:  # take the read lock now, because later statements are not retried
            retry_while_busy(partial(driver.execute, "PRAGMA schema_version"), BUSY_TIMEOUT_MS)
    except sqlite3.Error as error:
        driver.rollback()
        raise DBAPIError.instance("BEGIN", None, error, sqlite3.Error) from error
