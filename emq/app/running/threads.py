"""Runs plain ``def`` tasks in the worker's threads."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Callable
from contextvars import copy_context

from ..sync_calls import worker_loop
from .django_connections import call_with_fresh_connections, with_fresh_connections


async def run_in_thread(function: Callable[[], object]) -> object:
    """Call ``function`` in a thread and return its result."""
    loop, context = asyncio.get_running_loop(), copy_context()
    context.run(worker_loop.set, loop)
    value = await loop.run_in_executor(None, context.run, call_with_fresh_connections, function)
    # An async function wrapped by a synchronous decorator looks synchronous but returns an awaitable, so await it.
    return await with_fresh_connections(value) if inspect.isawaitable(value) else value
