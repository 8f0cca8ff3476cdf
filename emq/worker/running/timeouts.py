"""`Timeouts`: one timer for the timeouts of all a worker's calls. A thread that starts a call cannot set a timer."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Iterable

from ..claiming.call import Call

MIN_INTERVAL_S = 0.001
"""Each check reads every running call, so calls that time out close together share one."""


class Timeouts:
    """Checks the running calls when the first of them can be late.

    A call that starts after a check cannot be late before the shortest timeout has passed. The next check is never
    further away than that, so starting a call needs no step here.

    Args:
        running: returns the calls that have a slot.
        is_idle: returns whether the worker holds no call at all.
        on_timeout: is given each call that has used up its time.
    """

    def __init__(
        self,
        running: Callable[[], Iterable[Call]],
        is_idle: Callable[[], bool],
        on_timeout: Callable[[Call], None],
    ) -> None:
        self._running = running
        self._is_idle = is_idle
        self._on_timeout = on_timeout
        self._shortest_s = math.inf
        self._timer: asyncio.TimerHandle | None = None

    def expect(self, timeout_s: float) -> None:
        """Note that a call with this timeout may start from now on."""
        if timeout_s < self._shortest_s:
            self._shortest_s = timeout_s
            self.check()

    def check(self) -> None:
        """Time out the calls that are late, and set the timer for the next check."""
        wait_s = self._shortest_s
        for call in self._running():
            if not call.is_cancelled:  # that is also true while the call is held back
                if (left_s := call.time_left_s) > 0:
                    wait_s = min(wait_s, left_s)
                else:
                    self._on_timeout(call)
        if self._is_idle():
            self.stop()
            return
        if self._timer is not None:
            self._timer.cancel()
        self._timer = asyncio.get_running_loop().call_later(max(wait_s, MIN_INTERVAL_S), self.check)

    def stop(self) -> None:
        """Stop checking until the next call of `expect`."""
        self._shortest_s = math.inf
        if self._timer is not None:
            self._timer.cancel()
