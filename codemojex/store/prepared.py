"""Compile frequently used statements once, and run them directly on the driver's cursor.

For a statement that reads or writes a few rows by key, about half of the CPU time of ``Connection.execute`` is
overhead. `PreparingConnection` leaves out the work that is the same for every run: looking up the compiled form,
converting constants, and building an execution context. SQLAlchemy still writes the SQL, converts the values and
provides the rows.

Statements are recognized by identity, so build one once, as a constant or in a cached function, and bind its values.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from enum import Enum, auto
from typing import Any, cast
from weakref import WeakKeyDictionary

from sqlalchemy import (
    ColumnDefault,
    CompoundSelect,
    Connection,
    CursorResult,
    Delete,
    Dialect,
    Insert,
    Select,
    Update,
)
from sqlalchemy.engine import IteratorResult
from sqlalchemy.exc import DBAPIError, StatementError
from sqlalchemy.sql.compiler import SQLCompiler
from sqlalchemy.types import TypeEngine

_Converter = Callable[[Any], Any]
_Parameters = Mapping[str, Any]
_Statement = Select[*tuple[Any, ...]] | CompoundSelect[*tuple[Any, ...]] | Insert | Update | Delete


class _Unprepared(Enum):
    SEEN_ONCE = auto()
    UNSUPPORTED = auto()


# For each statement, its state by dialect name and parameter names. All engines of a process share this.
_states: WeakKeyDictionary[Any, dict[tuple[str, ...], _PreparedStatement | _Unprepared]] = WeakKeyDictionary()


class PreparingConnection(Connection):
    """A connection that prepares a statement when it is run for the second time.

    It reads all rows of a prepared statement at once, so it does not suit long reads.
    """

    def execute(self, statement: Any, parameters: Any = None, *, execution_options: Any = None) -> Any:
        """Run a statement as ``Connection.execute`` does."""
        values = parameters[0] if isinstance(parameters, list) and len(parameters) == 1 else parameters
        values = {} if values is None else values
        if execution_options or not self._can_prepare(statement, values):
            return super().execute(statement, parameters, execution_options=execution_options)
        states = _states.get(statement) or _states.setdefault(statement, {})
        state = states.get(key := (self.dialect.name, *values))
        if isinstance(state, _PreparedStatement):
            return state.run(self, values)
        result = super().execute(statement, parameters)
        if state is None:
            states[key] = _Unprepared.SEEN_ONCE
        elif state is _Unprepared.SEEN_ONCE:
            compiled = statement.compile(dialect=self.dialect, column_keys=sorted(values))
            column_types = [column.type for column in statement.exported_columns]
            if not _is_supported(statement, compiled, values, result, len(column_types)):
                states[key] = _Unprepared.UNSUPPORTED
                return result
            frozen = result.freeze() if column_types else None
            states[key] = _PreparedStatement(compiled, values, column_types, frozen and frozen.metadata)
            return result if frozen is None else _Result(frozen.metadata, frozen.data, result.rowcount)
        return result

    def scalar(self, statement: Any, parameters: Any = None, *, execution_options: Any = None) -> Any:
        """Return the first value of a query's first row, or None. The base class would bypass `execute`."""
        return self.execute(statement, parameters, execution_options=execution_options).scalar()

    def _can_prepare(self, statement: object, values: object) -> bool:
        events = self.engine.dispatch
        return (
            isinstance(statement, Select | Update | Insert | Delete | CompoundSelect)
            and isinstance(values, dict)
            and self.in_transaction()
            # A tracer or a test that listens for statements must see every one.
            and not (events.before_cursor_execute or events.after_cursor_execute)
        )


def _is_supported(
    statement: _Statement,
    compiled: SQLCompiler,
    parameters: _Parameters,
    result: CursorResult[*tuple[Any, ...]],
    column_count: int,
) -> bool:
    """Return whether every run has the same SQL and constants, and whether `_Result` can stand in for ``result``."""
    may_report_new_key = isinstance(statement, Insert) and statement.select is None and not column_count
    return not (
        may_report_new_key
        or compiled.update_prefetch
        or not all(
            isinstance(column.default, ColumnDefault) and column.default.is_scalar
            for column in compiled.insert_prefetch
        )
        or statement.get_execution_options().keys() - {"preserve_rowcount"}
        or column_count != (len(result.keys()) if result.returns_rows else 0)
        or any(
            bind.callable is not None
            or not name.isidentifier()  # the SQL has an escaped form of the name
            or (name in parameters and (bind.expanding or bind.literal_execute))
            for bind, name in compiled.bind_names.items()
        )
    )


