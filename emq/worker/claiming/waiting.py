"""An idle worker's blocking wait for a wake token, which is a list entry that announces a new job."""

from __future__ import annotations

import asyncio
import time
from typing import cast

from ...keys import Keyspace
from ...queue.queue import Queue
from ...support.background import start_task
from ..retries import Retries

WAIT_TICKS = 10

MAX_WAIT_S = 15.0
"""The limit on one blocking wait, because proxies close connections that stay silent for long. The exception is a
worker whose periodic checks of the queue (ticks) are far apart: its wait may last 1.5 tick intervals, even if that is
longer.
"""


class Waiting:
    """Blocks an idle worker until a wake token arrives.

    A tick is the worker's periodic check of the queue. One wait can safely last for several ticks: if a job has arrived
    without a wake token, the next tick finds the job and sends a token, which ends the wait. While the ticks find no
    job, a request that times out is sent again at once, because a claim would find no job either.

    Attributes:
        pop: the blocking request that is in flight, or ``None`` if the worker is not waiting.
        answered_at: when the server last answered a claim. While the worker waits, a tick that finds nothing to claim
            also updates this time.
    """

    def __init__(self, queue: Queue, retries: Retries) -> None:
        self._conn, self._keys = queue.conn, Keyspace(queue.name)
        self._retries = retries
        self._is_long = False
        self._has_ticks = True
        self._expects_token = False
        self._is_empty = False
        self.pop: asyncio.Future[bytes | None] | None = None
        self.answered_at: float | None = None

    @property
    def relies_on_ticks(self) -> bool:
        """Whether the worker is in a wait of several ticks, and so needs a tick to wake it if a job has no token."""
        return self.pop is not None and self._is_long

    async def wait(self, tick_s: float, max_s: float | None) -> bool:
        """Wait for a token, and return whether one arrived.

        The wait lasts at most one tick if ``max_s`` is given, or if ticks or other requests are failing.
        """
        failures = self._retries.connection_failures
        while not await self._pop(tick_s, max_s):
            if not self._is_empty or self._retries.lasts or self._retries.connection_failures != failures:
                return False
        return True

    async def _pop(self, tick_s: float, max_s: float | None) -> bool:
        task = cast("asyncio.Task[None]", asyncio.current_task())
        cancel_count = task.cancelling()
        self._is_long = max_s is None and self._has_ticks and not self._retries.lasts
        self._expects_token = self._is_empty = False
        if self._is_long:
            timeout_s = max(min(WAIT_TICKS * tick_s, MAX_WAIT_S), 1.5 * tick_s)
        else:
            timeout_s = tick_s if max_s is None else min(tick_s, max_s)
        self.pop = start_task(self._conn.block_pop(self._keys.own_wake, timeout_s, self._keys.wake))
        try:
            # A worker that cannot wait still finds its jobs, because it claims after each failure.
            return await self._retries.attempt("waiting for work", self.pop, None, stalls=False) is not None
        except asyncio.CancelledError:
            if task.cancelling() > cancel_count:
                raise
            # This task was not cancelled. `interrupt` cancelled only the request, which just ends the wait.
            return False
        finally:
            self.pop = None

    def interrupt(self) -> None:
        """End the wait by cancelling its request, which closes the connection that the request was blocking."""
        # Neither an earlier tick, nor one that is answered before the request has ended, may renew the wait.
        self._is_long = self._is_empty = False
        if self.pop is not None:
            self.pop.cancel()

    def on_tick(self, has_jobs: bool | None) -> None:
        """Handle the result of a tick. ``has_jobs`` is whether it found jobs to claim, or ``None`` if it failed."""
        self._has_ticks = has_jobs is not None
        if not self.relies_on_ticks:
            return
        # End a long wait if this tick failed. Also end it if both this tick and the previous one found jobs, because
        # the token that the previous tick sent should have woken the worker by now. The server may have refused to
        # store that token, or the waiting connection may be dead.
        if has_jobs is None or (has_jobs and self._expects_token):
            self.interrupt()
        elif not has_jobs:
            self.answered_at = time.monotonic()
        self._expects_token, self._is_empty = bool(has_jobs), has_jobs is False
