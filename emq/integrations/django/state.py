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

import functools
import sys
from collections.abc import Awaitable, Callable
from contextvars import Context, ContextVar, Token, copy_context
from threading import Thread, get_ident
from typing import Any, TypeVar

from ...worker.slots import after_threads
from .cache_loans import CacheLoan, lend_caches
from .settings import django_settings
from .versions import warn_of_unsupported_version

T = TypeVar("T")

_current_loan: ContextVar[CacheLoan | None] = ContextVar("emq_django_caches")
"""Set only while a job has its own state."""


def with_own_state(function: Callable[..., Awaitable[T]], /, *args: Any, **kwargs: Any) -> Awaitable[T]:
    """Call a job's handler, with its own state if the application uses Django. Call this in the job's context."""
    if _current_loan.get(False) is False and django_settings():
        return _call_with_own_state(function, *args, **kwargs)
    return function(*args, **kwargs)


async def _call_with_own_state(function: Callable[..., Awaitable[T]], /, *args: Any, **kwargs: Any) -> T:
    changes = reveal_state(detach=True)
    loan = _take_state(changes)
    changes.append(_current_loan.set(loan))
    try:
        return await function(*args, **kwargs)
    finally:
        # The worker reuses an asyncio task for the next job only if its context is as it was.
        for change in changes:
            change.var.reset(change)
        if loan is not None:
            after_threads(loan.give_back)


def wait_for_sync_thread() -> None:
    """Keep a cancelled job's caches until its calls of ``sync_to_async`` have ended, which its slot does not track."""
    from asgiref.sync import SyncToAsync

    try:
        executor = SyncToAsync.context_to_thread_executor.get(SyncToAsync.thread_sensitive_context.get())
    except (AttributeError, LookupError):
        warn_of_unsupported_version()
        return
    if executor is not None and (loan := _current_loan.get(None)) is not None:
        loan.last_call = executor.submit(int)  # the executor has one thread, so this ends after the others


def call_with_revealed_state(function: Callable[..., T], *args: object) -> T:
    """Call a function in another thread than the one in which its job began."""
    reveal_state()
    return function(*args)


def _take_state(changes: list[Token[Any]]) -> CacheLoan | None:
    """Give the current context its URL prefix and cache backends."""
    _check_asgiref()
    if prefix := django_settings().FORCE_SCRIPT_NAME:
        from django.urls import get_script_prefix, set_script_prefix

        # `django.setup()` may have set it in a context that the worker did not inherit.
        if get_script_prefix() == "/":
            set_script_prefix(prefix)
    return lend_caches(changes)


def reveal_state(*, detach: bool = False) -> list[Token[Any]]:
    """Make the current context's state visible in this thread.

    With ``detach``, also stop sharing it, and return the tokens that restore it.

    asgiref reveals state only in ``sync_to_async``, which would also make a task's ``async_to_sync`` use the worker's
    event loop. So this calls the private function that it uses, which every supported version has.
    """
    changes, hidden, thread = [], {}, get_ident()
    for variable, value in copy_context().items():
        if variable.name == "asgiref.local":
            if detach:
                changes.append(variable.set(dict(value) if type(value) is dict else value))
            if getattr(value, "thread_id", thread) != thread:
                hidden[variable] = value
    if hidden and (restore := getattr(sys.modules.get("asgiref.sync"), "_restore_context", None)):
        try:
            restore(hidden)
        except Exception:
            warn_of_unsupported_version()
    return changes


@functools.cache
def _check_asgiref() -> None:
    """Warn unless `reveal_state` works. If asgiref renamed what it looks for, it would silently do nothing."""
    from asgiref.local import Local

    local, startup, seen = Local(), Context(), []

    def job() -> None:
        reveal_state(detach=True)
        seen.append(getattr(local, "owner", None))
        local.owner = "job"

    startup.run(setattr, local, "owner", "startup")
    thread = Thread(target=startup.copy().run, args=[job], name="emq-asgiref-check")
    try:
        thread.start()
    except RuntimeError:  # the process can start no more threads, which must not fail an async job
        return
    thread.join()
    if [*seen, startup.run(getattr, local, "owner")] != ["startup", "startup"]:
        warn_of_unsupported_version()
