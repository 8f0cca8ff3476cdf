"""Runs plain ``def`` tasks in the worker's threads."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Callable, Coroutine
from contextvars import ContextVar, copy_context
from typing import Any, TypeVar

from ...errors import EmqError
from ..lease import current_loop
from .django_connections import call_with_fresh_connections, with_fresh_connections

T = TypeVar("T")

worker_loop: ContextVar[asyncio.AbstractEventLoop | None] = ContextVar("emq_worker_loop", default=None)


async def run_in_thread(function: Callable[[], object]) -> object:
    """Call ``function`` in a thread and return its result."""
    loop, context = asyncio.get_running_loop(), copy_context()
    context.run(worker_loop.set, loop)
    value = await loop.run_in_executor(None, context.run, call_with_fresh_connections, function)
    # An async function wrapped by a synchronous decorator looks synchronous but returns an awaitable, so await it.
    return await with_fresh_connections(value) if inspect.isawaitable(value) else value


def from_thread(coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine on the worker's event loop from a plain ``def`` task, and return its result.

        emq.from_thread(job.progress("50%"))

    Raises:
        EmqError: the caller is not a plain ``def`` task that runs in a worker's thread.
    """
    loop = worker_loop.get()
    if loop is None or current_loop() is loop:
        coroutine.close()
        raise EmqError(
            "emq.from_thread() must be called by a plain def task in a worker; in async code, use await"
        )
    return asyncio.run_coroutine_threadsafe(coroutine, loop).result()
