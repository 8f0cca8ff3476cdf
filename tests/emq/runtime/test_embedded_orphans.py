"""The embedded server recovers from an orphaned child process and from a deleted socket."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from emq.embedded.probes import ServerStatus, ping
from emq.embedded.server import EmbeddedServer

pytestmark = pytest.mark.slow


OWNER = """
import asyncio, multiprocessing, pathlib, sys, time
from emq.embedded.server import EmbeddedServer

def work(started):
    started.set()
    time.sleep(60)

async def main():
    server = await EmbeddedServer.start(pathlib.Path(sys.argv[1]))
    fork = multiprocessing.get_context("fork")
    started = fork.Event()
    pool = fork.Process(target=work, args=(started,))
    pool.start()  # an application subprocess, unrelated to the queue
    started.wait()  # by now the child has closed its copies of the locks
    print(pool.pid, server.pid, flush=True)
    time.sleep(60)

asyncio.run(main())
"""


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere multiprocessing does not fork")
@pytest.mark.parametrize("later_s", [0.0, 1.0], ids=["at once", "a second later"])
async def test_forked_child_of_a_killed_owner_does_not_block_the_next_start(
    short_folder: Path, later_s: float
) -> None:
    owner = subprocess.Popen(
        [sys.executable, "-c", OWNER, str(short_folder)], stdout=subprocess.PIPE, text=True
    )
    assert owner.stdout is not None
    child = int(owner.stdout.readline().split()[0])
    owner.stdout.close()
    try:
        owner.kill()
        owner.wait()
        await asyncio.sleep(later_s)
        server = await EmbeddedServer.start(short_folder)

        # The new process must not have joined the server that is shutting down.
        await asyncio.sleep(1)
        assert await ping(server.url) is ServerStatus.READY
        await server.stop()
    finally:
        os.kill(child, signal.SIGKILL)


async def test_ensure_recreates_a_deleted_socket(short_folder: Path) -> None:
    server = await EmbeddedServer.start(short_folder)
    try:
        (short_folder / "emq.sock").unlink()

        await server.ensure()

        assert await ping(server.url) is ServerStatus.READY
    finally:
        await server.stop()
