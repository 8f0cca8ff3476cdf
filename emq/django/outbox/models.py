"""The outbox table. It has the same columns as that of `emq.sqlalchemy`."""

from django.db import models

from ...outbox.rows import TABLE_NAME


class OutboxRow(models.Model):  # type: ignore[misc]
    """A job that has been committed, until half a minute after it was sent."""

    id = models.BigAutoField(primary_key=True)
    job_id = models.CharField(max_length=14)
    queue = models.CharField(max_length=128)
    payload = models.TextField()
    options = models.TextField()
    size = models.IntegerField()
    created_ms = models.BigIntegerField()
    due_ms = models.BigIntegerField()
    sent_ms = models.BigIntegerField(null=True)
    error = models.TextField(null=True)

    class Meta:
        """The table's name and indexes."""

        db_table = TABLE_NAME
        default_permissions = ()
        indexes = (
            models.Index(fields=["job_id"], name="emq_outbox_job"),
            models.Index(fields=["due_ms", "id"], name="emq_outbox_due"),
        )
