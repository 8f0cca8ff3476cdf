"""An event loop and a connector in a background thread, for callers that have no event loop."""

from __future__ import annotations

import asyncio
import atexit
import concurrent.futures
import concurrent.futures.thread  # connecting needs it, and it cannot be imported once an atexit handler is running
import contextlib
import os
import socket
import threading

# gevent does not patch this lock, so waiting for it blocks every greenlet in the thread. Code that holds it must
# therefore neither block nor switch to another greenlet.
from _thread import RLock
from collections import deque
from collections.abc import Awaitable, Callable, Coroutine
from contextvars import Context, copy_context
from typing import Any, Generic, TypeVar

from ..connection import greenlets
from ..errors import Closed, EmqError, Uncertain
from ..queue.connector import Connector
from ..support.background import call_on, cancel_and_wait
from ..support.clock import unfrozen
from ..support.forks import after_fork, notice_fork
from .direct import INTERRUPTED_MESSAGE, DirectConnector

T = TypeVar("T")

CLOSED_MESSAGE = "this producer is closed; make another one"
OWN_THREAD_MESSAGE = "a blocking call inside queue.call() would wait for itself; await its async form instead"


_get_ident: Callable[[], int] = greenlets.get_original("_thread", "get_ident")

_running_threads: set[LoopThread] = set()


class _Loop(asyncio.SelectorEventLoop):
    """An event loop that resolves host names without a thread pool.

    asyncio normally resolves them in a thread pool, and Python waits for a pool's threads at exit. That wait never ends
    under gevent, or in a child process that uWSGI has forked.
    """

    async def getaddrinfo(self, host: Any, port: Any, **hints: Any) -> Any:
        look_up, found = greenlets.get_original("socket", "getaddrinfo"), concurrent.futures.Future[Any]()

        def resolve() -> None:
            if found.set_running_or_notify_cancel():
                try:
                    found.set_result(look_up(host, port, **hints))
                except Exception as error:
                    found.set_exception(error)

        if not greenlets.is_patched():
            # Starting a thread raises `RuntimeError` while the interpreter is exiting. The name is then resolved in
            # this thread.
            with contextlib.suppress(RuntimeError):
                threading.Thread(target=resolve, name="emq-resolver", daemon=True).start()
                return await asyncio.wrap_future(found)
        return look_up(host, port, **hints)


class _Call(Generic[T]):
    """A coroutine that runs on the loop for another thread, in a copy of that thread's context.

    `start` and `cancel` must be called on the loop.
    """

    def __init__(self, work: Coroutine[Any, Any, T], on_done: Callable[[], object]) -> None:
        self._work = work
        self._on_done = on_done
        self._context = copy_context()
        self._task: asyncio.Task[T] | None = None
        self._error: BaseException | None = None
        self._value: T

    def start(self) -> None:
        self._task = asyncio.create_task(self._work, context=self._context)
        self._task.add_done_callback(self._finish)

    def cancel(self) -> None:
        if self._task is None:
            self._work.close()
        else:
            self._task.cancel()

    def result(self) -> T:
        if self._error is not None:
            raise self._error
        return self._value

    def _finish(self, task: asyncio.Task[T]) -> None:
        # Drop the task here, so that it is freed in the loop's thread. asyncio keeps a weak reference to every task, so
        # freeing one runs a callback, and Python ignores exceptions in such callbacks. If the callback ran in the main
        # thread, a KeyboardInterrupt that arrived at that moment would be lost.
        self._task = None
        try:
            if (error := task.exception()) is None:
                self._value = task.result()
        except asyncio.CancelledError:
            # `task.exception()` raises this error if the task was cancelled, and the task then drops its reference to
            # the error. Testing `task.cancelled()` instead would leave the task and the error in a reference cycle.
            error = Uncertain(INTERRUPTED_MESSAGE)
        self._error = error
        self._on_done()


