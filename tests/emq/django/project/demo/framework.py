"""The Tasks framework, imported as an application on this version of Django would import it."""

import django

if django.VERSION < (6,):
    from django_tasks import default_task_backend, exceptions, signals, task
    from django_tasks.exceptions import InvalidTaskError as InvalidTask

    IMMEDIATE = "django_tasks.backends.immediate.ImmediateBackend"
else:
    from django.tasks import default_task_backend, exceptions, signals, task
    from django.tasks.exceptions import InvalidTask

    IMMEDIATE = "django.tasks.backends.immediate.ImmediateBackend"

__all__ = ["IMMEDIATE", "InvalidTask", "default_task_backend", "exceptions", "signals", "task"]
