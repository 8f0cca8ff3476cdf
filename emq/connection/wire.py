"""Runs one request-reply exchange at a time on a connection, tracking the bytes sent and the replies received.

redis-py opens the connection (TCP, TLS, unix, AUTH, HELLO, SELECT). Its transport then feeds a :class:`Wire`, which
lets emq distinguish "not sent" from "uncertain" when the connection breaks.
"""

from __future__ import annotations

import asyncio
import select
import socket
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any

import hiredis

from .resp import INCOMPLETE, Reply, reader

if TYPE_CHECKING:
    from redis.asyncio.connection import AbstractConnection


_MAX_WRITE_BYTES = (
    1 << 20
)  # bytes per write; the transport copies whatever the kernel does not accept at once
_HANGUP_EVENTS = (
    getattr(select, "POLLRDHUP", 0) | getattr(select, "POLLHUP", 0) | getattr(select, "POLLERR", 0)
)


class ConnectionBroken(Exception):
    """The connection failed during an exchange. ``replies`` holds the replies that arrived before the failure."""

    def __init__(self, reason: str, replies: list[Reply]) -> None:
        super().__init__(reason)
        self.replies = replies


class Wire(asyncio.Protocol):
    """Sends commands and reads replies on a connection that redis-py has opened.

    A cancellation, a timeout or an invalid reply closes the wire permanently. Otherwise the next command would read
    the reply to the previous one.
    """

    def __init__(self, connection: AbstractConnection) -> None:
        writer = connection._writer
        assert writer is not None, "the connection must be open"  # noqa: S101
        self.connection = connection
        self._loop = asyncio.get_running_loop()
        self._transport: Any = writer.transport
        self._stream_protocol = self._transport.get_protocol()
        self._reader = reader()
        self._replies: list[Reply] = []
        self._expected_replies = 0
        self._replies_future: asyncio.Future[list[Reply]] | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._last_activity_at = 0.0
        self._unwritten_bytes = memoryview(b"")
        self._parts: Iterator[bytes] = iter(())
        self._max_unanswered: int | None = None
        self._parts_started = 0
        self._bytes_written = self._bytes_sent = 0
        self._write_paused = False
        self._is_lost = False
        self._hangup_poller = _create_hangup_poller(self._transport)
        self._transport.set_protocol(self)

    @property
    def dead(self) -> bool:
        """Whether the connection is unusable. This polls the socket, since the event loop notices a close later."""
        if self._is_lost or self._transport.is_closing():
            return True
        return self._hangup_poller is not None and bool(self._hangup_poller.poll(0))

    async def exchange(
        self, parts: Iterable[bytes], reply_count: int, timeout: float, max_unanswered: int | None = None
    ) -> list[Reply]:
        """Write ``parts`` and read ``reply_count`` replies. Fail if no data moves for ``timeout`` seconds.

        Each part is fetched after the previous one is written, so later commands are encoded while the server runs
        the first.

        Args:
            max_unanswered: the maximum number of parts awaiting a reply. If it is set, each part must be one command.

        Raises:
            ConnectionBroken: the connection failed or timed out; the wire is closed.
        """
        self._replies, self._expected_replies, self._last_activity_at = [], reply_count, self._loop.time()
        self._replies_future = future = self._loop.create_future()
        self._parts, self._max_unanswered, self._parts_started = iter(parts), max_unanswered, 0
        try:
            # Do not wait for the write to finish, because replies must be read in the meantime.
            self._write()
            self._bytes_sent = self._bytes_accepted()
            self._timer = self._loop.call_later(timeout / 4, self._check_timeout, timeout)
            replies: list[Reply] = await future
            if self._unwritten_bytes or next(self._parts, None) is not None:
                raise ConnectionBroken("the server sent more replies than expected", replies)
            return replies
        except BaseException:
            self.abort()
            raise
        finally:
            self._replies_future, self._replies = None, []
            if self._timer is not None:
                self._timer.cancel()

    def duplicate_socket(self) -> socket.socket:
        """Return a socket that keeps the connection open after this wire is closed."""
        duplicate: socket.socket = self._transport.get_extra_info("socket").dup()
        return duplicate

    def abort(self) -> None:
        """Close the connection immediately, discarding unsent data."""
        self._is_lost = True
        self._unwritten_bytes, self._parts = memoryview(b""), iter(())
        self._transport.abort()

    def pause_writing(self) -> None:
        """Called by the transport when its write buffer is full."""
        self._write_paused = True

    def resume_writing(self) -> None:
        """Called by the transport when its write buffer has drained."""
        self._write_paused = False
        self._write()

    def data_received(self, data: bytes) -> None:
        """Collect replies; called by the transport."""
        self._last_activity_at = self._loop.time()
        gets, collect = self._reader.gets, self._replies.append
        try:
            self._reader.feed(data)
            while (reply := gets()) is not INCOMPLETE:
                if not isinstance(reply, hiredis.PushNotification):
                    collect(reply)
        except hiredis.ProtocolError as error:
            self._fail(f"the server sent something that is not RESP ({error})")
            return
        if self._unwritten_bytes and self._max_unanswered is not None:
            self._write()
        if self._replies_future is None:
            if self._replies:
                self.abort()  # an unsolicited reply must not reach the next exchange
        elif len(self._replies) == self._expected_replies:
            if not self._replies_future.done():
                self._replies_future.set_result(self._replies)
        elif len(self._replies) > self._expected_replies:
            self._fail("the server sent more replies than there were commands")

    def eof_received(self) -> None:
        """Called by the transport when the server closes its side."""
        self._fail("the server closed the connection")

    def connection_lost(self, exc: Exception | None) -> None:
        """Handle a lost connection, and forward the event to redis-py's streams, which wait for it when they close."""
        self._is_lost = True
        self._stream_protocol.connection_lost(exc)
        self._fail(f"the connection was lost ({exc or 'closed'})")

    def _write(self) -> None:
        while not self._write_paused and not self._is_lost:
            if not self._unwritten_bytes:
                part = next(self._parts, None)
                if part is None:
                    return
                self._unwritten_bytes = memoryview(part)
                self._parts_started += 1
            if (
                self._max_unanswered is not None
                and self._parts_started > len(self._replies) + self._max_unanswered
            ):
                return  # hold back this part until another reply arrives
            chunk, self._unwritten_bytes = (
                self._unwritten_bytes[:_MAX_WRITE_BYTES],
                self._unwritten_bytes[_MAX_WRITE_BYTES:],
            )
            self._bytes_written += len(chunk)
            self._transport.write(chunk)

    def _bytes_accepted(self) -> int:
        """Return the number of bytes that the kernel has accepted so far."""
        return self._bytes_written - int(self._transport.get_write_buffer_size())

    def _check_timeout(self, timeout: float) -> None:
        accepted_bytes = self._bytes_accepted()
        if accepted_bytes > self._bytes_sent:  # progress in sending also resets the timeout
            self._last_activity_at = self._loop.time()
        self._bytes_sent = accepted_bytes
        idle_s = self._loop.time() - self._last_activity_at
        if idle_s >= timeout:
            self._fail(f"no reply within {timeout:g} s")
        else:
            self._timer = self._loop.call_later(
                min(timeout - idle_s, timeout / 4), self._check_timeout, timeout
            )

    def _fail(self, reason: str) -> None:
        if self._replies_future is not None and not self._replies_future.done():
            self._replies_future.set_exception(ConnectionBroken(reason, self._replies))
        if not self._is_lost:
            self.abort()


def _create_hangup_poller(transport: Any) -> select.poll | None:
    """Return a poll object that detects a connection closed by the peer before the event loop reports it."""
    sock = transport.get_extra_info("socket")
    if sock is None or not hasattr(select, "poll"):
        return None
    poller = select.poll()
    poller.register(sock.fileno(), _HANGUP_EVENTS)
    return poller
