"""Support for any application that uses Django, whether its tasks are Django's or an `emq.App`'s.

The backend for Django's Tasks framework is in `emq.django`.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from functools import partial
from typing import Any, TypeVar

from ...integration import Handler, Integration

T = TypeVar("T")


class Django(Integration):
    """Gives each job what Django gives each request: its own state, and working connections."""

    def is_row(self, kind: type) -> bool:
        return issubclass(kind, getattr(sys.modules.get("django.db.models"), "Model", ()))

    def import_advice(self, error: Exception) -> str | None:
        from django.core.exceptions import AppRegistryNotReady, ImproperlyConfigured

        if isinstance(error, ImproperlyConfigured | AppRegistryNotReady):
            return "give emq work a module that sets DJANGO_SETTINGS_MODULE and calls django.setup() first"
        return None

    async def check_queue(self, queue: Any) -> None:
        from .cache_probe import refuse_shared_cache

        await refuse_shared_cache(queue)

    def wrap_handler(self, handler: Handler) -> Handler:
        return self.wrap_job(handler)

    def wrap_job(self, run: Handler) -> Handler:
        from .state import with_own_state

        return partial(with_own_state, run)

    def wrap_blocking(self, call: Callable[..., T], *, is_test_thread: bool = False) -> Callable[..., T]:
        from .connections import call_with_fresh_connections
        from .state import call_with_revealed_state

        return partial(
            call_with_revealed_state, call if is_test_thread else partial(call_with_fresh_connections, call)
        )

    def wrap_awaitable(self, call: Handler) -> Handler:
        from .connections import with_fresh_connections

        return lambda *args: with_fresh_connections(call(*args))
