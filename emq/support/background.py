"""Helpers for asyncio: start and stop tasks, wait for an event, reach a loop, and recognize an async function."""

from __future__ import annotations

import asyncio
import contextlib
import sys
from collections.abc import Awaitable, Callable, Coroutine, Generator
from contextvars import Context
from functools import partial
from typing import Any, TypeVar

if sys.version_info >= (3, 14):
    from inspect import iscoroutinefunction
else:
    from asyncio import iscoroutinefunction  # also recognizes autospec mocks on 3.11; deprecated in 3.14

T = TypeVar("T")


def start_task(work: Coroutine[Any, Any, T], **options: Any) -> asyncio.Task[T]:
    """Like ``asyncio.create_task``, but ``work`` does not start in this call, even with an eager task factory."""
    loop = asyncio.get_running_loop()
    if loop.get_task_factory() is None:
        return loop.create_task(work, **options)
    task = loop.create_task(_after_yield(work), **options)
    task.add_done_callback(lambda _: work.close())  # it never starts if the task is cancelled first
    return task


async def _after_yield(work: Coroutine[Any, Any, T]) -> T:
    await asyncio.sleep(0)
    return await work


def in_context(context: Context, work: Coroutine[Any, Any, T]) -> Awaitable[T]:
    """Return an awaitable that runs ``work`` in the awaiting task, but with the variables of ``context``."""
    return _InContext(context, work)


class _InContext(Generator[Any, Any, T]):
    def __init__(self, context: Context, work: Coroutine[Any, Any, T]) -> None:
        self._context = context
        self._work = work

    def __getattr__(self, name: str) -> Any:
        """Pass on ``cr_frame`` and ``cr_await``, from which the stack of a suspended task is read."""
        return getattr(self._work, name)

    def __await__(self) -> Generator[Any, Any, T]:
        return self

    def send(self, value: Any) -> Any:
        return self._context.run(self._work.send, value)

    def throw(self, *error: Any) -> Any:
        return self._context.run(self._work.throw, *error)


async def cancel_and_wait(*tasks: asyncio.Task[Any]) -> None:
    """Cancel tasks, and wait until they have ended. Their errors are ignored."""
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


async def wait_at_most(seconds: float | None, event: asyncio.Event) -> None:
    """Wait until ``event`` is set or ``seconds`` have passed. With ``None``, there is no limit."""
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await event.wait()


def call_on(loop: asyncio.AbstractEventLoop, callback: Callable[..., object], *args: object) -> None:
    """Schedule a callback on ``loop`` from any thread. Do nothing if that loop is closed."""
    with contextlib.suppress(RuntimeError):
        loop.call_soon_threadsafe(callback, *args)


def run_now(work: Coroutine[Any, Any, T]) -> T:
    """Return the result of a coroutine that blocks instead of suspending, without an event loop."""
    try:
        work.send(None)
    except StopIteration as finished:
        value: T = finished.value
        return value
    raise AssertionError("the coroutine must never suspend")


def current_loop() -> asyncio.AbstractEventLoop | None:
    """Return the running event loop, if any. Callbacks for lost leases run on it."""
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def is_async(function: object) -> bool:
    """Return whether calling ``function`` returns a coroutine."""
    while isinstance(function, partial):
        function = function.func
    return iscoroutinefunction(function) or iscoroutinefunction(getattr(type(function), "__call__", None))  # noqa: B004
