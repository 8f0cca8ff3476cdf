"""What goes wrong between the restarts of a long round: stuck processes and server outages."""

from __future__ import annotations

import asyncio
import random
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from functools import partial

from tests.faults.workers.app import STUCK, Kind
from tests.faults.workers.fleet import Service
from tests.faults.workers.load import Load
from tests.support.servers import ServerProcess

MAX_STUCK_JOBS, REPLACED_WITHIN_S = 3, 15
"""A crash may end a stuck job's process before it is found to be stuck, so an incident may need several such jobs."""

_TOTAL_OF = {
    Kind.HUNG_THREAD: "hung thread",
    Kind.BLOCKED_LOOP: "blocked loop",
    Kind.HELD_LOCK: "interpreter lock",
}


class Incidents:
    """Causes each kind of incident once, in a random order.

    Attributes:
        totals: the server outages so far.
    """

    def __init__(
        self,
        server: ServerProcess,
        load: Load,
        services: Sequence[Service],
        lease_s: float,
        rng: random.Random,
    ) -> None:
        self.totals = Counter[str]()
        self._server = server
        self._load = load
        self._services = services
        self._remaining: list[Callable[[], Awaitable[None]]] = [
            *(partial(self._get_stuck, kind) for kind in sorted(STUCK)),
            partial(self._kill_server, rng.choice([0.2, 1.5]) * lease_s),
            partial(self._pause_server, rng.choice([0.2, 1.5]) * lease_s),
        ]
        rng.shuffle(self._remaining)

    async def cause_next(self) -> None:
        """Cause an incident, if any is left, and wait until it is over."""
        if self._remaining:
            await self._remaining.pop()()

    async def _get_stuck(self, kind: Kind) -> None:
        replaced_before = self._replaced(kind)
        for _ in range(MAX_STUCK_JOBS):
            await self._load.send_stuck(kind)
            deadline = time.monotonic() + REPLACED_WITHIN_S
            while time.monotonic() < deadline:
                await asyncio.sleep(0.1)
                if self._replaced(kind) > replaced_before:
                    return

    def _replaced(self, kind: Kind) -> int:
        totals = sum((service.stuck for service in self._services), Counter[str]())
        return sum(count for name, count in totals.items() if _TOTAL_OF[kind] in name)

    async def _kill_server(self, seconds: float) -> None:
        async with self._load.lock:
            self._server.kill()
            await asyncio.sleep(seconds)
            self._server.start()
            await asyncio.sleep(0.1)  # let the producer notice that its connections are closed
        self.totals["outages: server killed"] += 1

    async def _pause_server(self, seconds: float) -> None:
        self._server.pause()
        try:
            await asyncio.sleep(seconds)
        finally:
            self._server.resume()
        self.totals["outages: server paused"] += 1
