"""Gives each task working database connections when the application uses Django's ORM.

Django closes broken and expired connections around each request, but a task runs outside any request. This module
never loads Django: it does nothing until the application has imported ``django.db`` and configured its settings.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import logging
import sys
from collections.abc import Awaitable, Callable, Iterator
from contextvars import ContextVar
from typing import Any, TypeVar

from .pools import adapt_pools
from .settings import django_settings
from .state import reveal_state, wait_for_sync_thread

T = TypeVar("T")

log: logging.Logger = logging.getLogger("emq.worker")

_opened: ContextVar[list[Any] | None] = ContextVar("emq_django_connections", default=None)
"""The connections that the current async task has opened."""


@contextlib.contextmanager
def fresh_connections() -> Iterator[None]:
    """Close this thread's unusable and expired connections before and after a plain ``def`` task.

    A connection that is already in a transaction belongs to the caller, such as a ``TestCase``, and is left open.
    """
    _adapt_pools()
    borrowed = []
    for connection in _thread_connections():
        if connection.in_atomic_block:
            borrowed.append(connection)
        else:
            with _discard_on_error(connection):
                _prepare(connection)
    token = _opened.set(None)  # an enclosing async task cannot close this thread's connections
    try:
        yield
    finally:
        _opened.reset(token)
        for connection in _thread_connections():
            if connection not in borrowed:
                with _discard_on_error(connection):
                    _release(connection)


def call_with_fresh_connections(function: Callable[..., T], *args: object) -> T:
    """Call a plain ``def`` task in a `fresh_connections` block."""
    if not _is_configured():
        return function(*args)
    with fresh_connections():
        return function(*args)


def with_fresh_connections(call: Awaitable[T]) -> Awaitable[T]:
    """Give an async task its own thread and connections for ORM calls, as Django does for an ASGI request."""
    return _run_in_own_context(call) if _is_configured() else call


def _is_configured() -> bool:
    # Another thread may be halfway through importing Django, so look for the object rather than the module.
    return hasattr(sys.modules.get("django.db"), "connections") and django_settings() is not None


def _thread_connections() -> list[Any]:
    return sys.modules["django.db"].connections.all(initialized_only=True) if _is_configured() else []


def _adapt_pools() -> None:
    if _is_configured():
        adapt_pools(sys.modules["django.db"].connections)


def _prepare(connection: Any) -> None:
    connection.queries_log.clear()
    connection.close_if_unusable_or_obsolete()
    # Without CONN_HEALTH_CHECKS, Django finds out that a persistent connection was dropped only when a query fails.
    # That would cost a job an attempt, so check it here.
    is_unchecked = connection.connection is not None and not connection.settings_dict["CONN_HEALTH_CHECKS"]
    if is_unchecked and not connection.is_usable():
        connection.close()


def _release(connection: Any) -> None:
    if connection.in_atomic_block:  # the task never left an atomic block, so the object cannot be used again
        _discard(connection)
    else:
        connection.close_if_unusable_or_obsolete()


def _discard(connection: Any) -> None:
    with contextlib.suppress(Exception):
        connection.close()
    del sys.modules["django.db"].connections[connection.alias]


@contextlib.contextmanager
def _discard_on_error(connection: Any) -> Iterator[None]:
    """Replace a connection that cannot be checked or closed, so that the error does not fail a job."""
    try:
        yield
    except Exception:
        log.warning(
            "cannot close the database connection %r; the next task opens a new one",
            connection.alias,
            exc_info=True,
            extra={"event_key": "emq.tasks.connection_discarded"},
        )
        _discard(connection)


async def _run_in_own_context(call: Awaitable[T]) -> T:
    from asgiref.sync import ThreadSensitiveContext, sync_to_async

    reveal_state()  # the job began in a thread if a plain function has returned this call
    _watch_connections()
    _adapt_pools()
    opened: list[Any] = []
    token = _opened.set(opened)
    try:
        async with ThreadSensitiveContext():
            try:
                return await call
            except asyncio.CancelledError:
                wait_for_sync_thread()
                raise
            finally:
                if opened:  # a task that never used the database needs no thread
                    await sync_to_async(_close_opened)(opened)
    finally:
        _opened.reset(token)


@functools.cache
def _watch_connections() -> None:
    from django.db.backends.signals import connection_created

    connection_created.connect(_note_opened)


def _note_opened(connection: Any, **_: object) -> None:
    if (opened := _opened.get()) is not None and connection not in opened:
        opened.append(connection)


def _close_opened(opened: list[Any]) -> None:
    """Close the connections regardless of CONN_MAX_AGE, because their thread ends with the task."""
    for connection in _thread_connections():
        if connection in opened:
            with _discard_on_error(connection):
                connection.close()
