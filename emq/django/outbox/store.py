"""The outbox table through Django's ORM."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from itertools import starmap
from types import SimpleNamespace
from typing import Any

from django.apps import apps
from django.db import DatabaseError, connections, transaction
from django.db.models import Case, Count, F, Max, Min, Q, When

from ... import redirection
from ...errors import OutboxError
from ...outbox.rows import HEAD_COLUMNS, JOB_COLUMNS, KEPT, LARGE_BYTES, TABLE_NAME, Row, new_row
from ...outbox.store import (
    RELAY_SETTINGS_SQL,
    Backlog,
    Key,
    Store,
    Table,
    exact_matches,
    is_missing_table,
    warn_if_unsupported,
)
from ...outbox.waker import wake
from ...queue.outgoing import Outgoing
from ...sync import Producer

APP_NAME = "emq.django.outbox"


class DjangoOutbox(Store):
    """The outbox in one of the project's databases.

    Attributes:
        database: its alias in the ``DATABASES`` setting.
    """

    def __init__(self, database: str) -> None:
        self.database = database

    def insert(self, job: Outgoing, producer: Producer) -> None:
        """Add a job in the current transaction, and wake a relay after its commit."""
        warn_if_unsupported(connections[self.database].vendor)
        with _rows(self.database) as rows:
            rows.create(**new_row(job) | {"due_ms": self.first_due_ms()})
        if transaction.get_autocommit(self.database) or connections[self.database].in_atomic_block:
            transaction.on_commit(lambda: wake(producer, [job.queue]), self.database)

    def find(self, job_id: str) -> Row | None:
        """Return a job's row. The caller sees the rows of its own transaction too."""
        return self.open_table().first("job_id", job_id)

    def first_due_ms(self) -> int:
        """All tests share one due time, because Django resets the table between them, and keeps a class's test data."""
        return test.session_due_ms if (test := redirection.current()) else 0

    def open_table(self, *, own_connection: bool = False) -> Table:
        return _Table(self.database, own_connection)


class _Table:
    """Implements `emq.outbox.store.Table`, on the connection of the calling thread."""

    def __init__(self, database: str, own_connection: bool) -> None:
        self._database = database
        self._owns_connection = own_connection
        self._is_prepared = False
        self._atomic = contextlib.ExitStack()

    def take(self, now_ms: int, limit: int, *, since_ms: int | None = None) -> list[Row]:
        job = [Case(When(size__lte=LARGE_BYTES, then=F(column))) for column in JOB_COLUMNS]
        with self._query(locks=True) as rows:
            due = rows.filter(due_ms__lte=now_ms).order_by("due_ms", "id")
            if since_ms is not None:
                due = due.filter(due_ms__gte=since_ms)
            return list(starmap(Row, due.values_list(*HEAD_COLUMNS, *job)[:limit]))

    def lock(self, ids: Sequence[int]) -> list[int]:
        with self._query(locks=True) as rows:
            return list(rows.filter(id__in=ids).values_list("id", flat=True))

    def end_reading(self) -> None:
        pass  # SQLite is read outside a transaction

    def first(self, column: Key, value: object) -> Row | None:
        with self._query() as rows:
            found = rows.filter(**{column: value}).order_by("id").values_list(*Row._fields)
            return next(iter(exact_matches(starmap(Row, found), column, [value])), None)

    def heads(self, column: Key, values: Sequence[Any]) -> list[Row]:
        with self._query() as rows:
            found = rows.filter(**{f"{column}__in": values}).values_list(*HEAD_COLUMNS)
            return exact_matches(starmap(Row, found), column, values)

    def page(self, after_id: int, limit: int) -> list[Row]:
        with self._query() as rows:
            return list(
                starmap(Row, rows.filter(id__gt=after_id).order_by("id").values_list(*HEAD_COLUMNS)[:limit])
            )

    def ends_of_queues(self, sent_before_ms: int) -> list[int]:
        with self._query() as rows:
            queues = rows.filter(error=KEPT, sent_ms__lt=sent_before_ms).values_list("queue")
            return [id for _, *ends in queues.annotate(Min("id"), Max("id")) for id in ends]

    def update(self, ids: Sequence[int], *, if_kept: bool = False, **values: object) -> int:
        with self._query() as rows:
            chosen = rows.filter(error=KEPT, sent_ms__isnull=False) if if_kept else rows
            return int(chosen.filter(id__in=ids).update(**values))

    def delete(self, ids: Sequence[int]) -> None:
        with self._query() as rows:
            rows.filter(id__in=ids).delete()

    def backlog(self, due_by_ms: int) -> Backlog:
        with self._query() as rows:
            unsent = rows.filter(sent_ms=None, due_ms__lte=due_by_ms)
            refused = Count("error", filter=~Q(error=KEPT))
            return Backlog(**unsent.aggregate(rows=Count("*"), oldest_ms=Min("created_ms"), refused=refused))

    def commit(self) -> None:
        self._atomic.close()

    def close(self) -> None:
        self._atomic.__exit__(DatabaseError, DatabaseError(), None)  # roll back
        if self._owns_connection:
            connections[self._database].queries_log.clear()

    def disconnect(self) -> None:
        if self._owns_connection:
            connections[self._database].close()
        self.close()

    @contextlib.contextmanager
    def _query(self, *, locks: bool = False) -> Iterator[Any]:
        """Yield a query for the rows. A relay's queries share a transaction, if the database has row locks."""
        if self._owns_connection and not self._is_prepared:
            connections[self._database], self._is_prepared = _own_connection(self._database), True
        connection = connections[self._database]
        with _rows(self._database) as rows:
            if not self._owns_connection or not connection.features.has_select_for_update_skip_locked:
                yield rows
                return
            if not connection.in_atomic_block:
                self._atomic.enter_context(transaction.atomic(self._database))
                if connection.vendor == "postgresql":
                    with connection.cursor() as cursor:
                        cursor.execute(RELAY_SETTINGS_SQL)
            yield rows.select_for_update(skip_locked=True) if locks else rows


