"""Takes jobs away from a worker whose event loop is blocked."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import sys
import threading
import traceback
from collections.abc import Callable, Sequence
from types import FrameType

from ..errors import EmqError
from ..queue.jobs import Queue
from ..results import Again
from .completer import Ending, give_back
from .lease import Lease, now

BLOCKED_LEASES = 3
"""For so long a blocked event loop has its jobs. With fewer, a handler that computes for a while, or a machine that is
short of memory, would lose jobs that are well; with more, those of a loop that never turns again wait for nothing."""

log: logging.Logger = logging.getLogger("emq.worker")


class LoopGuard:
    """Asks a worker's event loop for a sign of life at each beat of its lease keeper, on the keeper's thread.

    A handler that blocks the loop cannot be cancelled: its timeout waits for the loop as well. So the jobs of calls
    whose time is up are given back from here, with the stack of the loop's thread, and after three leases those of all
    calls; then no lease of this worker is extended any more. Make it on the loop that it is to watch.

    Args:
        queue: its name, for the log.
        lease_ms: the length of a lease.
        overdue: how the calls end whose time is up, or all of them if it is told so; it is asked from the other thread.
    """

    def __init__(self, queue: str, lease_ms: int, overdue: Callable[[Again, bool], Sequence[Ending]]) -> None:
        self._queue = queue
        self._lease_s = lease_ms / 1000
        self._overdue = overdue
        self._loop = asyncio.get_running_loop()
        self._thread = threading.get_ident()
        self._asked_at: float | None = None
        self._told = False

    async def __call__(self, jobs: Queue, leases: Sequence[Lease]) -> Sequence[Lease]:
        """Give back what the loop has had for too long; returns those of ``leases`` that are not to be extended."""
        silent_s = self._silent_s()
        if silent_s < self._lease_s / 4:  # not even from one beat to the next
            return ()
        hopeless = silent_s >= BLOCKED_LEASES * self._lease_s
        stack = self._stack()
        reason = f"the event loop of its worker was blocked, for {silent_s * 1000:.0f} ms or more"
        endings = self._overdue(Again(error=reason, traceback=stack), hopeless)
        if endings or (silent_s >= self._lease_s and not self._told):
            self._told = True
            log.error(
                "the event loop of the worker of %s has been blocked for %d ms or more, and %d jobs are taken from it. "
                "Call what blocks with `await asyncio.to_thread(...)`. It is here:\n%s",
                self._queue, silent_s * 1000, len(endings), stack,
            )  # fmt: skip
        await asyncio.gather(*(self._give_back(jobs, ending) for ending in endings))
        return leases if hopeless else [ending.lease for ending in endings if ending.lease is not None]

    def _silent_s(self) -> float:
        """For how long the loop has not answered; 0 if it has, and then it is asked anew."""
        if self._asked_at is not None:
            return now() - self._asked_at
        self._asked_at = now()
        with contextlib.suppress(RuntimeError):  # the loop is closed, and the keeper about to end
            self._loop.call_soon_threadsafe(self._answer)
        return 0.0

    def _answer(self) -> None:
        self._asked_at = None
        self._told = False

    def _stack(self) -> str:
        frame: FrameType | None = sys._current_frames().get(self._thread)
        return "".join(traceback.format_stack(frame)) if frame is not None else ""

    async def _give_back(self, jobs: Queue, ending: Ending) -> None:
        try:
            await give_back(jobs, ending)
        except (EmqError, OSError) as error:
            log.warning("%s could not be given back, so its lease will lapse: %s", ending.id, error)
