"""Start a temporary queue server for a benchmark."""

from __future__ import annotations

import contextlib
import shutil
import tempfile
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import emq
from emq.cli.native import NoNative, compile_module
from emq.embedded.server import EmbeddedServer
from tests.support.ports import free_ports
from tests.support.servers import Kind, ServerProcess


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


@contextlib.contextmanager
def tcp_server(kind: Kind, *, native: bool) -> Iterator[str]:
    """Run a temporary queue server on loopback TCP and yield its URL.

    Persistence is off. With ``native``, the server loads emq's native module if the module can be compiled.
    """
    (port,) = free_ports(1)
    with tempfile.TemporaryDirectory(prefix="emq-peers-") as folder:
        options = ["--port", str(port), "--bind", "127.0.0.1", "--appendonly", "no"]
        module = Path(folder, "emq.so")
        if native:
            with contextlib.suppress(NoNative):
                compile_module(module)
                options += ["--loadmodule", str(module)]
        server = ServerProcess(kind, Path(folder, "s"), *options).start()
        try:
            yield f"redis://127.0.0.1:{port}/0"
        finally:
            server.stop()


async def server_name(url: str) -> str:
    """Return a server's name and version."""
    async with emq.connect(url) as conn:
        info = await conn.command("INFO", "server")
    fields = dict(line.split(":", 1) for line in bytes(info).decode().splitlines() if ":" in line)
    version = fields.get("valkey_version") or fields["redis_version"]
    return f"{fields.get('server_name', 'redis').capitalize()} {version}"