class _Result(IteratorResult[*tuple[Any, ...]]):
    """The rows of a statement, and the number of rows that it changed."""

    def __init__(self, metadata: Any, rows: Sequence[Any], row_count: int) -> None:
        super().__init__(metadata, iter(rows))
        self.rowcount = row_count


class _PreparedStatement:
    """A statement's SQL and constants, with the converters for its parameters and columns."""

    def __init__(
        self,
        compiled: SQLCompiler,
        parameters: _Parameters,
        column_types: Sequence[TypeEngine[Any]],
        metadata: Any,
    ) -> None:
        dialect, state = compiled.dialect, compiled.construct_expanded_state(parameters)
        converters: dict[str, _Converter] = {
            name: converter
            for bind, name in compiled.bind_names.items()
            if (converter := bind.type.dialect_impl(dialect).bind_processor(dialect)) is not None
        } | dict(state.processors)
        defaults = {
            column.key: cast(ColumnDefault, column.default).arg for column in compiled.insert_prefetch
        }
        constants = {
            name: converters.get(name, _unchanged)(value)
            for name, value in {**state.parameters, **defaults}.items()
            if name not in parameters
        }
        # SQLite takes the values in a list, in which a parameter may occur several times. PostgreSQL takes a dict.
        slots = list(enumerate(state.positiontup or ()) if dialect.positional else _by_name(state.parameters))
        self._sql = state.statement
        self._template: Any = [constants.get(name) for _, name in slots] if dialect.positional else constants
        self._parameters = [
            (name, converters.get(name, _unchanged), [slot for slot, each in slots if each == name])
            for name in parameters
        ]
        self._column_types, self._metadata = column_types, metadata
        self._column_converters: list[tuple[int, _Converter]] | None = None

    def run(self, tx: Connection, parameters: _Parameters) -> _Result:
        """Run the statement in an open transaction.

        Raises:
            StatementError, DBAPIError: as ``Connection.execute`` does. A broken connection is invalidated.
        """
        values, cursor = self._bind(parameters), None
        connection = tx.connection
        try:
            cursor = connection.cursor()
            cursor.execute(self._sql, values)
            rows = cursor.fetchall() if self._column_types else ()
            if rows and self._column_converters is None:
                self._column_converters = self._find_column_converters(tx.dialect, cursor.description)
            row_count = cursor.rowcount
            cursor.close()
        except tx.dialect.loaded_dbapi.Error as error:
            is_disconnect = tx.dialect.is_disconnect(error, connection, cursor)
            if is_disconnect:
                tx.invalidate(error)
            base_class = tx.dialect.loaded_dbapi.Error
            raise DBAPIError.instance(
                self._sql, None, error, base_class, connection_invalidated=is_disconnect, dialect=tx.dialect
            ) from error
        except BaseException as error:
            if not isinstance(error, Exception):
                tx.invalidate(error)  # after a cancellation, the server may still be running the statement
            raise
        return _Result(
            self._metadata, list(map(self._convert, rows)) if self._column_converters else rows, row_count
        )

    def _bind(self, parameters: _Parameters) -> Any:
        values = self._template.copy()
        try:
            for name, convert, slots in self._parameters:
                value = convert(parameters[name])
                for slot in slots:
                    values[slot] = value
        except Exception as error:
            raise StatementError(f"({type(error).__name__}) {error}", self._sql, None, error) from error
        return values

    def _find_column_converters(self, dialect: Dialect, description: Any) -> list[tuple[int, _Converter]]:
        """Return the converters by column index. On PostgreSQL they depend on the types that the server reports."""
        return [
            (index, converter)
            for index, (type_, column) in enumerate(zip(self._column_types, description, strict=True))
            if (converter := type_.dialect_impl(dialect).result_processor(dialect, column[1])) is not None
        ]

    def _convert(self, row: Sequence[Any]) -> tuple[Any, ...]:
        values = list(row)
        for index, convert in self._column_converters or ():
            values[index] = convert(values[index])
        return tuple(values)


def _by_name(parameters: _Parameters) -> list[tuple[Any, str]]:
    return [(name, name) for name in parameters]


def _unchanged(value: Any) -> Any:
    return value
