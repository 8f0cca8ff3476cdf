"""A network that can lose a reply, between the queue's clients and its server. It also reports lease extensions."""

import asyncio
import contextlib
import re
from collections.abc import AsyncIterator
from typing import Self
from urllib.parse import urlsplit

from emq.scripts import script

# In a request, each argument is a line with its length and a line with its value.
_ID_AND_TOKEN = re.compile(rb"\r\n(JOB\w+)\r\n\$\d+\r\n(\d+)(?=\r\n)")


class Relay:
    """Passes bytes both ways.

    Attributes:
        url: where clients connect.
        extensions: the job ids and fencing tokens of each call of extend_locks.lua.
    """

    def __init__(self, server_url: str) -> None:
        self._server_path = urlsplit(server_url).path
        self.url = f"unix://{self._server_path}.relay"
        self.extensions: asyncio.Queue[list[tuple[str, int]]] = asyncio.Queue()
        self._drops_next_reply = False

    @classmethod
    @contextlib.asynccontextmanager
    async def to(cls, server_url: str) -> AsyncIterator[Self]:
        """Run a relay to the server on this Unix socket."""
        relay = cls(server_url)
        with contextlib.closing(await asyncio.start_unix_server(relay._serve, urlsplit(relay.url).path)):
            yield relay

    def drop_next_reply(self) -> None:
        """Let the server carry out the next request about jobs, then close the connection instead of replying."""
        self._drops_next_reply = True

    async def _serve(self, from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        from_server, to_server = await asyncio.open_unix_connection(self._server_path)
        is_doomed = asyncio.Event()

        async def pass_requests() -> None:
            with contextlib.closing(to_server), contextlib.suppress(ConnectionError):
                while data := await from_client.read(2**16):
                    if script("extend_locks").sha.encode() in data:
                        self.extensions.put_nowait(
                            [(id.decode(), int(token)) for id, token in _ID_AND_TOKEN.findall(data)]
                        )
                    if self._drops_next_reply and b"JOB" in data:
                        self._drops_next_reply = False
                        is_doomed.set()
                    to_server.write(data)

        async def pass_replies() -> None:
            with contextlib.closing(to_client), contextlib.suppress(ConnectionError):
                while (data := await from_server.read(2**16)) and not is_doomed.is_set():
                    to_client.write(data)

        await asyncio.gather(pass_requests(), pass_replies())
