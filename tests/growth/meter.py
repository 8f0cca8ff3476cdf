"""Count what each SQL statement reads, and attribute it to the current step of a scenario."""

from __future__ import annotations

import sys
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from sqlalchemy import Connection, Engine, event

import codemojex

component: ContextVar[str | None] = ContextVar("component", default=None)
"""The component that the current task belongs to. Statements outside any component are the test's own."""

_PACKAGE = Path(codemojex.__file__).parent
_SOURCE_PREFIX, _STORE_PREFIX = f"{_PACKAGE}/", f"{_PACKAGE / 'store'}/"
_SELECT_RELATIONS = """
SELECT array_agg(oid)::text, array_agg((relkind = 'r')::int)::text
FROM pg_class WHERE relnamespace = 'public'::regnamespace
"""
# The entries that an index returns are left out. They include dead ones while any transaction on the server is old.
_SELECT_COUNTERS = """
SELECT sum(pg_stat_get_xact_tuples_fetched(id) + is_table * pg_stat_get_xact_tuples_returned(id))::bigint,
    sum(pg_stat_get_xact_blocks_fetched(id))::bigint
FROM unnest('{}'::oid[], '{}'::int[]) AS relation (id, is_table)
"""


@dataclass(slots=True)
class Reads:
    """The work of one statement within one transaction.

    Attributes:
        work: SQLite's virtual machine steps, or the live rows that PostgreSQL read.
        pages: the pages that PostgreSQL read. Only these reveal an index scan that discards entries by itself.
    """

    work: int = 0
    pages: int = 0


@dataclass(slots=True)
class Step:
    """One message, request or cycle, with everything that it causes.

    Attributes:
        is_cycle: add up all transactions, because a cycle may read a table one page at a time.
        transactions: for each statement, its reads in each transaction.
    """

    name: str
    is_cycle: bool = False
    transactions: defaultdict[str, defaultdict[object, Reads]] = field(
        default_factory=lambda: defaultdict(lambda: defaultdict(Reads))
    )

    def reads(self) -> dict[str, Reads]:
        """Return each statement's reads in its most expensive transaction.

        A sum would depend on how often the timers fired during the step.
        """
        return {
            sql: Reads(max(r.work for r in each.values()), max(r.pages for r in each.values()))
            for sql, each in self.transactions.items()
        }


class Meter:
    """Measures the statements of every engine in this process.

    Attributes:
        callers: the source line that first ran each statement.
        components: the components that ran a statement.
    """

    def __init__(self) -> None:
        self.steps = [Step("start-up")]
        self.callers: dict[str, str] = {}
        self.components: set[str] = set()
        self._counters_sql = ""

    def begin_step(self, name: str, *, is_cycle: bool = False) -> None:
        """Attribute the following statements to a new step."""
        self.steps.append(Step(name, is_cycle))

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Measure in the block."""
        listeners = {
            "begin": self._on_begin,
            "before_cursor_execute": self._before_statement,
            "after_cursor_execute": self._after_statement,
        }
        for name, listener in listeners.items():
            event.listen(Engine, name, listener)
        try:
            yield
        finally:
            for name, listener in listeners.items():
                event.remove(Engine, name, listener)

    def _on_begin(self, tx: Connection) -> None:
        tx.info["transaction"] = object()
        if tx.dialect.name == "sqlite":
            tx.connection.driver_connection.set_progress_handler(None, 0)

    def _before_statement(self, tx: Connection, _cursor: Any, sql: str, *_: Any) -> None:
        if (name := component.get()) is None:
            return
        self.components.add(name)
        if sql not in self.callers:
            self.callers[sql] = _caller()
        step = self.steps[-1]
        is_cycle = step.is_cycle and name == step.name
        reads = tx.info["reads"] = step.transactions[sql][step.name if is_cycle else tx.info["transaction"]]
        if tx.dialect.name == "sqlite":

            def count_step() -> None:
                reads.work += 1

            # The handler stays until the next statement, because SQLite does its work while rows are fetched.
            tx.connection.driver_connection.set_progress_handler(count_step, 1)

    def _after_statement(self, tx: Connection, _cursor: Any, sql: str, *_: Any) -> None:
        if component.get() is None or tx.dialect.name == "sqlite":
            return
        self._counters_sql = self._counters_sql or _SELECT_COUNTERS.format(*_fetch(tx, _SELECT_RELATIONS))
        rows, pages = map(int, _fetch(tx, self._counters_sql))
        # The counters include earlier transactions until the server flushes them, which it does only in between.
        if not sql.startswith("BEGIN"):
            rows_before, pages_before = tx.info["counters"]
            tx.info["reads"].work += rows - rows_before
            tx.info["reads"].pages += pages - pages_before
        tx.info["counters"] = rows, pages


def _fetch(tx: Connection, sql: str) -> list[str]:
    """Return one row as text. This uses libpq directly, which triggers no listener and takes little CPU time."""
    result = tx.connection.driver_connection.pgconn.exec_(sql.encode())
    return [result.get_value(0, column).decode() for column in range(result.nfields)]


def _caller() -> str:
    """Return the innermost line of the game's code on the stack."""
    frame: Any = sys._getframe()
    while frame is not None:
        path = frame.f_code.co_filename
        if path.startswith(_SOURCE_PREFIX) and not path.startswith(_STORE_PREFIX):
            return f"{path.removeprefix(_SOURCE_PREFIX)}:{frame.f_lineno} in {frame.f_code.co_name}"
        frame = frame.f_back
    return "store"
