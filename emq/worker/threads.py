"""Runs the blocking calls of a worker's handlers in threads.

Waking a thread for each call, and the event loop for each result, takes longer than a short task. So a thread that is
awake takes the next waiting call, and the loop collects all results that are ready. A call never waits for another to
return: before a thread starts a call, it makes sure that a further thread is on its way to those that wait.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, TypeAlias

_Work: TypeAlias = tuple[asyncio.Future[Any], Callable[[], object], Callable[[], object]]
"""The future for a call's result, the call, and the callback for its end."""


class JobThreads:
    """At most ``size`` threads, which start on demand and serve one event loop."""

    def __init__(self, size: int | None, name: str) -> None:
        self._executor = ThreadPoolExecutor(size, name)
        self._waiting: deque[_Work] = deque()
        self._finished: deque[tuple[_Work, object, BaseException | None]] = deque()
        self._is_thread_coming = False
        self._is_loop_coming = False

    def submit(self, function: Callable[[], object], on_end: Callable[[], object]) -> asyncio.Future[Any]:
        """Call ``function`` in a thread, unless the returned future is cancelled first.

        Args:
            on_end: called on the loop once no thread runs the function any more, even after a cancellation.
        """
        future = asyncio.get_running_loop().create_future()
        self._waiting.append((future, function, on_end))
        self._wake_thread()
        return future

    def close(self) -> None:
        """Let the threads end, without waiting for them."""
        self._executor.shutdown(wait=False)

    def _wake_thread(self) -> None:
        if self._waiting and not self._is_thread_coming:
            self._is_thread_coming = True
            try:
                self._executor.submit(self._run_waiting)
            except RuntimeError as error:  # the process cannot start another thread
                for work in self._take_waiting():
                    self._finish(work, None, error)

    def _take_waiting(self) -> Iterator[_Work]:
        self._is_thread_coming = False
        with contextlib.suppress(IndexError):
            while True:
                yield self._waiting.popleft()

    def _run_waiting(self) -> None:
        for work in self._take_waiting():
            self._wake_thread()
            future, function, _ = work
            try:
                self._finish(work, None if future.cancelled() else function(), None)
            except BaseException as error:
                self._finish(work, None, error)

    def _finish(self, work: _Work, value: object, error: BaseException | None) -> None:
        self._finished.append((work, value, error))
        if not self._is_loop_coming:
            self._is_loop_coming = True
            with contextlib.suppress(RuntimeError):  # the loop is closed
                work[0].get_loop().call_soon_threadsafe(self._collect)

    def _collect(self) -> None:
        self._is_loop_coming = False
        while self._finished:
            (future, _, on_end), value, error = self._finished.popleft()
            on_end()
            if future.cancelled():
                continue
            if error is None:
                future.set_result(value)
            else:
                future.set_exception(_raisable(error))


def _raisable(error: BaseException) -> BaseException:
    """Wrap a ``StopIteration``, which a future cannot raise."""
    if not isinstance(error, StopIteration):
        return error
    wrapper = RuntimeError("the task raised StopIteration")
    wrapper.__cause__ = error
    return wrapper
