"""Parts that run side by side: a part that fails is started again, one that cannot work ends them all.

What systemd is told of a process that it started: that it is ready, and that its event loop turns.

Source: sd_notify(3). Without NOTIFY_SOCKET nobody asks, and nothing is said.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import socket
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

import structlog

from codemojex.background.retry import Retry, rest, worth_telling
from emq.errors import NoServer

if TYPE_CHECKING:
    from emq.embedded.server import EmbeddedServer


log = structlog.get_logger(__name__)

_FIRST_WAIT_S = 0.5
_LONGEST_WAIT_S = 15.0
_SOUND_S = 60.0  # what has run for so long had nothing to do with the failure before


@dataclass(frozen=True, slots=True)
class Part:
    """One thing that runs until it is stopped.

    Attributes:
        name: how the log calls it.
        run: returns when `stop` was called; whatever it raises is a failure.
        stop: asks `run` to return; returns at once.
    """

    name: str
    run: Callable[[], Awaitable[None]]
    stop: Callable[[], None]


class Supervisor:
    """Runs parts, and stops them in the order given.

    Attributes:
        restarts: how often each part failed and was started again, by its name.
    """

    def __init__(
        self,
        parts: Sequence[Part],
        *,
        fatal: tuple[type[Exception], ...] = (),
        grace_s: float = 6.0,
        stopping: asyncio.Event | None = None,
    ) -> None:
        self.restarts = {part.name: 0 for part in parts}
        self._parts = parts
        self._fatal = fatal
        self._grace_s = grace_s
        self._stopping = stopping or asyncio.Event()

    def stop(self) -> None:
        """Ask everything to stop; `run` returns when it has."""
        self._stopping.set()

    async def run(self) -> None:
        """Run every part until `stop` or a fatal error; then stop them in order, within the grace.

        Raises:
            the fatal error that ended a part.
        """
        tasks = {part.name: asyncio.create_task(self._keep(part), name=part.name) for part in self._parts}
        stopping = asyncio.create_task(self._stopping.wait())
        try:
            await asyncio.wait([stopping, *tasks.values()], return_when=asyncio.FIRST_COMPLETED)
            self._stopping.set()
            await self._wind_down(tasks)
        finally:
            stopping.cancel()
            for task in tasks.values():
                task.cancel()
            await asyncio.gather(stopping, *tasks.values(), return_exceptions=True)
        for task in tasks.values():
            if not task.cancelled() and (error := task.exception()) is not None:
                raise error

    async def _wind_down(self, tasks: dict[str, asyncio.Task[None]]) -> None:
        """Stop the parts one after the other: what feeds a part ends before the part does."""
        deadline = asyncio.get_running_loop().time() + self._grace_s
        for part in self._parts:
            part.stop()
            left = max(0.1, deadline - asyncio.get_running_loop().time())
            done, _ = await asyncio.wait([tasks[part.name]], timeout=left)
            if not done:
                log.warning("a part did not stop in time and is cut off; nothing is lost", part=part.name)

    async def _keep(self, part: Part) -> None:
        """Run a part again whenever it fails, ever later."""
        retry = Retry(_FIRST_WAIT_S, _LONGEST_WAIT_S)
        while True:
            began = asyncio.get_running_loop().time()
            try:
                await part.run()
                return
            except self._fatal:
                raise
            except Exception:
                self.restarts[part.name] += 1
                if asyncio.get_running_loop().time() - began > _SOUND_S:
                    retry.succeeded()
                seconds = retry.next_s()
                if worth_telling(retry.failures):
                    log.exception("a part failed and is started again", part=part.name, times=retry.failures)
            if self._stopping.is_set():
                return
            await rest(self._stopping, seconds)


class ServerGuard:
    """Starts the embedded server again when it has gone, or when the process that owned it has."""

    def __init__(self, server: EmbeddedServer, every_s: float = 1.0) -> None:
        self._server = server
        self._every_s = every_s
        self._stop = asyncio.Event()

    async def run(self) -> None:
        """Look every second until stopped; ever less often while no server can be started."""
        retry, wait_s = Retry(self._every_s, _LONGEST_WAIT_S), self._every_s
        while True:
            await rest(self._stop, wait_s)
            if self._stop.is_set():
                return
            try:
                await self._server.ensure()
            except NoServer as error:
                wait_s = retry.next_s()
                if worth_telling(retry.failures):
                    log.warning("no queue server could be started", error=str(error), times=retry.failures)
            else:
                retry.succeeded()
                wait_s = self._every_s

    def stop(self) -> None:
        """Let `run` return."""
        self._stop.set()


_OFTEN = 3  # times within the time after which systemd restarts a silent process


@contextlib.asynccontextmanager
async def watchdog_fed() -> AsyncIterator[None]:
    """Say that the process is ready, and as long as the block lasts that it is alive."""
    _say("READY=1")
    feeding = asyncio.create_task(_feed(int(os.environ.get("WATCHDOG_USEC") or 0) / 1e6), name="watchdog")
    try:
        yield
    finally:
        feeding.cancel()
        _say("STOPPING=1")


async def _feed(patience_s: float) -> None:
    while patience_s:
        _say("WATCHDOG=1")
        await asyncio.sleep(patience_s / _OFTEN)


def _say(state: str) -> None:
    address = os.environ.get("NOTIFY_SOCKET")
    if not address:
        return
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as line:
        line.setblocking(False)
        # An @ stands for the first byte of a name that is no file.
        line.sendto(state.encode(), f"\0{address[1:]}" if address.startswith("@") else address)
