"""The handlers that ``manage.py emq_worker`` passes to `emq work`: ``handler``, and ``serial_handler`` for SQLite."""

import logging

import django
from django.apps import apps
from django.conf import settings

from .handler import Handler


def __getattr__(name: str) -> Handler:
    """Build a handler when a worker process asks for it, so that importing this module needs no settings."""
    if name not in ("handler", "serial_handler"):
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    if not apps.ready:  # a supervised process is a new interpreter
        django.setup()
    if (
        not settings.LOGGING
    ):  # with DEBUG, Django's default handler would repeat the lines that the worker prints
        logger = logging.getLogger("django")
        logger.handlers = [handler for handler in logger.handlers if handler.name != "console"]
    return Handler(one_at_a_time=name == "serial_handler")
