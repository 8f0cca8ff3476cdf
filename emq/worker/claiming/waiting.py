"""An idle worker's blocking wait for a wake token."""

from __future__ import annotations

import asyncio
import time
from typing import cast

from ...keys import Keyspace
from ...queue.jobs import Queue
from ...support.background import start_task
from ..retries import Retries

WAIT_TICKS = 10

MAX_WAIT_S = 15.0
"""Proxies close connections that are silent for long. Only a longer tick makes the wait exceed this."""


class Waiting:
    """Waits for several ticks at a time, because each tick sends a token if a job has arrived without one.

    Attributes:
        pop: the request, while the worker waits.
        answered_at: when a claim was last answered, or a tick showed a waiting worker that there is nothing to claim.
    """

    def __init__(self, queue: Queue, retries: Retries) -> None:
        self._conn, self._keys = queue.conn, Keyspace(queue.name)
        self._retries = retries
        self._is_long = False
        self._has_ticks = True
        self._expects_token = False
        self.pop: asyncio.Future[bytes | None] | None = None
        self.answered_at: float | None = None

    @property
    def relies_on_ticks(self) -> bool:
        """Whether the worker is in a wait that outlasts a tick."""
        return self.pop is not None and self._is_long

    async def wait(self, tick_s: float, max_s: float | None) -> bool:
        """Return whether a token arrived. With ``max_s``, or while ticks fail, wait for at most one tick."""
        task = cast("asyncio.Task[None]", asyncio.current_task())
        cancel_count = task.cancelling()
        self._is_long, self._expects_token = (
            max_s is None and self._has_ticks and not self._retries.lasts,
            False,
        )
        if self._is_long:
            timeout_s = max(min(WAIT_TICKS * tick_s, MAX_WAIT_S), 1.5 * tick_s)
        else:
            timeout_s = tick_s if max_s is None else min(tick_s, max_s)
        self.pop = start_task(self._conn.block_pop(self._keys.own_wake, timeout_s, self._keys.wake))
        try:
            return await self._retries.attempt("waiting for work", self.pop, None) is not None
        except asyncio.CancelledError:
            if task.cancelling() > cancel_count:
                raise
            return False  # `interrupt` has cancelled only the request
        finally:
            self.pop = None

    def interrupt(self) -> None:
        """End the wait. This closes its connection."""
        if self.pop is not None:
            self.pop.cancel()

    def on_tick(self, has_jobs: bool | None) -> None:
        """Take a tick's answer, or ``None`` if it failed."""
        self._has_ticks = has_jobs is not None
        if not self.relies_on_ticks:
            return
        # If the last tick's token never came, the server may have refused it, or the connection may be dead.
        if has_jobs is None or (has_jobs and self._expects_token):
            self.interrupt()
        elif not has_jobs:
            self.answered_at = time.monotonic()
        self._expects_token = bool(has_jobs)
