"""`EngineStore`: an app's outbox table, behind a SQLAlchemy engine."""

from __future__ import annotations

import functools
import os
from collections.abc import Callable, Sequence
from typing import Any, TypeVar

import sqlalchemy as sa

from ..errors import MalformedArgument, OutboxError
from ..outbox.private_rows import used_stores
from ..outbox.store import AppStore, RunBlocking, Table, warn_if_unsupported
from ..sync import Producer
from . import lookups
from .engines import can_copy_pool, display, is_async, is_same_database
from .table import CoreTable, define_table, explaining
from .transactions import connection_of, guard_savepoint, wake_after_commit, watch

T = TypeVar("T")


class EngineStore(AppStore):
    """The store of `emq.sqlalchemy.Outbox`, which describes the arguments."""

    def __init__(self, engine: Any, metadata: sa.MetaData, name: str) -> None:
        self._get_engine: Callable[[], Any] = engine if callable(engine) else lambda: engine
        if not callable(engine):
            watch(self._engine())
        self.table: sa.Table = define_table(name, metadata)
        self._insert_statement = sa.insert(self.table).inline()

    def _engine(self) -> sa.Engine:
        """Return the outbox's engine. For an ``AsyncEngine``, return the ``sync_engine`` that it wraps."""
        try:
            engine = self._get_engine()
        except Exception as error:
            raise OutboxError(
                f"cannot get the outbox's engine ({type(error).__name__}). With Flask-SQLAlchemy, that needs an app "
                "context; for a worker, call create_app().app_context().push() in its module"
            ) from error
        engine = engine.sync_engine if is_async(engine, "AsyncEngine") else engine
        if not isinstance(engine, sa.Engine):
            raise MalformedArgument(
                f"engine must be an Engine or an AsyncEngine, not {type(engine).__name__}"
            )
        return engine

    def engines(self) -> list[Any]:
        return [self._engine()]

    def insert(self, transaction: Any, rows: Sequence[dict[str, Any]], producer: Producer) -> None:
        own = self._engine()
        connection = connection_of(transaction, self._insert_statement, own)
        if not is_same_database(connection.engine, own):
            raise OutboxError(
                f"the transaction is in {display(connection.engine)}, but workers read the outbox in {display(own)}; "
                "pass a session of that database, or give Outbox this engine"
            )
        warn_if_unsupported(own.name)
        watch(connection.engine)
        guard_savepoint(connection)
        # In a multi-tenant application, the caller's connection may use `schema_translate_map` to redirect tables to
        # one tenant's schema. Workers read only the table that the outbox's engine sees, so the insert uses that
        # engine's map instead of the connection's.
        options = {"schema_translate_map": own.get_execution_options().get("schema_translate_map")}
        if due_ms := self.first_due_ms():
            rows = [row | {"due_ms": due_ms} for row in rows]
            self._note_use_in_test(own)
        with explaining(self.table, own):
            connection.execute(self._insert_statement, rows, execution_options=options)
        wake_after_commit(connection, producer, (row["queue"] for row in rows))

    def _note_use_in_test(self, engine: sa.Engine) -> None:
        """Have the test session delete its rows at its end, when the function that returns the engine may not work."""
        if can_copy_pool(engine):  # an in-memory database ends with the process
            used_stores[engine.url, self.table.fullname] = functools.partial(_reopen, engine, self.table)

    async def ainsert(self, transaction: Any, rows: Sequence[dict[str, Any]], producer: Producer) -> None:
        transaction = transaction() if is_async(transaction, "async_scoped_session") else transaction
        if not is_async(transaction, "AsyncSession", "AsyncConnection"):
            raise MalformedArgument(
                f"transaction must be an AsyncSession or an AsyncConnection, not {type(transaction).__name__}; "
                "with a Session or a Connection, call enqueue or enqueue_many"
            )
        await transaction.run_sync(self.insert, rows, producer)

    def require_any_loop(self) -> None:
        engine = self._engine()
        if engine.driver == "asyncpg" and not isinstance(engine.pool, sa.NullPool):
            raise OutboxError(
                "emq_worker has its own event loop, which cannot use asyncpg's pooled connections; "
                "in tests, create the engine with poolclass=NullPool"
            )

    def open_table(self, *, own_connection: bool = False) -> Table:
        engine = self._engine()
        warn_if_unsupported(engine.name)
        return CoreTable(self.table, engine, own_connection=own_connection)

    def _run(self, operation: Callable[[Table], T]) -> T:
        return lookups.run(self._engine(), self._as_lookup(operation))

    async def aquery(self, operation: Callable[[Table], T]) -> T:
        if (bridge := self.bridge()) is None:
            return await super().aquery(operation)
        return await lookups.arun(self._engine(), self._as_lookup(operation), bridge)

    def _as_lookup(self, operation: Callable[[Table], T]) -> lookups.Lookup[T]:
        return lambda connection: operation(CoreTable(self.table, connection.engine, connection=connection))

    def bridge(self) -> RunBlocking | None:
        if not self._engine().dialect.is_async:
            return None
        # This import is deferred, because it needs the greenlet package, which may not be installed.
        from sqlalchemy.ext.asyncio import AsyncSession

        # An async driver can be called only from inside SQLAlchemy's greenlet, and `run_sync` is the public way to run
        # code in that greenlet. The session is created only to provide `run_sync`, and never connects.
        session = AsyncSession()
        return lambda function: session.run_sync(lambda _: function())


def _reopen(engine: sa.Engine, table: sa.Table) -> EngineStore | None:
    """Return the outbox in this table, unless its SQLite file is gone. Connecting would create the file again."""
    if engine.name == "sqlite" and not os.path.exists(engine.url.database or ""):
        return None
    return EngineStore(engine, table.metadata, table.name)
