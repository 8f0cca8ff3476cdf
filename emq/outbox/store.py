"""What emq needs of a database library to keep an outbox."""

from __future__ import annotations

import asyncio
import contextlib
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from typing import Any, NamedTuple, Protocol, TypeAlias, TypeVar

from ..errors import OutboxError
from ..results import described
from ..support.interrupts import reraise_if_interrupt
from ..sync import Producer
from .rows import Row

T = TypeVar("T")

RunBlocking: TypeAlias = Callable[[Callable[[], Any]], Awaitable[Any]]

RELEASE_LOCKS_SQL = "SET LOCAL idle_in_transaction_session_timeout = '30s'"
"""Makes PostgreSQL release the rows of a worker that has frozen or lost its network while it was sending them."""

USE_INDEXES_SQL = (
    "SELECT set_config('enable_seqscan', 'off', true), set_config('enable_sort', 'off', true),"
    " set_config('plan_cache_mode', 'force_custom_plan', true)"
)
"""An outbox is usually empty, so PostgreSQL's statistics and cached plans would scan a whole backlog for each batch."""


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
        """Return the rows that are due, unsent ones first. PostgreSQL keeps them from other workers until `commit`."""

    def end_reading(self) -> None:
        """Prepare to wait for the queue server.

        SQLite must hold no lock meanwhile, because that would stop the application's writes. Two workers may therefore
        send the same row, which is harmless.
        """

    def get(self, id: int) -> Row | None:
        """Return a whole row."""

    def find(self, job_id: str) -> Row | None:
        """Return the first row of a job."""

    def update(self, ids: Sequence[int], **values: object) -> None:
        """Set columns of some rows."""

    def delete(self, ids: Sequence[int]) -> None:
        """Delete some rows."""

    def backlog(self) -> Backlog:
        """Count the unsent rows."""

    def commit(self) -> None:
        """Commit the changes."""

    def close(self) -> None:
        """Discard any uncommitted changes."""


class Run(Protocol):
    """Runs an operation on a table, without blocking the event loop."""

    def __call__(self, operation: Callable[[Table], T], /) -> Awaitable[T]: ...


class Store(ABC):
    """An application's outbox table."""

    _has_backlog = False  # whether the last batch was full, so that the next needs `USE_INDEXES_SQL`

    @abstractmethod
    def _table(self) -> Table:
        """Return the table for blocking calls. One thread at a time may use it."""

    def _query(self, operation: Callable[[Table], T]) -> T:
        """Run one operation in this thread."""
        with contextlib.closing(self._table()) as table:
            return operation(table)

    async def _aquery(self, operation: Callable[[Table], T]) -> T:
        """Run one operation without blocking the event loop."""
        return await asyncio.to_thread(self._query, operation)

    def _session(self, run_blocking: RunBlocking) -> contextlib.AbstractAsyncContextManager[Run]:
        """Run several operations on one connection. ``run_blocking`` must use the same thread for all of them."""
        return self._blocking_session(run_blocking)

    @contextlib.asynccontextmanager
    async def _blocking_session(self, run_blocking: RunBlocking) -> AsyncIterator[Run]:
        table = self._table()
        try:
            yield lambda operation: run_blocking(lambda: operation(table))
        finally:
            await run_blocking(table.close)

    def _disconnect(self) -> None:  # noqa: B027
        """Close the connection that this thread has kept for its sessions, if any."""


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
