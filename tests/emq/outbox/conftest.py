"""A shop whose app has an outbox, on each kind of database."""

from __future__ import annotations

import pytest
import sqlalchemy as sa

import emq


class Shop:
    """An app with the task ``note``, which appends its argument to ``ran``."""

    def __init__(self, database_url: str, queue_url: str, queue: str) -> None:
        self.url = sa.make_url(database_url)
        if self.url.get_backend_name() == "postgresql":
            self.url = self.url.set(drivername="postgresql+psycopg")
        self.engine, self.metadata, self.ran = sa.create_engine(self.url), sa.MetaData(), []
        self.orders = sa.Table("orders", self.metadata, sa.Column("id", sa.Integer, primary_key=True))
        self.app = emq.App(queue_url, outbox=emq.sqlalchemy.Outbox(self.engine, self.metadata))
        self.table = self.app.outbox.table
        self.metadata.create_all(self.engine)

        @self.app.task(queue=queue)
        async def note(label: str) -> str:
            self.ran.append(label)
            return label

        self.note = note

    def commit(self, label: str, **options) -> emq.SyncTaskHandle[str]:
        with self.engine.begin() as connection:
            return self.note.using(transaction=connection, **options).enqueue(label)

    def rows(self) -> list[sa.Row]:
        with self.engine.connect() as connection:
            return connection.execute(sa.select(self.table).order_by(self.table.c.id)).all()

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

    async def work(self, conn: emq.Connector) -> None:
        """Run a worker as in production, until there is nothing to do."""
        await emq.Worker(conn.queue(self.note.queue_name), emq.tasks(self.app)).run(until_empty=True)


@pytest.fixture
def make_shop(empty_database_url, queue):
    shops = []

    def make(queue_url: str) -> Shop:
        shops.append(Shop(empty_database_url, queue_url, queue))
        return shops[-1]

    yield make
    for shop in shops:
        shop.app._producer.close()
        shop.engine.dispose()


@pytest.fixture
def shop(make_shop, valkey_url) -> Shop:
    return make_shop(valkey_url)
