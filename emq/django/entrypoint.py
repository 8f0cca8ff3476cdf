"""The handlers that ``manage.py emq_worker`` passes to `emq work`: ``handler``, and ``serial_handler`` for SQLite.

The name is followed by a colon and the backend's alias, in hexadecimal because an alias may contain a dot.
"""

import asyncio
import logging

import django
from django.apps import apps
from django.conf import settings

from ..queue.declarations import Declarations
from ..queue.queue import Queue
from .discovery import log_skipped_modules
from .framework import task_backends
from .project import PROJECT, project_stamp
from .project_workload import ProjectWorkload
from .schedules import schedules_of
from .signalling import warn_of_unsent_signals


class BackendWorkload(ProjectWorkload):
    """The tasks as a deployed worker runs them for one backend: with their schedules, and only this project's jobs."""

    project = PROJECT

    def __init__(self, alias: str, turn: asyncio.Lock | None = None) -> None:
        super().__init__([task_backends[alias]], turn)
        self._alias = alias

    def declarations(self, queue: Queue) -> Declarations:
        return schedules_of(queue, self._alias)

    def log_setup(self) -> None:
        log_skipped_modules()
        warn_of_unsent_signals()


def __getattr__(name: str) -> BackendWorkload:
    """Build a handler when a worker process asks for it, so that importing this module needs no settings."""
    kind, _, alias = name.partition(":")
    if kind not in ("handler", "serial_handler") or not alias:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    if not apps.ready:  # a supervised process that has not run manage.py
        django.setup()
    # With DEBUG, Django's default handler would repeat the lines that the worker prints.
    if not settings.LOGGING:
        logger = logging.getLogger("django")
        logger.handlers = [handler for handler in logger.handlers if handler.name != "console"]
    project_stamp()  # wait for it now, because the worker accepts every job while it is unknown
    return BackendWorkload(
        bytes.fromhex(alias).decode(), asyncio.Lock() if kind == "serial_handler" else None
    )
