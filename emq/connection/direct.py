"""Lets a blocking enqueue use a socket in its caller's thread, which is faster than waking the producer's event loop.

The loop opens every connection and handles every error reply. After it has sent a command, it lends the connection to
the threads that enqueue. TLS connections cannot be lent, because their state belongs to the loop.
"""

from __future__ import annotations

import contextlib
import select
import socket
from _thread import RLock
from collections import defaultdict
from collections.abc import Callable
from typing import TYPE_CHECKING

import hiredis

from ..errors import Closed, Uncertain
from ..keys import slot
from ..scripts import Script
from .connector import Connector
from .delivery import Frames, has_error
from .resp import INCOMPLETE, Reply, reader
from .urls import Kind, parse_url

if TYPE_CHECKING:
    from ..queue.jobs import Queue
    from .loop_thread import LoopThread
    from .server import Server

MAX_FRAME_BYTES = 1 << 16
"""A larger command goes through the loop, whose timeout restarts whenever data moves."""

INTERRUPTED_MESSAGE = "the producer was closed before the reply arrived; retry with a new producer"


class _Line:
    """A socket that a server's pool has lent. One thread uses it at a time."""

    def __init__(self, server: Server, sock: socket.socket, timeout_s: float) -> None:
        self.server, self.socket = server, sock
        self._lost_before = server.lost
        self._reader = reader()
        self._poller = select.poll()
        self._poller.register(sock, select.POLLIN)
        sock.settimeout(timeout_s)

    @property
    def is_stale(self) -> bool:
        """Whether the server has hung up or sent something unasked, or another connection to it has been lost."""
        return self.server.lost != self._lost_before or self._reader.has_data() or bool(self._poller.poll(0))

    def exchange(self, frame: bytes) -> Reply:
        """Send one command and return its reply. Raise ``OSError`` or ``hiredis.ProtocolError`` if that fails."""
        self.socket.sendall(frame)
        while (reply := self._reader.gets()) is INCOMPLETE or isinstance(reply, hiredis.PushNotification):
            if reply is INCOMPLETE:
                self._reader.feed(self.socket.recv(4_096) or _raise_hangup())
        return reply


def _raise_hangup() -> bytes:
    raise ConnectionResetError("the server closed the connection")


class DirectConnector:
    """The part of a connector that enqueueing needs. Any thread may use it.

    Its coroutine blocks instead of suspending, so the methods of `emq.Queue` run on it without an event loop.
    """

    queue: Callable[..., Queue] = Connector.queue

    def __init__(self, conn: Connector, thread: LoopThread) -> None:
        endpoint = parse_url(conn.url)
        self.remember_ms: int = conn.remember_ms
        self._conn = conn
        self._thread = thread
        self._timeout_s = endpoint.socket_timeout_s
        self._is_clustered = endpoint.kind is Kind.CLUSTER
        can_borrow = hasattr(select, "poll") and not endpoint.tls
        self._max_lines = endpoint.max_connections // 2 if can_borrow else 0
        self._lines: set[_Line] = set()
        self._idle_by_slot: defaultdict[int, list[_Line]] = defaultdict(list)
        self._lock = RLock()
        self._closed = False

    async def flush_frames(self, script: Script, key: str, frames: Frames) -> list[Reply]:
        """See `Connector.flush_frames`. The script must be idempotent, because an error reply makes it run again."""
        idle = self._idle_by_slot[slot(key) if self._is_clustered else 0]
        if len(frames) == 1 and len(frame := frames[0]) <= MAX_FRAME_BYTES and (line := self._take(idle)):
            reply = self._exchange(line, frame)
            if not has_error(reply):
                self._give_back(line, idle)
                return [reply]
            self._discard(line)
        return self._thread.run(self._send_and_borrow(script, key, frames, idle))

    def close(self) -> None:
        """Close the idle lines, and interrupt the calls that use the others."""
        with self._lock:
            self._closed = True
            for idle in list(self._idle_by_slot.values()):
                while line := self._take(idle):
                    self._discard(line)
            for line in self._lines:
                with contextlib.suppress(OSError):
                    line.socket.shutdown(socket.SHUT_RDWR)

    async def _send_and_borrow(
        self, script: Script, key: str, frames: Frames, idle: list[_Line]
    ) -> list[Reply]:
        replies = await self._conn.flush_frames(script, key, frames)
        can_use_line = not idle and len(self._lines) < self._max_lines and not has_error(replies)
        if can_use_line and (loan := await self._conn._lend_socket(key)):
            line = _Line(*loan, self._timeout_s)
            self._lines.add(line)
            self._give_back(line, idle)
        return replies

    def _take(self, idle: list[_Line]) -> _Line | None:
        try:
            while (line := idle.pop()).is_stale:
                self._discard(line)
        except IndexError:
            return None
        return line

    def _exchange(self, line: _Line, frame: bytes) -> Reply:
        try:
            return line.exchange(frame)
        except (OSError, hiredis.ProtocolError) as error:
            self._discard(line)
            # Whatever broke this connection, such as a firewall timeout, may have broken the others.
            with contextlib.suppress(Closed, Uncertain):
                self._thread.run(line.server.close_idle())
            reason = f"no reply within {self._timeout_s:g} s" if isinstance(error, TimeoutError) else error
            cause = f"the connection failed after the command was sent: {reason}"
            raise Uncertain(INTERRUPTED_MESSAGE if self._closed else cause, replies=[None]) from error
        except BaseException:  # after a Ctrl-C, the next call must not read this reply
            self._discard(line)
            raise

    def _give_back(self, line: _Line, idle: list[_Line]) -> None:
        with self._lock:
            if self._closed:
                self._discard(line)
            else:
                idle.append(line)

    def _discard(self, line: _Line) -> None:
        with self._lock:
            self._lines.discard(line)
            line.socket.close()
        self._thread.call_soon(self._conn._end_loan)
