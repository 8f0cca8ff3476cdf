"""Runs request-reply exchanges on a connection, tracking the bytes sent and the replies received.

redis-py opens the connection (TCP, TLS, unix, AUTH, HELLO, SELECT). A :class:`Wire` then takes over the connection's
asyncio transport, and does all the reading and writing itself. When the connection breaks, emq can therefore tell a
command that was not sent from one whose outcome is uncertain.
"""

from __future__ import annotations

import asyncio
import select
from collections import deque
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any

import hiredis

from .resp import INCOMPLETE, Reply, reader
from .stream import Stream, open_stream

if TYPE_CHECKING:
    from redis.asyncio.connection import AbstractConnection


STALLED_AFTER_S = 0.5
"""A connection that has been silent for this long may be dead, so new requests do not share it."""

# Small requests are merged into writes of about this size, which is that of one TLS record.
_MERGED_BYTES = 1 << 14
# Larger data is written in pieces of this size, because the transport copies whatever the kernel does not accept at
# once.
_MAX_WRITE_BYTES = 1 << 20
_HANGUP_EVENTS = (
    getattr(select, "POLLRDHUP", 0) | getattr(select, "POLLHUP", 0) | getattr(select, "POLLERR", 0)
)


class ConnectionBroken(Exception):
    """The connection failed during an exchange. ``replies`` holds the replies that arrived before the failure."""

    def __init__(self, reason: str, replies: list[Reply]) -> None:
        super().__init__(reason)
        self.replies = replies


class NoReply(ConnectionBroken):
    """The connection stayed silent until the timeout."""


class _Exchange:
    """The commands of one request, and the replies to them so far.

    Attributes:
        parts: the encoded commands, as a series of byte strings. Each part holds one or more commands.
        next_part: a part that has been encoded, but not yet written.
        expected: how many replies the parts that have been written so far will produce.
        ends_at: how many bytes the connection will have written in total once it has written all of those parts.
    """

    __slots__ = (
        "done",
        "ends_at",
        "expected",
        "max_unanswered",
        "next_part",
        "parts",
        "replies",
        "reply_count",
    )

    def __init__(
        self, parts: Iterable[bytes], reply_count: int, max_unanswered: int | None, done: asyncio.Future[None]
    ) -> None:
        self.parts: Iterator[bytes] = iter(parts)
        self.reply_count, self.max_unanswered, self.done = reply_count, max_unanswered, done
        self.next_part: bytes | None = None
        self.expected = self.ends_at = 0
        self.replies: list[Reply] = []


