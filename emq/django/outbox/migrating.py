"""Explains the failure of a data migration that enqueues a task before the outbox's table exists."""

from __future__ import annotations

from django.db import connections
from django.db.models.signals import post_migrate, pre_migrate

from ...errors import OutboxError
from ...outbox.rows import TABLE_NAME

_is_migrating = False


def _track_migration(*, signal: object, **kwargs: object) -> None:
    global _is_migrating
    _is_migrating = signal is pre_migrate


pre_migrate.connect(_track_migration)
post_migrate.connect(_track_migration)


def check_migration_order(database: str) -> None:
    """Raise `OutboxError` if a migration is running and the table is missing.

    The insert would fail too, but it would break the migration's transaction, and on SQLite Django then reports that.
    """
    if _is_migrating and TABLE_NAME not in connections[database].introspection.table_names(
        include_views=True
    ):
        raise OutboxError(
            f"a migration enqueued a task before the table {TABLE_NAME} existed in the database {database!r}; "
            'add ("emq_outbox", "0001_initial") to its dependencies, '
            f"or first run manage.py migrate emq_outbox --database {database}"
        )
