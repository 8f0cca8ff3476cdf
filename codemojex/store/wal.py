"""SQLite's write-ahead log (WAL): sync it after durable commits, and checkpoint it so that it stays small.

SQLite can do both inside COMMIT, but COMMIT runs on the event loop and would then wait for the disk. Here both run in
threads, and a sync holds no lock.

A checkpoint holds the write lock. SQLite's automatic checkpoints do not, which matters once two processes write:

- The log is reused only if a checkpoint has copied all of it. Commits made during the checkpoint prevent that.
- Before SQLite 3.51.3, a commit that races with a checkpoint can corrupt the database (the "WAL-reset bug").

The FULL and RESTART modes are no substitute: they continue without the write lock when they cannot get it.
"""

from __future__ import annotations

import asyncio
import os
import sqlite3
import time
import weakref
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from queue import SimpleQueue

import structlog

from codemojex import durability
from codemojex.store.errors import StoreDown
from codemojex.store.sqlite import BUSY_TIMEOUT_MS, WAL_SIZE_LIMIT_BYTES, connect, retry_while_busy

log = structlog.get_logger(__name__)

_CHECKPOINT_RETRY_BYTES = 1024 * 1024  # how much the log must grow before a checkpoint is attempted again
_READER_WAIT_S = 0.1
_READER_POLL_INTERVAL_S = 0.002
_THREAD_COUNT = 4
_TRUNCATE_ATTEMPTS = 3
_MAX_REBUILT_BYTES = 32 * 1024 * 1024  # rebuilding this much blocks writers for a fraction of a second

_fsync = partial(durability.sync, data_only=True)


def _thread_pool() -> ThreadPoolExecutor:
    """Return a thread pool for syncs and checkpoints.

    In the default pool, a sync could have to wait for picture drawing and coach searches.
    """
    return ThreadPoolExecutor(_THREAD_COUNT, "sqlite-wal")


class _LogFile:
    """The WAL file, kept open so that a commit can be synced even if the process runs out of file descriptors.

    Each thread has its own descriptor, because the kernel reports a lost write only once per descriptor. They are
    closed with the last reference to this object, so never during a sync. Closing a file releases the process's POSIX
    locks on it, but SQLite takes none on the log.
    """

    def __init__(self, path: str) -> None:
        self._idle_descriptors: SimpleQueue[int] = SimpleQueue()
        for _ in range(_THREAD_COUNT):
            descriptor = os.open(path, os.O_RDWR)
            weakref.finalize(self, os.close, descriptor)
            self._idle_descriptors.put(descriptor)
        self.stat = os.fstat(descriptor)

    def sync(self) -> None:
        descriptor = self._idle_descriptors.get()
        try:
            _fsync(descriptor)
        finally:
            self._idle_descriptors.put(descriptor)


