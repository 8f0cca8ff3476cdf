"""Configures Django for one test, so that the test's body can serve both an app and a Django project."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import django
import sqlalchemy as sa
from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.db import connections
from django.utils.functional import empty
from psycopg.conninfo import conninfo_to_dict

from codemojex.testing.servers import conninfo
from emq import integration

DATABASE = "shop"
"""The alias of the outbox's database. The default database is left empty, so that any use of it raises."""


@contextlib.contextmanager
def django_project(
    queue_url: str, queues: list[str], outbox_url: sa.URL | None, options: dict | None = None, **database: Any
) -> Iterator[None]:
    """Configure Django during the block.

    ``options`` has further options of the backend, and ``database`` further settings of the outbox's database.

    Django has no public way to forget its settings, but emq treats every task differently while there are any.
    """
    options = {"URL": queue_url, "OUTBOX": DATABASE if outbox_url else False, **(options or {})}
    settings.configure(
        DATABASES={"default": {}, DATABASE: _database(outbox_url) | database if outbox_url else {}},
        INSTALLED_APPS=["emq.django", "emq.django.outbox"],
        LOGGING_CONFIG=None,
        TASKS={"default": {"BACKEND": "emq.django.EmqBackend", "QUEUES": queues, "OPTIONS": options}},
        TIME_ZONE="UTC",
    )
    from emq.django.atomic_blocks import AtomicGuard
    from emq.django.backend import producer_for
    from emq.django.framework import task_backends

    try:
        django.setup()
        apps.get_app_config("emq").ready()  # Django calls it only once in a process
        if outbox_url:
            in_view(lambda: call_command("migrate", database=DATABASE, verbosity=0))
        yield
    finally:
        for thread in threading.enumerate():  # a stopped relay closes its connection in the background
            if thread.name.startswith("emq-outbox"):
                thread.join(60)
        producer_for(queue_url).close()
        producer_for.cache_clear()
        for registry in (connections, task_backends):
            vars(registry).clear()
            registry.__init__()
        integration._active.pop(AtomicGuard, None)
        settings._wrapped = empty


def in_view(function: Callable[..., Any], *args: Any) -> Any:
    """Make a call as a view would: off the event loop, with database connections that are then closed."""
    with ThreadPoolExecutor(1) as thread:
        try:
            return thread.submit(function, *args).result()
        finally:
            thread.submit(connections.close_all)


def django_task(function: Callable[..., Any], **options: Any) -> Any:
    """Apply Django's ``@task``, which would refuse a function that is defined inside another."""
    from tests.emq.django.project.demo.framework import task

    function.__qualname__ = function.__name__
    return task(function, **options)


def django_handler() -> Any:
    """Return the handler that ``manage.py emq_worker`` runs."""
    from emq.django import entrypoint

    return getattr(entrypoint, f"handler:{b'default'.hex()}")


def _database(url: sa.URL) -> dict[str, Any]:
    if url.get_backend_name() == "sqlite":
        return {"ENGINE": "django.db.backends.sqlite3", "NAME": url.database}
    options = conninfo_to_dict(conninfo(url))
    return {"ENGINE": "django.db.backends.postgresql", "NAME": options.pop("dbname"), "OPTIONS": options}
