"""A shop with an outbox, as an app with SQLAlchemy and as a Django project."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import AsyncIterator

import psycopg
import sqlalchemy as sa
from django.db import connections, transaction
from django.db.backends.signals import connection_created
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import create_async_engine

import emq
from emq.outbox.relay import OutboxRelay
from emq.outbox.store import store_of
from tests.emq.django.in_process import DATABASE, django_handler, django_project, django_task, in_view

OPENERS = {
    "connection": lambda shop: shop.engine.connect(),
    "session": lambda shop: orm.Session(shop.engine),
    "scoped": lambda shop: orm.scoped_session(orm.sessionmaker(shop.engine)),
    "binds": lambda shop: orm.Session(binds={shop.orders: shop.engine}),
}


class Shop(contextlib.ExitStack):
    """Has the task ``note``, which appends its argument to ``ran``. Tests inspect ``table`` through ``engine``."""

    def __init__(self, database_url: str, queue: str) -> None:
        super().__init__()
        self.url = sa.make_url(database_url)
        if self.url.get_backend_name() == "postgresql":
            self.url = self.url.set(drivername="postgresql+psycopg")
        self.engine, self.metadata, self.ran = sa.create_engine(self.url), sa.MetaData(), []
        self.queue = queue
        self.callback(self.engine.dispose)

    def rows(self) -> list[sa.Row]:
        with self.engine.connect() as connection:
            return connection.execute(sa.select(self.table).order_by(self.table.c.id)).all()

    def edit(self, row: sa.Row, **values) -> None:
        with self.engine.begin() as connection:
            connection.execute(sa.update(self.table).where(self.table.c.id == row.id).values(values))

    def pass_time(self, seconds: int) -> None:
        """Make the rows as they would be after this time."""
        c, ms = self.table.c, seconds * 1_000
        due_ms = sa.case((c.due_ms == 0, 0), else_=c.due_ms - ms)
        with self.engine.begin() as connection:
            connection.execute(
                sa.update(self.table).values(
                    created_ms=c.created_ms - ms, due_ms=due_ms, sent_ms=c.sent_ms - ms
                )
            )

    async def lose_everything(self, conn: emq.Connector, queue: str | None = None) -> None:
        """Delete the slot of a queue at once, as a restart would, from a server that other tests share."""
        await conn.command("DEL", "nothing", *await conn.command("KEYS", f"*{{{queue or self.queue}}}*"))

    async def receipt_keys(self, conn: emq.Connector) -> list[bytes]:
        keys = await conn.command("KEYS", f"emq:receipts:{{{self.queue}}}*")
        return [key for key in keys if not key.endswith(b":audit")]  # it expires in seconds

    def worker(self, conn: emq.Connector, **options) -> emq.Worker:
        return emq.Worker(conn.queue(self.queue), self.handler(), options=emq.WorkerOptions(**options))

    async def relay_once(self, conn: emq.Connector) -> bool:
        """Do all that a new relay finds to do, but run no job."""
        async with self.relay(conn) as relay:
            return await relay.drain()

    async def work(self, conn: emq.Connector) -> None:
        """Run a worker until there is nothing to do. It has one slot, so ``ran`` has the queue's order."""
        await self.worker(conn, concurrency=1).run(until_empty=True)

    @contextlib.asynccontextmanager
    async def relay(self, conn: emq.Connector) -> AsyncIterator[OutboxRelay]:
        """Yield a relay without a worker, which acts only when it is called."""
        relay = OutboxRelay(self.store, conn, [self.queue])
        try:
            yield relay
        finally:
            await relay._stop()


