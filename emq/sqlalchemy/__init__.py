"""Enqueue jobs in a SQLAlchemy transaction; see docs/emq/transactions.md. Needs SQLAlchemy 2.

app = emq.App(outbox=emq.sqlalchemy.Outbox(engine, Base.metadata))

with Session(engine) as session, session.begin():
    session.add(order)
    send.using(transaction=session).enqueue(order.email)
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

try:
    import sqlalchemy as sa
except ModuleNotFoundError as _missing:
    raise ModuleNotFoundError(
        "emq.sqlalchemy needs SQLAlchemy, which emq's sqlalchemy extra installs", name=_missing.name
    ) from None

from ..errors import MalformedArgument
from ..outbox.rows import TABLE_NAME
from ..outbox.store import AppOutbox
from .store import EngineStore

if TYPE_CHECKING:
    from sqlalchemy.ext.asyncio import AsyncEngine

__all__ = ["Outbox"]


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
        super().__init__(store := EngineStore(engine, metadata, name))
        self.table: sa.Table = store.table

    def __repr__(self) -> str:
        return f"<Outbox {self.table.fullname}>"
