"""Runs the blocking calls of a worker's handlers in threads.

Waking a thread for each call, and waking the event loop for each result, would take longer than a short task does. A
thread that is already awake therefore takes the next waiting call, and the loop collects all the results that are ready
at once.

A slow call must not delay the others. Before a thread starts a call, it therefore wakes another thread if any calls are
waiting or any results have not been collected. That second thread runs the waiting calls, and wakes the loop to collect
the results.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextvars import Context
from typing import Any, TypeAlias

from ..support.background import call_on

_Work: TypeAlias = tuple[asyncio.Future[Any], Callable[[], object], Callable[[], object]]
"""A unit of work: the future that receives the result, the function to call, and the callback to run when it ends."""


class JobThreads:
    """The threads of one worker, which start on demand.

    Args:
        size: the number of threads that are reserved for the worker's slots.
    """

    def __init__(self, size: int) -> None:
        self._reserved = ThreadPoolExecutor(size, "emq-job")
        self._extra = ThreadPoolExecutor(None, "emq-job-extra")
        self._waiting: deque[_Work] = deque()
        self._finished: deque[tuple[_Work, object, BaseException | None]] = deque()
        self._is_thread_coming = False
        self._is_loop_coming = False
        self._loop: asyncio.AbstractEventLoop

    @property
    def has_waiting_work(self) -> bool:
        """Whether a call is waiting for a thread."""
        return bool(self._waiting)

    def submit(
        self, function: Callable[[], object], on_end: Callable[[], object], *, is_extra: bool
    ) -> asyncio.Future[Any]:
        """Call ``function`` in a thread, unless the returned future is cancelled first.

        Args:
            on_end: called on the loop once no thread runs the function any more, even after a cancellation.
            is_extra: whether the caller's slot is already using a thread. Such calls have their own pool, so that
                they never use up the threads that are reserved for other slots.
        """
        self._loop = asyncio.get_running_loop()
        work = (future := self._loop.create_future(), function, on_end)
        if is_extra:
            _submit(self._extra, self._run, work).add_done_callback(lambda _: self._wake_loop())
        else:
            self._waiting.append(work)
            self._wake_thread()
        return future

    def close(self) -> None:
        """Let the threads end, without waiting for them."""
        self._reserved.shutdown(wait=False)
        self._extra.shutdown(wait=False)

    def _wake_thread(self) -> None:
        if not self._is_thread_coming and (self._waiting or self._finished):
            self._is_thread_coming = True
            try:
                _submit(self._reserved, self._run_waiting)
            except RuntimeError as error:
                # The process cannot start another thread, so the waiting calls fail with this error.
                self._finished.extend([(work, None, error) for work in self._take_waiting()])
                self._wake_loop()

    def _take_waiting(self) -> Iterator[_Work]:
        self._is_thread_coming = False
        self._wake_loop()
        with contextlib.suppress(IndexError):
            while True:
                yield self._waiting.popleft()

    def _run_waiting(self) -> None:
        for work in self._take_waiting():
            self._wake_thread()
            self._run(work)
        self._wake_loop()

    def _run(self, work: _Work) -> None:
        future, function, _ = work
        try:
            self._finished.append((work, None if future.cancelled() else function(), None))
        except BaseException as error:
            self._finished.append((work, None, error))

    def _wake_loop(self) -> None:
        if self._finished and not self._is_loop_coming:
            self._is_loop_coming = True
            call_on(self._loop, self._collect)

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


def _submit(pool: ThreadPoolExecutor, function: Callable[..., None], *args: object) -> Future[None]:
    """On a free-threaded Python, a thread that starts now would keep the current job's context for all later jobs."""
    return Context().run(pool.submit, function, *args)


def _raisable(error: BaseException) -> BaseException:
    """Wrap a ``StopIteration``, which a future cannot raise."""
    if not isinstance(error, StopIteration):
        return error
    wrapper = RuntimeError("the task raised StopIteration")
    wrapper.__cause__ = error
    return wrapper
