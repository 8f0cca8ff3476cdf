"""The handlers that ``manage.py emq_worker`` passes to `emq work`: ``handler``, and ``serial_handler`` for SQLite.

The name is followed by a colon and the backend's alias, in hexadecimal because an alias may contain a dot. A supervisor
of emq 0.4.0 passes no alias, and keeps the schedules itself.
"""

import logging

import django
from django.apps import apps
from django.conf import settings

from .framework import task_backends
from .handler import Handler
from .schedules import schedules_of


def __getattr__(name: str) -> Handler:
    """Build a handler when a worker process asks for it, so that importing this module needs no settings."""
    kind, has_alias, alias = name.partition(":")
    if kind not in ("handler", "serial_handler"):
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    if not apps.ready:  # a supervised process is a new interpreter
        django.setup()
    if (
        not settings.LOGGING
    ):  # with DEBUG, Django's default handler would repeat the lines that the worker prints
        logger = logging.getLogger("django")
        logger.handlers = [handler for handler in logger.handlers if handler.name != "console"]
    if not has_alias:
        return Handler(one_at_a_time=kind == "serial_handler")
    alias = bytes.fromhex(alias).decode()
    return Handler(
        one_at_a_time=kind == "serial_handler",
        declarations=lambda queue: schedules_of(queue, alias),
        backends=[task_backends[alias]],
    )
