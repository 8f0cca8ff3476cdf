"""A blocking byte stream over a connection that an event loop opened, with or without TLS."""

from __future__ import annotations

import os
import socket
import ssl
import weakref
from typing import Any

_READ_BYTES = 1 << 14
_BUFFERS = "_emq_buffers"


class Stream:
    """A connection without TLS. Its methods raise ``OSError`` if it fails."""

    def __init__(self, sock: socket.socket) -> None:
        self.socket: socket.socket = sock

    def send(self, data: bytes) -> None:
        """Send all of ``data``."""
        # Try `os.write` first, because `sendall` spends a system call on polling the socket before it writes. The write
        # cannot fail for lack of room, because an idle connection's buffer accepts at least part of the data.
        if (sent := os.write(self.socket.fileno(), data)) < len(data):
            self.socket.sendall(data[sent:])

    def receive(self) -> bytes:
        """Wait for data, and return it. With TLS, the result is empty until a whole record has arrived."""
        if not (data := self.socket.recv(_READ_BYTES)):
            raise ConnectionResetError("the server closed the connection")
        return data


class _TlsStream(Stream):
    """A connection that continues a TLS session which an event loop began.

    Such a session does not use the socket itself: it encrypts into one memory buffer, and decrypts from another.
    """

    def __init__(self, sock: socket.socket, session: ssl.SSLObject) -> None:
        super().__init__(sock)
        self._session = session
        self._incoming, self._outgoing = vars(session)[_BUFFERS]

    def send(self, data: bytes) -> None:
        self._session.write(data)
        super().send(self._outgoing.read())

    def receive(self) -> bytes:
        if not (self._incoming.pending or self._session.pending()):
            self._incoming.write(super().receive())
        try:
            if not (data := self._session.read(_READ_BYTES)):
                raise ConnectionResetError("the server closed the connection")
        except ssl.SSLWantReadError:
            return b""
        return data


def remember_tls_buffers(context: ssl.SSLContext) -> None:
    """Make ``context`` record the memory buffers of each session that it creates.

    `_TlsStream` needs the buffers, and a session offers no way to get them.
    """
    # The reference is weak, because a cycle would keep the context and its certificates in memory until the next
    # garbage collection.
    reference = weakref.ref(context)

    def wrap_bio(
        incoming: ssl.MemoryBIO, outgoing: ssl.MemoryBIO, *args: Any, **kwargs: Any
    ) -> ssl.SSLObject:
        own: Any = reference()
        session: ssl.SSLObject = type(own).wrap_bio(own, incoming, outgoing, *args, **kwargs)
        vars(session)[_BUFFERS] = incoming, outgoing
        return session

    vars(context)["wrap_bio"] = wrap_bio


def open_stream(sock: socket.socket, session: ssl.SSLObject | None) -> Stream:
    """Return a stream over an idle connection.

    With TLS, `remember_tls_buffers` must have been called on the context before it created ``session``.
    """
    return Stream(sock) if session is None else _TlsStream(sock, session)
