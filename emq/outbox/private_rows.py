"""Keeps a test's outbox rows apart from the real ones, for tests that use the development database.

The table's columns cannot change, so a test marks its rows with a due time that no real relay ever reaches. The test's
relay takes only the rows with exactly that time.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from .rows import BATCH_ROWS, Row

if TYPE_CHECKING:
    from .store import Store, Table

used_stores: dict[object, Callable[[], Store | None]] = {}
"""For each table in which tests may have left rows, a function that returns its outbox if that still exists."""


class PrivateTable:
    """Shows a test's relay only that test's rows. It delegates the rest of `emq.outbox.store.Table`.

    Args:
        due_ms: returns the due time of the running test's unsent rows.
    """

    def __init__(self, table: Table, due_ms: Callable[[], int]) -> None:
        self._table = table
        self._due_ms = due_ms

    def __getattr__(self, name: str) -> Any:
        return getattr(self._table, name)

    def take(self, now_ms: int, limit: int) -> list[Row]:
        return self._table.take(due_ms := self._due_ms(), limit, since_ms=due_ms)

    def update(self, ids: Sequence[int], *, if_kept: bool = False, **values: object) -> int:
        """A test's relay updates only the rows that it postpones. They stay private, and are not taken again."""
        return self._table.update(ids, if_kept=if_kept, **values | {"due_ms": self._due_ms() + 1})

    # These two find the rows to check for lost jobs. To a test's relay, every real job would look lost.

    def page(self, after_id: int, limit: int) -> list[Row]:
        return []

    def ends_of_queues(self, sent_before_ms: int) -> list[int]:
        return []


def delete_rows(table: Table, first_due_ms: int, last_due_ms: int) -> None:
    """Delete the rows with a due time in this range."""
    while rows := table.take(last_due_ms, BATCH_ROWS, since_ms=first_due_ms):
        table.end_reading()
        table.delete([row.id for row in rows])
        table.commit()
