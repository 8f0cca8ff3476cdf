"""Samples queues and keeps the last half hour in memory, for the console's charts."""

from __future__ import annotations

import asyncio
import itertools
import time
from collections import deque
from collections.abc import Awaitable, Callable, Sequence

from ..connection.migration import INSPECTION_WAIT_S, migration_wait
from ..errors import EmqError, NotSent, ServerRefused, reason_of
from ..monitoring.facts import Snapshot, take_snapshot
from ..monitoring.journal import watched_queues
from ..queue.connector import Connector
from ..queue.queue import Queue
from ..results import Counts
from .markup import Points

SAMPLE_INTERVAL_S = 2.0
MAX_SAMPLES = 900
MAX_QUEUES = 200
_SCAN_PAUSE_FACTOR = 20  # pause between queue scans, as a multiple of the last scan's duration
_GAP_THRESHOLD_S = 30.0


class History:
    """Samples queues every two seconds while `run` is running, and otherwise when a page needs them.

    Args:
        conn: the connector, or None until the server has been reached.
        queues: the queue names; by default, all on the server.

    Attributes:
        samples: each queue's samples, oldest first.
        errors_by_queue: the error message for each queue whose jobs cannot be counted.
        error: why no data is available, or empty.
        more: the number of queues that are not sampled because of `MAX_QUEUES`.
        discovers: whether the queues are all those on the server, instead of a given list.
        is_sampling: whether `run` has been started.
        connect: opens the connector, if that is not left to the owner of this object.
    """

    def __init__(self, conn: Connector | None, queues: Sequence[str] = ()) -> None:
        self.conn = conn
        self.samples: dict[str, deque[Snapshot]] = {name: deque(maxlen=MAX_SAMPLES) for name in queues}
        self.errors_by_queue: dict[str, str] = {}
        self.error = "" if conn else "not connected yet"
        self.more: int = 0
        self.is_sampling: bool = False
        self.connect: Callable[[], Awaitable[Connector]] | None = None
        self.discovers: bool = not queues
        self._next_sample_at = 0.0
        self._sampling_lock = asyncio.Lock()
        self._next_discovery_at = 0.0
        self._unsampled_names: list[str] = []
        self._unused_names: list[str] = []  # queues that have workers, but have had no job

    def includes(self, name: str) -> bool:
        """Return whether the console is allowed to show and modify the queue ``name``."""
        return self.discovers or name in self.samples

    async def ensure_connected(self) -> None:
        """Open the connector with ``connect``, if there is none yet.

        Raises:
            EmqError: the server cannot be reached, or refuses the connection.
        """
        if self.conn is None and self.connect is not None:
            self.conn, self.error = await self.connect(), ""

    async def queues(self) -> list[Queue]:
        """Return the queues that can be read.

        Raises:
            NotSent: the server is unavailable.
        """
        async with self._sampling_lock:  # concurrent requests share one round of samples
            is_stale = not self.is_sampling and (self.error or time.monotonic() >= self._next_sample_at)
            if is_stale or not any(self.samples.values()):
                await self.sample_all()
        if self.conn is None or self.error:
            raise NotSent(self.error)
        names = {*self.samples, *self._unused_names} - self.errors_by_queue.keys()
        return [self.conn.queue(name) for name in sorted(names)]

    async def every_queue(self) -> list[Queue]:
        """Like `queues`, but include those that are not sampled or cannot be counted."""
        names = {queue.name for queue in await self.queues()}.union(self.samples, self._unsampled_names)
        assert self.conn is not None  # noqa: S101  `queues` raises otherwise
        return [self.conn.queue(name) for name in sorted(names)]

    def recent(self, name: str) -> Snapshot | None:
        """Return a queue's latest sample, unless the next one is overdue."""
        sample = self.latest().get(name)
        return sample if sample and time.time() - sample.at < 1.5 * SAMPLE_INTERVAL_S else None

    def latest(self) -> dict[str, Snapshot]:
        """Return the latest sample of each queue that can be read."""
        return {
            name: samples[-1]
            for name, samples in self.samples.items()
            if samples and name not in self.errors_by_queue
        }

    async def run(self) -> None:
        """Take samples until cancelled."""
        self.is_sampling = True
        while True:
            await self.sample_all()
            await asyncio.sleep(max(SAMPLE_INTERVAL_S, self._next_sample_at - time.monotonic()))

    async def sample_all(self) -> None:
        """Sample every queue once."""
        if self.conn is None:
            return
        started_at = time.monotonic()
        try:
            if self.discovers and time.monotonic() >= self._next_discovery_at:
                await self._discover(self.conn)
            names = [*self.samples]
            for name, snapshot in zip(names, await asyncio.gather(*map(self.sample, names)), strict=True):
                if snapshot is not None:
                    if not self.is_sampling:  # no chart shows these samples, so only the latest is kept
                        self.samples[name].clear()
                    self.samples[name].append(snapshot)
            self.error = ""
        except (EmqError, OSError) as error:
            self.error = reason_of(error)
        # Wait longer if sampling was slow, to limit the load on the server.
        self._next_sample_at = time.monotonic() + max(SAMPLE_INTERVAL_S, 5 * (time.monotonic() - started_at))

    async def sample(self, name: str) -> Snapshot | None:
        """Sample a queue without recording the result. Return None if its jobs cannot be counted.

        Raises:
            NotSent, Uncertain: the connection failed.
        """
        assert self.conn is not None  # noqa: S101  queues are known only after connecting
        try:
            with migration_wait(INSPECTION_WAIT_S):
                snapshot = await take_snapshot(self.conn.queue(name))
        except ServerRefused as error:  # a migrating slot, a key of the wrong type, or a missing permission
            self.errors_by_queue[name] = str(error)
            return None
        self.errors_by_queue.pop(name, None)
        return snapshot

    async def _discover(self, conn: Connector) -> None:
        started_at = time.monotonic()
        all_names = [name async for name in conn.queues()]
        self._unused_names = sorted((await watched_queues(conn)).difference(all_names))[:MAX_QUEUES]
        self._next_discovery_at = time.monotonic() + _SCAN_PAUSE_FACTOR * (time.monotonic() - started_at)
        sampled_names = sorted(all_names)[:MAX_QUEUES]
        self._unsampled_names = sorted(all_names)[MAX_QUEUES:]
        self.more = len(self._unsampled_names)
        self.samples = {name: self.samples.get(name) or deque(maxlen=MAX_SAMPLES) for name in sampled_names}
        for name in self.errors_by_queue.keys() - set(sampled_names):
            del self.errors_by_queue[name]


def series(samples: Sequence[Snapshot], value: Callable[[Snapshot], float | None]) -> Points:
    """Return the result of calling ``value`` on each sample, with a gap wherever samples are missing."""
    return _with_gaps([(sample.at, value(sample)) for sample in samples])


def rates(samples: Sequence[Snapshot], count: Callable[[Counts], int]) -> Points:
    """Return a counter's increase per second between samples."""
    points = [
        (new.at, max(0, count(new.counts) - count(old.counts)) / max(0.001, new.at - old.at))
        for old, new in itertools.pairwise(samples)
    ]
    return _with_gaps(points)


def _with_gaps(points: Sequence[tuple[float, float | None]]) -> Points:
    result: list[tuple[float, float | None]] = []
    for at, value in points:
        if result and at - result[-1][0] > _GAP_THRESHOLD_S:
            result.append((at, None))
        result.append((at, value))
    return result
