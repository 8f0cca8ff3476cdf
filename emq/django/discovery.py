"""Imports each app's ``tasks`` module, except one that a dependency ships for another task queue."""

from __future__ import annotations

import logging
from importlib import import_module
from pathlib import Path
from typing import Any

from django.apps import apps
from django.conf import settings
from django.utils.module_loading import module_has_submodule

log: logging.Logger = logging.getLogger("emq.worker")

_OTHER_QUEUES = frozenset(
    {
        "arq",
        "background_task",
        "celery",
        "django_dramatiq",
        "django_huey",
        "django_q",
        "django_rq",
        "dramatiq",
        "huey",
        "kombu",
        "procrastinate",
        "rq",
        "taskiq",
    }
)

skipped_modules: dict[str, str] = {}
"""The ``tasks`` modules that could not be imported, each with the package of the queue that it needs."""


def import_tasks_modules() -> None:
    """Import the modules. A failure is raised unless it is sure to be harmless, because tasks would be missing."""
    for app in apps.get_app_configs():
        module = f"{app.name}.tasks"
        if module in skipped_modules or not module_has_submodule(app.module, "tasks"):
            continue
        try:
            import_module(module)
        except ModuleNotFoundError as error:
            if error.name not in _OTHER_QUEUES or not _is_dependency(app):
                raise
            skipped_modules[module] = error.name


def log_skipped_modules() -> None:
    """Log each skipped module. It is not a warning, because the project can neither change nor exclude the module."""
    for module, queue in skipped_modules.items():
        log.info(
            "skipped %s, because it is written for %s, which is not installed",
            module,
            queue,
            extra={"event_key": "emq.django.tasks_skipped"},
        )


def _is_dependency(app: Any) -> bool:
    """Return whether an app is installed, and not as a part of the distribution that has the project's settings."""
    from importlib.metadata import packages_distributions  # deferred: only a failed import needs it

    if {"site-packages", "dist-packages"}.isdisjoint(Path(app.path).parts):
        return False
    distributions = packages_distributions()
    of_app, of_project = (
        set(distributions.get(module.partition(".")[0], ()))
        for module in (app.name, settings.SETTINGS_MODULE or "")
    )
    return bool(of_app - of_project)
