"""Paces the retries of a worker's requests while the server is unavailable."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable
from typing import TypeVar

from ..backoff import Outage
from ..errors import NotSent, Uncertain
from ..support.background import wait_at_most

T = TypeVar("T")

SHORT_WAIT_S = 0.1

log: logging.Logger = logging.getLogger("emq.worker")


class Retries(Outage):
    """An `Outage` that also waits out its delays.

    Args:
        queue: the name of the worker's queue.
        stopping: set when the worker is stopping.

    Attributes:
        connection_failures: how many requests have not reached the server or have lost their reply.
    """

    def __init__(self, queue: str, stopping: asyncio.Event) -> None:
        super().__init__(f"the worker of {queue}", log)
        self._stopping = stopping
        self.connection_failures: int = 0

    def failed(self, verb: str, error: Exception) -> float:
        """Record that the operation ``verb`` failed, and return the seconds to wait before retrying."""
        self.connection_failures += isinstance(error, NotSent | Uncertain)
        return super().failed(verb, error)

    async def attempt(self, verb: str, request: Awaitable[T], fallback: T) -> T:
        """Return the result of a request. If it fails, return ``fallback`` once it is time to try again."""
        try:
            result = await request
        except Exception as error:  # an error here must not stop the worker
            await self.pause(self.failed(verb, error))
            return fallback
        self.succeeded(verb)
        return result

    async def pause(self, seconds: float) -> None:
        """Sleep, but only briefly once the worker is stopping."""
        if self._stopping.is_set():
            await asyncio.sleep(min(seconds, SHORT_WAIT_S))
        else:
            await wait_at_most(seconds, self._stopping)
