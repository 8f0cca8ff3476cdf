"""Lets a blocking enqueue use a socket in its caller's thread, which is faster than waking the producer's event loop.

A producer is emq's blocking client, and runs an event loop in a background thread. That loop opens every connection and
handles every error reply. After the loop has sent a command on a connection, it lends the connection to the threads
that enqueue. A lent connection is called a *line*. A thread that finds no free line sends its command through the loop,
on the loop's shared connection.

Only the loop adds and removes lines. In a calling thread, a signal handler may raise an exception at any point, which
could leave the list of lines half changed.
"""

from __future__ import annotations

import contextlib
import select
import socket
import threading
from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING

import hiredis

from ..connection.delivery import has_error
from ..connection.frames import Frames
from ..connection.link import Link
from ..connection.resp import INCOMPLETE, Reply, reader
from ..connection.urls import Kind, parse_url
from ..errors import Closed, Uncertain
from ..keys import slot
from ..queue.connector import Connector
from ..scripts import Script
from ..support.interrupts import reraise_if_interrupt

if TYPE_CHECKING:
    from ..connection.server import Server
    from ..connection.stream import Stream
    from ..queue.queue import Queue
    from .loop_thread import LoopThread

MAX_FRAME_BYTES = 1 << 16
"""The size of the largest command that is sent on a line. A larger one is sent through the event loop, whose timeout
restarts whenever data moves, so that a slow upload does not time out.
"""

INTERRUPTED_MESSAGE = "the producer was closed before the reply arrived; retry with a new producer"

_CLOSE_WAIT_S = 1.0

_is_worker = False


@contextlib.contextmanager
def one_line_per_producer() -> Iterator[None]:
    """While in this block, limit every producer in the process to one line, or on a cluster to one per hash slot.

    A worker process uses this, because each of its many threads could otherwise get a line of its own, and together
    they could reach a small server's connection limit.
    """
    global _is_worker
    previous, _is_worker = _is_worker, True
    try:
        yield
    finally:
        _is_worker = previous


class _Line:
    """A connection that the event loop has lent to the threads that enqueue.

    Attributes:
        lock: held by the thread that is using the line.
        is_clean: whether the line can be used. This is false during an exchange, and therefore stays false if the
            exchange is interrupted.
    """

    def __init__(
        self, server: Server, stream: Stream, end_loan: Callable[[], None], timeout_s: float
    ) -> None:
        self.server, self.stream, self.end_loan = server, stream, end_loan
        self.lock = threading.Lock()
        self.is_clean = True
        self._lost_before = server.lost
        self._reader = reader()
        self._poller = select.poll()
        self._poller.register(stream.socket, select.POLLIN)
        stream.socket.settimeout(timeout_s)

    def check(self) -> bool:
        """Return whether the line can be used.

        A line is unusable if the server has closed it or has sent unexpected data on it, or if another connection to
        the same server was lost.
        """
        if self.is_clean and (
            self.server.lost != self._lost_before or self._reader.has_data() or self._poller.poll(0)
        ):
            self.is_clean = False
        return self.is_clean

    def exchange(self, frame: bytes) -> Reply:
        """Send one command and return its reply. Raise ``OSError`` or ``hiredis.ProtocolError`` if that fails."""
        self.is_clean = False
        self.stream.send(frame)
        while (reply := self._reader.gets()) is INCOMPLETE or isinstance(reply, hiredis.PushNotification):
            if reply is INCOMPLETE:
                self._reader.feed(self.stream.receive())
        # An error such as MOVED or READONLY means that another server is needed, so the line is not used again.
        self.is_clean = not has_error(reply)
        return reply

    def close(self) -> None:
        self.is_clean = False
        self.stream.socket.close()


class _DirectLink:
    """The part of a `Link` that enqueueing needs. Any thread may use it."""

    def __init__(self, link: Link, thread: LoopThread) -> None:
        self._link = link
        self._thread = thread

    async def require_no_eviction(self) -> None:
        """See `Link.require_no_eviction`. The event loop is needed only to confirm a refusal."""
        if self._link.eviction.refusal() is not None:
            self._thread.run(self._link.require_no_eviction())