class LoopThread:
    """Runs coroutines for other threads, and opens a connector on first use.

    Attributes:
        before_close: coroutine functions that are awaited when the thread closes, before the running calls are
            cancelled. Each must end quickly, and must not raise. It may remove itself from the list.
    """

    def __init__(self, connect: Callable[[], Coroutine[Any, Any, Connector]]) -> None:
        # Import redis-py before the new thread starts. Its modules import each other, so if that thread and another one
        # imported it at the same time, either import could fail with a deadlock. The application's cache, for example,
        # may import redis-py in another thread.
        import redis  # noqa: F401

        self.pid: int = os.getpid()
        self.before_close: list[Callable[[LoopThread], Awaitable[None]]] = []
        self._connect = connect
        self._connecting: asyncio.Task[Connector] | None = None
        self._conn: Connector | None = None
        self._direct: DirectConnector | None = None
        self._lock = RLock()
        self._closing = False
        self._callbacks: deque[Callable[[], object]] = deque()
        self._close_requested = asyncio.Event()
        # This holds a signal for each caller that is waiting in `close`. It becomes None once the thread has ended.
        self._close_waiters: list[greenlets.Signal] | None = []
        self._loop: asyncio.AbstractEventLoop
        # gevent ties a socket to the thread that created it, so the loop is created in its own thread.
        startup_lock, errors = greenlets.get_original("_thread", "allocate_lock")(), list[Exception]()
        startup_lock.acquire()
        greenlets.start_thread(lambda: self._main(startup_lock, errors), "emq-producer")
        startup_lock.acquire()
        if errors:
            raise errors[0]

    async def conn(self) -> Connector:
        """Return the connector, opening it if necessary. Concurrent callers share one attempt, and its error."""
        if self._conn is not None:
            return self._conn
        if self._connecting is None or self._connecting.done():
            # The connector outlives this call, so it must not hold the caller's context, such as a web request.
            self._connecting = asyncio.create_task(self._open(), context=Context())
            # Retrieve the task's error, because every caller may have stopped waiting by then, and asyncio logs an
            # error that nobody has retrieved.
            self._connecting.add_done_callback(lambda task: task.cancelled() or task.exception())
        return await asyncio.shield(self._connecting)

    async def _open(self) -> Connector:
        self._conn = await self._connect()
        self._direct = DirectConnector(self._conn, self)
        return self._conn

    @property
    def direct(self) -> DirectConnector | None:
        """The connector for enqueueing in the calling thread, or ``None`` if no connector is open yet.

        It is also ``None`` where the caller must not block on a socket: under gevent, and in the loop's own thread.
        """
        return None if greenlets.is_patched() or _get_ident() == self._ident else self._direct

    @property
    def is_current(self) -> bool:
        """Whether the caller is running in this thread, and therefore must not block until the thread has done work."""
        return _get_ident() == self._ident

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        """Run ``work`` and return its result. If the caller is interrupted, ``work`` is cancelled.

        Raises:
            Closed: the thread was closed before the call.
            Uncertain: the thread was closed during the call.
        """
        if self.is_current:
            work.close()
            raise EmqError(OWN_THREAD_MESSAGE)
        done_signal = greenlets.new_signal()
        call = _Call(work, done_signal.set)
        try:
            self._start(call)
            done_signal.wait()
        except BaseException:
            self.call_soon(call.cancel)
            raise
        return call.result()

    async def arun(self, work: Coroutine[Any, Any, T]) -> T:
        """Like :meth:`run`, for a caller on another event loop."""
        loop, done = asyncio.get_running_loop(), asyncio.Event()
        call = _Call(work, lambda: call_on(loop, done.set))
        try:
            self._start(call)
            await done.wait()
        except BaseException:
            self.call_soon(call.cancel)
            raise
        return call.result()

    def _start(self, call: _Call[Any]) -> None:
        if not self.call_soon(call.start):
            call.cancel()
            raise Closed(CLOSED_MESSAGE)

    def leave(self) -> None:
        """Start closing, without waiting.

        The garbage collector may call this on any thread, including the loop's own.
        """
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

    def call_soon(self, callback: Callable[[], object]) -> bool:
        """Schedule a callback and return true. Once closing has begun, schedule nothing and return false."""
        with self._lock:
            if not self._closing:
                # Wake the loop through a separate socket instead of `call_soon_threadsafe`. That method ignores any
                # OSError while it wakes the loop, so it would swallow a TimeoutError that a signal handler raised at
                # that moment.
                self._callbacks.append(callback)
                # If the socket's buffer is full, the loop has unread bytes and will wake up anyway.
                with contextlib.suppress(BlockingIOError):
                    self._waker.send(b"\0")
            return not self._closing

    def _run_callbacks(self, wakeups: socket.socket) -> None:
        wakeups.recv(4_096)
        while self._callbacks:
            self._callbacks.popleft()()

    def _main(self, startup_lock: threading.Lock, errors: list[Exception]) -> None:
        sockets = contextlib.ExitStack()
        try:
            self._waker, wakeups = map(sockets.enter_context, socket.socketpair())
            self._waker.setblocking(False)
            self._loop, self._ident = _Loop(), _get_ident()
            self._loop.add_reader(wakeups, self._run_callbacks, wakeups)
            _running_threads.add(self)
        except Exception as error:
            # This happens, for example, if the process has no file descriptors left.
            sockets.close()
            errors.append(error)
            return
        finally:
            startup_lock.release()
        try:
            with unfrozen(self._loop):
                self._loop.run_until_complete(self._serve())
        finally:
            self._loop.close()
            with self._lock:
                sockets.close()
            # Forget the thread's id, because a new thread may be given the same one.
            self._ident = 0
            greenlets.destroy_hub()
            _running_threads.discard(self)
            with self._lock:
                waiters, self._close_waiters = self._close_waiters or [], None
            for exit_signal in waiters:
                exit_signal.set()

    async def _serve(self) -> None:
        await self._close_requested.wait()
        for finish in self.before_close.copy():
            await finish(self)
        if self._direct is not None:
            self._direct.close()
        await cancel_and_wait(*(task for task in asyncio.all_tasks() if task is not asyncio.current_task()))
        if self._conn is not None:
            await self._conn.close()


@atexit.register
def _close_all() -> None:
    """Close every loop thread and wait for it to end.

    A thread that is still running a gevent hub can crash the interpreter as it exits.
    """
    notice_fork()
    for thread in list(_running_threads):
        thread.close()


_inherited_threads: list[LoopThread] = []


@after_fork
def _forget_threads() -> None:
    # The parent's threads do not exist in a forked child. Keep their `LoopThread` objects alive all the same, because
    # freeing them would close sockets that the child shares with the parent.
    _inherited_threads.extend(_running_threads)
    _running_threads.clear()
