"""Restart the embedded queue server when it exits."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

import structlog

from codemojex.concurrency.outages import OutageLog
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import Retry
from emq import NoServer

if TYPE_CHECKING:
    from emq import EmbeddedServer

log = structlog.get_logger(__name__)

_MAX_BACKOFF_S = 15.0
_CHECK_INTERVAL_S = 10.0  # for damage that does not end the server, such as a deleted socket file


class ServerGuard(Part):
    """Restarts the embedded queue server after the server or the process that started it has exited."""

    def __init__(self, server: EmbeddedServer, interval_s: float = 1.0) -> None:
        super().__init__()
        self._server = server
        self._interval_s = interval_s

    async def run(self) -> None:
        """Restart the server whenever it exits, until `stop`. Back off while it cannot be started."""
        retry, wait_s = Retry(self._interval_s, _MAX_BACKOFF_S), self._interval_s
        outages = OutageLog(
            "cannot start the embedded queue server", event_key="queue.start_failed", log=log, errors=NoServer
        )
        while True:
            if not retry.failures:
                await self._wait_for_exit()
            await self._sleep(wait_s)
            if self._stop.is_set():
                return
            with outages:
                await self._server.ensure()
                retry.succeeded()
                wait_s = self._interval_s
                continue
            wait_s = retry.next_s()

    async def _wait_for_exit(self) -> None:
        """Wait until the server exits, `stop` is called or a periodic check is due."""
        waits = [asyncio.create_task(self._server.wait_for_exit()), asyncio.create_task(self._stop.wait())]
        try:
            await asyncio.wait(waits, timeout=_CHECK_INTERVAL_S, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for wait in waits:
                wait.cancel()
            await asyncio.gather(*waits, return_exceptions=True)
