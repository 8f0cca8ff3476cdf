"""Registers what a worker's tasks declare before its first claim and after an outage, and keeps renewing it."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

from ...errors import Closed, NotSent, Uncertain
from ..retries import Retries

if TYPE_CHECKING:
    from ...queue.declarations import Declarations

SYNC_INTERVAL_S = 15.0


class Declarer:
    """Syncs a queue's declarations, if the worker's handler has any.

    Attributes:
        ready: set once the worker may claim jobs and fire repeats. Earlier, it could exceed a new limit, or fire a
            schedule that has been removed.
    """

    def __init__(self, queue: str, declarations: Declarations | None, retries: Retries) -> None:
        self._queue = queue
        self._declarations = declarations
        self._retries = retries
        self._known_failures = 0
        self._is_due = asyncio.Event()
        self.ready: asyncio.Event = asyncio.Event()
        if declarations is None:
            self.ready.set()

    @property
    def is_stale(self) -> bool:
        """Whether a connection has failed since the last sync, so that the server may have lost the declarations."""
        return self._declarations is not None and self._known_failures != self._retries.connection_failures

    async def renew(self) -> None:
        """Sync at once, and wait until `ready` is set again."""
        self.ready.clear()
        self._is_due.set()
        await self.ready.wait()

    async def run(self) -> None:
        """Run until cancelled."""
        while self._declarations is not None:
            self._is_due.clear()
            failures = self._retries.connection_failures
            try:
                await self._declarations.sync()
            except Closed:
                raise
            except (NotSent, Uncertain, OSError) as error:
                await self._retries.pause(self._retries.failed("declaring", error))
                continue
            except Exception as error:  # a full server must not keep a worker from draining it
                self._declarations.log.warning(
                    "cannot update the schedules and limits of %s; retrying in %g s: %s",
                    self._queue,
                    SYNC_INTERVAL_S,
                    error,
                    extra={"event_key": "emq.declarations.sync_failed"},
                )
            self._retries.succeeded("declaring")
            self._known_failures = failures
            self.ready.set()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(SYNC_INTERVAL_S):
                    await self._is_due.wait()

    async def when_ready(self, work: Callable[[], Awaitable[None]]) -> None:
        """Wait until the declarations are registered, and then run ``work``."""
        await self.ready.wait()
        await work()
