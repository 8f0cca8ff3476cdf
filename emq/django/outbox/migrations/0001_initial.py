"""Create the outbox table."""

from typing import Any

from django.db import migrations, models


class Migration(migrations.Migration):  # type: ignore[misc]
    """Create the table with its indexes."""

    initial = True

    operations: Any = (
        migrations.CreateModel(
            name="OutboxRow",
            fields=[
                ("id", models.BigAutoField(primary_key=True, serialize=False)),
                ("job_id", models.CharField(max_length=14)),
                ("queue", models.CharField(max_length=128)),
                ("payload", models.TextField()),
                ("options", models.TextField()),
                ("size", models.IntegerField()),
                ("created_ms", models.BigIntegerField()),
                ("due_ms", models.BigIntegerField()),
                ("sent_ms", models.BigIntegerField(null=True)),
                ("error", models.TextField(null=True)),
            ],
            options={
                "db_table": "emq_outbox",
                "default_permissions": (),
                "indexes": [
                    models.Index(fields=["job_id"], name="emq_outbox_job"),
                    models.Index(fields=["due_ms", "id"], name="emq_outbox_due"),
                ],
            },
        ),
    )
