"""The Tasks framework that the project uses: ``django.tasks``, or its backport ``django_tasks``."""

from __future__ import annotations

from importlib import import_module
from importlib.util import find_spec
from typing import Any

import django
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured


def _uses_backport() -> bool:
    if django.VERSION < (6,):
        return True
    try:  # a project can upgrade Django before it changes its imports
        return any(app.partition(".")[0] == "django_tasks" for app in settings.INSTALLED_APPS)
    except ImproperlyConfigured:
        return False


IS_BACKPORT = _uses_backport()
PACKAGE = "django_tasks" if IS_BACKPORT else "django.tasks"

if find_spec(PACKAGE) is None:
    raise ImportError("emq.django needs Django 6, or Django 5.2 and a backport: pip install django-tasks")

import_module(f"{PACKAGE}.checks")  # registers them, so the backport need not be in INSTALLED_APPS

base: Any = import_module(f"{PACKAGE}.base")
signals: Any = import_module(f"{PACKAGE}.signals")
task_backends: Any = import_module(PACKAGE).task_backends
BaseTaskBackend: Any = import_module(f"{PACKAGE}.backends.base").BaseTaskBackend
normalize_json: Any = import_module(
    "django_tasks.utils" if IS_BACKPORT else "django.utils.json"
).normalize_json

_exceptions = import_module(f"{PACKAGE}.exceptions")
InvalidTask: type[Exception] = _exceptions.InvalidTaskError if IS_BACKPORT else _exceptions.InvalidTask
TaskResultDoesNotExist: type[Exception] = _exceptions.TaskResultDoesNotExist
