"""`HeldBack`: the calls that have a slot, but may not start yet."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Awaitable, Callable

from ...results import Later
from ..claiming.call import Call
from ..claiming.isolation import Isolator
from ..claiming.starter import Starter
from ..handlers import Outcomes
from ..settling.endings import Postponed, Release
from ..workload import Workload


class HeldBack:
    """Holds a call back in three cases:

    - It is a *trial*, which is the run of a job that is suspected of crashing workers (a *suspect*).
    - The workers in this process take turns, so that only one of them runs a job at a time.
    - One of its jobs has only a single attempt.

    Such a call may run once the server has marked its jobs as started. Until then they count as unstarted: they cannot
    time out, and a shutdown releases them.

    Args:
        starter: marks jobs as started.
        isolator: prepares the trials of suspects.
        release_unstarted: releases the jobs of every call that is waiting or held back.

    Attributes:
        calls: the calls that are held back. Any thread may remove one, and must then release its jobs.
    """

    def __init__(
        self, workload: Workload, starter: Starter, isolator: Isolator, release_unstarted: Callable[[], None]
    ) -> None:
        self._workload = workload
        self._starter = starter
        self._isolator = isolator
        self._release_unstarted = release_unstarted
        self.calls: set[Call] = set()

    async def run(self, call: Call, start: Callable[[Call], Awaitable[Outcomes]]) -> Outcomes:
        """Hold a call back until it may start, and return the outcomes of ``start``.

        A trial first waits until the isolator has prepared it. The call then waits for its turn, if there are turns.
        Finally, it waits until the server has marked its jobs as started, unless the handler will do that itself.
        """
        self._add(call)
        if call.is_trial and (postponement := await self._isolator.prepare(call)):
            self._let_go(call, postponement)
            return {}
        async with self._workload.turn or contextlib.nullcontext():
            marks_itself = self._workload.marks_start and not call.is_trial
            may_start = self._let_go(call, None) if marks_itself else await self._mark(call)
            return await start(call) if may_start else {}

    async def start_with(self, call: Call | None, first_checkpoint: Awaitable[bool]) -> None:
        """Implement `emq.worker.slots.start_with`. While the checkpoint is being stored, the job counts as unstarted.

        Raises:
            Later: the job could not be marked, and has been released back to the queue. The exception ends the handler.
        """
        if call is None or call.override or not call.needs_mark:
            await first_checkpoint
            return
        call.override = Release.UNSTARTED
        try:
            if not await first_checkpoint:  # it was not stored, so the mark needs a request of its own
                self._add(call)
                if not await self._mark(call):
                    raise Later(0)
        except Exception:
            call.override = None
            raise
        call.override, call.blocked_s = None, time.monotonic() - call.started_at

    def _add(self, call: Call) -> None:
        call.override = Release.UNSTARTED
        self.calls.add(call)

    async def _mark(self, call: Call) -> bool:
        """Mark a call's jobs as started, and return true. Return false if they have been released instead."""
        if call.jobs and not await self._starter.mark(call.jobs):
            self._release_unstarted()
        return self._let_go(call, None)

    def _let_go(self, call: Call, override: Postponed | None) -> bool:
        """Stop holding a call back. Return false if its jobs were released while it was held back."""
        try:
            self.calls.remove(call)
        except KeyError:
            return False
        call.override, call.blocked_s = override, time.monotonic() - call.started_at
        return True
