"""A TCP proxy that breaks connections at an exact position in the stream.

    async with FaultProxy(server.url) as proxy:
        conn = await emq.connect(proxy.url)
        proxy.cut_after_commands(3)       # the server applies three more requests, then both sides are cut

A fault applies to the next traffic on any connection, until it has triggered ``times`` times or ``heal()`` is called.
Requests are counted only with ``resp=True`` (the default); for HTTP or PostgreSQL use ``cut_after_bytes``.
"""

from __future__ import annotations

import asyncio
import contextlib
import socket
from dataclasses import dataclass, field
from types import TracebackType
from urllib.parse import unquote, urlsplit, urlunsplit

from tests.support.ports import held
from tests.support.resp import ReplyCounter, RequestSplitter, name_of

CHUNK = 65536
QUIET_S = 0.2


@dataclass(slots=True)
class Faults:
    """The faults that are armed. None and False mean no fault."""

    refuse: bool = False
    commands_left: int | None = None
    deliver: bool = False
    bytes_left: int | None = None
    swallow: bool = False
    half_open: bool = False
    delay_s: float = 0.0
    match: bytes = b""
    times: int = 1


@dataclass(slots=True)
class Counts:
    """Traffic totals over all connections."""

    connections: int = 0
    commands: int = 0
    sent_bytes: int = 0
    reply_bytes: int = 0
    dropped_bytes: int = 0
    cuts: int = 0
    names: list[str] = field(default_factory=list)


Stream = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class FaultProxy:
    """Listens on 127.0.0.1 and forwards to ``target``: a redis, unix, http or postgresql address.

    ``bytes_per_s`` limits the speed of the requests.
    """

    def __init__(self, target: str, *, resp: bool = True, bytes_per_s: float = 0.0) -> None:
        self.bytes_per_s = bytes_per_s
        self._target = urlsplit(target)
        self._resp = resp
        self._server: asyncio.Server | None = None
        self._links: set[Link] = set()
        self._port = 0
        self._reservation = contextlib.ExitStack()
        self.faults = Faults()
        self.counts = Counts()

    @property
    def url(self) -> str:
        """The target's address with the proxy in its place; ``redis://`` for a unix socket."""
        if self._target.scheme == "unix":
            return urlunsplit(("redis", f"127.0.0.1:{self._port}", "", self._target.query, ""))
        login, at, _ = self._target.netloc.rpartition("@")
        return urlunsplit(self._target._replace(netloc=f"{login}{at}127.0.0.1:{self._port}"))

    @property
    def open_connections(self) -> int:
        return len(self._links)

    async def __aenter__(self) -> FaultProxy:
        await self.start()
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.close()

    async def close(self) -> None:
        """Stop permanently and release the port."""
        await self.stop()
        self._reservation.close()

    async def start(self) -> None:
        """Start listening, on the same port as before if this is a restart."""
        self._port = self._port or self._reservation.enter_context(held())
        self._server = await asyncio.start_server(self._accept, "127.0.0.1", self._port)
        if self.bytes_per_s:  # a small receive window keeps the sender from getting far ahead
            self._server.sockets[0].setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, CHUNK)

    async def stop(self) -> None:
        """Cut everything and stop listening: connecting is refused from now on. ``start()`` undoes it."""
        if self._server is not None:
            self._server.close()
            self.cut()
            await asyncio.gather(*(link.ended.wait() for link in self._links))
            await self._server.wait_closed()
            self._server = None

    def cut(self) -> None:
        """Cut all existing connections."""
        for link in list(self._links):
            link.cut()

    def move(self, target: str) -> None:
        """Send new connections to another server, as a changed DNS record does. Existing ones stay where they are."""
        self._target = urlsplit(target)

    def refuse(self) -> None:
        """Cut new connections before they carry a byte. Existing ones are unaffected."""
        self.faults.refuse = True

    def cut_before_first_byte(self, times: int = 1) -> None:
        """The next request is cut before the server sees a byte of it; the client has sent it."""
        self.cut_after_commands(0, times=times)

    def cut_after_commands(self, k: int, *, deliver: bool = False, match: str = "", times: int = 1) -> None:
        """The server applies ``k`` requests more and nothing after them, then both sides are cut.

        With ``deliver`` the client gets the replies to those ``k``; without, it gets none. With ``match``
        only requests that contain it count and are cut, such as those with a script's SHA.
        """
        self.faults = Faults(commands_left=k, deliver=deliver, match=match.encode(), times=times)

    def cut_after_bytes(self, n: int, *, times: int = 1) -> None:
        """Forward ``n`` bytes more towards the server, then cut both sides."""
        self.faults = Faults(bytes_left=n, times=times)

    def swallow_replies(self, *, match: str = "", times: int = 1) -> None:
        """Forward requests but drop their replies, and cut once all are answered and 200 ms have passed quietly.

        With ``match`` it begins with the first request that contains it.
        """
        self.faults = Faults(swallow=True, match=match.encode(), times=times)

    def half_open(self) -> None:
        """Accept and read, forward nothing, answer nothing, cut nothing: a peer behind a dead link."""
        self.faults = Faults(half_open=True)

    def freeze(self) -> None:
        """Make the existing connections carry nothing from now on, as if their peer had vanished.

        New connections are unaffected, and `heal` does not revive frozen ones.
        """
        for link in self._links:
            link.frozen = True

    def mute(self) -> None:
        """Drop the replies on the existing connections, in any protocol, until `heal` cuts them."""
        for link in self._links:
            link.muted = True

    def answer(self, data: bytes) -> None:
        """Send bytes to every connected client, as if they came from the server."""
        for link in self._links:
            link.answer(data)

    def delay(self, seconds: float) -> None:
        """Hold back every chunk of replies for ``seconds``."""
        self.faults.delay_s = seconds

    def heal(self) -> None:
        """Disarm all faults, and cut the connections that lost data by being half open or muted."""
        stuck, self.faults = self.faults.half_open, Faults()
        for link in list(self._links):
            if stuck or link.muted:
                link.cut()

    def record_cut(self, faults: Faults) -> None:
        """Count a cut, and disarm its fault unless it must repeat or another fault has replaced it."""
        self.counts.cuts += 1
        faults.times -= 1
        if faults.times <= 0 and faults is self.faults:
            self.faults = Faults(delay_s=faults.delay_s)

    async def _accept(self, *client: *Stream) -> None:
        if self.faults.refuse:
            client[1].transport.abort()
            return
        self.counts.connections += 1
        try:
            server = await self._dial()
        except OSError:
            client[1].transport.abort()
            return
        link = Link(self, client, server, RequestSplitter() if self._resp else None)
        self._links.add(link)
        if self._server is None or not self._server.is_serving():  # `stop` came while it was connecting
            link.cut()
        try:
            await link.run()
        finally:
            self._links.discard(link)

    async def _dial(self) -> Stream:
        if self._target.scheme == "unix":
            return await asyncio.open_unix_connection(unquote(self._target.path))
        return await asyncio.open_connection(self._target.hostname, self._target.port)


