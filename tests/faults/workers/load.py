"""Enqueues and cancels jobs at random, and remembers what it did. The seed fixes the actions but not their timing."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import random
from collections.abc import Iterator
from dataclasses import dataclass, field

import emq
from emq.clock import now
from emq.errors import Gone, WrongState
from tests.faults.workers.app import DOOMED, Kind

MIN_STEPS = 100

ORDERED = emq.group("LAN", 1)
LANE_LIMITS = {ORDERED: 1, emq.group("LAN", 2): 1, emq.group("LAN", 3): 3}
_UNORDERED_LANES = [None, None, None, emq.group("LAN", 2), emq.group("LAN", 3), emq.group("LAN", 4)]

# The weight of each kind, and its longest duration in seconds.
_KINDS = {
    Kind.INSTANT: (60, 0),
    Kind.SLOW: (12, 0.6),
    Kind.THREAD: (8, 0.4),
    Kind.BLOCKING: (1.5, 0.4),
    Kind.FLAKY: (8, 0),
    Kind.POSTPONED: (3, 0.2),
    Kind.FAILING: (4, 0),
    Kind.HANGING: (1, 0),
}


@dataclass(eq=False)
class Job:
    """A job that was enqueued.

    Attributes:
        serial: the sequence number in the last payload that was enqueued for it.
        required: whether its parent dies without it.
        cancelling_at, cancelled_at: the start and end of the first successful cancellation of it or of an ancestor.
    """

    id: str
    kind: Kind
    seconds: float
    serial: int
    queue: str
    lane: str | None = None
    key: str | None = None
    children: list[Job] = field(default_factory=list)
    required: bool = True
    cancelling_at: float | None = None
    cancelled_at: float | None = None

    @property
    def item(self) -> tuple[str, str]:
        return self.id, f"{self.kind} {self.seconds:.3f} {self.serial}"

    def family(self) -> Iterator[Job]:
        """Yield this job and its descendants."""
        yield self
        for child in self.children:
            yield from child.family()

    def __str__(self) -> str:
        return f"{self.kind} job {self.id}"


class Load:
    """The producer of one round.

    Args:
        healthy: send only jobs that succeed, and cancel none.
    """

    def __init__(self, conn: emq.Connector, queues: list[str], rng: random.Random, *, healthy: bool) -> None:
        self.jobs: dict[str, Job] = {}
        self._conn = conn
        self._queues = queues
        self._rng = rng
        self._healthy = healthy
        self._kinds = [kind for kind in _KINDS if not (healthy and kind in DOOMED)]
        self._serials = itertools.count()
        self._key_lock = asyncio.Lock()

    async def run(self, finished: asyncio.Event) -> None:
        """Act until ``finished`` is set, then wait for the pending cancellations and keyed jobs."""
        for name in self._queues:
            for lane, limit in LANE_LIMITS.items():
                await self._conn.queue(name).lanes.limit(lane, limit, ordered=lane == ORDERED)
        actions = {
            self._single: 40,
            self._keyed: 12,
            self._flow: 10,
            self._ordered: 6,
            self._crowded_lane: 4,
            self._burst: 2,
            self._endless: 0 if self._healthy else 2,
        }
        async with asyncio.TaskGroup() as self._background:
            for step in itertools.count():
                # A crashing job kills several processes, so there is one at the start and few later.
                if not self._healthy and step % 250 == 10:
                    await self._enqueue(self._job(Kind.CRASHING, lane=self._rng.choice(_UNORDERED_LANES)))
                await self._rng.choices(list(actions), list(actions.values()))[0]()
                await asyncio.sleep(self._rng.expovariate(30))
                await self._until_backlog_is_short()
                if finished.is_set() and step >= MIN_STEPS:
                    return

    async def _until_backlog_is_short(self) -> None:
        """Wait, for about a second at most. Behind a long backlog, actions would rarely meet a running job."""
        for _ in range(20):
            if sum([(await self._conn.queue(name).counts()).pending for name in self._queues]) < 10:
                return
            await asyncio.sleep(0.05)

    async def _single(self) -> None:
        job = self._job(lane=self._rng.choice(_UNORDERED_LANES))
        await self._enqueue(job)
        self._maybe_cancel(job, 0.2)

    async def _ordered(self) -> None:
        queue = self._rng.choice(self._queues)
        for job in [self._job(queue=queue, lane=ORDERED) for _ in range(3)]:
            await self._enqueue(job)
            self._maybe_cancel(job, 0.1)

    async def _burst(self) -> None:
        """Send enough instant jobs to make workers prefetch, and then slow ones."""
        queue = self._rng.choice(self._queues)
        kinds = [Kind.INSTANT] * self._rng.randint(50, 300) + [Kind.SLOW] * 12
        jobs = [self._job(kind, queue=queue) for kind in kinds]
        await self._conn.queue(queue).enqueue_many([job.item for job in jobs])
        self.jobs.update((job.id, job) for job in jobs)
        for job in jobs[-12:]:
            self._maybe_cancel(job, 0.3)

    async def _endless(self) -> None:
        job = self._job(Kind.ENDLESS, lane=self._rng.choice(_UNORDERED_LANES))
        await self._enqueue(job)
        self._maybe_cancel(job, 1)

    async def _crowded_lane(self) -> None:
        """Send more slow jobs than a lane may run at once."""
        queue, lane = self._rng.choice(self._queues), self._rng.choices(list(LANE_LIMITS), [1, 1, 3])[0]
        for _ in range(LANE_LIMITS[lane] + 1):
            await self._enqueue(self._long_job(queue=queue, lane=lane))

    async def _keyed(self) -> None:
        """Send two jobs with one key: the second either at once, or while the first is running."""
        first = self._long_job()
        second = self._job(self._rng.choice([Kind.INSTANT, Kind.FLAKY]), queue=first.queue)
        debounce_ms = self._rng.choice([None, 20, 20])
        first.key = second.key = f"{'debounced' if debounce_ms else 'unique'}:{self._rng.randrange(8)}"
        holder = await self._enqueue_with_key(first, debounce_ms)
        self._maybe_cancel(holder, 0.1)

        async def follow(wait: bool) -> None:
            if wait:
                await self._until_claimed(holder)
            await self._enqueue_with_key(second, debounce_ms)

        self._background.create_task(follow(wait=self._rng.random() < 0.7))

    async def _enqueue_with_key(self, job: Job, debounce_ms: int | None) -> Job:
        """Return the job that holds the key."""
        async with self._key_lock:  # the records must change in the server's order
            queue = self._conn.queue(job.queue)
            _, id = await queue.enqueue(*job.item, key=job.key, debounce_ms=debounce_ms)
            holder = self.jobs.setdefault(id, job)
            if debounce_ms:
                holder.serial = job.serial
            return holder

    async def _until_claimed(self, job: Job) -> None:
        """Wait until a job has stopped waiting, or for about five seconds."""
        for _ in range(100):
            if await self._conn.queue(job.queue).admin.state(job.id) not in ("pending", "scheduled"):
                return
            await asyncio.sleep(0.05)

    async def _flow(self) -> None:
        root = self._job(lane=self._rng.choice(_UNORDERED_LANES))
        flow = emq.Flow(root.item, self._children_of(root, self._rng.randint(1, 3)), group=root.lane)
        await self._conn.queue(root.queue).flows.enqueue(flow)
        family = list(root.family())
        self.jobs.update((job.id, job) for job in family)
        self._maybe_cancel(self._rng.choice(family), 0.4)

    def _children_of(self, parent: Job, depth: int) -> list[emq.Child]:
        children = []
        for _ in range(self._rng.randint(1, 3) if depth else 0):
            job = self._job(lane=self._rng.choice(_UNORDERED_LANES) or parent.lane)
            on_death = self._rng.choice(["fail", "fail", "ignore", "remove"])
            job.required = on_death == "fail"
            parent.children.append(job)
            below = self._children_of(job, self._rng.randrange(depth))
            children.append(emq.Child(job.item, below, queue=job.queue, on_death=on_death, group=job.lane))
        return children

    def _job(self, kind: Kind | None = None, *, queue: str = "", lane: str | None = None) -> Job:
        kind = kind or self._rng.choices(self._kinds, [_KINDS[each][0] for each in self._kinds])[0]
        seconds = self._rng.uniform(0, _KINDS[kind][1]) if kind in _KINDS else 0
        queue = queue or self._rng.choice(self._queues)
        return Job(emq.mint("JOB"), kind, seconds, next(self._serials), queue, lane)

    def _long_job(self, *, queue: str = "", lane: str | None = None) -> Job:
        job = self._job(Kind.SLOW, queue=queue, lane=lane)
        job.seconds = self._rng.uniform(0.2, 0.4)
        return job

    async def _enqueue(self, job: Job) -> None:
        queue = self._conn.queue(job.queue)
        await (queue.enqueue(*job.item) if job.lane is None else queue.lanes.enqueue(job.lane, *job.item))
        self.jobs[job.id] = job

    def _maybe_cancel(self, job: Job, chance: float) -> None:
        if not self._healthy and self._rng.random() < chance:
            self._background.create_task(self._cancel(job, self._rng.expovariate(5)))

    async def _cancel(self, job: Job, after_s: float) -> None:
        await asyncio.sleep(after_s)
        began = now()
        with contextlib.suppress(Gone, WrongState):  # it is already completed or dead
            await self._conn.queue(job.queue).cancel(job.id)
            for each in job.family():
                each.cancelling_at = min(began, each.cancelling_at or began)
                each.cancelled_at = each.cancelled_at or now()
