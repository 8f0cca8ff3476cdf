"""The lease thread: a second event loop, which keeps running while a handler blocks the worker's own."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from contextvars import Context
from functools import partial

from ...support.background import call_on
from ...support.forks import after_fork, notice_fork


class Errand:
    """A coroutine that runs on a lease thread. Any thread may use this object.

    Attributes:
        ended: done once the coroutine has ended. For a thread's last errand, the thread's loop is closed by then.
    """

    def __init__(self, loop: asyncio.AbstractEventLoop, thread: threading.Thread) -> None:
        self.loop: asyncio.AbstractEventLoop = loop
        self.thread: threading.Thread = thread
        self.ended: Future[None] = Future()
        self._task: asyncio.Task[None] | None = None

    def begin(self, work: Coroutine[None, None, None], on_end: Callable[[Errand], None]) -> None:
        """Start the coroutine. Call this on the errand's loop."""
        self._task = asyncio.create_task(work)
        self._task.add_done_callback(lambda _: on_end(self))

    def cancel(self) -> None:
        """Cancel the coroutine. Later calls do nothing, so that they cannot interrupt its cleanup."""
        call_on(self.loop, self._cancel)

    def _cancel(self) -> None:
        if (task := self._task) is not None:
            self._task = None
            task.cancel()


class LeaseThread:
    """Runs errands on one event loop, in a thread that starts with the first errand and ends with the last.

    An errand must never block, because it would cost the other errands their leases.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._errands: set[Errand] = set()

    def start(self, work: Callable[[], Coroutine[None, None, None]]) -> Errand:
        """Run ``work`` until it ends or is cancelled. It inherits none of the caller's context variables."""
        with self._lock:
            if is_first := not self._errands:
                self._errands, self._loop = set(), asyncio.new_event_loop()
                self._all_ended = self._loop.create_future()
                main = partial(self._main, self._all_ended, self._errands)
                self._thread = threading.Thread(target=main, name="emq-leases", daemon=True)
            errand = Errand(self._loop, self._thread)
            self._errands.add(errand)
            errand.loop.call_soon_threadsafe(lambda: errand.begin(work(), self._end), context=Context())
        if is_first:
            errand.thread.start()
        return errand

    def _end(self, errand: Errand) -> None:
        with self._lock:
            if len(self._errands) == 1:
                self._errands = set()  # the thread keeps its own set, and ends this errand last
                self._all_ended.set_result(None)
                return
            self._errands.remove(errand)
        errand.ended.set_result(None)

    def _main(self, all_ended: asyncio.Future[None], errands: set[Errand]) -> None:
        try:
            with asyncio.Runner(loop_factory=all_ended.get_loop) as runner:
                runner.get_loop().run_until_complete(all_ended)
        finally:
            with self._lock:
                remaining = [*errands]
                errands.clear()
            for errand in remaining:
                errand.ended.set_result(None)


_shared = LeaseThread()


def shared_thread() -> LeaseThread:
    """Return the lease thread that all the workers of this process share."""
    notice_fork()
    return _shared


@after_fork
def _forget_thread() -> None:
    global _shared
    _shared = LeaseThread()
