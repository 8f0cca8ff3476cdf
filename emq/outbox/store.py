"""The interfaces that an adapter for a database library, such as SQLAlchemy, implements to provide an outbox."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import logging
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from typing import Any, Literal, NamedTuple, Protocol, TypeAlias, TypeVar, cast

from .. import redirection
from ..errors import OutboxError
from ..results import described
from ..support.interrupts import reraise_if_interrupt
from ..sync import Producer
from .private_rows import PrivateTable
from .rows import Row

T = TypeVar("T")

Key: TypeAlias = Literal["id", "job_id"]
RunBlocking: TypeAlias = Callable[[Callable[[], Any]], Awaitable[Any]]

RELAY_SETTINGS_SQL = (
    # If a worker freezes or loses its network while it is sending rows, this timeout releases their locks.
    "SELECT set_config('idle_in_transaction_session_timeout', '30s', true),"
    # The relay abandons a connection that does not answer, and opens another. While a migration holds a lock on the
    # table, the abandoned statements would pile up behind it. This timeout ends them.
    " set_config('statement_timeout', '10s', true),"
    # An outbox is often empty, so its statistics and cached plans favour a sequential scan. Once there is a backlog,
    # each batch would scan all of it. These settings make the planner use the indexes.
    " set_config('enable_seqscan', 'off', true), set_config('enable_sort', 'off', true),"
    " set_config('plan_cache_mode', 'force_custom_plan', true),"
    # If a query still needs a sequential scan or a sort, PostgreSQL gives it a huge estimated cost, because both are
    # disabled above. That cost would trigger a needless JIT compilation, so JIT is turned off too.
    " set_config('jit', 'off', true)"
)
"""The statement that begins each of a relay's transactions on PostgreSQL. The settings are made for each transaction,
because PgBouncer may give the connection to another client in between.
"""

log: logging.Logger = logging.getLogger("emq.outbox")


@functools.cache
def warn_if_unsupported(vendor: str) -> None:
    """Log a warning, once per process, if the outbox has not been tested with this kind of database."""
    if vendor not in ("postgresql", "sqlite"):
        log.warning(
            "the outbox supports PostgreSQL and SQLite, but not %s, where its locks can make your requests wait for "
            "each other. Use one of those, or enqueue after the commit without an outbox",
            vendor,
            extra={"event_key": "emq.outbox.unsupported"},
        )


def is_missing_table(error: BaseException | None) -> bool:
    """Return whether a driver's error says that a table does not exist."""
    code = getattr(error, "sqlstate", None) or getattr(error, "pgcode", None)
    return code == "42P01" or str(error).startswith("no such table")


def exact_matches(rows: Iterable[Row], column: Key, values: Iterable[object]) -> list[Row]:
    """Return the rows whose ``column`` has one of ``values``.

    A query alone is not enough. MariaDB compares text without regard to case, and the ids of two jobs that were
    enqueued together often differ only in case.
    """
    wanted = set(values)
    return [row for row in rows if getattr(row, column) in wanted]


@contextlib.contextmanager
def database_errors() -> Iterator[None]:
    """Turn any failure into an ``OutboxError``."""
    try:
        yield
    except OutboxError:
        raise
    except Exception as error:
        reraise_if_interrupt(error)
        # Report the driver's original error, because SQLAlchemy's own message quotes the statement's parameters,
        # which include the jobs' arguments.
        cause = getattr(error, "orig", error)
        raise OutboxError(f"the outbox's database failed: {described(cause)}") from error


class Backlog(NamedTuple):
    """The unsent rows: their number, when the oldest was written, and how many the queue has refused."""

    rows: int
    oldest_ms: int | None
    refused: int


