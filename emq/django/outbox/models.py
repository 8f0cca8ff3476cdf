"""The outbox table. It has the same columns as that of `emq.sqlalchemy`."""

from typing import Any

from django.apps import apps
from django.db import models

from ...outbox.rows import TABLE_NAME

# Every module of emq must import without a Django project, as documentation and packaging tools expect.
if apps.apps_ready and apps.is_installed(__package__):

    class OutboxRow(models.Model):  # type: ignore[misc]
        """A job that has been committed, until it has ended."""

        id: Any = models.BigAutoField(primary_key=True)
        job_id: Any = models.CharField(max_length=14)
        queue: Any = models.CharField(max_length=128)
        payload: Any = models.TextField()
        options: Any = models.TextField()
        size: Any = models.IntegerField()
        created_ms: Any = models.BigIntegerField()
        due_ms: Any = models.BigIntegerField()
        sent_ms: Any = models.BigIntegerField(null=True)
        error: Any = models.TextField(null=True)

        class Meta:
            """The table's name and indexes."""

            db_table = TABLE_NAME
            default_permissions: Any = ()
            indexes: Any = (
                models.Index(fields=["job_id"], name="emq_outbox_job"),
                models.Index(fields=["due_ms", "id"], name="emq_outbox_due"),
            )
