"""Calls the function of a plain ``def`` task, and fails if the function forgot to run one of emq's coroutines.

In such a function, ``ship.enqueue(job.source)`` only creates a coroutine. Without `emq.from_thread`, nothing would be
enqueued and the job would complete.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import threading
import warnings
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from types import CoroutineType
from typing import Any, TypeVar

from ...results import Dead
from .threads import worker_loop

T = TypeVar("T")

log: logging.Logger = logging.getLogger("emq.worker")

_BEST_EFFORT_CALLS = ("HeldJob.progress", "HeldJob.log")

_dropped_calls: ContextVar[dict[str, None] | None] = ContextVar("emq_dropped_calls", default=None)
"""While a task's function runs, the names of the coroutines that it has dropped, as an ordered set."""


def call_checked(function: Callable[[], T], task_name: str) -> T:
    """Call ``function`` in this thread, and return its result.

    Raises:
        Dead: it dropped one of emq's coroutines. A retry would do the same, and repeat the function's other work.
            A dropped progress report or log line is only logged.
    """
    dropped_calls: dict[str, None] = {}
    token = _dropped_calls.set(dropped_calls)
    try:
        value = function()
    finally:
        _dropped_calls.reset(token)
    for call in dropped_calls:
        method = call.rpartition(".")[2].lstrip("_")
        problem = (
            f"task {task_name} called {method}() without running it, so the call had no effect; "
            f"in a plain def task, wrap it: emq.from_thread({method}(...))"
        )
        if call not in _BEST_EFFORT_CALLS:
            raise Dead(problem)
        log.error("%s", problem, extra={"event_key": "emq.tasks.call_dropped"})
    return value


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


def _watch_dropped_coroutines() -> None:
    """Extend the function that CPython calls to warn that a coroutine "was never awaited".

    The function is private, but the public route does not work: warning filters report each line only once, and
    applications replace them. The warning itself is unchanged. On a Python without the function, only it remains.
    """
    warn = vars(warnings).get("_warn_unawaited_coroutine")
    if warn is None:
        return

    def record_and_warn(coroutine: CoroutineType[Any, Any, Any]) -> None:
        dropped_calls, frame = _dropped_calls.get(), coroutine.cr_frame
        if dropped_calls is not None and frame and frame.f_globals.get("__name__", "").startswith("emq."):
            dropped_calls[coroutine.__qualname__] = None
        warn(coroutine)

    vars(warnings)["_warn_unawaited_coroutine"] = record_and_warn


_watch_dropped_coroutines()
