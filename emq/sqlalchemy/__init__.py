"""Enqueue jobs in a SQLAlchemy transaction; see docs/emq/transactions.md. Needs SQLAlchemy 2.

app = emq.App(outbox=emq.sqlalchemy.Outbox(engine, Base.metadata))

with Session(engine) as session, session.begin():
    session.add(order)
    send.using(transaction=session).enqueue(order.email)
"""

from __future__ import annotations

import functools
import os
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, TypeVar

try:
    import sqlalchemy as sa
except ModuleNotFoundError as _missing:
    raise ModuleNotFoundError(
        "emq.sqlalchemy needs SQLAlchemy, which emq's sqlalchemy extra installs", name=_missing.name
    ) from None

from ..errors import MalformedArgument, OutboxError
from ..outbox.private_rows import used_stores
from ..outbox.rows import TABLE_NAME
from ..outbox.store import AppOutbox, RunBlocking, Table, warn_if_unsupported
from ..sync import Producer
from . import lookups
from .engines import can_copy_pool, display, is_async, is_same_database
from .table import CoreTable, define_table, explaining
from .transactions import connection_of, guard_savepoint, wake_after_commit, watch

if TYPE_CHECKING:
    from sqlalchemy.ext.asyncio import AsyncEngine

__all__ = ["Outbox"]

T = TypeVar("T")


class Outbox(AppOutbox):
    """An app's outbox table, in PostgreSQL or SQLite. Creating it contacts no database.

    A transaction may belong to another engine, if that has the same host and database name. A session with ``binds``
    writes the job through the bind that connects to this database. On SQLite, a job that is enqueued in a savepoint
    commits only with the outer transaction.

    After a commit, the process wakes a worker through the queue server, and waits up to a second at exit to do so.
    Without that message, as after ``os._exit``, the job waits until a worker next polls the table.

    Args:
        engine: the engine through which workers and job handles read the table, or a function that returns it, such as
            ``lambda: db.engine`` for Flask-SQLAlchemy.
        metadata: your application's ``MetaData``. The outbox table is added to it, so that ``create_all`` and Alembic's
            autogenerate create the table.
        name: the table's name. Apps that share a database but not a queue server need different names.

    Attributes:
        table: the table.

    Raises:
        MalformedArgument: an argument has the wrong type.
    """

    def __init__(
        self,
        engine: sa.Engine | AsyncEngine | Callable[[], sa.Engine | AsyncEngine],
        metadata: sa.MetaData,
        *,
        name: str = TABLE_NAME,
    ) -> None:
        if not isinstance(metadata, sa.MetaData):
            raise MalformedArgument(
                f"metadata must be a MetaData, such as Base.metadata, not {metadata!r:.60}"
            )
        self._get_engine: Callable[[], Any] = engine if callable(engine) else lambda: engine
        if not callable(engine):
            watch(self._engine())
        self.table: sa.Table = define_table(name, metadata)
        self._insert_statement = sa.insert(self.table).inline()

    def __repr__(self) -> str:
        return f"<Outbox {self.table.fullname}>"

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

    def _engines(self) -> list[Any]:
        return [self._engine()]

    def _insert(self, transaction: Any, rows: Sequence[dict[str, Any]], producer: Producer) -> None:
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
        if due_ms := self._first_due_ms():
            rows = [row | {"due_ms": due_ms} for row in rows]
            self._note_use_in_test(own)
        with explaining(self.table, own):
            connection.execute(self._insert_statement, rows, execution_options=options)
        wake_after_commit(connection, producer, (row["queue"] for row in rows))

    def _note_use_in_test(self, engine: sa.Engine) -> None:
        """Have the test session delete its rows at its end, when the function that returns the engine may not work."""
        if can_copy_pool(engine):  # an in-memory database ends with the process
            used_stores[engine.url, self.table.fullname] = functools.partial(_reopen, engine, self.table)

    async def _ainsert(self, transaction: Any, rows: Sequence[dict[str, Any]], producer: Producer) -> None:
        transaction = transaction() if is_async(transaction, "async_scoped_session") else transaction
        if not is_async(transaction, "AsyncSession", "AsyncConnection"):
            raise MalformedArgument(
                f"transaction must be an AsyncSession or an AsyncConnection, not {type(transaction).__name__}; "
                "with a Session or a Connection, call enqueue or enqueue_many"
            )
        await transaction.run_sync(self._insert, rows, producer)

    def _require_any_loop(self) -> None:
        engine = self._engine()
        if engine.driver == "asyncpg" and not isinstance(engine.pool, sa.NullPool):
            raise OutboxError(
                "emq_worker has its own event loop, which cannot use asyncpg's pooled connections; "
                "in tests, create the engine with poolclass=NullPool"
            )

    def _table(self, *, own_connection: bool = False) -> Table:
        engine = self._engine()
        warn_if_unsupported(engine.name)
        return CoreTable(self.table, engine, own_connection=own_connection)

    def _run(self, operation: Callable[[Table], T]) -> T:
        return lookups.run(self._engine(), self._as_lookup(operation))

    async def _aquery(self, operation: Callable[[Table], T]) -> T:
        if (bridge := self._bridge()) is None:
            return await super()._aquery(operation)
        return await lookups.arun(self._engine(), self._as_lookup(operation), bridge)

    def _as_lookup(self, operation: Callable[[Table], T]) -> lookups.Lookup[T]:
        return lambda connection: operation(CoreTable(self.table, connection.engine, connection=connection))

    def _bridge(self) -> RunBlocking | None:
        if not self._engine().dialect.is_async:
            return None
        # This import is deferred, because it needs the greenlet package, which may not be installed.
        from sqlalchemy.ext.asyncio import AsyncSession

        # An async driver can be called only from inside SQLAlchemy's greenlet, and `run_sync` is the public way to run
        # code in that greenlet. The session is created only to provide `run_sync`, and never connects.
        session = AsyncSession()
        return lambda function: session.run_sync(lambda _: function())


def _reopen(engine: sa.Engine, table: sa.Table) -> Outbox | None:
    """Return the outbox in this table, unless its SQLite file is gone. Connecting would create the file again."""
    if engine.name == "sqlite" and not os.path.exists(engine.url.database or ""):
        return None
    return Outbox(engine, table.metadata, name=table.name)
