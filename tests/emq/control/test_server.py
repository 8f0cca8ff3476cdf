"""`emq server`: a persistent queue server that runs in the foreground."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

import emq
from tests.support.ports import free_ports
from tests.support.processes import alive

pytestmark = pytest.mark.slow


@pytest.fixture
def port() -> int:
    return free_ports(1)[0]


def start(port: int, folder: Path) -> subprocess.Popen[str]:
    program = [sys.executable, "-m", "emq", "server", "--port", str(port), "--dir", str(folder)]
    return subprocess.Popen(program, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


@contextmanager
def serving(port: int, folder: Path) -> Iterator[int]:
    """Run the command and yield the server's pid. Afterwards, check that SIGTERM stops both."""
    process = start(port, folder)
    assert process.stdout is not None
    try:
        assert f"redis://127.0.0.1:{port}" in process.stdout.readline()
        child = int((folder / "server.address").read_text().split()[1])
        yield child
        process.send_signal(signal.SIGTERM)
        assert process.wait(30) == 0
        assert not alive(child)
    finally:
        process.kill()
        process.communicate()


@pytest.mark.thorough
async def test_jobs_survive_a_restart_of_the_command(port, short_folder):
    id = emq.mint("JOB")
    with serving(port, short_folder):
        async with emq.connect(f"redis://127.0.0.1:{port}") as conn:
            await conn.queue("mail").enqueue(id, "a letter")

    with serving(port, short_folder):
        async with emq.connect(f"redis://127.0.0.1:{port}") as conn:
            claim = await conn.queue("mail").claim()

    assert claim is not None
    assert claim.id == id


async def test_a_server_that_was_killed_is_started_again(port, short_folder):
    with serving(port, short_folder) as child:
        os.kill(child, signal.SIGKILL)
        async with emq.connect(f"redis://127.0.0.1:{port}", within_s=30) as conn:
            assert await conn.queue("mail").claim() is None


def test_port_in_use_is_a_one_line_error(short_folder):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        process = start(taken.getsockname()[1], short_folder)
        _, stderr = process.communicate(timeout=30)
    assert process.returncode == 1
    assert "choose another port" in stderr
    assert stderr.count("\n") == 1
