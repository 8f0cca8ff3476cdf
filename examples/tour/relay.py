"""A network that can fail in the middle of a burst, between the queue's clients and its server."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from itertools import pairwise
from typing import Self
from urllib.parse import urlsplit

import hiredis

from emq.scripts import script


class Relay:
    """Passes requests and replies.

    Attributes:
        url: where clients connect.
        extensions: the job ids and fencing tokens of each call of extend_locks.lua.
    """

    def __init__(self, server_url: str) -> None:
        self._server_path = urlsplit(server_url).path
        self.url = f"unix://{self._server_path}.relay"
        self.extensions: asyncio.Queue[list[tuple[str, int]]] = asyncio.Queue()
        self._is_armed = False
        self._stalled_client: asyncio.StreamWriter | None = None

    @classmethod
    @contextlib.asynccontextmanager
    async def to(cls, server_url: str) -> AsyncIterator[Self]:
        """Run a relay to the server on this Unix socket."""
        relay = cls(server_url)
        with contextlib.closing(await asyncio.start_unix_server(relay._serve, urlsplit(relay.url).path)):
            yield relay

    def stall_next_burst(self) -> None:
        """Let the first script call of the next burst through. Its connection then carries nothing more."""
        self._is_armed = True

    def reset_stalled_connection(self) -> None:
        """Close the connection that has stalled."""
        assert self._stalled_client is not None
        self._stalled_client.close()

    async def _serve(self, from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        async def pass_requests() -> None:
            requests = hiredis.Reader()
            with contextlib.closing(to_server):
                while data := await from_client.read(2**16):
                    requests.feed(data)
                    while to_client is not self._stalled_client and (request := requests.gets()):
                        self._inspect(request, to_client)
                        to_server.write(hiredis.pack_command(tuple(request)))

        async def pass_replies() -> None:
            with contextlib.closing(to_client):
                while data := await from_server.read(2**16):
                    if to_client is not self._stalled_client:
                        to_client.write(data)

        # Python 3.11 would log the cancellation at exit as an error.
        with contextlib.suppress(OSError, asyncio.CancelledError):
            from_server, to_server = await asyncio.open_unix_connection(self._server_path)
            await asyncio.gather(pass_requests(), pass_replies())

    def _inspect(self, request: list[bytes], client: asyncio.StreamWriter) -> None:
        if self._is_armed and script("lane_enqueue").sha.encode() in request:
            self._is_armed, self._stalled_client = False, client
        elif script("extend_locks").sha.encode() in request:
            pairs = pairwise(request)
            self.extensions.put_nowait([(id.decode(), int(token)) for id, token in pairs if id[:3] == b"JOB"])
