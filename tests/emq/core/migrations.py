"""A slot migration that a test advances key by key, and a mixed workload to migrate."""

from __future__ import annotations

import asyncio
import contextlib
from collections import Counter
from collections.abc import AsyncIterator, Callable, Iterator

import redis

import emq
from emq.keys import slot
from tests.emq.core.makers import ids
from tests.support.topologies import TestCluster
from tests.support.waiting import eventually, running, until


class Migration:
    """The steps of `redis-cli --cluster reshard` for one slot."""

    def __init__(self, slot: int, source: redis.Redis, target: redis.Redis) -> None:
        self.slot, self.source, self.target = slot, source, target

    def begin(self) -> None:
        self._set(self.target, "IMPORTING", self.source)
        self._set(self.source, "MIGRATING", self.target)

    def remaining(self) -> list[str]:
        return sorted(self.source.execute_command("CLUSTER", "GETKEYSINSLOT", self.slot, 100_000))

    def move(self, *keys: str) -> None:
        if keys:
            self.source.migrate("127.0.0.1", self.target.get_connection_kwargs()["port"], keys, 0, 60_000)

    def finish(self) -> None:
        self.move(*self.remaining())
        for node in (self.target, self.source):
            self._set(node, "NODE", self.target)

    async def refuses(self, calls: int = 1) -> None:
        """Wait until the nodes have answered ``calls`` more calls with TRYAGAIN."""
        wanted = self._refusals() + calls
        await until(lambda: self._refusals() >= wanted)

    def _refusals(self) -> int:
        stats = (node.info("errorstats") for node in (self.source, self.target))
        return sum(errors.get("errorstat_TRYAGAIN", {"count": 0})["count"] for errors in stats)

    def _set(self, node: redis.Redis, state: str, other: redis.Redis) -> None:
        node.execute_command("CLUSTER", "SETSLOT", self.slot, state, other.execute_command("CLUSTER", "MYID"))


@contextlib.contextmanager
def migration_of(cluster: TestCluster, key: str) -> Iterator[Migration]:
    """Prepare to move the slot of ``key`` from its first owner to the spare node.

    The spare has the highest configuration epoch, so no gossip can take a slot back from it.
    """
    nodes = cluster.owner(slot(key)), cluster.spare
    eventually(lambda: all("handshake" not in node.text("CLUSTER", "NODES") for node in nodes))
    source, target = (
        redis.Redis("127.0.0.1", node.port, decode_responses=True, socket_timeout=60) for node in nodes
    )
    with source, target:
        yield Migration(slot(key), source, target)


class Workload:
    """Pending, scheduled, laned, retried and flow jobs, with flows in both directions between two queues.

    Attributes:
        sent: the ids of all jobs.
        runs: how often the handler finished each job.
    """

    def __init__(self, conn: emq.Connector, name: str, other: str) -> None:
        self.queue, self.other = conn.queue(name), conn.queue(other)
        self.sent: list[str] = []
        self.runs: Counter[str] = Counter()

    async def send(self, plain: int, mixed: int) -> None:
        """Enqueue ``plain`` pending and scheduled jobs each, and ``mixed`` of every other kind."""
        queue, other = self.queue, self.other
        verdicts = await queue.enqueue_many(
            [self._job() for _ in range(plain)] + [self._job(b"fail once") for _ in range(mixed)]
        )
        verdicts += await queue.lanes.enqueue_many(
            [(emq.group("CUS", at % 7), *self._job()) for at in range(mixed)]
        )
        for at in range(plain):
            verdicts.append(await queue.enqueue_in(*self._job(), delay_ms=at + 1))
        for home, away in ((queue, other), (other, queue)):
            verdicts += await home.flows.enqueue_many(
                emq.Flow(self._job(), [self._job(), emq.Child(self._job(), queue=away.name)])
                for _ in range(mixed)
            )
        assert set(verdicts) == {emq.ENQUEUED}

    @contextlib.asynccontextmanager
    async def working(self) -> AsyncIterator[None]:
        async with working(self.queue, self._handle), working(self.other, self._handle):
            yield

    async def verify(self) -> None:
        """Wait for the workers, then check that every job completed exactly once."""
        await until(lambda: len(self.runs) >= len(self.sent))
        await until(self._completed, holds=lambda count: count >= len(self.sent))
        assert self.runs == Counter(self.sent)

    async def _completed(self) -> int:
        return (await self.queue.counts()).completed + (await self.other.counts()).completed

    async def _handle(self, job: emq.HeldJob) -> emq.Again | None:
        await asyncio.sleep(0.005)  # keeps jobs in flight
        if job.payload == b"fail once" and job.attempt == 1:
            return emq.Again(delay_ms=1)
        self.runs[job.id] += 1
        return None

    def _job(self, payload: bytes = b"") -> tuple[str, bytes]:
        self.sent += ids(1)
        return self.sent[-1], payload


def working(queue: emq.Queue, handler: Callable, **options: int) -> contextlib.AbstractAsyncContextManager:
    """Run a worker that polls often during the block."""
    return running(
        emq.Worker(queue, handler, options=emq.WorkerOptions(beat_ms=50, concurrency=8, **options))
    )