class WriteAheadLog:
    """Syncs and checkpoints the write-ahead log of one database.

    Args:
        database: The database file.
        write_lock: the lock on which this process's writers queue.
    """

    def __init__(self, database: Path, write_lock: asyncio.Lock) -> None:
        self._database = Path(os.path.realpath(database))  # SQLite keeps the log beside a symlink's target
        self._path = f"{self._database}-wal"
        self._write_lock = write_lock
        self._threads = _thread_pool()
        self._file: _LogFile | None = None
        self._sync_error: OSError | None = None
        self._size_at_last_attempt = 0
        self._blocked_frame: int | None = None

    async def committed(self, *, durable: bool) -> None:
        """Finish a commit: wait for the disk if it is ``durable``, and run a checkpoint if one is due.

        Raises:
            StoreDown: The log could not be synced.
        """
        if durable:
            await self.sync()
        if self._checkpoint_is_due():
            async with self._write_lock:
                await asyncio.get_running_loop().run_in_executor(self._threads, self._checkpoint)

    async def sync(self) -> None:
        """Wait until every commit so far, by any process, is on disk.

        Raises:
            StoreDown: The log could not be synced.
        """
        if (file := self._open()) is not None:
            await asyncio.get_running_loop().run_in_executor(self._threads, self._sync, file)
        self.check()

    async def truncate(self, *, rebuild: bool) -> None:
        """Empty the log, which holds earlier versions of pages. This fails silently under a reader such as a backup.

        Args:
            rebuild: first rebuild the database, if it is small. Even with `secure_delete`, a row that SQLite has moved
                to another page can leave a copy in the unused part of the old one.

        Raises:
            StoreDown: the database is locked or cannot be written.
        """
        try:
            async with self._write_lock:
                await asyncio.get_running_loop().run_in_executor(self._threads, self._truncate, rebuild)
        except (sqlite3.Error, OSError) as error:
            raise StoreDown(f"Cannot empty {self._path}: {error}.") from error

    def check(self) -> None:
        """Raise `StoreDown` if an earlier sync has failed.

        The failure is remembered because the kernel reports lost writes only once: a later successful sync does not
        prove that the data is on disk.
        """
        if self._sync_error:
            raise StoreDown(
                f"Cannot write {self._path} to disk: {self._sync_error.strerror}. "
                "Updates are not being acknowledged. Fix the disk, then restart codemojex."
            )

    def closed(self) -> None:
        """Stop the threads, close the log and forget a failed sync. The store may be used again."""
        self._threads.shutdown(wait=False)
        self._threads = _thread_pool()
        self._file = self._sync_error = None

    def _open(self) -> _LogFile | None:
        """Return the current log, if there is one. SQLite deletes it when the last connection closes."""
        try:
            if self._file is None or not os.path.samestat(self._file.stat, os.stat(self._path)):
                self._file = _LogFile(self._path)
        except FileNotFoundError:
            # The last connection copied the log into the database and synced it when it closed.
            self._file = None
        except OSError as error:
            raise StoreDown(f"Cannot open {self._path}: {error.strerror}.") from error
        return self._file

    def _sync(self, file: _LogFile) -> None:
        try:
            file.sync()
        except OSError as error:
            self._sync_error = error

    def _checkpoint_is_due(self) -> bool:
        """Return whether the log is full: larger than `WAL_SIZE_LIMIT_BYTES`, to which SQLite truncates it on reuse."""
        size = 0
        with suppress(OSError):
            size = os.stat(self._path).st_size
        if size <= WAL_SIZE_LIMIT_BYTES:
            self._size_at_last_attempt = 0
            return False
        if 0 <= size - self._size_at_last_attempt < _CHECKPOINT_RETRY_BYTES:
            return False
        self._size_at_last_attempt = size
        return True

    def _checkpoint(self) -> None:
        # A connection cannot run a checkpoint inside a transaction, so one connection holds the write lock while
        # another runs the checkpoint.
        try:
            with self._connect() as lock_connection, self._connect() as checkpoint_connection:
                retry_while_busy(partial(lock_connection.execute, "BEGIN IMMEDIATE"), BUSY_TIMEOUT_MS)
                self._copy_frames(checkpoint_connection)
        except sqlite3.Error as error:
            log.warning(
                "SQLite checkpoint failed and will be retried",
                event_key="database.checkpoint_failed",
                error=str(error),
            )

    def _truncate(self, rebuild: bool) -> None:
        # A TRUNCATE checkpoint is as unsafe as a RESTART one. Instead, the first commit after a complete checkpoint
        # starts the log again, and cuts it to the size limit of its own connection.
        with self._connect() as connection:
            connection.isolation_level = None

            def execute(statement: str) -> sqlite3.Cursor:
                return retry_while_busy(partial(connection.execute, statement), BUSY_TIMEOUT_MS)

            for pragma in ("wal_autocheckpoint = 0", "journal_size_limit = 0", "temp_store = MEMORY"):
                execute(f"PRAGMA {pragma}")
            ((page_size, page_count, version),) = execute(
                "SELECT * FROM pragma_page_size, pragma_page_count, pragma_user_version"
            )
            if rebuild and page_size * page_count <= _MAX_REBUILT_BYTES:
                execute("VACUUM")
            for _ in range(_TRUNCATE_ATTEMPTS):  # another process may write or read between the two steps
                self._checkpoint()
                execute(f"PRAGMA user_version = {version}")  # this changes nothing, but writes one page
                if os.stat(self._path).st_size < 2 * page_size:
                    return

    def _connect(self) -> closing[sqlite3.Connection]:
        return closing(connect(f"{self._database.as_uri()}?mode=rw", timeout=0, uri=True))

    def _copy_frames(self, connection: sqlite3.Connection) -> None:
        """Copy the log into the database, waiting briefly for readers that still need older pages.

        A long-running reader, such as a backup, delays writers only once. The log then keeps growing until that reader
        has finished.
        """
        deadline = time.monotonic() + _READER_WAIT_S
        while True:
            _, frames, copied_frames = connection.execute("PRAGMA wal_checkpoint(PASSIVE)").fetchone()
            if copied_frames in (frames, self._blocked_frame) or time.monotonic() >= deadline:
                self._blocked_frame = None if copied_frames == frames else copied_frames
                return
            time.sleep(_READER_POLL_INTERVAL_S)
