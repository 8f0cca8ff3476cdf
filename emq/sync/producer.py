"""`Producer`: a connection for code that has no event loop."""

from __future__ import annotations

import functools
import os
import weakref
from _thread import RLock  # gevent does not patch this lock, so code that holds it must not yield
from types import TracebackType

from .. import redirection
from ..backoff import until_reached
from ..client import connect
from ..connection.transport import REMEMBER_MS, log
from ..connection.urls import parse_url
from ..durations import Duration, Milliseconds, as_seconds
from ..errors import Closed
from ..queue.connector import Connector
from ..support.forks import after_fork, notice_fork
from .loop_thread import CLOSED_MESSAGE, LoopThread
from .queue import Queue


class Producer:
    """A connection for code that has no event loop. Create one per process and share it between threads.

    The producer connects on first use, and reconnects after a fork. It is closed by ``close()``, at the end of a
    ``with`` block, at exit, or by the garbage collector.

    Args:
        url, remember_ms: as for `emq.connect`.
        within_s: how many seconds a call keeps trying to make the first connection. Pass 0 to try only once, or
            ``None`` to retry forever. ``send_until_landed`` has its own time limit.
    """

    _is_of_application = False

    def __init__(
        self, url: str, *, remember_ms: Milliseconds = REMEMBER_MS, within_s: Duration | None = 0
    ) -> None:
        self._thread: LoopThread | None = None
        self.address: str = parse_url(url).display_url
        self._url = url
        self._remember_ms = remember_ms
        self._within_s = as_seconds(within_s)
        self._lock = RLock()
        self._closed = False
        self._route: object = None
        _producers.add(self)

    def __repr__(self) -> str:
        return f"<Producer to {self.address}{', closed' if self._closed else ''}>"

    def __enter__(self) -> Producer:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def __del__(self) -> None:
        if self._thread is not None and self._thread.pid == os.getpid():
            self._thread.leave()

    def queue(self, name: str) -> Queue:
        """Return the queue with this name. This does not connect."""
        # Reusing the async queue lets all callers that wait for results share one subscription. There is one for
        # the loop's connector, and one for the direct connector.
        return Queue(self, name, functools.lru_cache(maxsize=2)(lambda conn: conn.queue(name)))

    def close(self) -> None:
        """Close the connection permanently. Closing again has no effect."""
        notice_fork()
        with self._lock:
            thread, self._thread, self._closed = self._thread, None, True
        if thread is not None:
            thread.close()

    async def reached(self, line: LoopThread) -> Connector:
        """Return the background thread's connector, retrying the connection for up to ``within_s``."""
        return await until_reached(line.conn, f"the queue server at {self.address}", log, self._within_s)

    def line(self) -> LoopThread:
        """Return this process's background thread, starting it if necessary.

        Raises:
            Closed: the producer is closed.
        """
        notice_fork()
        # An application may create its queues and handles before its tests begin, so each call looks at the route.
        route = (test := redirection.current(for_application=self._is_of_application)) and test.route
        if route == self._route and (thread := self._thread) is not None:
            return thread
        # The thread may connect only after the test has ended, so its server is chosen now.
        test_url = test and test.url_for(self._url)
        with self._lock:
            if self._closed:
                raise Closed(CLOSED_MESSAGE)
            if route != self._route and self._thread is not None:
                self._thread.leave()
                self._thread = None
            self._route = route
            open_connector = functools.partial(connect, test_url or self._url, remember_ms=self._remember_ms)
            self._thread = self._thread or LoopThread(open_connector)
            return self._thread

    def _point_at(self, url: str) -> bool:
        """Change the server. Return false, and change nothing, if the producer is in use."""
        notice_fork()
        with self._lock:
            if is_unused := self._thread is None:
                self.address, self._url = parse_url(url).display_url, url
        return is_unused

    def _forked(self) -> None:
        self._lock = RLock()
        self._thread = None


_producers: weakref.WeakSet[Producer] = weakref.WeakSet()


@after_fork
def _forget_threads() -> None:
    for producer in list(_producers):
        producer._forked()  # noqa: SLF001
