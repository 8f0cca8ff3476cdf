"""Time a queue with 10,000, 100,000 and 1,000,000 waiting or active jobs, and batches of 10 to 10,000."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable, Sequence

import emq
from bench.growth.tables import Timings, Work, measure, measure_interleaved

DEPTHS = (10_000, 100_000, 1_000_000)
BATCH_SIZES = (10, 100, 1_000, 10_000)
JOBS_PER_ROUND = 2_000  # jobs processed in each round
LEASE_MS = 3_600_000

_PAYLOAD = b"x" * 100
_CALL_BATCH_SIZE = 500
_FILL_BATCH_SIZE = 1_000
_JOBS_PER_LANE = 10

HeldLeases = list[tuple[str, int]]


class PendingQueue:
    """Times operations on a queue full of pending jobs.

    Each round removes as many jobs as it adds, so the queue's depth stays constant.
    """

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        self._queue = conn.queue(queue)
        self._depth = 0

    async def fill_to(self, depth: int) -> None:
        """Enqueue jobs until ``depth`` are pending."""
        for offset in range(self._depth, depth, _FILL_BATCH_SIZE):
            await self._enqueue(min(_FILL_BATCH_SIZE, depth - offset))
        self._depth = depth

    async def run_round(self) -> Timings:
        """Time enqueueing, claiming, extending and completing a batch of jobs."""
        timings = {"enqueue": 0.0, "claim": 0.0, "complete": 0.0}
        for _ in range(0, JOBS_PER_ROUND, _CALL_BATCH_SIZE):
            timings["enqueue"] += await _time_step(lambda: self._enqueue(_CALL_BATCH_SIZE))
        leases: HeldLeases = []
        timings["claim"] = await _time_step(lambda: _claim(self._queue, JOBS_PER_ROUND, 100, leases))
        timings["extend"] = await _time_step(lambda: self._queue.extend_locks(leases[:1_000], LEASE_MS))
        for offset in range(0, JOBS_PER_ROUND, _CALL_BATCH_SIZE):
            timings["complete"] += await _time_step(
                lambda offset=offset: self._queue.complete_many(leases[offset : offset + _CALL_BATCH_SIZE])
            )  # type: ignore[misc]
        timings["stats"] = await _time_step(self._queue.counts)
        return {f"{name}, others waiting": seconds for name, seconds in timings.items()}

    async def _enqueue(self, count: int) -> None:
        await self._queue.enqueue_many([(emq.mint("JOB"), _PAYLOAD) for _ in range(count)])


class ActiveQueue(PendingQueue):
    """Times operations on a queue full of active (claimed) jobs."""

    async def fill_to(self, depth: int) -> None:
        """Enqueue and claim jobs until ``depth`` are active."""
        extra_jobs = depth - self._depth
        await super().fill_to(depth)
        await _claim(self._queue, extra_jobs, _FILL_BATCH_SIZE, [])

    async def run_round(self) -> Timings:
        """Time claiming, extending and completing more jobs, and a reap that finds no expired lease."""
        for _ in range(0, JOBS_PER_ROUND, _CALL_BATCH_SIZE):
            await self._enqueue(_CALL_BATCH_SIZE)
        leases: HeldLeases = []
        timings = {"claim": await _time_step(lambda: _claim(self._queue, JOBS_PER_ROUND, 100, leases))}
        timings["extend"] = await _time_step(lambda: self._queue.extend_locks(leases[:1_000], LEASE_MS))
        timings["complete"] = await _time_step(lambda: self._queue.complete_many(leases))
        timings["reap"] = await _time_step(lambda: self._queue.reap(1_000))
        return {f"{name}, others active": seconds for name, seconds in timings.items()}


class LanedQueue:
    """Times operations on a queue with ten pending jobs in each lane."""

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        self._lanes = conn.queue(queue).lanes
        self._depth = 0
        self._lane_offset = 0

    async def fill_to(self, depth: int) -> None:
        """Enqueue jobs until ``depth`` are pending."""
        lanes = depth // _JOBS_PER_LANE
        for offset in range(self._depth, depth, _FILL_BATCH_SIZE):
            await self._enqueue(_FILL_BATCH_SIZE, lanes, offset)
        self._depth = depth

    async def run_round(self) -> Timings:
        """Time enqueueing, claiming and completing a batch of jobs."""
        lanes = self._depth // _JOBS_PER_LANE
        timings = {"enqueue": 0.0}
        for offset in range(0, JOBS_PER_ROUND, _CALL_BATCH_SIZE):
            timings["enqueue"] += await _time_step(
                lambda offset=offset: self._enqueue(_CALL_BATCH_SIZE, lanes, self._lane_offset + offset)
            )  # type: ignore[misc]
        self._lane_offset += JOBS_PER_ROUND
        leases: HeldLeases = []
        timings["claim"] = await _time_step(lambda: _claim(self._lanes, JOBS_PER_ROUND, 100, leases))
        timings["complete"] = await _time_step(lambda: self._lanes.complete_many(leases))
        return {f"{name}, others in lanes": seconds for name, seconds in timings.items()}

    async def _enqueue(self, count: int, lanes: int, first: int) -> None:
        groups = [emq.group("PLR", 1 + (first + index) % lanes) for index in range(count)]
        await self._lanes.enqueue_many([(group, emq.mint("JOB"), _PAYLOAD) for group in groups])


async def measure_depths(url: str, sizes: Sequence[int], rounds: int) -> dict[int, Timings]:
    """Time the same steps on queues of each size."""
    async with emq.connect(url) as conn:
        await conn.command("FLUSHALL")
        steps_by_size: dict[int, list[Work]] = {}
        for size in sizes:
            started_at = time.perf_counter()
            kinds = ("p", PendingQueue), ("a", ActiveQueue), ("l", LanedQueue)
            queues = [kind(conn, f"growth.{letter}.{size}") for letter, kind in kinds]
            for queue in queues:
                await queue.fill_to(size)
            print(f"queues: {size:,} jobs each ({time.perf_counter() - started_at:.1f} s)", flush=True)
            steps_by_size[size] = [queue.run_round for queue in queues]
        timings = await measure_interleaved(steps_by_size, rounds)
        await conn.command("FLUSHALL")
        return timings


async def measure_batch_sizes(url: str, sizes: Sequence[int], rounds: int) -> dict[int, Timings]:
    """Time each step at each batch size, on an otherwise empty queue."""
    async with emq.connect(url) as conn:
        jobs = conn.queue("growth.b")

        async def run_round(size: int) -> Timings:
            pairs = [(emq.mint("JOB"), _PAYLOAD) for _ in range(size)]
            verdicts: list[emq.Verdict] = []
            timings = {"`enqueue_many`": await _time_step(lambda: _enqueue(jobs, pairs, verdicts))}
            if refusals := {str(verdict) for verdict in verdicts} - {"enqueued"}:
                raise RuntimeError(f"some jobs were not enqueued: {', '.join(sorted(refusals))}")
            leases: HeldLeases = []
            timings["`claim_batch`"] = await _time_step(lambda: _claim(jobs, size, size, leases))
            timings["`extend_locks`"] = await _time_step(lambda: jobs.extend_locks(leases, LEASE_MS))
            timings["`complete_many`"] = await _time_step(lambda: jobs.complete_many(leases))
            return timings

        # Small batches are repeated more often, because they are more sensitive to noise.
        return {
            size: await measure([lambda size=size: run_round(size)], _repetitions(size, rounds))
            for size in sizes
        }  # type: ignore[misc]


def _repetitions(size: int, rounds: int) -> int:
    return rounds * max(1, min(20, 1_000 // size))


async def _enqueue(jobs: emq.Queue, pairs: list[tuple[str, bytes]], verdicts: list[emq.Verdict]) -> None:
    verdicts += await jobs.enqueue_many(pairs)


async def _claim(jobs: emq.Queue | emq.Lanes, count: int, batch_size: int, leases: HeldLeases) -> None:
    while len(leases) < count:
        # If `claim_batch` fails after claiming some jobs, it returns them instead of raising. If the error persists,
        # the next call raises it.
        claims = await jobs.claim_batch(min(batch_size, count - len(leases)), lease_ms=LEASE_MS)
        if not claims:
            raise RuntimeError(f"the queue ran out after {len(leases)} of {count} claims")
        leases += [(claim.id, claim.token) for claim in claims]


async def _time_step(step: Callable[[], Awaitable[object]]) -> float:
    started_at = time.perf_counter()
    await step()
    return time.perf_counter() - started_at
