"""SQL building blocks whose text does not depend on the amount of data: id lists, row sets and upserts.

A list or a set of rows is bound as one value: JSON on SQLite, an array or JSON on PostgreSQL. The statement is
therefore compiled, planned and sent once. SQLAlchemy's ``IN`` and ``executemany`` process each value
separately, which takes longer than running the statement.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from types import NoneType
from typing import Any, TypeVar

from pydantic_core import to_json
from sqlalchemy import (
    Boolean,
    Column,
    ColumnElement,
    Dialect,
    Table,
    Text,
    bindparam,
    cast,
    column,
    func,
    select,
    true,
)
from sqlalchemy.dialects import postgresql, sqlite
from sqlalchemy.dialects.postgresql import ARRAY, JSON, JSONB
from sqlalchemy.ext.compiler import compiles
from sqlalchemy.sql.functions import FunctionElement
from sqlalchemy.sql.operators import OperatorType
from sqlalchemy.types import TypeDecorator, TypeEngine


def in_list(column: ColumnElement[Any], name: str) -> ColumnElement[bool]:
    """Return SQL that is true if ``column`` is in the list bound to the parameter ``name``."""
    return _InList(column, bindparam(name, type_=_ValueList(column.type)))


def pair_in_list(first: ColumnElement[int], second: ColumnElement[int], name: str) -> ColumnElement[bool]:
    """Return SQL that is true if two integer columns match a pair in the list bound to the parameter ``name``."""
    return _PairInList(first, second, bindparam(name, type_=_Pairs()))


def pair_in_list_by_index(first: Column[int], second: Column[int], name: str) -> ColumnElement[bool]:
    """Like `pair_in_list`, but force one index lookup per pair, regardless of the table's statistics.

    If the table is small when a `pair_in_list` statement is prepared, PostgreSQL plans a full scan and keeps that plan
    until the table is analyzed. The table must have a single-column primary key.
    """
    [key] = first.table.primary_key.columns
    return _PairByIndex(first, second, bindparam(name, type_=_Pairs()), key)


class _ValueList(TypeDecorator[Collection[Any]]):
    """The bind type for a list of values of one type."""

    impl = Text
    cache_ok = True

    def __init__(self, member: TypeEngine[Any]) -> None:
        super().__init__()
        self.member = member

    def load_dialect_impl(self, dialect: Dialect) -> TypeEngine[Any]:
        return dialect.type_descriptor(Text() if dialect.name == "sqlite" else ARRAY(self.member))

    def process_bind_param(self, value: Collection[Any] | None, dialect: Dialect) -> Any:
        members = list(value or ())
        return to_json(members).decode() if dialect.name == "sqlite" else members


class _Pairs(TypeDecorator[Collection[tuple[int, int]]]):
    """The bind type for a list of integer pairs."""

    impl = Text
    cache_ok = True

    def load_dialect_impl(self, dialect: Dialect) -> TypeEngine[Any]:
        return dialect.type_descriptor(Text() if dialect.name == "sqlite" else JSONB())

    def process_bind_param(self, value: Collection[tuple[int, int]] | None, dialect: Dialect) -> Any:
        pairs = list(value or ())
        return to_json(pairs).decode() if dialect.name == "sqlite" else pairs


class _Membership(FunctionElement[bool]):
    """A membership test. By default, SQLAlchemy would append ``= 1`` on SQLite, which prevents index use."""

    type = Boolean()
    inherit_cache = True

    def self_group(self, against: OperatorType | None = None) -> ColumnElement[bool]:  # type: ignore[override]
        return self


class _InList(_Membership):
    inherit_cache = True


class _PairInList(_Membership):
    inherit_cache = True


class _PairByIndex(_PairInList):
    inherit_cache = True


@compiles(_InList, "sqlite")
def _in_list_sqlite(element: _InList, compiler: Any, **options: Any) -> str:
    column, members = (compiler.process(clause, **options) for clause in element.clauses)
    return f"{column} IN (SELECT value FROM json_each({members}))"  # noqa: S608 (these are compiled SQL)


@compiles(_InList, "postgresql")
def _in_list_postgresql(element: _InList, compiler: Any, **options: Any) -> str:
    column, members = (compiler.process(clause, **options) for clause in element.clauses)
    return f"{column} = ANY ({members})"


@compiles(_PairInList, "sqlite")
@compiles(_PairByIndex, "sqlite")
def _pair_in_list_sqlite(element: _PairInList, compiler: Any, **options: Any) -> str:
    first, second, pairs, *_ = (compiler.process(clause, **options) for clause in element.clauses)
    first_value, second_value = "json_extract(value, '$[0]')", "json_extract(value, '$[1]')"
    return f"({first}, {second}) IN (SELECT {first_value}, {second_value} FROM json_each({pairs}))"  # noqa: S608


@compiles(_PairInList, "postgresql")
def _pair_in_list_postgresql(element: _PairInList, compiler: Any, **options: Any) -> str:
    first, second, pairs = (compiler.process(clause, **options) for clause in element.clauses)
    first_value, second_value = "(pair ->> 0)::bigint", "(pair ->> 1)::bigint"
    return f"({first}, {second}) IN (SELECT {first_value}, {second_value} FROM jsonb_array_elements({pairs}) AS pair)"  # noqa: S608


@compiles(_PairByIndex, "postgresql")
def _pair_by_index_postgresql(element: _PairByIndex, compiler: Any, **options: Any) -> str:
    first, second, pairs, key = (compiler.process(clause, **options) for clause in element.clauses)
    table = key.partition(".")[0]
    # OFFSET 0 keeps the planner from turning the lateral subquery into a join.
    lookup_sql = (
        f"SELECT {key} FROM {table} WHERE {first} = (pair ->> 0)::bigint AND {second} = (pair ->> 1)::bigint"  # noqa: S608
    )
    keys = (
        f"SELECT found.* FROM jsonb_array_elements({pairs}) AS pair, LATERAL ({lookup_sql} OFFSET 0) AS found"  # noqa: S608
    )
    return f"{key} = ANY (ARRAY({keys}))"


T = TypeVar("T")


def chunks(items: Sequence[T], size: int = 1_000) -> Iterator[Sequence[T]]:
    """Yield consecutive slices of at most ``size`` items."""
    for start in range(0, len(items), size):
        yield items[start : start + size]


Row = Mapping[str, Any]


def rows_from_json(dialect: str, name: str, **types: TypeEngine[Any]) -> dict[str, ColumnElement[Any]]:
    """Return the columns of a derived table whose rows are the mappings bound to the parameter ``name``.

    Args:
        types: the type of each column. Integers, text, booleans and aware datetimes are supported.
    """
    names = tuple(map(str, types))  # a column's name is a subclass of str, which is slow to serialize
    if dialect == "sqlite":
        json_rows = func.json_each(bindparam(name, type_=_Rows(names))).table_valued("value", name="given")
        values_by_name = {key: func.json_extract(json_rows.c.value, f"$[{n}]") for n, key in enumerate(names)}
        return {key: value.label(key) for key, value in values_by_name.items()}
    rows = cast(bindparam(name, type_=_Rows(names)), JSON)
    columns = [column(key, type_) for key, type_ in types.items()]
    table = func.json_to_recordset(rows).table_valued(*columns).render_derived("given", with_types=True)
    return {key: table.c[key] for key in names}


class _Rows(TypeDecorator[Collection[Row]]):
    """The bind type for rows, as JSON: arrays in the order of ``names`` for SQLite, objects for PostgreSQL."""

    impl = Text
    cache_ok = True

    def __init__(self, names: tuple[str, ...]) -> None:
        super().__init__()
        self.names = names

    def process_bind_param(self, value: Collection[Row] | None, dialect: Dialect) -> str:
        format_time = _to_sqlite_time if dialect.name == "sqlite" else _to_utc
        rows = [
            [cell if isinstance(cell := row[name], _SCALARS) else format_time(cell) for name in self.names]
            for row in value or ()
        ]
        if dialect.name == "sqlite":
            return to_json(rows).decode()
        return to_json([dict(zip(self.names, row, strict=True)) for row in rows]).decode()


_SCALARS = (int, str, NoneType, float)


def _to_utc(value: object) -> datetime:
    """Convert a datetime to UTC.

    Raises:
        TypeError, ValueError: the value is not a datetime, or is naive.
    """
    if not isinstance(value, datetime):
        raise TypeError(f"a row value must be a number, a string or a datetime, not {type(value).__name__}")
    if value.tzinfo is None:
        raise ValueError("a datetime must have a time zone, as datetime.now(UTC) does")
    return value.astimezone(UTC)


def _to_sqlite_time(value: object) -> str:
    """Format a datetime as `UtcDateTime` stores it."""
    return _to_utc(value).replace(tzinfo=None).isoformat(" ", "microseconds")


def upsert(dialect: str, table: Table) -> Any:
    """Return an INSERT for ``table`` that supports ``on_conflict_do_nothing`` and ``on_conflict_do_update``.

    On SQLite, building a statement takes longer than running it, so callers should cache one per dialect and bind the
    values at execution.

    The return type is ``Any`` because the two dialects' classes have no common base that declares these methods.
    """
    return sqlite.insert(table) if dialect == "sqlite" else postgresql.insert(table)


def upsert_rows(dialect: str, table: Table, row: Mapping[str, ColumnElement[Any]]) -> Any:
    """Like `upsert`, but insert the rows that ``row`` selects. It maps column names to those of `rows_from_json`."""
    # Without a WHERE clause, SQLite parses ON CONFLICT as a join condition.
    return upsert(dialect, table).from_select(list(row), select(*row.values()).where(true()))
