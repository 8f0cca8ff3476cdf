"""Runs `emq work` as a real process."""

from __future__ import annotations

import asyncio
import contextlib
import os
import shutil
import sys
from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path

LETTERS = Path(__file__).with_name("letters.py")
WITHIN_S = 100


@dataclass
class Running:
    """A command that has been started."""

    process: asyncio.subprocess.Process

    async def line(self) -> str:
        """Return the next line of stdout."""
        return (await asyncio.wait_for(self.process.stdout.readline(), WITHIN_S)).decode().rstrip()

    async def logged(self, text: str) -> str:
        """Return the next log line that contains ``text``."""
        async with asyncio.timeout(WITHIN_S):
            while text not in (line := (await self.process.stderr.readline()).decode()):
                assert line, f"it exited without logging {text!r}"
        return line

    async def ended(self, signal: int | None = None) -> tuple[int, list[str], str]:
        """Send a signal, if one is given. Return the exit code, the remaining lines and the remaining log."""
        if signal is not None:
            os.kill(self.process.pid, signal)
        out, log = await asyncio.wait_for(self.process.communicate(), WITHIN_S)
        return self.process.returncode, out.decode().splitlines(), log.decode()

    async def ended_by_repeating(self, signal: int) -> tuple[int, list[str], str]:
        """Like `ended`, but repeat the signal: two that arrive together count once."""
        ending = asyncio.create_task(self.ended())
        while self.process.returncode is None and not ending.done():
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.process.pid, signal)
            await asyncio.wait([ending], timeout=0.01)
        return await ending


class Work:
    """Runs `emq work HANDLER QUEUE ...` in a folder that contains the module `letters`."""

    def __init__(self, folder: Path, url: str, queue: str) -> None:
        shutil.copy(LETTERS, folder)
        self.folder = folder
        self.environment = {**os.environ, "REDIS_URL": url}
        self.started: list[Running] = []
        self.queues: tuple[str, ...] = (queue,)

    async def start(self, handler: str, *more: str) -> Running:
        return await self.start_command("work", handler, *self.queues, *more)

    async def start_command(self, *words: str) -> Running:
        process = await asyncio.create_subprocess_exec(
            *(Path(sys.executable).with_name("emq"), *words),
            cwd=self.folder,
            env=self.environment,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
        )
        self.started.append(Running(process))
        return self.started[-1]

    async def __call__(self, handler: str, *more: str) -> tuple[int, list[str], str]:
        return await (await self.start(handler, *more)).ended()


@contextlib.asynccontextmanager
async def work_command(folder: Path, url: str, queue: str) -> AsyncIterator[Work]:
    """Yield a `Work`, and kill what it leaves running."""
    work = Work(folder, url, queue)
    try:
        yield work
    finally:
        for running in work.started:
            if running.process.returncode is None:
                with contextlib.suppress(ProcessLookupError):
                    running.process.kill()
                await running.ended()
