"""An event loop and a connector in a background thread, for callers that have no event loop."""

from __future__ import annotations

import asyncio
import atexit
import concurrent.futures.thread  # noqa: F401 - name resolution needs it, and it cannot be imported at exit
import os
import socket
import threading
from _thread import RLock  # gevent does not patch this lock, so code that holds it must not yield or block
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

from ..errors import Closed, Uncertain
from . import greenlets
from .connector import Connector

T = TypeVar("T")

CLOSED_MESSAGE = "this producer is closed; make another one"


_running: set[LoopThread] = set()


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
        self._lock = RLock()
        self._closing = False
        self._close_requested = asyncio.Event()
        self._close_waiters: list[greenlets.Signal] | None = []  # None once the thread has ended
        self._loop: asyncio.AbstractEventLoop
        # gevent ties a socket to the thread that created it, so the loop is created in its own thread.
        created, errors = greenlets.get_original("_thread", "allocate_lock")(), list[Exception]()
        created.acquire()
        greenlets.start_thread(lambda: self._main(created, errors), "emq-producer")
        created.acquire()
        if errors:
            raise errors[0]

    async def conn(self) -> Connector:
        """Return the connector, opening it if necessary."""
        async with self._connect_lock:
            self._conn = self._conn or await self._connect()
            return self._conn

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        """Run ``work`` and return its result. If the caller is interrupted, ``work`` is cancelled.

        Raises:
            Closed: the thread was closed before the call.
            Uncertain: the thread was closed during the call.
        """
        done = greenlets.new_signal()
        started: list[asyncio.Task[T]] = []

        def start() -> None:
            started.append(self._loop.create_task(work))
            started[0].add_done_callback(lambda _: done.set())

        if not self._call_soon(start):
            work.close()
            raise Closed(CLOSED_MESSAGE)
        try:
            done.wait()
        except BaseException:
            self._call_soon(lambda: started[0].cancel())
            raise
        if started[0].cancelled():
            raise Uncertain("the producer was closed before the reply arrived; retry with a new producer")
        return started[0].result()

    def leave(self) -> None:
        """Start closing without waiting. The garbage collector may call this on any thread, including the loop's
        own."""
        with self._lock:
            self._call_soon(self._close_requested.set)
            self._closing = True

    def close(self) -> None:
        """Cancel the running calls, close the connector, and wait until the loop has stopped."""
        self.leave()
        ended = greenlets.new_signal()
        with self._lock:
            if self._close_waiters is None:
                return
            self._close_waiters.append(ended)
        ended.wait()

    def _call_soon(self, callback: Callable[[], object]) -> bool:
        """Schedule a callback and return true. Once closing has begun, schedule nothing and return false."""
        with self._lock:
            if not self._closing:
                self._loop.call_soon_threadsafe(callback)
            return not self._closing

    def _main(self, created: threading.Lock, errors: list[Exception]) -> None:
        try:
            self._loop = _Loop()
            _running.add(self)
        except Exception as error:  # no file descriptors are left, for example
            errors.append(error)
            return
        finally:
            created.release()
        try:
            self._loop.run_until_complete(self._serve())
        finally:
            self._loop.close()
            greenlets.destroy_hub()
            _running.discard(self)
            with self._lock:
                closers, self._close_waiters = self._close_waiters or [], None
            for ended in closers:
                ended.set()

    async def _serve(self) -> None:
        await self._close_requested.wait()
        others = asyncio.all_tasks() - {asyncio.current_task()}
        for task in others:
            task.cancel()
        await asyncio.gather(*others, return_exceptions=True)
        if self._conn is not None:
            await self._conn.close()


@atexit.register
def _close_all() -> None:
    """Close every loop thread and wait for it. A thread still inside a gevent hub can crash the exiting interpreter."""
    for thread in list(_running):
        thread.close()


_inherited: list[LoopThread] = []


def _after_fork() -> None:
    # The threads do not exist in the child, and their sockets are shared with the parent, so they must not be freed.
    _inherited.extend(_running)
    _running.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