class AppShop(Shop):
    def __init__(self, database_url: str, queue_url: str, queue: str) -> None:
        super().__init__(database_url, queue)
        self.orders = sa.Table("orders", self.metadata, sa.Column("id", sa.Integer, primary_key=True))
        outbox = emq.sqlalchemy.Outbox(self.engine, self.metadata)
        self.app, self.store, self.table = emq.App(queue_url, outbox=outbox), store_of(outbox), outbox.table
        self.metadata.create_all(self.engine)
        self.callback(lambda: self.app._producer.close())

        @self.app.task(queue=queue)
        async def note(label: str) -> str:
            self.ran.append(label)
            return label

        self.note = note

    def handler(self):
        return emq.tasks(self.app)

    def commit(self, label: str, **options) -> emq.SyncTaskHandle[str]:
        with self.engine.begin() as connection:
            return self.note.using(transaction=connection, **options).enqueue(label)

    def write(self, labels: list[str], *, roll_back: bool = False) -> None:
        with self.engine.connect() as connection:
            self.app.enqueue_many(map(self.note.using(transaction=connection).prepare, labels))
            if not roll_back:
                connection.commit()

    def is_pending(self, handle: emq.SyncTaskHandle[str]) -> bool:
        return handle.status() == "pending"

    def connect_through(self, url: str) -> None:
        """Give the workers another address for the database."""
        self.use_engine(sa.make_url(url))

    def use_engine(self, url: sa.URL, **options) -> sa.Engine:
        engine = sa.create_engine(url, **options)
        self.callback(engine.dispose)
        self.callback(engine.pool.dispose)  # connections return to this pool even if a test has replaced it
        self.app.outbox = emq.sqlalchemy.Outbox(engine, self.metadata)
        self.store = store_of(self.app.outbox)
        return engine

    def exhaust_pool(self) -> None:
        """Take every connection of the default pool, as long tasks would."""
        engine = self.use_engine(self.url)
        for _ in range(15):
            self.enter_context(engine.connect())

    def make_serializable(self) -> None:
        self.use_engine(self.url, isolation_level="SERIALIZABLE")

    def lock_sqlite_at_begin(self) -> None:
        """Follow SQLAlchemy's recipe for savepoints."""
        sa.event.listen(
            self.engine, "begin", lambda connection: connection.exec_driver_sql("BEGIN IMMEDIATE")
        )

    def record_statements(self) -> list[str]:
        statements = []
        sa.event.listen(
            self.engine, "before_cursor_execute", lambda _, __, text, *___: statements.append(text)
        )
        return statements


class AsyncShop(AppShop):
    """Its workers use asyncpg or aiosqlite."""

    def __init__(self, database_url: str, queue_url: str, queue: str) -> None:
        super().__init__(database_url, queue_url, queue)
        self.use_engine(self.url)

    def use_engine(self, url: sa.URL, **options):
        driver = "sqlite+aiosqlite" if self.engine.name == "sqlite" else "postgresql+asyncpg"
        engine = create_async_engine(
            url.set(drivername=driver).difference_update_query(["options"]), **options
        )
        self.app.outbox = emq.sqlalchemy.Outbox(engine, self.metadata)
        self.store = store_of(self.app.outbox)
        return engine


class DjangoShop(Shop):
    def __init__(self, database_url: str, queue_url: str, queue: str) -> None:
        super().__init__(database_url, queue)
        self.enter_context(django_project(queue_url, [queue], self.url))
        self.table = sa.Table("emq_outbox", self.metadata, autoload_with=self.engine)

        async def note(label: str) -> str:
            self.ran.append(label)
            return label

        self.note = django_task(note, queue_name=queue)
        self.store = self.note.get_backend().outbox

    def handler(self):
        return django_handler()

    def commit(self, label: str):
        return in_view(transaction.atomic(DATABASE)(self.note.enqueue), label)

    def write(self, labels: list[str], *, roll_back: bool = False) -> None:
        @transaction.atomic(DATABASE)
        def view() -> None:
            for label in labels:
                self.note.enqueue(label)
            transaction.set_rollback(roll_back, DATABASE)

        in_view(view)

    def is_pending(self, result) -> bool:
        from emq.django.framework import TaskResultDoesNotExist

        try:
            in_view(result.refresh)
        except TaskResultDoesNotExist:
            return False
        return result.status == "READY"

    def connect_through(self, url: str) -> None:
        connections.settings[DATABASE]["OPTIONS"].update(host="127.0.0.1", port=sa.make_url(url).port)

    def exhaust_pool(self) -> None:
        connections.settings[DATABASE]["OPTIONS"]["pool"] = {"min_size": 1, "max_size": 1}
        connection = connections.create_connection(DATABASE)
        self.callback(connection.close_pool)
        connection.pool.open()
        self.enter_context(connection.pool.connection())

    def make_serializable(self) -> None:
        connections.settings[DATABASE]["OPTIONS"]["isolation_level"] = psycopg.IsolationLevel.SERIALIZABLE

    def lock_sqlite_at_begin(self) -> None:
        """Follow Django's advice against "database is locked" errors."""
        connections.settings[DATABASE]["OPTIONS"]["transaction_mode"] = "IMMEDIATE"

    def record_statements(self) -> list[str]:
        def record(execute, text, *args):
            statements.append(text)
            return execute(text, *args)

        def watch(connection, **_) -> None:
            connection.execute_wrappers.append(record)

        statements = []
        connection_created.connect(watch)
        self.callback(connection_created.disconnect, watch)
        return statements


class Connections:
    """Counts an engine's connections through its events, which a copy of its pool must fire too."""

    def __init__(self, engine: sa.Engine) -> None:
        self.opened = self.open = self.peak = 0
        self._lock = threading.Lock()
        sa.event.listen(engine, "connect", lambda *_: self._count(1))
        sa.event.listen(engine, "close", lambda *_: self._count(-1))

    def _count(self, change: int) -> None:
        with self._lock:
            self.opened += change > 0
            self.open += change
            self.peak = max(self.peak, self.open)
