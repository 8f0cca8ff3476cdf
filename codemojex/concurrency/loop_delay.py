"""Measure how long work waits for a busy event loop."""

from __future__ import annotations

import asyncio
import math
import time
from collections import deque

TURNS = 8
"""About how many turns of the loop one HTTP request needs, from its connection to its response."""

_SAMPLES = 3
_MIN_INTERVAL_S = 0.1
_MAX_AGE_S = 3.0


class LoopDelay:
    """Times `TURNS` turns of the event loop on demand, so that an idle process pays nothing."""

    def __init__(self) -> None:
        self._samples_s = deque([0.0] * _SAMPLES, _SAMPLES)
        self._measured_at = -math.inf
        self._is_measuring = False

    @property
    def waited_s(self) -> float:
        """The shortest of the latest measurements, so that one pause does not count. It is 0 once they are stale."""
        return min(self._samples_s) if time.monotonic() - self._measured_at <= _MAX_AGE_S else 0.0

    def measure(self) -> None:
        """Start a measurement, unless one is running or has just finished."""
        now = time.monotonic()
        if not self._is_measuring and now - self._measured_at >= _MIN_INTERVAL_S:
            self._is_measuring = True
            self._turn(now, TURNS)

    def _turn(self, started_at: float, turns_left: int) -> None:
        if turns_left:
            asyncio.get_running_loop().call_soon(self._turn, started_at, turns_left - 1)
            return
        self._measured_at, self._is_measuring = time.monotonic(), False
        self._samples_s.append(self._measured_at - started_at)