class Link:
    """A client's connection and the matching connection to the server."""

    def __init__(
        self, proxy: FaultProxy, client: Stream, server: Stream, splitter: RequestSplitter | None
    ) -> None:
        self._proxy = proxy
        self._from_client, self._to_client = client
        self._from_server, self._to_server = server
        self._splitter = splitter
        self._replies = ReplyCounter()
        self._unanswered = 0
        self.muted = False
        self._held = b""
        self.frozen = False
        self.ended = asyncio.Event()

    async def run(self) -> None:
        """Forward both ways until either side ends."""
        directions = [asyncio.ensure_future(self._requests()), asyncio.ensure_future(self._answers())]
        try:
            await asyncio.wait(directions, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for direction in directions:
                direction.cancel()
            await asyncio.gather(*directions, return_exceptions=True)
            self.cut()
            for writer in (self._to_client, self._to_server):
                with contextlib.suppress(OSError):
                    await writer.wait_closed()
            self.ended.set()

    def cut(self) -> None:
        self._to_client.transport.abort()
        self._to_server.transport.abort()

    def answer(self, data: bytes) -> None:
        self._to_client.write(data)

    async def _requests(self) -> None:
        """Forward requests until the client disconnects or a cut is due. Returning ends the link."""
        while data := await self._next_data():
            if self._proxy.bytes_per_s:
                await asyncio.sleep(len(data) / self._proxy.bytes_per_s)
            faults = self._proxy.faults
            if faults.half_open or self.frozen:
                continue
            if self._splitter is None or faults.bytes_left is not None:
                cut = await self._forward_bytes(data, faults)
            else:
                cut = await self._forward_requests(self._splitter.feed(data), faults)
            if cut:
                self._proxy.record_cut(faults)
                return
            await self._to_server.drain()

    async def _forward_bytes(self, data: bytes, faults: Faults) -> bool:
        if faults.bytes_left is None or len(data) < faults.bytes_left:
            self._send(data)
            if faults.bytes_left is not None:
                faults.bytes_left -= len(data)
            return False
        self._send(data[: faults.bytes_left])
        await self._flushed(self._to_server)
        return True

    async def _forward_requests(self, requests: list[bytes], faults: Faults) -> bool:
        for request in requests:
            matches = faults.match in request
            if matches and faults.commands_left == 0:
                return await self._cut_when_answered(faults)
            if matches and faults.commands_left is not None:
                faults.commands_left -= 1
            dropped = faults.swallow or (faults.commands_left is not None and not faults.deliver)
            self.muted = self.muted or (matches and dropped)
            self._proxy.counts.commands += 1
            self._proxy.counts.names.append(name_of(request))
            self._unanswered += 1
            self._send(request)
        if faults.commands_left == 0 and any(faults.match in request for request in requests):
            return await self._cut_when_answered(faults)
        return faults.swallow and self.muted and await self._quiet() and await self._cut_when_answered(faults)

    async def _cut_when_answered(self, faults: Faults) -> bool:
        while self._unanswered > 0:
            await asyncio.sleep(0.001)
        if faults.deliver:
            await self._flushed(self._to_client)
        return True

    async def _next_data(self) -> bytes:
        data, self._held = self._held, b""
        return data or await self._from_client.read(CHUNK)

    async def _quiet(self) -> bool:
        """Return whether the client stays quiet for a moment. Data that arrives is kept for the next read."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(QUIET_S):
                self._held = await self._from_client.read(CHUNK)
        return not self._held

    def _send(self, data: bytes) -> None:
        self._proxy.counts.sent_bytes += len(data)
        self._to_server.write(data)

    @staticmethod
    async def _flushed(writer: asyncio.StreamWriter) -> None:
        while writer.transport.get_write_buffer_size() and not writer.transport.is_closing():
            await asyncio.sleep(0.001)

    async def _answers(self) -> None:
        while data := await self._from_server.read(CHUNK):
            if self._proxy.faults.delay_s:
                await asyncio.sleep(self._proxy.faults.delay_s)
            if self.muted or self.frozen or self._proxy.faults.half_open:
                self._proxy.counts.dropped_bytes += len(data)
            else:
                self._proxy.counts.reply_bytes += len(data)
                self._to_client.write(data)
                await self._to_client.drain()
            if self._splitter is not None:
                self._unanswered -= self._replies.feed(data)
