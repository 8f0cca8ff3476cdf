"""The everyday benchmark's producer for every backend of Django's Tasks."""

from __future__ import annotations

import django
from django.apps import apps
from django.core.management import call_command

django.setup()

from project.tasks import busy, noop  # noqa: E402  # a task needs the settings

enqueue, enqueue_busy = noop.enqueue, busy.enqueue


def delete_jobs() -> None:
    if apps.is_installed("django_tasks_db"):
        call_command("migrate", verbosity=0)
        call_command("flush", interactive=False, verbosity=0)
