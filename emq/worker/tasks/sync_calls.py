"""Notices when blocking code enqueues a task on an async queue, and never runs the coroutine.

There, ``ship.enqueue(job.source)`` only creates a coroutine. Nothing would be enqueued, and the caller would carry on.
"""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import logging
import threading
import weakref
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from contextvars import ContextVar
from typing import Any, TypeVar

from ...loggers import enable_loggers
from ...queue.dead_letter_log import task_name
from ...results import Dead
from ..lease import current_loop
from .threads import worker_loop

T = TypeVar("T")

log: logging.Logger = logging.getLogger("emq.worker")

_enqueues: ContextVar[list[Coroutine[Any, Any, Any]] | None] = ContextVar("emq_enqueues", default=None)
"""The coroutines that the current plain ``def`` task has created, without earlier ones that have started."""


def watched(send: Callable[[], Awaitable[T]], payload: str) -> Coroutine[Any, Any, T]:
    """Return a coroutine that awaits ``send()``. If blocking code drops it, fail that code's job or log an error."""
    report: weakref.finalize[..., Any] | None = None

    async def enqueue() -> T:
        if report is not None:
            report.detach()
        return await send()

    coroutine = enqueue()
    if current_loop() is not None:
        return coroutine
    if (enqueues := _enqueues.get()) is None:
        report = weakref.finalize(coroutine, _log_dropped, payload)
    else:
        while enqueues and not _is_unstarted(enqueues[-1]):
            del enqueues[-1]
        enqueues.append(coroutine)
    return coroutine


def call_checked(function: Callable[[], T], name: str) -> T:
    """Call the function of the plain ``def`` task ``name`` in this thread, and return its result.

    Raises:
        Dead: it dropped an enqueue. A retry would do the same, and repeat the function's other work.
    """
    enqueues: list[Coroutine[Any, Any, Any]] = []
    token = _enqueues.set(enqueues)
    try:
        value = function()
    finally:
        _enqueues.reset(token)
    # A coroutine that something else refers to may yet run, as after `asyncio.run_coroutine_threadsafe`.
    unstarted = [weakref.ref(coroutine) for coroutine in enqueues if _is_unstarted(coroutine)]
    enqueues.clear()
    if any(reference() is None for reference in unstarted):
        raise Dead(
            f"task {name} called enqueue() without running it, so the call had no effect; "
            "in a plain def task, wrap it: emq.from_thread(enqueue(...))"
        )
    return value


def _is_unstarted(coroutine: Coroutine[Any, Any, Any]) -> bool:
    return inspect.getcoroutinestate(coroutine) == inspect.CORO_CREATED


def _log_dropped(payload: str) -> None:
    enable_loggers()
    log.error(
        "task %s was not enqueued: with an async queue, enqueue() returns a coroutine, and nothing ran it. "
        "Await it in an async function, or declare the task with emq.App, whose enqueue() works in any thread",
        task_name(payload.encode()),
        extra={"event_key": "emq.tasks.call_dropped"},
    )


@contextlib.contextmanager
def stand_in_loop() -> Iterator[None]:
    """Give `emq.from_thread` an event loop in place of a worker's, for a task that a test calls directly."""
    loop = asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever, name="emq-direct-call", daemon=True)
    thread.start()
    token = worker_loop.set(loop)
    try:
        yield
    finally:
        worker_loop.reset(token)
        loop.call_soon_threadsafe(loop.stop)
        thread.join()
        loop.close()
