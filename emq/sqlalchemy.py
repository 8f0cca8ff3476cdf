"""Enqueue jobs in a SQLAlchemy transaction; see docs/emq/transactions.md. Needs SQLAlchemy 2.

app = emq.App(outbox=emq.sqlalchemy.Outbox(engine, Base.metadata))

with Session(engine) as session, session.begin():
    session.add(order)
    send.using(transaction=session).enqueue(order.email)
"""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, TypeVar

try:
    import sqlalchemy as sa
    from sqlalchemy import event, orm
except ModuleNotFoundError as _missing:
    raise ModuleNotFoundError(
        "emq.sqlalchemy needs SQLAlchemy, which emq's sqlalchemy extra installs", name=_missing.name
    ) from None

from .errors import MalformedArgument, OutboxError
from .outbox.rows import LARGE_BYTES, TABLE_NAME, Row
from .outbox.store import (
    RELEASE_LOCKS_SQL,
    USE_INDEXES_SQL,
    AppOutbox,
    Backlog,
    Run,
    RunBlocking,
    Table,
    is_missing_table,
)
from .outbox.waker import PAUSE_S, wake
from .sync import Producer

if TYPE_CHECKING:
    from sqlalchemy.ext.asyncio import AsyncEngine

__all__ = ["Outbox"]

T = TypeVar("T")

_WAKES = "emq_wakes"  # the key in a connection's `info` of the queues that it has written for, by producer
_COMMITTED_WAKES = "emq_committed_wakes"  # the same, for the last transaction that began to commit

_DEFAULT_PORTS = {"postgresql": 5432}


