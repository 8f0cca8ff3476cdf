"""`emq server`: a queue server for this machine."""

from __future__ import annotations

import asyncio
import contextlib
import signal
from pathlib import Path
from typing import Annotated

import typer

from ..embedded.server import EmbeddedServer
from ..errors import NoServer
from .shell import Json, tell

LOOK_EVERY_S = 1.0


def server(
    port: Annotated[
        int, typer.Option(min=1, max=65_535, help="Where it listens, on this machine alone.")
    ] = 6379,
    folder: Annotated[Path, typer.Option("--dir", help="Where its jobs are kept.")] = Path(
        "~/.local/share/emq"
    ),
    as_json: Json = False,
) -> None:
    """Serve queues to the programs of this machine until Ctrl-C or SIGTERM. Jobs are kept for the next time."""
    try:
        folder = folder.expanduser()
    except RuntimeError as error:
        raise typer.BadParameter(f"cannot find the home directory in {folder}", param_hint="--dir") from error
    asyncio.run(_serve(port, folder, as_json))


async def _serve(port: int, folder: Path, as_json: bool) -> None:
    running = await EmbeddedServer.start(folder, port=port)
    try:
        if not running.owned:
            raise NoServer(f"process {running.pid} serves the jobs of {folder} already: choose another --dir")
        told = asyncio.Event()
        for number in (signal.SIGINT, signal.SIGTERM):
            asyncio.get_running_loop().add_signal_handler(number, told.set)
        url = f"redis://127.0.0.1:{port}"
        sentence = f"serving {url}, jobs are kept in {folder}; Ctrl-C ends it"
        tell(as_json, sentence, {"url": url, "folder": str(folder)}, "serving")
        while not told.is_set():
            await running.ensure()  # it may have been killed
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(LOOK_EVERY_S):
                    await told.wait()
    finally:
        await running.stop()
