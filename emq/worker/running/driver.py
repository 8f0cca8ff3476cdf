"""Runs plain ``def`` jobs from start to end in their slot's thread.

Such a job's coroutine would suspend only to reach a thread and to come back, and those two steps take longer than a
short job does. A thread therefore steps the same coroutine itself, and then takes the slot's next call. The slot's
asyncio task waits for the thread meanwhile, so a slot is cancelled, timed out and abandoned in the same way whichever
way its job runs.
"""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections.abc import Callable, Coroutine
from contextvars import Context, copy_context
from typing import Any

from ...support.background import in_context
from ..claiming.call import Call
from ..handlers import Outcomes
from ..slots import Slot, after_threads

CALLS_PER_SLOT = 4
"""A series has at most this many calls for each of the worker's slots. Brief calls would otherwise keep the interpreter
lock from the event loop, which must send their outcomes before a crash repeats them, and must notice a stop signal.
"""

Work = Coroutine[Any, Any, Outcomes]


class Driver:
    """Runs a series of calls in one slot's thread. Create it in the slot's task.

    Args:
        begin: returns the coroutine of a call.
        advance: ends the slot's call with these outcomes, and returns the slot's next call if a thread may run it. It
            is called in the thread, but never once `recall` has returned.
    """

    def __init__(
        self,
        slot: Slot,
        begin: Callable[[Slot, Call], Work],
        advance: Callable[[Slot, Outcomes], Call | None],
    ) -> None:
        self._slot = slot
        self._begin = begin
        self._advance = advance
        self._context = copy_context()
        # Only the slot's thread and the event loop use this lock. Threads that shared one would queue up behind it,
        # and then switch after every job.
        self._lock = threading.Lock()
        self._is_recalled = False
        self._suspended: tuple[Context, Work] | None = None

    async def run(self, call: Call) -> Outcomes:
        """Run ``call`` and those that follow it. If the last one has not been ended, return its outcomes."""
        try:
            outcomes = await self._slot.pool.submit(self._slot, self._drive, call)
        except asyncio.CancelledError:
            after_threads(self._cancel_suspended)
            raise
        return outcomes if self._suspended is None else await in_context(*self._suspended)

    def recall(self) -> None:
        """Make the slot's current call its last, and leave its end to the event loop.

        Once this returns, the slot's call changes only on the loop, as if no thread drove it.
        """
        with self._lock:
            self._is_recalled = True

    def _drive(self, first: Call) -> Outcomes:
        slot, call = self._slot, first
        slot.is_driven = True
        try:
            for calls_left in reversed(range(CALLS_PER_SLOT * slot.pool.size)):
                context = self._context.copy()
                if (outcomes := context.run(self._step, context, call)) is None:
                    break
                with self._lock:
                    # If the call has left another thread behind, the loop must account for that.
                    if self._is_recalled or not calls_left or slot.threads > 1:
                        return outcomes
                    if (following := self._advance(slot, outcomes)) is None:
                        break
                call = following
            return {}
        finally:
            slot.is_driven = False

    def _step(self, context: Context, call: Call) -> Outcomes | None:
        """Run a call to its end. Return ``None`` if it awaits `emq.worker.slots.on_loop` before that."""
        self._slot.pool.renew_decimal_context()
        work = self._begin(self._slot, call)
        try:
            work.send(None)
        except StopIteration as end:
            outcomes: Outcomes = end.value
            return outcomes
        self._suspended = context, work
        return None

    def _cancel_suspended(self) -> None:
        """Unwind a call that was cancelled on its way to the event loop."""
        if self._suspended is not None:
            context, work = self._suspended
            with contextlib.suppress(asyncio.CancelledError, StopIteration):
                context.run(work.throw, asyncio.CancelledError())