class Outbox(AppOutbox):
    """An app's outbox table, in PostgreSQL or SQLite. Creating it contacts no database.

    Args:
        engine: the engine through which workers and handles read the table, or a function that returns it, such as
            ``lambda: db.engine`` for Flask-SQLAlchemy.
        metadata: the table is added to it, so ``create_all`` and Alembic's autogenerate create it.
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
            self._engine()
        self.table: sa.Table = _define_table(name, metadata)
        self._insert_statement = sa.insert(self.table).inline()
        self._take_statement = _take_statement(self.table)

    def __repr__(self) -> str:
        return f"<Outbox {self.table.fullname}>"

    def _engine(self) -> Any:
        try:
            engine = self._get_engine()
        except Exception as error:
            raise OutboxError(
                f"cannot get the outbox's engine ({type(error).__name__}). With Flask-SQLAlchemy, that needs an app "
                "context; for a worker, call create_app().app_context().push() in its module"
            ) from error
        if not isinstance(engine, sa.Engine) and not _is_async(engine, "AsyncEngine"):
            raise MalformedArgument(
                f"engine must be an Engine or an AsyncEngine, not {type(engine).__name__}"
            )
        return engine

    def _insert(self, transaction: Any, rows: Sequence[dict[str, Any]], producer: Producer) -> None:
        if _is_async(transaction, "AsyncSession", "async_scoped_session", "AsyncConnection"):
            raise MalformedArgument("with an async transaction, await aenqueue or aenqueue_many")
        if isinstance(transaction, orm.Session | orm.scoped_session):
            connection = self._connection_of(transaction)
        elif not isinstance(connection := transaction, sa.Connection):
            raise MalformedArgument(
                f"transaction must be a Session or a Connection, not {type(transaction).__name__}"
            )
        self._require_same_database(connection.engine)
        with _explaining(self.table, connection.engine):
            connection.execute(self._insert_statement, rows)
        connection.info.setdefault(_WAKES, {}).setdefault(producer, set()).update(
            row["queue"] for row in rows
        )
        if not event.contains(connection.engine, "commit", _wake_soon):
            event.listen(connection.engine, "commit", _wake_soon)
            event.listen(connection.engine, "checkin", _wake_at_checkin)

    async def _ainsert(self, transaction: Any, rows: Sequence[dict[str, Any]], producer: Producer) -> None:
        transaction = transaction() if _is_async(transaction, "async_scoped_session") else transaction
        if not _is_async(transaction, "AsyncSession", "AsyncConnection"):
            raise MalformedArgument(
                f"transaction must be an AsyncSession or an AsyncConnection, not {type(transaction).__name__}; "
                "with a Session or a Connection, call enqueue or enqueue_many"
            )
        await transaction.run_sync(self._insert, rows, producer)

    def _connection_of(self, session: orm.Session | orm.scoped_session[Any]) -> sa.Connection:
        try:
            return session.connection(bind_arguments={"clause": self._insert_statement})
        except sa.exc.UnboundExecutionError:  # the session has a bind for each of its models
            engine = self._engine()
            return session.connection(bind_arguments={"bind": getattr(engine, "sync_engine", engine)})

    def _require_same_database(self, used: sa.Engine) -> None:
        own = self._engine()
        if used is not getattr(own, "sync_engine", own) and _database_of(used.url) != _database_of(own.url):
            raise OutboxError(
                f"the transaction is in {_display(used)}, but workers read the outbox in {_display(own)}; "
                "pass a session of that database, or give Outbox this engine"
            )

    def _require_any_loop(self) -> None:
        engine = self._engine()
        if engine.driver == "asyncpg" and not isinstance(engine.pool, sa.NullPool):
            raise OutboxError(
                "emq_worker has its own event loop, which cannot use asyncpg's pooled connections; "
                "in tests, create the engine with poolclass=NullPool"
            )

    def _table(self) -> Table:
        return _Table(self, self._connect)

    def _connect(self) -> sa.Connection:
        if not isinstance(engine := self._engine(), sa.Engine):
            raise OutboxError(
                "the outbox has an AsyncEngine, so use task.async_handle(id) and await its methods"
            )
        return engine.connect()

    async def _aquery(self, operation: Callable[[Table], T]) -> T:
        if isinstance(self._engine(), sa.Engine):
            return await super()._aquery(operation)
        async with self._async_session() as run:
            return await run(operation)

    def _session(self, run_blocking: RunBlocking) -> contextlib.AbstractAsyncContextManager[Run]:
        return (
            super()._session(run_blocking) if isinstance(self._engine(), sa.Engine) else self._async_session()
        )

    @contextlib.asynccontextmanager
    async def _async_session(self) -> AsyncIterator[Run]:
        async with self._engine().connect() as connection:
            table = _Table(self, lambda: connection.sync_connection)
            yield lambda operation: connection.run_sync(lambda _: operation(table))


def _define_table(name: str, metadata: sa.MetaData) -> sa.Table:
    if (known := metadata.tables.get(f"{metadata.schema}.{name}" if metadata.schema else name)) is not None:
        return known  # an app factory runs more than once
    return sa.Table(
        name,
        metadata,
        sa.Column("id", sa.BigInteger().with_variant(sa.Integer(), "sqlite"), primary_key=True),
        sa.Column("job_id", sa.String(14), nullable=False),
        sa.Column("queue", sa.String(128), nullable=False),
        sa.Column("payload", sa.Text(), nullable=False),
        sa.Column("options", sa.Text(), nullable=False),
        sa.Column("size", sa.Integer(), nullable=False),
        sa.Column("created_ms", sa.BigInteger(), nullable=False),
        sa.Column("due_ms", sa.BigInteger(), nullable=False),
        sa.Column("sent_ms", sa.BigInteger()),
        sa.Column("error", sa.Text()),
        sa.Index(f"{name}_job", "job_id"),
        sa.Index(f"{name}_due", "due_ms", "id"),
        sqlite_autoincrement=True,  # a worker must never record its send on a new row that has taken an old id
    )


def _take_statement(table: sa.Table) -> sa.Executable:
    c = table.c
    columns = [c[name] for name in Row._fields[:-2]]
    job = [sa.case((c.size <= LARGE_BYTES, column)) for column in (c.payload, c.options)]
    due = sa.select(*columns, *job).where(c.due_ms <= sa.bindparam("now_ms")).order_by(c.due_ms, c.id)
    return due.limit(sa.bindparam("limit", type_=sa.Integer, literal_execute=True)).with_for_update(
        skip_locked=True
    )


class _Table:
    """Implements `emq.outbox.store.Table`."""

    def __init__(self, outbox: Outbox, connect: Callable[[], sa.Connection]) -> None:
        self._outbox = outbox
        self._table = outbox.table
        self._connect = connect
        self._connection: sa.Connection | None = None
        self._has_taken = False

    def take(self, now_ms: int, limit: int) -> list[Row]:
        self._connection = self._connection or self._connect()
        if self._outbox._has_backlog and self._connection.dialect.name == "postgresql":
            self._connection.exec_driver_sql(USE_INDEXES_SQL)
        rows = self._execute(self._outbox._take_statement, now_ms=now_ms, limit=limit).all()
        self._has_taken, self._outbox._has_backlog = bool(rows), len(rows) == limit
        return list(map(Row._make, rows))

    def end_reading(self) -> None:
        if self._connection is not None and self._has_taken:
            if self._connection.dialect.name == "postgresql":
                self._connection.exec_driver_sql(RELEASE_LOCKS_SQL)
            elif self._connection.dialect.name == "sqlite":
                self._connection.rollback()

    def get(self, id: int) -> Row | None:
        return self._first(self._table.c.id == id)

    def find(self, job_id: str) -> Row | None:
        return self._first(self._table.c.job_id == job_id)

    def update(self, ids: Sequence[int], **values: object) -> None:
        self._execute(sa.update(self._table).where(self._among(ids)).values(values))

    def delete(self, ids: Sequence[int]) -> None:
        self._execute(sa.delete(self._table).where(self._among(ids)))

    def backlog(self) -> Backlog:
        c = self._table.c
        totals = sa.select(sa.func.count(), sa.func.min(c.created_ms), sa.func.count(c.error))
        return Backlog._make(self._execute(totals.where(c.sent_ms.is_(None))).one())

    def commit(self) -> None:
        if self._connection is not None:
            self._connection.commit()

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()

    def _first(self, condition: sa.ColumnElement[bool]) -> Row | None:
        c = self._table.c
        found = self._execute(
            sa.select(*(c[name] for name in Row._fields)).where(condition).order_by(c.id).limit(1)
        )
        return next(map(Row._make, found.all()), None)

    def _among(self, ids: Sequence[int]) -> sa.ColumnElement[bool]:
        if max(ids) - min(ids) < len(ids):  # they are consecutive, as in most backlogs
            return self._table.c.id.between(min(ids), max(ids))
        # Drivers take several times longer for a thousand parameters than for the same numbers in the statement.
        return self._table.c.id.in_(sa.bindparam("ids", ids, expanding=True, literal_execute=True))

    def _execute(self, statement: sa.Executable, **parameters: object) -> sa.CursorResult[Any]:
        self._connection = self._connection or self._connect()
        with _explaining(self._table, self._connection.engine):
            return self._connection.execute(statement, parameters)


@contextlib.contextmanager
def _explaining(table: sa.Table, engine: sa.Engine) -> Iterator[None]:
    """Replace the database's error about a missing table with one that names the cure."""
    try:
        yield
    except sa.exc.DBAPIError as error:
        if not is_missing_table(error.orig):
            raise
        raise OutboxError(
            f"the table {table.fullname} does not exist in {_display(engine)}. If that is the right database, create "
            "the table with an Alembic migration or metadata.create_all(engine), after importing the app's module"
        ) from error.orig


