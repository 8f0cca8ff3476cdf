"""The handler that ``manage.py emq_worker`` passes to `emq work`, as ``emq.django.entrypoint:handler``."""

import django
from django.apps import apps

from ..worker.handlers import EachHandler
from .handler import build_handler


def __getattr__(name: str) -> EachHandler:
    """Build the handler when a worker process asks for it, so that importing this module needs no settings."""
    if name != "handler":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    if not apps.ready:  # a supervised process is a new interpreter
        django.setup()
    return build_handler()
