"""Gives each job its own copy of what Django keeps for each request, and lends it cache connections.

Django keeps the language, the time zone, the URL prefix, the URLconf and the cache backends in asgiref's ``Local``
objects, which store their values in context variables. A job starts with a copy of the worker's context, but that is
not enough:

- Before version 3.9, asgiref changes those values in place, so every copy of a context shares them.
- Since version 3.12, it hides them from every thread except the one that set them.
- A cache backend that a job creates is lost with its context, and nothing closes its connection.

This module does nothing until the application has configured Django.
"""

from __future__ import annotations

import sys
from collections.abc import Awaitable, Callable
from contextvars import ContextVar, copy_context
from typing import Any, TypeVar

from ..running.slots import after_threads
from .django_cache_loans import CacheLoan

T = TypeVar("T")

_current_loan: ContextVar[CacheLoan | None] = ContextVar("emq_django_caches", default=None)


def with_own_state(function: Callable[..., Awaitable[T]], *args: Any) -> Awaitable[T]:
    """Call a job's handler, with its own state if the application uses Django. Call this in the job's context."""
    if "django.conf" in sys.modules and _current_loan.get() is None and _is_configured():
        return _call_with_own_state(function, *args)
    return function(*args)


async def _call_with_own_state(function: Callable[..., Awaitable[T]], *args: Any) -> T:
    token = _current_loan.set(loan := _take_state())
    try:
        return await function(*args)
    finally:
        _current_loan.reset(token)
        after_threads(loan.give_back)


def wait_for_sync_thread() -> None:
    """Keep a cancelled job's caches until its calls of ``sync_to_async`` have ended, which its slot does not track."""
    from asgiref.sync import SyncToAsync

    executor = SyncToAsync.context_to_thread_executor.get(SyncToAsync.thread_sensitive_context.get())
    if executor is not None and (loan := _current_loan.get()) is not None:
        loan.last_call = executor.submit(int)  # the executor has one thread, so this ends after the others


def middleware() -> list[Callable[..., Awaitable[object]]]:
    """Return the layer that does the same outside the application's own middleware, if Django is loaded."""
    return [_layer] if "django.conf" in sys.modules else []


async def _layer(given: Any, call_next: Callable[[Any], Awaitable[object]]) -> object:
    return await with_own_state(call_next, given)


def call_with_own_state(function: Callable[[], T]) -> T:
    """Run a job in this thread, in a context and with a state of its own."""

    def call() -> T:
        if not _is_configured():
            return function()
        loan = _take_state()
        try:
            return function()
        finally:
            loan.give_back()

    return copy_context().run(call)


def _take_state() -> CacheLoan:
    """Detach the current context's state from the worker's, and lend it cache backends."""
    for variable, value in copy_context().items():
        if variable.name == "asgiref.local" and type(value) is dict:
            variable.set(dict(value))
    reveal_state()
    if prefix := sys.modules["django.conf"].settings.FORCE_SCRIPT_NAME:
        from django.urls import get_script_prefix, set_script_prefix

        if (
            get_script_prefix() == "/"
        ):  # `django.setup()` has set it in a context that the worker did not inherit
            set_script_prefix(prefix)
    return CacheLoan()


def reveal_state() -> None:
    """Make the current context's state visible in this thread.

    asgiref does that only in ``sync_to_async``, which would also make a task's ``async_to_sync`` use the worker's event
    loop. So this calls the private function that it uses, which every supported version has.
    """
    if "django.conf" in sys.modules and (
        restore := getattr(sys.modules.get("asgiref.sync"), "_restore_context", None)
    ):
        restore(copy_context())


def _is_configured() -> bool:
    # Another thread may be halfway through importing Django, so look for the object rather than the module.
    settings = getattr(sys.modules.get("django.conf"), "settings", None)
    return settings is not None and settings.configured
