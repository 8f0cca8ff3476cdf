"""The Tasks framework that the project uses: ``django.tasks``, or its backport ``django_tasks``."""

from __future__ import annotations

import re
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
PACKAGE, UNUSED_PACKAGE = (
    ("django_tasks", "django.tasks") if IS_BACKPORT else ("django.tasks", "django_tasks")
)

if find_spec(PACKAGE) is None:
    raise ImportError("emq.django needs Django 6, or Django 5.2 and a backport: pip install django-tasks")

_package: Any = import_module(PACKAGE)


def check_version() -> None:
    """Raise ``ImproperlyConfigured`` if the backport is in use and is too old for the backend."""
    if IS_BACKPORT and [*map(int, re.findall(r"\d+", _package.__version__)[:2])] < [0, 12]:
        raise ImproperlyConfigured(
            f"emq.django needs django-tasks 0.12 or later, not {_package.__version__}; "
            "upgrade it, and any package that pins it"
        )


# Before 0.9, the imports below fail. With 0.9 to 0.11, a project that has only an emq.App works.
if find_spec(f"{PACKAGE}.base") is None:
    check_version()

import_module(f"{PACKAGE}.checks")  # registers them, so the backport need not be in INSTALLED_APPS

base: Any = import_module(f"{PACKAGE}.base")
signals: Any = import_module(f"{PACKAGE}.signals")
task_backends: Any = _package.task_backends
BaseTaskBackend: Any = import_module(f"{PACKAGE}.backends.base").BaseTaskBackend
normalize_json: Any = import_module(
    "django_tasks.utils" if IS_BACKPORT else "django.utils.json"
).normalize_json

_exceptions = import_module(f"{PACKAGE}.exceptions")
# django-tasks 0.12 does not have Django's name for it yet.
InvalidTask: type[Exception] = getattr(_exceptions, "InvalidTask", None) or _exceptions.InvalidTaskError
TaskResultDoesNotExist: type[Exception] = _exceptions.TaskResultDoesNotExist
