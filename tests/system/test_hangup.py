"""Closing the terminal stops a process as SIGTERM does, although its last log lines have nowhere to go."""

from __future__ import annotations

import os
import signal
import subprocess
import sys

import pytest

from tests.support.waiting import until
from tests.system.deployment import on_sqlite


@pytest.fixture(autouse=True)
def _default_handler():
    """The tests may run under ``nohup``."""
    previous = signal.signal(signal.SIGHUP, signal.SIG_DFL)
    yield
    signal.signal(signal.SIGHUP, previous)


@on_sqlite
@pytest.mark.parametrize("open_output", [os.openpty, os.pipe], ids=["terminal", "pipe to tee"])
async def test_the_bot_exits_with_0_after_its_output_has_closed(deployment, open_output):
    reader, writer = open_output()
    os.set_blocking(reader, False)
    environment = deployment.environment | {"PYTHONUNBUFFERED": ""}
    command = [sys.executable, "-m", "codemojex", "up"]
    log = bytearray()

    with subprocess.Popen(
        command, env=environment, cwd=deployment.folder, stdout=writer, stderr=writer
    ) as bot:
        try:
            os.close(writer)
            with open(reader, "rb", buffering=0) as output:
                await until(lambda: log.extend(output.read(65_536) or b"") or b"process.running" in log)
            bot.send_signal(signal.SIGHUP)
            await until(lambda: bot.poll() is not None)
        finally:
            bot.kill()

    assert bot.returncode == 0