def _own_connection(database: str) -> Any:
    """Return a new connection that logs in like the project's, but without its pool or its isolation level."""
    connection = connections.create_connection(database)
    warn_if_unsupported(connection.vendor)
    options = dict(connection.settings_dict["OPTIONS"])
    if (pool := options.pop("pool", None)) and pool is not True:
        connection.Database = _driver_like(pool, connection.Database)
    if connection.vendor == "postgresql":
        from django.db.backends.postgresql.psycopg_any import IsolationLevel  # deferred: it needs the driver

        options["isolation_level"] = IsolationLevel.READ_COMMITTED
    connection.settings_dict = {**connection.settings_dict, "OPTIONS": options, "AUTOCOMMIT": True}
    return connection


def _driver_like(pool: Mapping[str, Any], psycopg: Any) -> Any:
    """Return a copy of the driver that connects as a pool with these options would.

    Django sets a pool's ``kwargs`` and ``configure`` itself, and applies the same to a connection without a pool.
    """

    def connect(**kwargs: Any) -> Any:
        conninfo = pool.get("conninfo", "")
        connection_class = pool.get("connection_class", psycopg.Connection)
        return connection_class.connect(conninfo() if callable(conninfo) else conninfo, **kwargs)

    return SimpleNamespace(**vars(psycopg) | {"connect": connect})


@contextlib.contextmanager
def _rows(database: str) -> Iterator[Any]:
    """Yield a query for the table's rows. If the table is missing, raise an error that names the cure."""
    if not apps.is_installed(APP_NAME):
        raise OutboxError(
            f"the OUTBOX option needs {APP_NAME!r} in INSTALLED_APPS; add it, and run manage.py migrate"
        )
    try:
        yield apps.get_model("emq_outbox", "OutboxRow").objects.using(database)
    except DatabaseError as error:
        if not is_missing_table(error.__cause__):
            raise
        raise OutboxError(
            f"the table {TABLE_NAME} does not exist in the database {database!r}; "
            f"run manage.py migrate --database {database}"
        ) from error