def _is_async(value: object, *class_names: str) -> bool:
    """Return whether a value is of one of SQLAlchemy's async classes. Importing them would need greenlet."""
    module = sys.modules.get("sqlalchemy.ext.asyncio")
    return isinstance(value, tuple(getattr(module, name, ()) for name in class_names))


def _database_of(url: sa.URL) -> tuple[object, ...]:
    """Return what identifies a database, whichever driver and account connect to it."""
    if (backend := url.get_backend_name()) == "sqlite":
        return backend, os.path.realpath(url.database or "")
    return backend, url.host or url.query.get("host"), url.port or _DEFAULT_PORTS.get(backend), url.database


def _display(engine: sa.Engine) -> str:
    return engine.url.set(query={}).render_as_string(hide_password=True)


def _wake_soon(connection: sa.Connection) -> None:
    """Wake a relay shortly after a commit, for a connection that stays open. SQLAlchemy's event precedes the commit."""
    if not connection.invalidated and (wakes := connection.info.pop(_WAKES, None)):
        connection.info[_COMMITTED_WAKES] = wakes
        for producer, queues in wakes.items():
            wake(producer, queues, PAUSE_S)


def _wake_at_checkin(_dbapi_connection: object, record: Any) -> None:
    """Wake a relay at once when the connection returns to its pool, as it does after a session's commit."""
    record.info.pop(_WAKES, None)  # these were rolled back
    for producer, queues in record.info.pop(_COMMITTED_WAKES, {}).items():
        wake(producer, queues)
