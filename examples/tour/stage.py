"""The bot and a worker, wired and configured as in production. Only the addresses of their servers are set."""

import asyncio
import contextlib
import logging
import os
import sys
from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path

import structlog

import emq
from codemojex.concurrency.part import Part
from codemojex.config.settings import read_settings
from codemojex.local.telegram import LocalTelegram
from codemojex.process.run import Roles, open_parts
from codemojex.process.supervisor import Supervisor
from codemojex.process.wiring import App, Overrides
from codemojex.store import revision
from emq.embedded.server import EmbeddedServer
from emq.scripts import script

from .relay import Relay


@dataclass(frozen=True)
class Stage:
    """The bot, which runs in this process, and what surrounds it. ``observer`` reaches the server directly."""

    app: App
    worker: asyncio.subprocess.Process
    telegram: LocalTelegram
    relay: Relay
    observer: emq.Connector


@contextlib.asynccontextmanager
async def set_up(folder: Path) -> AsyncIterator[Stage]:
    """Run the servers, the bot and `codemojex worker`, with their files in ``folder``."""
    logging.disable()  # the bot logs each fault that the tour causes
    structlog.configure(logger_factory=structlog.stdlib.LoggerFactory())
    async with contextlib.AsyncExitStack() as stack:
        server = await EmbeddedServer.start(folder / "queue")
        stack.push_async_callback(server.stop)
        relay = await stack.enter_async_context(Relay.to(server.url))
        observer = await stack.enter_async_context(emq.connect(server.url))
        telegram = await stack.enter_async_context(LocalTelegram())

        # Neither a variable nor a .env file may change a default, or lead to a real bot's data.
        stack.enter_context(contextlib.chdir(folder))
        os.environ.clear()
        os.environ.update(
            TELEGRAM_TOKEN=telegram.token,
            TELEGRAM_API_URL=telegram.url,
            REDIS_URL=relay.url,
            CODEMOJEX_HOME=str(folder),
        )
        settings = read_settings()
        revision.upgrade(settings.store_url)
        app, parts = await open_parts(stack, settings, Roles(bot=True, notifier=True), Overrides())
        # Otherwise the first extension fails with NOSCRIPT and is sent again, and the relay reports both calls.
        await app.queue.command("SCRIPT", "LOAD", script("extend_locks").text)
        await stack.enter_async_context(running(parts))

        silent = asyncio.subprocess.DEVNULL
        worker = await asyncio.create_subprocess_exec(
            sys.executable, "-m", "codemojex", "worker", stdout=silent, stderr=silent
        )
        stack.push_async_callback(kill, worker)
        yield Stage(app, worker, telegram, relay, observer)


@contextlib.asynccontextmanager
async def running(parts: list[Part]) -> AsyncIterator[None]:
    """Run parts of the bot during the block."""
    supervisor = Supervisor(parts)
    task = asyncio.create_task(supervisor.run())
    try:
        yield
    finally:
        supervisor.stop()
        await task


async def kill(process: asyncio.subprocess.Process) -> None:
    """Send SIGKILL, and wait for the process to end."""
    with contextlib.suppress(ProcessLookupError):
        process.kill()
    await process.wait()
