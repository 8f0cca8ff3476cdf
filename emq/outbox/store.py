"""What emq needs of a database library to keep an outbox."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import logging
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Iterator, Sequence
from typing import Any, Literal, NamedTuple, Protocol, TypeAlias, TypeVar

from ..errors import OutboxError
from ..results import described
from ..support.interrupts import reraise_if_interrupt
from ..sync import Producer
from .rows import Row

T = TypeVar("T")

Key: TypeAlias = Literal["id", "job_id"]
RunBlocking: TypeAlias = Callable[[Callable[[], Any]], Awaitable[Any]]

RELAY_SETTINGS_SQL = (
    # Release the rows of a worker that has frozen or lost its network while it was sending them.
    "SELECT set_config('idle_in_transaction_session_timeout', '30s', true),"
    # Abandoned connections must not pile up behind a migration's lock.
    " set_config('statement_timeout', '10s', true),"
    # An outbox is often empty, so its statistics and cached plans would scan a whole backlog for each batch.
    " set_config('enable_seqscan', 'off', true), set_config('enable_sort', 'off', true),"
    " set_config('plan_cache_mode', 'force_custom_plan', true),"
    " set_config('jit', 'off', true)"  # a disabled plan's cost would trigger it
)
"""Begins each of a relay's transactions on PostgreSQL, because PgBouncer may pass the connection on between them."""

log: logging.Logger = logging.getLogger("emq.outbox")


@functools.cache
def warn_if_unsupported(vendor: str) -> None:
    """Warn, once in a process, of a database in which the outbox has not been tested."""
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


@contextlib.contextmanager
def database_errors() -> Iterator[None]:
    """Turn any failure into an ``OutboxError``."""
    try:
        yield
    except OutboxError:
        raise
    except Exception as error:
        reraise_if_interrupt(error)
        cause = getattr(error, "orig", error)  # SQLAlchemy's own message quotes the statement's parameters
        raise OutboxError(f"the outbox's database failed: {described(cause)}") from error


class Backlog(NamedTuple):
    """The unsent rows: their number, when the oldest was written, and how many the queue has refused."""

    rows: int
    oldest_ms: int | None
    refused: int


class Table(Protocol):
    """The outbox table, on a connection that is opened at first use. A missing table raises ``OutboxError``."""

    def take(self, now_ms: int, limit: int) -> list[Row]:
        """Return and `lock` the rows that are due, unsent ones first. Large ones come without their jobs."""

    def lock(self, ids: Sequence[int]) -> list[int]:
        """Keep rows from other workers until `commit`, on PostgreSQL. Return those that no other worker holds."""

    def end_reading(self) -> None:
        """Prepare to wait for the queue server.

        SQLite must hold no lock meanwhile, because that would stop the application's writes. Two workers may therefore
        send the same row, which is harmless.
        """

    def first(self, column: Key, value: object) -> Row | None:
        """Return the first row that has a value, with its job."""

    def heads(self, column: Key, values: Sequence[Any]) -> list[Row]:
        """Return the rows that have any of these values, without their jobs."""

    def page(self, after_id: int, limit: int) -> list[Row]:
        """Return the next rows by id, without their jobs."""

    def ends_of_queues(self, sent_before_ms: int) -> list[int]:
        """Return the ids of each queue's first and last kept row. This reads the whole table."""

    def update(self, ids: Sequence[int], *, if_kept: bool = False, **values: object) -> int:
        """Set columns of some rows, and return how many changed. ``if_kept`` selects by `Row.is_kept`."""

    def delete(self, ids: Sequence[int]) -> None:
        """Delete some rows."""

    def backlog(self, due_by_ms: int) -> Backlog:
        """Count the unsent rows that are due by this time."""

    def commit(self) -> None:
        """Commit the changes."""

    def close(self) -> None:
        """Discard any uncommitted changes. The table can be used again."""

    def disconnect(self) -> None:
        """Like `close`, but also close a connection of the table's own, which may be broken."""


class Store(ABC):
    """An application's outbox table."""

    @abstractmethod
    def _table(self, *, own_connection: bool = False) -> Table:
        """Return the table, for use by one thread.

        Args:
            own_connection: bypass the application's pool and isolation level. The thread must do nothing else.
        """

    def _bridge(self) -> RunBlocking | None:
        """If the driver is async, return the function through which a table's methods must be called."""
        return None

    def _query(self, operation: Callable[[Table], T]) -> T:
        """Run one operation in this thread."""
        if self._bridge():
            raise OutboxError(
                "the outbox has an AsyncEngine, so use task.async_handle(id) and await its methods"
            )
        return self._run(operation)

    async def _aquery(self, operation: Callable[[Table], T]) -> T:
        """Run one operation without blocking the event loop."""
        result: T = await (self._bridge() or asyncio.to_thread)(lambda: self._run(operation))
        return result

    def _run(self, operation: Callable[[Table], T]) -> T:
        with contextlib.closing(self._table()) as table:
            return operation(table)


class AppOutbox(Store):
    """The outbox of an `emq.App`, whose callers pass their transaction."""

    @abstractmethod
    def _insert(self, transaction: Any, rows: Sequence[dict[str, Any]], producer: Producer) -> None:
        """Add rows in the caller's transaction, and arrange for ``producer`` to wake a relay after its commit."""

    @abstractmethod
    async def _ainsert(self, transaction: Any, rows: Sequence[dict[str, Any]], producer: Producer) -> None:
        """Like `_insert`, for an async transaction."""

    @abstractmethod
    def _require_any_loop(self) -> None:
        """Raise ``OutboxError`` unless a test's worker can use the database on an event loop of its own."""
