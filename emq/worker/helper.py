"""`Helper`: the interface of the parts that work in the background while a worker runs."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, TypeAlias

if TYPE_CHECKING:
    from ..queue.queue import Queue

Connect: TypeAlias = Callable[[], Awaitable["Queue"]]
"""Returns the worker's queue on the lease thread's connection."""


class Helper:
    """A worker calls these methods on each of its helpers, in this order. By default, they do nothing."""

    async def run(self) -> None:
        """Work on the worker's event loop until cancelled. An exception stops the worker."""

    async def watch(self, connect: Connect) -> None:
        """Work on the lease thread at the same time, even while a handler blocks the worker's event loop."""

    def on_claim(self) -> None:
        """Take note that the worker has claimed jobs."""

    async def drain(self) -> None:
        """Wait until the work that the last jobs have left is done."""

    async def finish(self) -> None:
        """Do what remains once `run` and `watch` have ended."""
