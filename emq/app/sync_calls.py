"""Runs emq's coroutines for blocking code, and notices one that it creates and never runs.

There, ``ship.enqueue(job.source)`` only creates a coroutine. Nothing would be enqueued, and the caller would carry on.
"""

from __future__ import annotations

import asyncio
import contextlib
import gc
import logging
import threading
import warnings
import weakref
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from contextvars import ContextVar
from functools import cache
from types import CoroutineType
from typing import Any, TypeVar, cast

from ..errors import EmqError
from ..queue.dead_letter_log import task_name
from ..results import Dead
from ..support.background import current_loop
from ..support.loggers import enable_loggers

T = TypeVar("T")

worker_loop: ContextVar[asyncio.AbstractEventLoop | None] = ContextVar("emq_worker_loop", default=None)

log: logging.Logger = logging.getLogger("emq.worker")

_BEST_EFFORT_CALLS = ("HeldJob.progress", "HeldJob.log")

_dropped_calls: ContextVar[dict[str, None] | None] = ContextVar("emq_dropped_calls", default=None)
"""While a task's function runs, the names of the coroutines that it has dropped, as an ordered set."""


def from_thread(coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine on the worker's event loop from a plain ``def`` task, and return its result.

        emq.from_thread(job.progress("50%"))

    Raises:
        EmqError: the caller is not a plain ``def`` task that runs in a worker's thread.
    """
    return run_on(worker_loop.get(), coroutine, "emq.from_thread()")


def run_on(loop: asyncio.AbstractEventLoop | None, coroutine: Coroutine[Any, Any, T], subject: str) -> T:
    """Run a coroutine on a worker's loop from another thread. ``subject`` names the caller in an error."""
    if loop is None or current_loop() is loop:
        coroutine.close()
        raise EmqError(f"{subject} must be called by a plain def task in a worker; in async code, use await")
    return asyncio.run_coroutine_threadsafe(coroutine, loop).result()


def call_checked(function: Callable[[], T], name: str) -> T:
    """Call the function of the plain ``def`` task ``name`` in this thread, and return its result.

    Raises:
        Dead: it dropped one of emq's coroutines. A retry would do the same, and repeat the function's other work.
            A dropped progress report or log line is only logged.
    """
    _watch_dropped_coroutines()
    dropped_calls: dict[str, None] = {}
    token = _dropped_calls.set(dropped_calls)
    try:
        value = function()
    finally:
        _dropped_calls.reset(token)
    for call in dropped_calls:
        method = call.rpartition(".")[2]
        cure = f"wrap it: emq.from_thread({method}(...))"
        if call.startswith("HeldJob."):
            cure = f"annotate the job as emq.SyncJob, or {cure}"
        problem = (
            f"task {name} called {method}() without running it, so the call had no effect; "
            f"in a plain def task, {cure}"
        )
        if call not in _BEST_EFFORT_CALLS:
            raise Dead(problem)
        log.error("%s", problem, extra={"event_key": "emq.tasks.call_dropped"})
    return value


@cache
def _watch_dropped_coroutines() -> None:
    """Extend the function that CPython calls to warn that a coroutine "was never awaited". The warning is unchanged.

    The function is private, but the public hooks see only the warnings that pass the process's filters, which any job
    can change. A finalizer cannot tell a dropped coroutine from a finished one, unless `watched` wraps each method.
    """
    warn = vars(warnings).get("_warn_unawaited_coroutine")
    if warn is None:
        return

    def record_and_warn(coroutine: CoroutineType[Any, Any, Any]) -> None:
        dropped_calls = _dropped_calls.get()
        # What the garbage collector finds may belong to another job. Only the collector sets this flag in advance.
        if dropped_calls is not None and _is_public(coroutine) and not gc.is_finalized(coroutine):
            dropped_calls[coroutine.__qualname__] = None
        warn(coroutine)

    vars(warnings)["_warn_unawaited_coroutine"] = record_and_warn


def _is_public(coroutine: CoroutineType[Any, Any, Any]) -> bool:
    """Return whether a coroutine comes from one of emq's public functions."""
    module = coroutine.cr_frame.f_globals.get("__name__", "") if coroutine.cr_frame else ""
    return module.startswith("emq.") and not coroutine.__qualname__.rpartition(".")[2].startswith("_")


def watched(send: Callable[[], Awaitable[T]], payload: str) -> Coroutine[Any, Any, T]:
    """Return a coroutine that awaits ``send()``. If blocking code outside a task drops it, log an error."""
    reports: list[weakref.finalize[..., Any]] = []
    coroutine = _enqueue(send, reports)
    cast("Any", coroutine).__qualname__ = "Task.enqueue"  # the name in Python's own warning
    if current_loop() is None and _dropped_calls.get() is None:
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
