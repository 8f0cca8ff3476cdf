"""Start either contender as its users would: one command, in an empty folder, with only a token and an address."""

from __future__ import annotations

import asyncio
import contextlib
import os
import platform
import subprocess
import sys
import tempfile
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from pathlib import Path

from bench.checks import RunFailed
from bench.peers.installing import Interpreter, install_environment
from codemojex.game.keyboards import Level, keyboard
from codemojex.local.telegram import LocalTelegram
from codemojex.swarm.players import LEVEL
from tests.support.ports import free_ports

OURS, AIOGRAM = "codemojex", "aiogram"

_START_TIMEOUT_S = 90.0
_STOP_TIMEOUT_S = 15.0
_INHERITED_VARIABLES = ("PATH", "HOME", "LANG", "LC_ALL", "TMPDIR", "EMQ_SERVER")


@dataclass(frozen=True, slots=True)
class Contender:
    """A bot's command line and its own variables.

    Attributes:
        audit: a command that fails if the data that the bot has left is inconsistent.
    """

    name: str
    command: tuple[str, ...]
    env: dict[str, str] = field(default_factory=dict)
    audit: tuple[str, ...] = ()


def contenders(level: Level = LEVEL) -> tuple[Contender, Contender]:
    """Return both bots. aiogram is installed for the same Python version that runs codemojex, and plays ``level``.

    Raises:
        NotInstalled: aiogram could not be installed.
    """
    codemojex = (sys.executable, "-m", "codemojex")
    python = install_environment(AIOGRAM, Interpreter(sys.executable, platform.python_version()))
    rules = {"SYMBOLS": " ".join(keyboard(level=level).chars), "CODE_LENGTH": str(level.places)}
    return (
        Contender(OURS, (*codemojex, "up"), audit=(*codemojex, "audit")),
        Contender(AIOGRAM, (python, str(Path(__file__).with_name("drivers") / "aiogram_bot.py")), rules),
    )


@contextlib.asynccontextmanager
async def running(bot: Contender, telegram: LocalTelegram, *, webhook: bool) -> AsyncIterator[int]:
    """Start the bot, and yield its process id once it receives updates. Stop and audit it afterwards.

    Raises:
        RunFailed: the bot did not start, exited early, or failed its audit.
    """
    with tempfile.TemporaryDirectory(prefix="cmx-baseline-") as folder, tempfile.TemporaryFile() as log:
        env = {name: os.environ[name] for name in _INHERITED_VARIABLES if name in os.environ} | bot.env
        env |= {"TELEGRAM_TOKEN": telegram.token, "TELEGRAM_API_URL": telegram.url, "CODEMOJEX_HOME": folder}
        env["BACKUP_DIR"] = "off"  # the first daily backup would start in the middle of a measurement
        if webhook:
            address = f"127.0.0.1:{free_ports(1)[0]}"
            env |= {"WEBHOOK_URL": f"http://{address}/telegram", "WEBHOOK_LISTEN": address}

        async def spawn(command: tuple[str, ...]) -> asyncio.subprocess.Process:
            return await asyncio.create_subprocess_exec(
                *command, cwd=folder, env=env, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

        def failure(what: str) -> RunFailed:
            log.seek(0)
            return RunFailed(f"{bot.name} {what}: {log.read()[-1_500:].decode(errors='replace').strip()}")

        process = await spawn(bot.command)
        try:
            deadline = time.monotonic() + _START_TIMEOUT_S
            while not telegram.polling and telegram.world.webhook_pusher.webhook is None:
                if process.returncode is not None or time.monotonic() > deadline:
                    raise failure("did not start")
                await asyncio.sleep(0.05)
            yield process.pid
            if process.returncode is not None:
                raise failure("exited")
        finally:
            await _stop(process)
        if bot.audit and await (await spawn(bot.audit)).wait():
            raise failure("failed its audit")


async def _stop(process: asyncio.subprocess.Process) -> None:
    with contextlib.suppress(ProcessLookupError):
        process.terminate()
    try:
        await asyncio.wait_for(process.wait(), _STOP_TIMEOUT_S)
    except TimeoutError:
        process.kill()
        await process.wait()