class Table(Protocol):
    """The outbox table, on a connection that is opened at first use. A missing table raises ``OutboxError``."""

    def take(self, now_ms: int, limit: int, *, since_ms: int | None = None) -> list[Row]:
        """Return and `lock` the rows that are due, unsent ones first, except those that were due before ``since_ms``.

        A large row is returned without its payload and options.
        """

    def lock(self, ids: Sequence[int]) -> list[int]:
        """Lock rows until `commit`, and return the ids of those that no other worker had locked.

        Only PostgreSQL has row locks. On SQLite, all the ids are returned.
        """

    def end_reading(self) -> None:
        """End the read transaction on SQLite, before the caller waits for the queue server.

        If SQLite held a lock during that wait, the lock would block the application's writes. Because no lock is held,
        two workers may send the same row. That is harmless, because the queue treats the second send as a duplicate.
        """

    def first(self, column: Key, value: object) -> Row | None:
        """Return the first row whose ``column`` equals ``value``, including its payload and options."""

    def heads(self, column: Key, values: Sequence[Any]) -> list[Row]:
        """Return the rows whose ``column`` has one of ``values``, without their payloads and options."""

    def page(self, after_id: int, limit: int) -> list[Row]:
        """Return up to ``limit`` rows after ``after_id``, in id order, without their payloads and options."""

    def ends_of_queues(self, sent_before_ms: int) -> list[int]:
        """Return the ids of each queue's first and last kept row, among those sent before the given time.

        This reads the whole table.
        """

    def update(self, ids: Sequence[int], *, if_kept: bool = False, **values: object) -> int:
        """Set columns of some rows, and return how many changed. With ``if_kept``, change only kept rows."""

    def delete(self, ids: Sequence[int]) -> None:
        """Delete some rows."""

    def backlog(self, due_by_ms: int) -> Backlog:
        """Count the unsent rows that are due by ``due_by_ms``."""

    def commit(self) -> None:
        """Commit the changes."""

    def close(self) -> None:
        """Discard any uncommitted changes. The table can be used again."""

    def disconnect(self) -> None:
        """Do what `close` does. If the table has a connection of its own, also close that connection, broken or not."""


class Store(ABC):
    """An application's outbox table."""

    @abstractmethod
    def open_table(self, *, own_connection: bool = False) -> Table:
        """Return the table, for use by one thread.

        Args:
            own_connection: open a separate connection, which bypasses the application's pool and isolation level. The
                calling thread must then be used for nothing else.
        """

    def engines(self) -> list[Any]:
        """Return the SQLAlchemy engines that the table is in, so that jobs can wait for their pools."""
        return []

    def first_due_ms(self) -> int:
        """Return the due time of a new row. It is 0, except in a test; see `emq.outbox.private_rows`."""
        return test.test_due_ms if (test := redirection.current()) else 0

    def relay_table(self, *, own_connection: bool) -> Table:
        """Return the table as a relay sees it."""
        table = self.open_table(own_connection=own_connection)
        return cast(Table, PrivateTable(table, self.first_due_ms)) if self.first_due_ms() else table

    def bridge(self) -> RunBlocking | None:
        """If the driver is async, return the function through which a table's methods must be called."""
        return None

    def query(self, operation: Callable[[Table], T]) -> T:
        """Run one operation in this thread."""
        if self.bridge():
            raise OutboxError(
                "the outbox has an AsyncEngine, so use task.async_handle(id) and await its methods"
            )
        return self._run(operation)

    async def aquery(self, operation: Callable[[Table], T]) -> T:
        """Run one operation without blocking the event loop."""
        return await asyncio.to_thread(self._run, operation)

    def _run(self, operation: Callable[[Table], T]) -> T:
        with contextlib.closing(self.open_table()) as table:
            return operation(table)


class AppStore(Store):
    """The outbox table of an `emq.App`, whose callers pass their transaction."""

    @abstractmethod
    def insert(self, transaction: Any, rows: Sequence[dict[str, Any]], producer: Producer) -> None:
        """Add rows in the caller's transaction, and arrange for ``producer`` to wake a relay after its commit."""

    @abstractmethod
    async def ainsert(self, transaction: Any, rows: Sequence[dict[str, Any]], producer: Producer) -> None:
        """Like `insert`, for an async transaction."""

    @abstractmethod
    def require_any_loop(self) -> None:
        """Raise ``OutboxError`` unless a test's worker can use the database on an event loop of its own."""


class AppOutbox:
    """What a user passes to `emq.App` as its outbox. It keeps the methods of its store out of the user's sight."""

    def __init__(self, store: AppStore) -> None:
        self._store = store


def store_of(outbox: AppOutbox) -> AppStore:
    """Return the store of an app's outbox."""
    return outbox._store  # noqa: SLF001
