"""Start a temporary queue server for a benchmark."""

from __future__ import annotations

import contextlib
import shutil
import tempfile
from collections.abc import AsyncIterator
from pathlib import Path

import emq
from emq.embedded.server import EmbeddedServer


@contextlib.asynccontextmanager
async def server() -> AsyncIterator[str]:
    """Yield the URL of a new embedded server without persistence."""
    folder = Path(tempfile.mkdtemp(prefix="emq-bench-"))
    embedded_server = await EmbeddedServer.start(folder, persist=False)
    try:
        yield embedded_server.url
    finally:
        await embedded_server.stop()
        shutil.rmtree(folder, ignore_errors=True)


async def server_name(url: str) -> str:
    """Return a server's name and version."""
    async with emq.connect(url) as conn:
        info = await conn.command("INFO", "server")
    fields = dict(line.split(":", 1) for line in bytes(info).decode().splitlines() if ":" in line)
    version = fields.get("valkey_version") or fields["redis_version"]
    return f"{fields.get('server_name', 'redis').capitalize()} {version}"
