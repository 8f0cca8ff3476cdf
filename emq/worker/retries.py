"""Paces the retries of a worker's requests while the server is unavailable."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable
from typing import TypeVar

from ..backoff import Outage
from ..errors import NotSent, Uncertain
from ..support.background import wait_at_most
from .failing_steps import FailingSteps
from .options import LEASE_MS

T = TypeVar("T")

SHORT_WAIT_S = 0.1

log: logging.Logger = logging.getLogger("emq.worker")


class Retries(Outage):
    """An `Outage` that also waits out its delays.

    Args:
        queue: the name of the worker's queue.
        stopping: set when the worker is stopping.
        lease_ms: the duration of the worker's leases.

    Attributes:
        connection_failures: how many requests have not reached the server or have lost their reply.
        steps: the failures that keep jobs from moving.
    """

    def __init__(self, queue: str, stopping: asyncio.Event, lease_ms: int = LEASE_MS) -> None:
        super().__init__(f"the worker of {queue}", log)
        self.stopping = stopping
        self._ticks_since_attempt: dict[str, int] = {}
        self.connection_failures: int = 0
        self.steps: FailingSteps = FailingSteps(lease_ms)

    def failed(self, verb: str, error: Exception, *, stalls: bool = True) -> float:
        """Record that the operation ``verb`` failed, and return the seconds to wait before retrying.

        Pass ``stalls=False`` if the worker has another way to do its work.
        """
        if stalls:
            self.steps.failed(verb, error)
        self.connection_failures += isinstance(error, NotSent | Uncertain)
        return super().failed(verb, error)

    def succeeded(self, verb: str) -> None:
        """Record that the operation ``verb`` succeeded."""
        self.steps.succeeded(verb)
        super().succeeded(verb)

    async def attempt(self, verb: str, request: Awaitable[T], fallback: T, *, stalls: bool = True) -> T:
        """Return the result of a request. If it fails, return ``fallback`` once it is time to try again."""
        self._ticks_since_attempt.pop(verb, None)
        try:
            result = await request
        except Exception as error:  # an error here must not stop the worker
            await self.pause(self.failed(verb, error, stalls=stalls))
            self._ticks_since_attempt[verb] = 0
            return fallback
        self.succeeded(verb)
        return result

    def on_tick(self) -> None:
        """Note that the server has answered a tick, and forget the failed attempts that are no longer repeated.

        For example, a worker that reconnects to a backlog does not wait for work again. Its outage has ended although
        no wait has succeeded.
        """
        self._ticks_since_attempt = {verb: ticks + 1 for verb, ticks in self._ticks_since_attempt.items()}
        for verb in [verb for verb, ticks in self._ticks_since_attempt.items() if ticks > 1]:
            del self._ticks_since_attempt[verb]
            self.succeeded(verb)

    async def pause(self, seconds: float) -> None:
        """Sleep, but only briefly once the worker is stopping."""
        if self.stopping.is_set():
            await asyncio.sleep(min(seconds, SHORT_WAIT_S))
        else:
            await wait_at_most(seconds, self.stopping)
