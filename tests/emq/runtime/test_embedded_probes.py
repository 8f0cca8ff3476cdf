"""The probes tell a ready server from one that is loading, broken or absent."""

from __future__ import annotations

import asyncio
import contextlib

import hiredis
import pytest

from emq.embedded import probes
from emq.embedded.probes import ServerStatus


@pytest.mark.parametrize(
    ("reply", "status"),
    [
        (b"+PONG\r\n", ServerStatus.READY),
        (b"-LOADING Valkey is loading the dataset in memory\r\n", ServerStatus.LOADING),
        (b"-BUSY Valkey is busy running a script\r\n", ServerStatus.SILENT),
        (b"HTTP/1.1 400 Bad Request\r\n", ServerStatus.SILENT),
        (b"", ServerStatus.SILENT),
    ],
)
async def test_ping_reports_the_status_and_closes_its_connection(short_folder, monkeypatch, reply, status):
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        commands = hiredis.Reader()
        with contextlib.closing(writer), contextlib.suppress(ConnectionError):
            while data := await reader.read(4096):
                commands.feed(data)
                while command := commands.gets():
                    writer.write(reply if command == [b"PING"] else b"-ERR unknown command\r\n")
                    if command == [b"PING"] and not reply:
                        monkeypatch.setattr(loop, "time", lambda: real_time() + 2 * probes.PROBE_TIMEOUT_S)
        closed.set()

    loop, closed, path = asyncio.get_running_loop(), asyncio.Event(), short_folder / "socket"
    real_time = loop.time
    monkeypatch.setattr(probes, "PROBE_TIMEOUT_S", 60)
    async with await asyncio.start_unix_server(serve, path):
        assert await probes.ping(f"unix://{path}?db=0") is status
        await closed.wait()


async def test_probes_return_at_once_without_a_server(short_folder):
    url = f"unix://{short_folder}/socket?db=0"

    assert await probes.ping(url) is ServerStatus.SILENT
    assert await probes.server_version(url) is None
    await probes.wait_for_disconnect(url)
