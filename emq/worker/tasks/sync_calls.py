"""Notices when blocking code creates one of emq's coroutines and never runs it.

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
from functools import cache
from typing import Any, TypeVar, cast

from ...loggers import enable_loggers
from ...queue.dead_letter_log import task_name
from ...results import Dead
from ..lease import current_loop
from . import unawaited
from .threads import worker_loop

T = TypeVar("T")

log: logging.Logger = logging.getLogger("emq.worker")

_ENQUEUE, _APP_ENQUEUE = "Task.enqueue", "AppSender.aenqueue"
_BEST_EFFORT_CALLS = ("HeldJob.progress", "HeldJob.log")


def call_checked(function: Callable[[], T], name: str) -> T:
    """Call the function of the plain ``def`` task ``name`` in this thread, and return its result.

    Raises:
        Dead: it dropped one of emq's coroutines. A retry would do the same, and repeat the function's other work.
            A dropped progress report or log line is only logged.
    """
    value, dropped_calls = unawaited.call_recording(function, _coroutine_names())
    for call in dropped_calls:
        method = call.rpartition(".")[2]
        problem = (
            f"task {name} called {method}() without running it, so the call had no effect; "
            f"in a plain def task, wrap it: emq.from_thread({method}(...))"
        )
        if call not in _BEST_EFFORT_CALLS:
            raise Dead(problem)
        log.error("%s", problem, extra={"event_key": "emq.tasks.call_dropped"})
    return value


@cache
def _coroutine_names() -> frozenset[str]:
    """Return the qualified names of the async functions that a task can call."""
    from ...connection.connector import Connector
    from ...queue import admin, dead_letters, flows, jobs, lanes, repeats
    from ..job import HeldJob
    from .handles import TaskHandle

    queue_classes = (
        jobs.Queue,
        lanes.Lanes,
        admin.Admin,
        dead_letters.DeadLetters,
        flows.Flows,
        repeats.Repeats,
    )
    methods = (
        method
        for owner in (*queue_classes, Connector, HeldJob, TaskHandle)
        for _, method in inspect.getmembers(owner, inspect.iscoroutinefunction)
    )
    return frozenset(
        {_ENQUEUE, _APP_ENQUEUE, *(function.__qualname__ for function in (*methods, jobs.send_until_landed))}
    )


def watched(send: Callable[[], Awaitable[T]], payload: str) -> Coroutine[Any, Any, T]:
    """Return a coroutine that awaits ``send()``. If blocking code outside a task drops it, log an error."""
    reports: list[weakref.finalize[..., Any]] = []
    coroutine = _enqueue(send, reports)
    cast("Any", coroutine).__qualname__ = _ENQUEUE  # the name in Python's own warning
    if current_loop() is None and not unawaited.is_recording():
        reports.append(weakref.finalize(coroutine, _log_dropped, payload))
    return coroutine


async def _enqueue(send: Callable[[], Awaitable[T]], reports: list[weakref.finalize[..., Any]]) -> T:
    for report in reports:
        report.detach()
    return await send()


def _log_dropped(payload: str) -> None:
    enable_loggers()
    log.error(
        "task %s was not enqueued: with an async queue, enqueue() returns a coroutine, and nothing ran it. "
        "Await it in an async function, or declare the task with emq.App, whose enqueue() works in any thread",
        task_name(payload.encode()),
        extra={"event_key": "emq.tasks.enqueue_dropped"},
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
