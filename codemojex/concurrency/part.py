"""`Part`, the base class of everything that runs for as long as its process does."""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod

from codemojex.concurrency.retry import sleep_unless_stopped


class Part(ABC):
    """A component that runs until it is stopped. The process's `Supervisor` restarts it if it fails.

    A subclass checks ``_stop`` between its steps. When idle, it can wait for ``_wakeup``, which `stop` sets too.

    Attributes:
        grace_s: how long the part may run after shutdown begins. The supervisor's grace period applies if it is longer.
    """

    grace_s = 0.0

    def __init__(self) -> None:
        self._stop = asyncio.Event()
        self._wakeup = asyncio.Event()

    @property
    def name(self) -> str:
        """Its name in logs."""
        return type(self).__name__

    @abstractmethod
    async def run(self) -> None:
        """Work until `stop` is called. Any exception counts as a failure."""

    def stop(self) -> None:
        """Ask `run` to return, without waiting for it."""
        self._stop.set()
        self._wakeup.set()

    async def _sleep(self, seconds: float) -> None:
        """Sleep, unless `stop` is called meanwhile."""
        await sleep_unless_stopped(self._stop, seconds)
