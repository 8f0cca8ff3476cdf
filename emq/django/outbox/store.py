"""The outbox table through Django's ORM."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from typing import Any

from django.apps import apps
from django.db import DatabaseError, connections, transaction
from django.db.models import Case, Count, F, Min, When

from ...errors import OutboxError
from ...outbox.rows import LARGE_BYTES, TABLE_NAME, Row, new_row
from ...outbox.store import RELEASE_LOCKS_SQL, USE_INDEXES_SQL, Backlog, Store, Table, is_missing_table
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
        with _rows(self.database) as rows:
            rows.create(**new_row(job))
        if transaction.get_autocommit(self.database) or connections[self.database].in_atomic_block:
            transaction.on_commit(lambda: wake(producer, [job.queue]), self.database)

    def unsent(self, job_id: str) -> Row | None:
        """Return a job's row if it has not been sent. The caller sees the rows of its own transaction too."""
        row = _Table(self).find(job_id)
        return row if row is not None and row.sent_ms is None else None

    def _table(self) -> Table:
        return _Table(self)

    def _disconnect(self) -> None:
        connections[self.database].close()


class _Table:
    """Implements `emq.outbox.store.Table`, on the connection of the calling thread."""

    def __init__(self, outbox: DjangoOutbox) -> None:
        self._outbox = outbox
        self._database = outbox.database
        self._atomic = contextlib.ExitStack()
        self._has_taken = False

    def take(self, now_ms: int, limit: int) -> list[Row]:
        with _rows(self._database) as rows:
            if connections[self._database].features.has_select_for_update_skip_locked:
                self._atomic.enter_context(transaction.atomic(self._database))
                rows = rows.select_for_update(skip_locked=True)
            if self._outbox._has_backlog:
                self._configure(USE_INDEXES_SQL)
            job = [Case(When(size__lte=LARGE_BYTES, then=F(column))) for column in Row._fields[-2:]]
            due = (
                rows.filter(due_ms__lte=now_ms).order_by("due_ms", "id").values_list(*Row._fields[:-2], *job)
            )
            taken = list(map(Row._make, due[:limit]))
        self._has_taken, self._outbox._has_backlog = bool(taken), len(taken) == limit
        return taken

    def end_reading(self) -> None:
        if self._has_taken:
            self._configure(RELEASE_LOCKS_SQL)

    def get(self, id: int) -> Row | None:
        return self._first(id=id)

    def find(self, job_id: str) -> Row | None:
        return self._first(job_id=job_id)

    def update(self, ids: Sequence[int], **values: object) -> None:
        with _rows(self._database) as rows:
            rows.filter(id__in=ids).update(**values)

    def delete(self, ids: Sequence[int]) -> None:
        with _rows(self._database) as rows:
            rows.filter(id__in=ids).delete()

    def backlog(self) -> Backlog:
        with _rows(self._database) as rows:
            totals = rows.filter(sent_ms=None).aggregate(
                rows=Count("*"), oldest_ms=Min("created_ms"), refused=Count("error")
            )
        return Backlog(**totals)

    def commit(self) -> None:
        self._atomic.close()

    def close(self) -> None:
        connection = connections[self._database]
        try:
            self._atomic.__exit__(DatabaseError, DatabaseError(), None)  # roll back
        finally:
            if not connection.in_atomic_block:  # otherwise the connection is a test's
                connection.queries_log.clear()
                if connection.errors_occurred:
                    connection.close()

    def _configure(self, sql: str) -> None:
        """Change PostgreSQL's settings for this transaction, unless it is a test's, which would outlast the batch."""
        connection = connections[self._database]
        if connection.vendor == "postgresql" and not connection.savepoint_ids:
            with connection.cursor() as cursor:
                cursor.execute(sql)

    def _first(self, **condition: object) -> Row | None:
        with _rows(self._database) as rows:
            found = rows.filter(**condition).order_by("id").values_list(*Row._fields).first()
        return found and Row._make(found)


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
