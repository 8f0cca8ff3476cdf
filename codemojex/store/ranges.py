"""Split a table into ranges of an indexed column, so that each range can be read in its own short transaction."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable
from datetime import UTC, datetime
from functools import lru_cache, partial
from typing import Any, Protocol, TypeVar

from sqlalchemy import ColumnElement, Connection, Integer, String, bindparam, select

T = TypeVar("T")

Range = dict[str, Any]
"""The bind parameters of `in_range`: ``range_after`` is excluded and ``range_last`` is included."""

RANGE_SIZE = 5_000


class Read(Protocol):
    """Runs a function on a snapshot of the database, as `Store.read` does."""

    def __call__(self, fn: Callable[[Connection], T], /) -> Awaitable[T]: ...


def in_range(column: ColumnElement[Any]) -> ColumnElement[bool]:
    """Return SQL that is true if ``column`` is in the bound `Range`."""
    return (column > bindparam("range_after")) & (column <= bindparam("range_last"))


def whole_range(column: ColumnElement[Any]) -> Range:
    """Return the range that contains every value of a column of integers, job ids or times."""
    if isinstance(column.type, Integer):
        return {"range_after": -(2**63), "range_last": 2**63 - 1}
    if isinstance(column.type, String):
        return {"range_after": "", "range_last": "~"}
    return {"range_after": datetime(1970, 1, 1, tzinfo=UTC), "range_last": datetime(9999, 1, 1, tzinfo=UTC)}


async def ranges(
    read: Read,
    *columns: ColumnElement[Any],
    where: ColumnElement[bool] | None = None,
    after: Any = None,
    last: Any = None,
    size: int | None = None,
) -> AsyncIterator[Range]:
    """Yield adjacent ranges in ascending order. Together they cover every value, including those written meanwhile.

    Args:
        columns: indexed columns of one type. A range holds about ``size`` rows of each at most; it holds more if many
            rows have its last value.
        where: count only these rows. An index must match the condition.
        after, last: cover only the values above the first and up to the second.
        size: the default is `RANGE_SIZE`.
    """
    rest = whole_range(columns[0])
    if after is not None:
        rest["range_after"] = after
    if last is not None:
        rest["range_last"] = last
    queries = [_boundary_query(column, where, size or RANGE_SIZE) for column in columns]

    def find_boundary(tx: Connection, params: Range) -> Any:
        values = (tx.scalar(query, params) for query in queries)
        return min((value for value in values if value is not None), default=None)

    while rest["range_after"] != rest["range_last"]:
        boundary = await read(partial(find_boundary, params=rest))
        current = rest if boundary is None else rest | {"range_last": boundary}
        yield current
        rest = rest | {"range_after": current["range_last"]}


@lru_cache(maxsize=128)
def _boundary_query(column: ColumnElement[Any], where: ColumnElement[bool] | None, size: int) -> Any:
    conditions = in_range(column), *(() if where is None else (where,))
    return select(column).where(*conditions).order_by(column).offset(size - 1).limit(1)
