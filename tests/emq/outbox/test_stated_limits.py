"""The limits that the manual states for SQLAlchemy applications are real, and its remedies work."""

from __future__ import annotations

import pytest
from sqlalchemy import orm

from emq.errors import OutboxError

pytestmark = pytest.mark.parametrize("empty_database_url", ["sqlite"], indirect=True)


def test_on_a_file_a_cancel_after_a_write_finds_the_database_locked(shop):
    handle = shop.commit("order")
    with shop.use_engine(shop.url, connect_args={"timeout": 0}).begin() as connection:
        connection.execute(shop.orders.insert().values(id=1))
        with pytest.raises(OutboxError, match="database is locked"):
            shop.note.handle(handle.id).cancel()


@pytest.mark.parametrize(("closes", "saved"), [(True, [1, 2]), (False, [1])])
async def test_a_scoped_session_survives_a_failed_flush_only_with_the_middleware(shop, conn, closes, saved):
    class Base(orm.DeclarativeBase): ...

    class Order(Base):
        __table__ = shop.orders

    session = orm.scoped_session(orm.sessionmaker(shop.engine))
    shop.callback(orm.close_all_sessions)  # without the middleware, the last session keeps its connection
    shop.app.middleware = [lambda job: session()] if closes else []

    @shop.app.task(queue=shop.queue, attempts=1)
    def save(id: int) -> None:
        session.add(Order(id=id))
        session.flush()
        session.commit()
        shop.ran.append(id)

    await shop.app.aenqueue_many([save.prepare(id) for id in (1, 1, 2)])
    await shop.worker(conn, concurrency=1).run(until_empty=True)

    assert shop.ran == saved
