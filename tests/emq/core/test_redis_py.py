"""Handshake behaviour that differs between versions of redis-py. `make test-env KIND=lowest-emq` runs the oldest."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, closing

import hiredis
import pytest

import emq
from emq.connection.server import standalone_server
from emq.connection.urls import parse_url
from emq.errors import HandshakeRefused, Unreachable
from emq.keys import PROTOCOL_VERSION

REPLIES = {b"HELLO": b"%1\r\n+proto\r\n:3\r\n", b"GET": f"+{PROTOCOL_VERSION}\r\n".encode()}


@asynccontextmanager
async def scripted_server(reply_to: Callable[[bytes], Awaitable[bytes]]) -> AsyncIterator[str]:
    """Serve replies chosen by command name, and yield ``host:port``."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        parser = hiredis.Reader()
        with closing(writer):
            while data := await reader.read(4096):
                parser.feed(data)
                while command := parser.gets():
                    writer.write(await reply_to(command[0]))

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        yield f"127.0.0.1:{server.sockets[0].getsockname()[1]}"


async def test_the_handshake_needs_no_client_commands() -> None:
    received = []

    async def record(command: bytes) -> bytes:
        received.append(command)
        return REPLIES.get(command, b"+OK\r\n")

    async with scripted_server(record) as address:
        server = standalone_server(parse_url(f"redis://{address}"))
        await server.take()
        await server.close()

    assert received == [b"HELLO", b"GET"]


@pytest.mark.parametrize("code", ["NOAUTH", "WRONGPASS", "NOPERM", "LOADING", "ERR", "DENIED"])
async def test_a_refused_handshake_keeps_the_error_code(code: str) -> None:
    async def refuse(_: bytes) -> bytes:
        return f"-{code} not now\r\n".encode()

    async with scripted_server(refuse) as address:
        with pytest.raises(HandshakeRefused, match="not now") as refused:
            await emq.connect(f"redis://{address}")

    assert refused.value.code == code


async def test_sentinel_that_refuses_the_client_raises_unreachable() -> None:
    async def refuse(_: bytes) -> bytes:
        return b"-NOPERM not now\r\n"

    async with scripted_server(refuse) as address:
        # redis-py 8.2 tries the next sentinel; earlier versions raise the refusal.
        with pytest.raises(Unreachable, match=r"NOPERM|may run SENTINEL MASTERS"):
            await emq.connect(f"redis+sentinel://{address}/main")


async def test_a_slow_handshake_does_not_block_other_connections() -> None:
    both = asyncio.Barrier(2)

    async def wait_for_the_other(command: bytes) -> bytes:
        await both.wait()
        return REPLIES[command]

    async with scripted_server(wait_for_the_other) as address:
        server = standalone_server(parse_url(f"redis://{address}"))
        try:
            wires = await asyncio.gather(server.take(), server.take())
            assert [wire.dead for wire in wires] == [False, False]
        finally:
            await server.close()
