"""Scenes that call emq's scripts on a real server. Tests and the benchmark of many lanes play them, on any release.

Every script must be called by a scene. If a script searches the ring, also add a method to `Scenes` that sets up its
costliest search, and list that method in `COSTLY`.
"""

from __future__ import annotations

import importlib
import itertools
from datetime import UTC, datetime
from types import ModuleType
from typing import Any

import emq
from emq.keys import Keyspace

HOOKED = b'{"task":"export","on_dead":"%s/%s/failed","arguments":{}}'

_numbers = itertools.count(1)


def module_of(conn: Any, name: str = "") -> ModuleType:
    """Return a module of the release that a connector belongs to, or that release's package."""
    return importlib.import_module(f"{type(conn).__module__.partition('.')[0]}.{name}".rstrip("."))


class Scenes:
    """Each scene in `COSTLY` gives one script ``count`` lanes that it must add to the ring or remove from it.

    Those lanes are absent, or at the head of the ring, so that each search passes every other lane. Afterwards, the
    lanes that were created are in ``groups``.
    """

    COSTLY = (
        "retries_of_blocked_lanes", "retries_of_empty_lanes", "rested_lanes", "priorities", "grouped_jobs_in_pending",
        "late_completions", "expired_leases", "releases", "vacated_places", "expired_places", "cancelled_flow",
        "removed_jobs", "drained_retries", "lost_retries", "orphans", "lost_lanes", "held_back_lanes",
    )  # fmt: skip

    def __init__(self, queue: Any, count: int) -> None:
        self._queue, self._lanes, self._count = queue, queue.lanes, count
        self._command, self._keys = queue.conn.command, Keyspace(queue.name)
        self._emq = module_of(queue.conn)
        self.groups: list[str] = []

    async def retries_of_blocked_lanes(self) -> None:
        await self._block(delay_ms=0)
        assert await self._lanes.promote(self._count) == self._count

    async def retries_of_empty_lanes(self) -> None:
        for claim in await self._claimed(depth=1):
            await self._lanes.retry(claim.id, claim.token, delay_ms=0)
        assert await self._lanes.promote(self._count) == self._count

    async def rested_lanes(self) -> None:
        await self._fill(depth=2)
        await self._lanes.rate(self.groups[0], 1_000)
        await self._command("RPOP", self._keys.ring, self._count)
        await self._command(
            "ZADD", self._keys.resting, *(word for group in self.groups for word in (0, group))
        )
        while await self._command("ZCOUNT", self._keys.resting, 0, 0):
            await self._lanes.complete_many(await self._lanes.claim_batch(1))

    async def held_back_lanes(self) -> None:
        """A claim of one job must pass many lanes whose rate limit is used up."""
        await self._fill(depth=1, groups=self._new_groups() + self._new_groups())
        await self._move_to_head()
        await self._command("HSET", self._keys.meta, "lane_rates", 1)
        for group in self.groups:
            await self._command("HSET", self._keys.grate, group, "1 600000")
            await self._command("SET", f"{self._keys.base}taken:{group}", "9999999999999 1")
        await self._lanes.complete_many(await self._lanes.claim_batch(1))

    async def priorities(self) -> None:
        priorities = range(min(self._count, 100), 0, -1)
        low, high = ([emq.group("PRI", sign * number) for number in priorities] for sign in (-1, 1))
        await self._fill(depth=1, groups=low + high)
        await self._move_to_head()
        claims: list[Any] = []
        while len(claims) < len(high) + 10:
            claims += (await self._lanes.claim_any_and_look(200, first="priority"))[0]
        assert [claim.group for claim in claims if claim.group in self.groups] == high
        assert claims[len(high) - 1].group == high[-1]
        await self._lanes.complete_many(claims)

    async def grouped_jobs_in_pending(self) -> None:
        """Another client has requeued a job of each lane into `pending`."""
        await self._fill(depth=1, ordered=True)
        await self._move_to_head()
        for group in self.groups:
            await self._queue.enqueue(id := emq.mint("JOB"), b"x")
            await self._command("HSET", self._keys.job(id), "group", group)
        while await self._queue.claim_batch(self._count):
            pass

    async def late_completions(self) -> None:
        claims = await self._expire(await self._claimed(depth=1))
        await self._lanes.reap(self._count)
        await self._move_to_head()
        assert {str(outcome) for outcome in await self._lanes.complete_many(claims)} == {"completed"}

    async def expired_leases(self) -> None:
        await self._expire(await self._claimed(depth=2))
        assert await self._lanes.reap(self._count) == self._count

    async def releases(self) -> None:
        await self._lanes.release_many(await self._claimed(depth=2))

    async def vacated_places(self) -> None:
        claims = await self._claimed(depth=2)
        for claim in claims:
            await self._queue.cancel(claim.id)
        await self._queue.vacate([(claim.id, claim.token, claim.group) for claim in claims])

    async def expired_places(self) -> None:
        for claim in await self._expire(await self._claimed(depth=2)):
            await self._queue.cancel(claim.id)
        while await self._command("EXISTS", self._keys.base + "stopping"):
            await self._lanes.reap()

    async def cancelled_flow(self) -> None:
        self.groups = self._new_groups()
        children = [self._emq.Child((emq.mint("JOB"), b"x"), group=group) for group in self.groups]
        await self._queue.flows.enqueue(self._emq.Flow((parent := emq.mint("JOB"), b"x"), children))
        await self._move_to_head()
        await self._queue.cancel(parent)
        assert not any((await self._lanes.depths(self.groups)).values())

    async def removed_jobs(self) -> None:
        ids = await self._fill(depth=1)
        await self._move_to_head()
        assert await self._module("queue.task_jobs").remove(self._queue, ids) == (self._count, 0)

    async def drained_retries(self) -> None:
        await self._block(delay_ms=600_000)
        assert await self._queue.admin.drain(scheduled=True) == self._count

    async def lost_retries(self) -> None:
        """Another client has removed the jobs that block the lanes."""
        ids = await self._block(delay_ms=600_000)
        await self._command("ZREM", self._keys.schedule, *ids)
        await self._command("DEL", *map(self._keys.job, ids))
        sweep, cursor = self._module("queue.lane_sweep").LaneSweep(self._queue.conn, self._queue.name), b""
        while cursor := (await sweep.page(cursor))[0]:
            pass

    async def orphans(self) -> None:
        await self._fill(depth=1)
        await self._move_to_head()
        await self._command("DEL", *map(self._keys.lane, self.groups))
        assert len(await self._queue.admin.repair(apply=True)) == self._count

    async def lost_lanes(self) -> None:
        await self._fill(depth=1)
        await self._command("RPOP", self._keys.ring, self._count)
        await self._command("SREM", self._keys.groups, *self.groups)
        assert await self._lanes.recount(apply=False) == await self._lanes.recount() >= self._count

    async def call_the_other_scripts(self) -> None:
        """Call each script that the costly scenes leave out, so that it has something to do, except `obliterate`."""
        queue, admin, lanes, k, conn = (
            self._queue,
            self._queue.admin,
            self._lanes,
            self._keys,
            self._queue.conn,
        )
        first, second, third, *_ = await self._claimed(depth=2, payload=HOOKED % (queue.name.encode(), b""))
        # Each lease is longer than the last, because the server does not count an unchanged deadline as a write.
        await queue.extend_lock(first.id, first.token, 700_000)
        await queue.extend_locks([first, second], 800_000)
        await queue.checkpoint(first.id, first.token, b"half", 600_000)
        await queue.mark_started([first])
        await queue.isolate(first.id, first.token)
        await admin.add_log(first.id, "line")
        await admin.update_progress(first.id, "half")
        await admin.update_data(third.id, b"y")
        row = self._module("outbox.rows").Row(1, first.id, queue.name, 0, 0, "")
        await self._module("outbox.receipts").Receipts(conn).check([row])
        await queue.retry(third.id, third.token, delay_ms=600_000)
        await self._module("queue.task_jobs").retry_now(queue, [third.id])
        await lanes.promote()
        for claim in (first, second):
            await queue.retry(claim.id, claim.token, max_attempts=1)
        await self._module("queue.deaths").enqueue_hooks(queue)
        await queue.dead_letters.requeue(first.id)
        await queue.dead_letters.remove(second.id)

        await queue.enqueue(keyed := emq.mint("JOB"), b"x", key=keyed)
        await queue.enqueue_in(later := emq.mint("JOB"), b"x", delay_ms=600_000)
        await queue.repeats.every("report", every_ms=600_000, payload=b"x")
        await queue.repeats.run("report")
        await queue.repeats.cancel("report")
        doomed, delayed, *others = await queue.claim_batch(100)
        await queue.retry(doomed.id, doomed.token, max_attempts=1)
        await queue.dead_letters.purge(before=datetime(2090, 1, 1, tzinfo=UTC))
        await queue.delay(delayed.id, delayed.token, delay_ms=600_000)
        await queue.complete_many(others)

        elsewhere = conn.queue(queue.name + ".b")
        child = self._emq.Child((emq.mint("JOB"), b"x"), queue=elsewhere.name)
        await queue.flows.enqueue(self._emq.Flow((parent := emq.mint("JOB"), b"x"), [child]))
        await elsewhere.complete_many(await elsewhere.claim_batch(1))
        await elsewhere.flows.deliver()
        await queue.flows.enqueue(
            self._emq.Flow((lonely := emq.mint("JOB"), b"x"), [(lost := emq.mint("JOB"), b"")])
        )
        await self._command("DEL", k.job(lost))
        await self._module("queue.flow_sweep").sweep_page(conn, k, b"")
        child = self._emq.Child((emq.mint("JOB"), b"x"), queue=queue.name)
        await elsewhere.flows.enqueue(self._emq.Flow((cancelled := emq.mint("JOB"), b"x"), [child]))
        await elsewhere.cancel(cancelled)

        await lanes.reassign(first.id, group := self.groups[-1])
        await lanes.pause(group)
        await lanes.resume(group)
        await lanes.weight(group, 2)
        await lanes.rate(group, 1_000)
        await lanes.unlimit(group)
        await lanes.limit(group, 5)
        await lanes.drain(group)
        (claim,) = await self._expire(await lanes.claim_batch(1))
        await lanes.reap_group(claim.group)
        await admin.pause()
        await admin.resume()
        await self._command("DEL", k.own_wake, k.journal + "backlog")
        await self._module("queue.tick").read_needs(queue, waits=True, copies=True)
        await self._module("monitoring.journal").write_heartbeat(queue, "worker", {"stuck": None}, 0)
        await self._module("monitoring.facts").read_backlog(queue)
        await self._module("monitoring.previews").Previews(queue).values(k.job(later), "hash", ["payload"])
        await self._module("queue.search").Search(queue).labels([later])
        await self._module("queue.result_waiter").ResultWaiter(conn, queue.name).progress(later, "")
        if (self._module("scripts").folder() / "has_call.lua").is_file():  # 0.12.0 lacks this script
            await self._module("queue.job_lookup").find_queue(conn, [queue.name], later, "export")
        if (self._module("scripts").folder() / "history_trim.lua").is_file():  # 0.12.0 has no history
            await self._command("ZADD", k.history("export"), 1, f"{later} 1", 2, f"{parent} 1")
            await self._command("HSET", k.completed, "export", "400 1 20000")
            await admin.forget_completed(id=later)
            await self._module("queue.completed").CompletedJobs(conn, k).trim()
        await self._module("worker.upkeep.permissions").refused_commands(queue)
        await self._module("connection.nodes").NodeKeeper(conn.run).keep()
        await admin.state(later)
        await admin.counts()
        for id in (later, delayed.id, parent, lonely):
            await admin.remove(id)
        await queue.claim_batch(1)  # this drops the id of the lost child

    def _module(self, name: str) -> Any:
        return module_of(self._queue.conn, name)

    def _new_groups(self) -> list[str]:
        return [emq.group("SCN", next(_numbers)) for _ in range(self._count)]

    async def _fill(
        self, depth: int, *, ordered: bool = False, groups: list[str] | None = None, payload: bytes = b"x"
    ) -> list[str]:
        """Create lanes at the tail of the ring, and return the ids of their jobs."""
        self.groups = groups or self._new_groups()
        for group in self.groups if ordered else ():
            await self._lanes.limit(group, 1, ordered=True)
        items = [(group, emq.mint("JOB"), payload) for group in self.groups * depth]
        await self._lanes.enqueue_many(items)
        return [id for _, id, _ in items]

    async def _move_to_head(self) -> None:
        await self._command(
            "LPUSH", self._keys.ring, *await self._command("RPOP", self._keys.ring, len(self.groups))
        )

    async def _claimed(self, depth: int, payload: bytes = b"x") -> list[Any]:
        """Create ordered lanes, and claim the first job of each as a worker does."""
        await self._fill(depth, ordered=True, payload=payload)
        await self._move_to_head()
        claims, _ = await self._lanes.claim_any_and_look(self._count, lease_ms=600_000, vacates=True)
        assert [claim.group for claim in claims] == self.groups
        return list(claims)

    async def _expire(self, claims: list[Any]) -> list[Any]:
        await self._command("ZADD", self._keys.active, *(word for claim in claims for word in (1, claim.id)))
        return claims

    async def _block(self, delay_ms: int) -> list[str]:
        """Create ordered lanes that wait for a retry, and that a claim has since dropped from the ring."""
        claims = await self._claimed(depth=2)
        for claim in claims:
            await self._lanes.retry(claim.id, claim.token, delay_ms=delay_ms)
        await self._command("RPOP", self._keys.ring, self._count)
        return [claim.id for claim in claims]