class Wire(asyncio.Protocol):
    """Sends commands and reads replies on a connection that redis-py has opened.

    Several exchanges may be in flight at once. Their replies can be told apart because a server replies in the order
    of the commands. A timeout or an invalid reply closes the wire and fails them all.

    Attributes:
        is_retired: once this is set, the wire accepts no new exchanges, and closes when the last one ends. Cancelling
            an exchange sets it, because the caller may have cancelled after waiting in vain on a dead connection.
    """

    def __init__(self, connection: AbstractConnection) -> None:
        writer = connection._writer  # noqa: SLF001
        assert writer is not None, "the connection must be open"  # noqa: S101
        self.connection = connection
        self._loop = asyncio.get_running_loop()
        self._transport: Any = writer.transport
        self._stream_protocol = self._transport.get_protocol()
        self._reader = reader()
        self._exchanges: set[_Exchange] = set()
        # These exchanges may have more to write.
        self._writers: deque[_Exchange] = deque()
        # These exchanges have reached their limit of unanswered commands, and must receive a reply before they write
        # more.
        self._held_back: list[_Exchange] = []
        # For each reply that has yet to arrive, in order, this holds the exchange that will receive it.
        self._recipients: deque[_Exchange] = deque()
        self._timer: asyncio.TimerHandle | None = None
        self._last_activity_at = 0.0
        self._unwritten_bytes = memoryview(b"")
        self._bytes_written = self._bytes_sent = 0
        self._write_paused = self._is_write_scheduled = False
        self._is_lost = False
        self.is_retired: bool = False
        self._hangup_poller = _create_hangup_poller(self._transport)
        self._transport.set_protocol(self)

    @property
    def dead(self) -> bool:
        """Whether the connection is unusable.

        This polls the socket, because the event loop may not have noticed yet that the server has closed it.
        """
        if self._is_lost or self._transport.is_closing():
            return True
        return self._hangup_poller is not None and bool(self._hangup_poller.poll(0))

    @property
    def has_room(self) -> bool:
        """Whether another exchange could start at once: the connection is responsive, and its write buffer has room."""
        if self._is_lost or self.is_retired or self._write_paused or self._transport.is_closing():
            return False
        return not self._exchanges or self._loop.time() - self._last_activity_at < STALLED_AFTER_S

    async def exchange(
        self, parts: Iterable[bytes], reply_count: int, timeout: float, max_unanswered: int | None = None
    ) -> list[Reply]:
        """Write ``parts`` and read ``reply_count`` replies. Fail if no data moves for ``timeout`` seconds.

        Each part is taken from ``parts`` only after the previous one is written. If ``parts`` is lazy, later commands
        are therefore encoded while the server is already running the earlier ones.

        Args:
            max_unanswered: the maximum number of parts awaiting a reply. If it is set, each part must be one command,
                and other exchanges may write between them.

        Raises:
            ConnectionBroken: the connection failed or timed out; the wire is closed.
        """
        exchange = _Exchange(parts, reply_count, max_unanswered, self._loop.create_future())
        try:
            self._start(exchange, timeout)
            await exchange.done
            if self._bytes_written < exchange.ends_at or next(exchange.parts, None) is not None:
                raise ConnectionBroken("the server sent more replies than expected", exchange.replies)
            return exchange.replies
        except asyncio.CancelledError:
            self.is_retired = True
            # Drop the cancelled exchange's unwritten commands, unless `_recipients` already expects replies to them.
            # Dropped commands get no replies, so this exchange would then be given the replies of later exchanges.
            # With `max_unanswered`, an exchange adds one entry to `_recipients` as it writes each command, so dropping
            # the rest is always safe. Without it, the first write adds the entries for all the commands, so dropping
            # is safe only before that write.
            if max_unanswered or not exchange.expected:
                exchange.parts, exchange.next_part = iter(()), None
            raise
        except BaseException:
            exchange.done.cancel()
            self._fail("another request on the connection failed")
            raise
        finally:
            self._exchanges.discard(exchange)
            if not self._exchanges:
                if self._timer is not None:
                    self._timer.cancel()
                if self.is_retired:
                    self.abort()

    def _start(self, exchange: _Exchange, timeout: float) -> None:
        self._writers.append(exchange)
        self._exchanges.add(exchange)
        if len(self._exchanges) == 1:
            # A lone exchange is written at once, because there is nothing to merge it with. The write does not wait for
            # the server to read it, so replies are received while a large request is still being sent.
            self._write()
            self._bytes_sent, self._last_activity_at = self._bytes_accepted(), self._loop.time()
            self._timer = self._loop.call_later(timeout / 4, self._check_timeout, timeout)
        elif not self._is_write_scheduled:
            self._is_write_scheduled = True
            self._loop.call_soon(self._write_joined)

    def _write_joined(self) -> None:
        """Write the exchanges that started during one iteration of the event loop, merging them into few writes."""
        self._is_write_scheduled, accepted_before = False, self._bytes_accepted()
        self._write(_MERGED_BYTES)
        # The kernel accepts a small write even if the server is frozen, so these bytes must not reset the timeout.
        # Adding them to `_bytes_sent` here keeps `_check_timeout` from counting them as progress.
        self._bytes_sent += self._bytes_accepted() - accepted_before

    def detach(self) -> Stream:
        """Close the wire, and return its connection for use without an event loop.

        Raises:
            OSError: no file descriptors are left.
        """
        stream = open_stream(
            self._transport.get_extra_info("socket").dup(), self._transport.get_extra_info("ssl_object")
        )
        # The transport is aborted, because a graceful close would end the TLS session that the stream continues.
        self.abort()
        return stream

    def hand_over(self, protocol: asyncio.Protocol) -> Any:
        """Let ``protocol`` receive the connection's events from now on, and return the transport."""
        self._transport.set_protocol(protocol)
        return self._transport

    def abort(self) -> None:
        """Close the connection immediately, discarding unsent data."""
        self._unwritten_bytes = memoryview(b"")
        self._writers.clear()
        if not self._is_lost:
            self._is_lost = True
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
        gets, recipients, answered = self._reader.gets, self._recipients, []
        try:
            self._reader.feed(data)
            while (reply := gets()) is not INCOMPLETE:
                if isinstance(reply, hiredis.PushNotification):
                    continue
                if not recipients:
                    self._fail("the server sent more replies than there were commands")
                    return
                exchange = recipients.popleft()
                exchange.replies.append(reply)
                if len(exchange.replies) == exchange.reply_count:
                    answered.append(exchange.done)
        except hiredis.ProtocolError as error:
            self._fail(f"the server sent something that is not RESP ({error})")
            return
        for done in answered:
            if not done.done():
                done.set_result(None)
        if self._held_back:
            self._writers += self._held_back
            self._held_back.clear()
            self._write()

    def eof_received(self) -> None:
        """Called by the transport when the server closes its side."""
        self._fail("the server closed the connection")

    def connection_lost(self, exc: Exception | None) -> None:
        """Handle a lost connection, and forward the event to redis-py's streams, which wait for it when they close."""
        self._is_lost = True
        self._stream_protocol.connection_lost(exc)
        self._fail(f"the connection was lost ({exc or 'closed'})")

    def _write(self, merged_bytes: int = 0) -> None:
        """Write the waiting parts, until none are left or the transport's buffer is full.

        Small parts are merged into a single write, until that write holds at least ``merged_bytes`` bytes.
        """
        written_before = self._bytes_written
        while not self._write_paused and not self._is_lost:
            if not self._unwritten_bytes:
                if (part := self._take_part()) is None:
                    return
                while len(part) < merged_bytes and (more := self._take_part()):
                    part += more
                self._unwritten_bytes = memoryview(part)
            # Check between writes whether the connection has died. A failed transport never calls `pause_writing`, so
            # this loop would keep writing, and asyncio would log a warning for each write. `dead` polls the socket,
            # because with TLS, the transport's `is_closing` may not show the failure.
            if self._bytes_written > written_before and self.dead:
                return
            chunk = self._unwritten_bytes[:_MAX_WRITE_BYTES]
            self._unwritten_bytes = self._unwritten_bytes[_MAX_WRITE_BYTES:]
            self._bytes_written += len(chunk)
            self._transport.write(chunk)

    def _take_part(self) -> bytes | None:
        """Return the next part that may be written, and record who receives its replies."""
        while self._writers:
            exchange = self._writers[0]
            limit, part = exchange.max_unanswered, exchange.next_part or next(exchange.parts, None)
            if part is None:
                self._writers.popleft()
            elif limit and exchange.expected - len(exchange.replies) >= limit:
                exchange.next_part = part
                self._held_back.append(self._writers.popleft())
            else:
                # An exchange without a limit stays at the front of `_writers` until it has written everything. No other
                # exchange's replies can therefore come between its own, so it is recorded as the recipient of all of
                # them at its first write.
                count = 1 if limit else exchange.reply_count - exchange.expected
                self._recipients += [exchange] * count
                exchange.expected += count
                exchange.next_part, exchange.ends_at = None, self._bytes_written + len(part)
                return part
        return None

    def _bytes_accepted(self) -> int:
        """Return the number of bytes that the kernel has accepted so far."""
        return self._bytes_written - int(self._transport.get_write_buffer_size())

    def _check_timeout(self, timeout: float) -> None:
        accepted_bytes = self._bytes_accepted()
        # Progress in sending resets the timeout, just as a reply does.
        if accepted_bytes > self._bytes_sent:
            self._last_activity_at = self._loop.time()
        self._bytes_sent = accepted_bytes
        idle_s = self._loop.time() - self._last_activity_at
        if idle_s >= timeout:
            self._fail(f"no reply within {timeout:g} s", NoReply)
        else:
            self._timer = self._loop.call_later(
                min(timeout - idle_s, timeout / 4), self._check_timeout, timeout
            )

    def _fail(self, reason: str, kind: type[ConnectionBroken] = ConnectionBroken) -> None:
        for exchange in self._exchanges:
            if not exchange.done.done():
                exchange.done.set_exception(kind(reason, exchange.replies))
        self.abort()


def _create_hangup_poller(transport: Any) -> select.poll | None:
    """Return a poll object that detects a connection closed by the peer before the event loop reports it."""
    sock = transport.get_extra_info("socket")
    if sock is None or not hasattr(select, "poll"):
        return None
    poller = select.poll()
    poller.register(sock.fileno(), _HANGUP_EVENTS)
    return poller
