"""An event loop and a connector in a background thread, for callers that have no event loop."""

from __future__ import annotations

import asyncio
import atexit
import concurrent.futures.thread  # noqa: F401 - name resolution needs it, and it cannot be imported at exit
import contextlib
import os
import socket
import threading
from _thread import RLock  # gevent does not patch this lock, so code that holds it must not yield or block
from collections.abc import Callable, Coroutine, Iterator
from typing import Any, TypeVar

from ..clock import unfrozen
from ..errors import Closed, EmqError, Uncertain
from . import greenlets
from .connector import Connector
from .direct import INTERRUPTED_MESSAGE, DirectConnector

T = TypeVar("T")

CLOSED_MESSAGE = "this producer is closed; make another one"


_get_ident: Callable[[], int] = greenlets.get_original("_thread", "get_ident")

_running_threads: set[LoopThread] = set()


class _Loop(asyncio.SelectorEventLoop):
    """An event loop that can resolve host names without a thread pool."""

    async def getaddrinfo(self, host: Any, port: Any, **hints: Any) -> Any:
        if greenlets.is_patched():  # the pool's threads would be greenlets that the main thread joins at exit
            return greenlets.get_original("socket", "getaddrinfo")(host, port, **hints)
        try:
            return await super().getaddrinfo(host, port, **hints)
        except RuntimeError:  # the interpreter is exiting, and pools accept no more work
            return socket.getaddrinfo(host, port, **hints)


class LoopThread:
    """Runs coroutines for other threads, and opens a connector on first use."""

    def __init__(self, connect: Callable[[], Coroutine[Any, Any, Connector]]) -> None:
        self._connect = connect
        self._connect_lock = asyncio.Lock()
        self._conn: Connector | None = None
        self._direct: DirectConnector | None = None
        self._lock = RLock()
        self._closing = False
        self._close_requested = asyncio.Event()
        self._close_waiters: list[greenlets.Signal] | None = []  # None once the thread has ended
        self._loop: asyncio.AbstractEventLoop
        # gevent ties a socket to the thread that created it, so the loop is created in its own thread.
        startup_lock, errors = greenlets.get_original("_thread", "allocate_lock")(), list[Exception]()
        startup_lock.acquire()
        greenlets.start_thread(lambda: self._main(startup_lock, errors), "emq-producer")
        startup_lock.acquire()
        if errors:
            raise errors[0]

    async def conn(self) -> Connector:
        """Return the connector, opening it if necessary."""
        async with self._connect_lock:
            if self._conn is None:
                self._conn = await self._connect()
                self._direct = DirectConnector(self._conn, self)
            return self._conn

    @property
    def direct(self) -> DirectConnector | None:
        """The connector for enqueueing in the calling thread, if one is open and that thread may block on a socket."""
        return None if greenlets.is_patched() or self._is_own_thread() else self._direct

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        """Run ``work`` and return its result. If the caller is interrupted, ``work`` is cancelled.

        Raises:
            Closed: the thread was closed before the call.
            Uncertain: the thread was closed during the call.
        """
        if self._is_own_thread():
            work.close()
            raise EmqError(
                "a blocking call inside queue.call() would wait for itself; await its async form instead"
            )
        done_signal = greenlets.new_signal()
        with self._running(work, done_signal.set) as result:
            done_signal.wait()
        return result()

    async def arun(self, work: Coroutine[Any, Any, T]) -> T:
        """Like :meth:`run`, for a caller on another event loop."""
        loop, done = asyncio.get_running_loop(), asyncio.Event()

        def wake_caller() -> None:
            with contextlib.suppress(RuntimeError):  # the caller's loop is closed
                loop.call_soon_threadsafe(done.set)

        with self._running(work, wake_caller) as result:
            await done.wait()
        return result()

    @contextlib.contextmanager
    def _running(
        self, work: Coroutine[Any, Any, T], on_done: Callable[[], object]
    ) -> Iterator[Callable[[], T]]:
        """Start ``work``, and yield a function that returns its result. An exception in the block cancels it."""
        tasks: list[asyncio.Task[T]] = []

        def start() -> None:
            tasks.append(self._loop.create_task(work))
            tasks[0].add_done_callback(lambda _: on_done())

        def result() -> T:
            if tasks[0].cancelled():
                raise Uncertain(INTERRUPTED_MESSAGE)
            return tasks[0].result()

        if not self.call_soon(start):
            work.close()
            raise Closed(CLOSED_MESSAGE)
        try:
            yield result
        except BaseException:
            self.call_soon(lambda: tasks[0].cancel())
            raise

    def leave(self) -> None:
        """Start closing without waiting. The garbage collector may call this on any thread, including the loop's
        own."""
        with self._lock:
            self.call_soon(self._close_requested.set)
            self._closing = True

    def close(self) -> None:
        """Cancel the running calls, close the connector, and wait until the loop has stopped."""
        self.leave()
        exit_signal = greenlets.new_signal()
        with self._lock:
            if self._close_waiters is None:
                return
            self._close_waiters.append(exit_signal)
        exit_signal.wait()

    def _is_own_thread(self) -> bool:
        return _get_ident() == self._ident

    def call_soon(self, callback: Callable[[], object]) -> bool:
        """Schedule a callback and return true. Once closing has begun, schedule nothing and return false."""
        with self._lock:
            if not self._closing:
                self._loop.call_soon_threadsafe(callback)
            return not self._closing

    def _main(self, startup_lock: threading.Lock, errors: list[Exception]) -> None:
        try:
            self._loop, self._ident = _Loop(), _get_ident()
            _running_threads.add(self)
        except Exception as error:  # no file descriptors are left, for example
            errors.append(error)
            return
        finally:
            startup_lock.release()
        try:
            with unfrozen(self._loop):
                self._loop.run_until_complete(self._serve())
        finally:
            self._loop.close()
            self._ident = 0  # another thread may get the same id
            greenlets.destroy_hub()
            _running_threads.discard(self)
            with self._lock:
                waiters, self._close_waiters = self._close_waiters or [], None
            for exit_signal in waiters:
                exit_signal.set()

    async def _serve(self) -> None:
        await self._close_requested.wait()
        if self._direct is not None:
            self._direct.close()
        other_tasks = asyncio.all_tasks() - {asyncio.current_task()}
        for task in other_tasks:
            task.cancel()
        await asyncio.gather(*other_tasks, return_exceptions=True)
        if self._conn is not None:
            await self._conn.close()


@atexit.register
def _close_all() -> None:
    """Close every loop thread and wait for it. A thread still inside a gevent hub can crash the exiting interpreter."""
    for thread in list(_running_threads):
        thread.close()


_inherited_threads: list[LoopThread] = []


def _after_fork() -> None:
    # The threads do not exist in the child, and their sockets are shared with the parent, so they must not be freed.
    _inherited_threads.extend(_running_threads)
    _running_threads.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