class DirectConnector:
    """The part of a connector that enqueueing needs. Any thread may use it.

    Its `flush_frames` coroutine blocks instead of suspending, so the methods of `emq.Queue` can run on it without an
    event loop.
    """

    queue: Callable[..., Queue] = Connector.queue

    def __init__(self, conn: Connector, thread: LoopThread) -> None:
        endpoint = parse_url(conn.url)
        self.remember_ms: int = conn.remember_ms
        self.link: _DirectLink = _DirectLink(conn.link, thread)
        self._conn = conn
        self._thread = thread
        self._timeout_s = endpoint.socket_timeout_s
        self._is_clustered = endpoint.kind is Kind.CLUSTER
        self._max_lines = endpoint.max_connections // 2 if hasattr(select, "poll") else 0
        # Using several lines at once is faster only if the server is nearby. A server that requires TLS is usually
        # remote, so with TLS each slot gets one line.
        self._lines_per_slot = 1 if endpoint.tls or _is_worker else self._max_lines
        self._lines_by_slot: defaultdict[int, list[_Line]] = defaultdict(list)
        self._closed = False

    async def flush_frames(self, script: Script, key: str, frames: Frames) -> list[Reply]:
        """See `Connector.flush_frames`.

        The script must be idempotent, because after an error reply it is sent again through the event loop.
        """
        if len(frames) != 1 or len(frame := frames[0]) > MAX_FRAME_BYTES:
            return self._thread.run(self._conn.flush_frames(script, key, frames))
        lines = self._lines_by_slot[slot(key) if self._is_clustered else 0]
        for line in lines:
            # A signal handler can raise between any two statements, so `acquire(blocking=False)` followed by `try`
            # could leave the lock held. `with` is safe from that, but it blocks. Checking first skips a busy line,
            # unless another thread takes its lock right after the check.
            if line.lock.locked():
                continue
            try:
                with line.lock:
                    if not line.check():
                        continue
                    reply = line.exchange(frame)
                    if line.is_clean:
                        return [reply]
                    break
            except (OSError, hiredis.ProtocolError) as error:
                reraise_if_interrupt(error)
                raise self._give_up(line, lines, error) from error
        return self._thread.run(self._send_and_borrow(script, key, frames, lines))

    def close(self) -> None:
        """Close the lines, and interrupt the calls that use them."""
        self._closed = True
        for line in self._all_lines():
            with contextlib.suppress(OSError):
                line.stream.socket.shutdown(socket.SHUT_RDWR)
            # Wait for the lock only briefly, because it may never be released. The thread that holds it may have been
            # interrupted by a signal handler that closes the producer, and is therefore waiting for this method to
            # return.
            is_free = line.lock.acquire(timeout=_CLOSE_WAIT_S)
            line.close()
            if is_free:
                line.lock.release()

    def _give_up(self, line: _Line, lines: list[_Line], error: Exception) -> Uncertain:
        async def close_connections() -> None:
            self._remove_broken(lines)
            # Whatever broke this connection, such as a firewall timeout, may have broken the others.
            await line.server.retire_connections()

        with contextlib.suppress(Closed, Uncertain):
            self._thread.run(close_connections())
        reason = f"no reply within {self._timeout_s:g} s" if isinstance(error, TimeoutError) else error
        cause = f"the connection failed after the command was sent: {reason}"
        return Uncertain(INTERRUPTED_MESSAGE if self._closed else cause, replies=[None])

    async def _send_and_borrow(
        self, script: Script, key: str, frames: Frames, lines: list[_Line]
    ) -> list[Reply]:
        self._remove_broken(lines)
        replies = await self._conn.flush_frames(script, key, frames)
        has_room = len(lines) < self._lines_per_slot and len(self._all_lines()) < self._max_lines
        if has_room and not has_error(replies) and (loan := await self._conn.link.lend_stream(key)):
            lines.append(_Line(*loan, self._timeout_s))
        return replies

    def _all_lines(self) -> list[_Line]:
        return [line for lines in list(self._lines_by_slot.values()) for line in lines]

    def _remove_broken(self, lines: list[_Line]) -> None:
        for line in [line for line in lines if not line.is_clean]:
            if line.lock.acquire(blocking=False):
                if not line.is_clean:
                    line.close()
                    lines.remove(line)
                    line.end_loan()
                line.lock.release()
