"""`emq server`: run a local queue server in the foreground."""

from __future__ import annotations

import asyncio
import signal
from pathlib import Path
from typing import Annotated

import typer

from ..errors import NoServer
from ..support.background import wait_at_most
from .shell import Json, print_result

HEALTH_CHECK_INTERVAL_S = 1.0


def server(
    port: Annotated[
        int, typer.Option(min=1, max=65_535, help="Port to listen on, on 127.0.0.1 only.")
    ] = 6379,
    folder: Annotated[Path, typer.Option("--dir", help="Data directory.")] = Path("~/.local/share/emq"),
    as_json: Json = False,
) -> None:
    """Run a local queue server until Ctrl-C or SIGTERM. Jobs persist across restarts."""
    try:
        folder = folder.expanduser()
    except RuntimeError as error:
        raise typer.BadParameter(f"cannot find the home directory in {folder}", param_hint="--dir") from error
    asyncio.run(_serve(port, folder, as_json))


async def _serve(port: int, folder: Path, as_json: bool) -> None:
    from ..embedded.server import EmbeddedServer  # deferred: it loads redis-py, which is slow to import

    embedded_server = await EmbeddedServer.start(folder, port=port)
    try:
        if not embedded_server.owned:
            raise NoServer(f"process {embedded_server.pid} is already serving {folder}; choose another --dir")
        stop_requested = asyncio.Event()
        for signum in (signal.SIGINT, signal.SIGTERM):
            asyncio.get_running_loop().add_signal_handler(signum, stop_requested.set)
        url = f"redis://127.0.0.1:{port}"
        message = f"serving {url} with data in {folder}; press Ctrl-C to stop"
        print_result(as_json, message, {"url": url, "folder": str(folder)}, "serving")
        while not stop_requested.is_set():
            await embedded_server.ensure()  # restart it if it was killed
            await wait_at_most(HEALTH_CHECK_INTERVAL_S, stop_requested)
    finally:
        await embedded_server.stop()
