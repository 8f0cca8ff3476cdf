"""A model without a table, from which ``migrate`` creates the console's permissions."""

from typing import Any

from django.apps import apps
from django.db import models

# Every module of emq must import without a Django project, as documentation and packaging tools expect.
if apps.apps_ready and apps.is_installed(__package__):

    class _NoRows(models.Manager):  # type: ignore[misc]
        """Never queries the missing table. ``dumpdata`` reads unmanaged models too."""

        def get_queryset(self) -> Any:
            return super().get_queryset().none()

    class Job(models.Model):  # type: ignore[misc]
        """Stands for the jobs on the queue server, in ``emq.view_job`` and ``emq.change_job``."""

        id: Any = models.BigAutoField(primary_key=True)
        objects: Any = _NoRows()

        class Meta:
            """The model has only the two permissions that the console checks."""

            managed = False
            base_manager_name = "objects"
            default_permissions = ("view", "change")
