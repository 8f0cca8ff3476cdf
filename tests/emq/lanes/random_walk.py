"""Random operations on one queue, imitating producers, crashing workers and operators."""

from __future__ import annotations

import contextlib
import random
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime

import emq
from emq.keys import Keyspace
from emq.queue.flows import OnDeath
from tests.emq.lanes.consistency import QueueSnapshot, groups
from tests.support.queue_scenes import HOOKED, module_of

NEVER = datetime(2090, 1, 1, tzinfo=UTC)


class RandomWalk:
    """A reproducible random sequence of queue operations.

    Args:
        conn: an open connector, of this release or an earlier one.
        queue: a queue that nothing else uses.
        seed: the seed of the random generator.
        flows: whether to use flows too. Some of their children are in a second queue, which has the suffix ``.b``.
    """

    def __init__(self, conn: emq.Connector, queue: str, seed: int, *, flows: bool = True) -> None:
        self._rng = random.Random(seed)
        self._flows = flows
        self._conn = conn
        self._keys = Keyspace(queue)
        # Keep completed ids only while the walk may reuse them. Older records would disturb tests that count keys.
        self._emq = module_of(conn)
        self.jobs = self._emq.Queue(conn, queue, remember_ms=20_000)
        self._elsewhere = self._emq.Queue(conn, queue + ".b", remember_ms=20_000)
        self.lanes = self.jobs.lanes
        self.admin, self.letters = conn.queue(queue).admin, conn.queue(queue).dead_letters
        self._groups = [*groups(6), *(emq.group("PRI", priority) for priority in (2, 1, -1, -2))]
        self._known: list[str] = []
        self._held: list[tuple[str, int]] = []
        self.steps = 0

    async def step(self) -> None:
        """Run one random operation, ignoring the refusals that are expected."""
        verbs: list[tuple[int, Callable[[], Awaitable[object]]]] = [
            (22, self._enqueue), (22, self._claim), (22, self._settle), (4, self._settle_again),
            (4, self._crash_worker), (5, self._reap_or_promote), (3, self._delay), (3, self._configure_lane),
            (4, self._remove), (4, self._requeue), (4, self._reassign), (1, self._drain), (2, self._extend),
            (4, self._enqueue_keyed), (4 * self._flows, self._enqueue_flow), (3 * self._flows, self._work_elsewhere),
            (2, self._enqueue_hooks), (1, self._purge), (2, self._repeat), (1, self._recount),
        ]  # fmt: skip
        (verb,) = self._rng.choices([verb for _, verb in verbs], [weight for weight, _ in verbs])
        self.steps += 1
        with contextlib.suppress(self._emq.Gone, self._emq.Stale, self._emq.NotActive, self._emq.WrongState):
            await verb()

    async def wind_down(self) -> None:
        """Process every remaining job, which must leave the queue empty."""
        for group in self._groups:
            await self.lanes.resume(group)
            await self.lanes.unlimit(group)
            await self.lanes.weight(group, 1)
            await self.lanes.rate(group, 0)
        await self.admin.rate(0)
        await self.jobs.repeats.cancel("report")
        while True:
            while await self._work_elsewhere():
                pass
            await self._elsewhere.dead_letters.purge(before=NEVER)
            await self._enqueue_hooks()
            await self._expire_all_leases()
            await self.lanes.reap(1_000)
            await self._make_all_due()
            await self.lanes.promote(1_000)
            for letter in await self.letters.browse(1_000):
                await self.letters.remove(letter.id)
            claims = await self.lanes.claim_any(500)
            owed = await self._conn.command(
                "EXISTS", self._keys.deaths, self._keys.outbox, self._keys.cancels
            )
            if not (claims or owed or (await QueueSnapshot.read(self._conn, self.jobs.name)).places):
                return
            if claims:
                await self.lanes.complete_many([(claim.id, claim.token) for claim in claims])

    def _group(self) -> str:
        return self._rng.choice(self._groups)

    def _id(self) -> str:
        if not self._known or self._rng.random() < 0.7:
            self._known.append(emq.mint("JOB"))
            self._known = self._known[-200:]
            return self._known[-1]
        return self._rng.choice(self._known)

    def _payload(self) -> bytes:
        """Return a payload, which sometimes names a hook."""
        hook = (self.jobs.name.encode(), (self._lane() or "").encode())
        return HOOKED % hook if self._rng.random() < 0.3 else b"x"

    def _one_held(self) -> tuple[str, int]:
        return self._rng.choice(self._held) if self._held else (emq.mint("JOB"), 1)

    async def _enqueue(self) -> None:
        how = self._rng.randrange(5)
        if how == 0:
            await self.jobs.enqueue_many([(self._id(), b"x") for _ in range(3)])
        elif how == 1:
            await self.lanes.enqueue_in(
                self._group(), self._id(), b"x", delay_ms=self._rng.choice([0, 60_000])
            )
        elif how == 2:
            await self.jobs.enqueue_in(self._id(), b"x", delay_ms=self._rng.choice([0, 60_000]))
        else:
            await self.lanes.enqueue_many([(self._group(), self._id(), self._payload()) for _ in range(4)])

    async def _enqueue_keyed(self) -> None:
        quiet_ms, keys = self._rng.choice([None, 0, 60_000]), self._rng.choices("abc", k=2)
        if self._rng.random() < 0.5:
            await self.jobs.enqueue_many([(self._id(), b"x") for _ in keys], keys=keys, debounce_ms=quiet_ms)
        else:
            items = [(self._group(), self._id(), b"x") for _ in keys]
            await self.lanes.enqueue_many(items, keys=keys, debounce_ms=quiet_ms)

    async def _enqueue_flow(self) -> None:
        # A flow across queues is sent in steps, so an id that is in use would leave it half sent.
        spans_queues, child = self._rng.random() < 0.5, self._emq.Child
        root, middle, *leaves = [(emq.mint("JOB") if spans_queues else self._id(), b"x") for _ in range(5)]
        deaths: list[OnDeath] = ["fail", "ignore", "remove"]
        *siblings, last = [
            child(leaf, group=self._lane(), on_death=self._rng.choice(deaths), queue=self.jobs.name)
            for leaf in leaves
        ]
        if spans_queues:
            self._known += [root[0], middle[0], leaves[2][0]]
            last = child((emq.mint("JOB"), b"x"), [last], queue=self._elsewhere.name)
        children = [child(middle, siblings, group=self._lane()), last]
        await self.jobs.flows.enqueue_many([self._emq.Flow(root, children, group=self._lane())])

    async def _work_elsewhere(self) -> int:
        """Deliver the signals of both queues, and run the other queue's jobs. Return how much that was."""
        claims = await self._elsewhere.lanes.claim_any(10)
        for claim in claims:
            if self._rng.random() < 0.7:
                await self._elsewhere.complete(claim.id, claim.token)
            else:
                await self._elsewhere.retry(claim.id, claim.token, max_attempts=1)
        return len(claims) + await self.jobs.flows.deliver() + await self._elsewhere.flows.deliver()

    async def _enqueue_hooks(self) -> None:
        await module_of(self._conn, "queue.deaths").enqueue_hooks(self.jobs)

    async def _purge(self) -> None:
        await self.letters.purge(before=NEVER)

    async def _repeat(self) -> None:
        await self.jobs.repeats.every(
            "report", every_ms=60_000, payload=b"x", group=self._lane(), overlap=self._rng.random() < 0.5
        )
        await self._conn.command("ZADD", self._keys.repeat, 1_600_000_000_000, "report")
        await self.jobs.repeats.fire()

    async def _recount(self) -> None:
        await self.lanes.recount(apply=self._rng.random() < 0.5)

    def _lane(self) -> str | None:
        return self._rng.choice([None, self._group()])

    async def _claim(self) -> None:
        size = self._rng.choice([1, 2, 3, 7])
        how = self._rng.randrange(5)
        if how == 0:
            claims = await self.jobs.claim_batch(size)
        elif how == 1:
            claims = await self.lanes.claim_turn()
        elif how == 2:
            claims = await self.lanes.claim_batch(size)
        else:
            first = self._rng.choice(["lanes", "pending", "priority", "priority"])
            claims, _ = await self.lanes.claim_any_and_look(size, first=first, review=how == 3)
        self._held += [(claim.id, claim.token) for claim in claims]
        self._held = self._held[-60:]

    async def _settle(self) -> None:
        held = self._one_held()
        if held in self._held and self._rng.random() < 0.8:
            self._held.remove(held)
        await self._settle_one(*held)

    async def _settle_again(self) -> None:
        await self._settle_one(*self._one_held())

    async def _settle_one(self, id: str, token: int) -> None:
        how = self._rng.randrange(7)
        if how == 0:
            await self.lanes.retry(id, token, delay_ms=self._rng.choice([0, 60_000]), error="no luck")
        elif how == 1:
            await self.lanes.retry(id, token, max_attempts=1, error="no hope")
        elif how == 2:
            await self.jobs.delay(id, token, delay_ms=self._rng.choice([0, 60_000]))
        elif how == 3:
            await self.lanes.release_many([(id, token), self._one_held()], started=self._rng.random() < 0.5)
        else:
            await self.lanes.complete_many([(id, token), self._one_held()])

    async def _crash_worker(self) -> None:
        """Simulate a worker crash: some leases expire, and half the time their tokens are still used afterwards."""
        for id in await self._conn.command("ZRANGE", self._keys.active, 0, self._rng.choice([0, 5, -1])):
            await self._conn.command("ZADD", self._keys.active, "XX", 1_600_000_000_000, id)
        if self._rng.random() < 0.5:
            self._held.clear()

    async def _reap_or_promote(self) -> None:
        how = self._rng.randrange(4)
        if how == 0:
            await self._make_all_due()
        if how == 3:
            await self.lanes.reap_group(self._group())
        elif how == 2:
            await self.lanes.reap(self._rng.choice([1, 100]))
        else:
            await self.lanes.promote(self._rng.choice([1, 100]))

    async def _delay(self) -> None:
        await self.jobs.delay(*self._one_held(), delay_ms=0)

    async def _configure_lane(self) -> None:
        group, how = self._group(), self._rng.randrange(9)
        if how < 2:
            limit, ordered = self._rng.choice([(1, True), (1, False), (2, False), (5, False)])
            await self.lanes.limit(group, limit, ordered=ordered)
        elif how == 2:
            await self.lanes.unlimit(group)
        elif how == 3:
            await self.lanes.weight(group, self._rng.choice([1, 2, 5]))
        elif how == 4:
            await self.lanes.pause(group)
        elif how == 5:
            await self.lanes.rate(
                group, self._rng.choice([0, 1, 4]), per_ms=self._rng.choice([1, 50, 60_000])
            )
        elif how == 6:
            await self.admin.rate(self._rng.choice([0, 5, 50]), per_ms=self._rng.choice([1, 50]))
        else:
            await self.lanes.resume(group)

    async def _remove(self) -> None:
        id = self._rng.choice(self._known) if self._known else emq.mint("JOB")
        if self._rng.random() < 0.2:
            await module_of(self._conn, "queue.task_jobs").remove(self.jobs, await self._some_waiting())
        else:
            await (self.admin.remove if self._rng.random() < 0.5 else self.jobs.cancel)(id)

    async def _some_waiting(self) -> list[str]:
        return [*await self.admin.browse_ids(self._rng.choice(["pending", "scheduled"]), 4)]

    async def _requeue(self) -> None:
        dead = await self.letters.browse(5)
        if dead and self._rng.random() < 0.8:
            await self.letters.requeue_many([letter.id for letter in dead])
        else:
            await self.letters.requeue(self._id())

    async def _reassign(self) -> None:
        await self.lanes.reassign(self._rng.choice(self._known) if self._known else self._id(), self._group())

    async def _drain(self) -> None:
        if self._rng.random() < 0.7:
            await self.lanes.drain(self._group())
        else:
            await self.admin.drain(scheduled=True, lanes=self._rng.random() < 0.5)

    async def _extend(self) -> None:
        await self.lanes.extend_locks([self._one_held() for _ in range(5)], 60_000)
        await self.lanes.checkpoint(*self._one_held(), "half", 60_000)
        await self.lanes.isolate(*self._one_held())

    async def _expire_all_leases(self) -> None:
        for id in await self._conn.command("ZRANGE", self._keys.active, 0, -1):
            await self._conn.command("ZADD", self._keys.active, "XX", 1_600_000_000_000, id)

    async def _make_all_due(self) -> None:
        for id in await self._conn.command("ZRANGE", self._keys.schedule, 0, -1):
            await self._conn.command("ZADD", self._keys.schedule, "XX", 1_600_000_000_000, id)
