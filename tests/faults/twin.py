"""A model (twin) of the queue in plain Python, and a random walk that compares the real queue with it."""

from __future__ import annotations

import random
import traceback
from collections.abc import Sequence
from dataclasses import dataclass, field

import emq
from codemojex.concurrency import runtime
from emq.errors import WrongState
from tests.faults import places
from tests.support.servers import Kind

LEASE_MS = 600_000
DELAY_MS = 600_000
Flow = tuple[str, bytes, list[tuple[str, bool]]]
KEYS = ("invoice:1", "invoice:2")


@dataclass
class Job:
    """The model's state of one job."""

    payload: bytes
    state: str = "pending"
    attempts: int = 0
    uncounted: int = 0
    spent: int = 0
    isolated: int = 0  # the token that ran alone
    excused: int = 0  # expired leases that did not count
    due: bool = False  # its lease has expired, or it is due
    key: str = ""
    parent: str = ""
    fatal: bool = False  # its parent dies with it
    left: int = 0  # the number of unfinished children
    ended: set[str] | None = None  # the children that have ended; None if it is not a parent
    children: set[str] = field(default_factory=set)  # those that a cancellation would visit
    abandoned: bool = False  # it cannot be requeued
    after: str = ""  # the job with its key that must end first
    deferred: bool = False  # it became due while that job was unfinished


@dataclass
class Twin:
    """A model of a queue without lanes. Each method returns what the real queue must return."""

    jobs: dict[str, Job] = field(default_factory=dict)
    remembered: set[str] = field(default_factory=set)  # the ids of completed or cancelled jobs
    cancelled: set[str] = field(default_factory=set)  # the subset that was cancelled
    folded: dict[str, str] = field(default_factory=dict)  # debounced id -> the job that received its payload
    keys: dict[str, str] = field(default_factory=dict)  # natural key -> the job that has it
    paused: bool = False
    completed: int = 0
    failed: int = 0

    def ids(self, state: str, *, due: bool = False) -> list[str]:
        return sorted(id for id, job in self.jobs.items() if job.state == state and job.due >= due)

    def enqueue(self, id: str, payload: bytes) -> emq.Verdict:
        if id in self.jobs or id in self.remembered:
            return emq.DUPLICATE
        self.jobs[id] = Job(payload)
        return emq.ENQUEUED

    def enqueue_keyed(self, id: str, payload: bytes, key: str, last_wins: bool) -> tuple[emq.Verdict, str]:
        holder = self.keys.get(key)
        if id in self.jobs or id in self.remembered:
            return emq.DUPLICATE, self.folded.get(id) or holder or id
        if holder is not None and not last_wins:
            return emq.DUPLICATE, holder
        old = self.jobs[holder] if holder is not None else Job(b"", "dead")
        if holder is not None and old.state in ("pending", "scheduled") and old.attempts == old.spent:
            old.payload, old.due, old.deferred = payload, False, False
            self.remembered.add(id)
            self.folded[id] = holder
            return emq.DUPLICATE, holder
        self.keys[key] = id
        self.jobs[id] = Job(payload, "scheduled" if last_wins else "pending", key=key, after=holder or "")
        return emq.ENQUEUED, id

    def enqueue_flow(self, parent: str, payload: bytes, children: Sequence[tuple[str, bool]]) -> str:
        """Enqueue a flow. ``children`` are (id, whether its death kills the parent)."""
        top = self.jobs.get(parent)
        foreign = [id for id, _ in children if id in self.jobs and self.jobs[id].parent != parent]
        if foreign or (top and (top.parent or top.ended is None)):
            return "refused:children"
        if parent in self.remembered:
            return "duplicate"
        if top is None:
            self.jobs[parent] = Job(payload, "awaiting_children", left=len(children), ended=set())
        for id, fatal in children:
            if id in self.cancelled:
                self.child_ended(parent, id, fatal, lost=True)
            elif id in self.remembered:
                self.child_completed(parent, id)
            elif self.waits_for(parent, id):
                self.jobs.setdefault(id, Job(payload, parent=parent, fatal=fatal))
                self.jobs[parent].children.add(id)
        return "duplicate" if top else "enqueued"

    def waits_for(self, parent: str, child: str) -> bool:
        job = self.jobs.get(parent)
        return job is not None and job.left > 0 and child not in (job.ended or ())

    def child_completed(self, parent: str, child: str) -> None:
        if self.waits_for(parent, child):
            self.jobs[parent].children.discard(child)
        self.child_ended(parent, child)

    def child_ended(self, parent: str, child: str, fatal: bool = False, lost: bool = False) -> None:
        """Notify a parent that a child has ended."""
        if not self.waits_for(parent, child):
            return
        job = self.jobs[parent]
        if lost or not fatal:
            job.ended = {*(job.ended or ()), child}
            job.left -= not fatal
            job.abandoned |= fatal
        if job.state == "awaiting_children" and (fatal or not job.left):
            job.state = "dead" if fatal else "pending"
            self.failed += fatal

    def is_unfinished(self, id: str) -> bool:
        return id in self.jobs and self.jobs[id].state != "dead"

    def free_key(self, id: str, removed: bool = False) -> None:
        job = self.jobs[id]
        holder = self.keys.get(job.key)
        if holder == id and removed and job.after != id and self.is_unfinished(job.after):
            self.keys[job.key] = job.after
        elif holder == id:
            del self.keys[job.key]
        elif holder in self.jobs and self.jobs[holder].after == id and self.jobs[holder].deferred:
            successor = self.jobs[holder]
            successor.state, successor.after, successor.due, successor.deferred = "pending", "", False, False

    def claim(self, size: int, review: bool = False) -> list[tuple[str, int, int, bytes]]:
        if self.paused:
            return []
        taken = self.ids("pending")[:size]
        for id in taken:
            job = self.jobs[id]
            if review and job.attempts:
                self.review(job)
            job.state, job.due, job.attempts = "active", False, job.attempts + 1
        return [(id, self.jobs[id].attempts, self.jobs[id].uncounted, self.jobs[id].payload) for id in taken]

    def review(self, job: Job) -> None:
        """Excuse an expired lease, unless the job ran alone."""
        expired = job.spent != job.attempts
        if job.isolated == job.attempts:
            job.uncounted, job.excused = max(0, job.uncounted - job.excused * expired), 0
        elif expired and job.uncounted < job.attempts:
            job.uncounted, job.excused = job.uncounted + 1, job.excused + 1

    def holds(self, id: str, token: int) -> str:
        """Return ``gone`` or ``stale``, or an empty string if this token may settle the job."""
        job = self.jobs.get(id)
        if job is None:
            return "gone"
        fits = job.attempts == token and token not in (0, job.spent)
        return "" if fits and job.state in ("active", "pending") else "stale"

    def complete(self, id: str, token: int) -> str:
        refusal = self.holds(id, token)
        if not refusal:
            self.free_key(id)
            self.child_completed(self.jobs.pop(id).parent, id)
            self.remembered.add(id)
            self.completed += 1
        return refusal or "completed"

    def cancel(self, id: str) -> str:
        if id in self.cancelled:
            return ""
        if id not in self.jobs:
            return "gone"
        if self.jobs[id].state == "dead":
            return "wrong state"
        self.free_key(id, removed=True)
        job = self.jobs.pop(id)
        self.child_ended(job.parent, id, job.fatal, lost=True)
        gone = {id, *(child for child in job.children if self.cancel_child(id, child))}
        self.remembered |= gone
        self.cancelled |= gone
        return ""

    def cancel_child(self, parent: str, id: str) -> bool:
        """Return whether the id is now remembered as cancelled."""
        job = self.jobs.get(id)
        if job is None:
            return id not in self.remembered
        if job.parent == parent and job.state == "dead":
            job.abandoned = True
        elif job.parent == parent:
            del self.jobs[id]
        return id not in self.jobs

    def remove_dead(self, id: str) -> None:
        job = self.jobs.pop(id)
        self.child_ended(job.parent, id, job.fatal, lost=True)

    def remove(self, id: str) -> str:
        if id in self.remembered:
            self.remembered.remove(id)
            self.cancelled.discard(id)
            self.folded.pop(id, None)
            return ""
        if id not in self.jobs:
            return "gone"
        self.free_key(id, removed=True)
        self.child_ended(self.jobs.pop(id).parent, id)
        return ""

    def requeue(self, id: str) -> str:
        job = self.jobs.get(id)
        if job is None or job.state != "dead" or job.abandoned:
            return "wrong state" if job else "gone"
        if job.left:
            job.state = "awaiting_children"
            return ""
        job.state, job.uncounted = "pending", job.attempts
        if job.key:
            self.keys.setdefault(job.key, id)
        return ""

    def retry(self, id: str, token: int, max_attempts: int) -> str:
        refusal = self.holds(id, token)
        if refusal:
            return refusal
        job = self.jobs[id]
        job.spent, job.due = token, False
        job.state = "dead" if job.attempts - job.uncounted >= max_attempts else "scheduled"
        if job.state == "dead":
            self.failed, job.excused = self.failed + 1, 0
            self.free_key(id)
            self.child_ended(job.parent, id, job.fatal)
        return job.state

    def delay(self, id: str, token: int) -> str:
        refusal = self.holds(id, token)
        if refusal:
            return refusal
        job = self.jobs[id]
        job.spent, job.due, job.state, job.uncounted = token, False, "scheduled", job.uncounted + 1
        return "scheduled"

    def release(self, id: str, token: int) -> str:
        refusal = self.holds(id, token)
        if refusal:
            return refusal
        job = self.jobs[id]
        job.spent, job.due, job.state, job.uncounted = token, False, "pending", job.uncounted + 1
        return "released"

    def isolate(self, id: str, token: int) -> str:
        refusal = self.in_flight(id, token)
        if not refusal:
            self.jobs[id].isolated = token
        return refusal

    def extend(self, id: str, token: int) -> str:
        refusal = self.in_flight(id, token)
        if not refusal:
            self.jobs[id].due = False
        return refusal

    def in_flight(self, id: str, token: int) -> str:
        """Return why this token does not hold an active job, or nothing if it does."""
        job = self.jobs.get(id)
        if job is None:
            return "gone"
        if job.attempts != token:
            return "stale"
        return "" if job.state == "active" else "not active"

    def move(self, state: str, limit: int) -> int:
        """Reap (from active) or promote (from scheduled) the due jobs, and return how many moved."""
        moved = 0
        for id in self.ids(state, due=True)[:limit]:
            job = self.jobs[id]
            job.due, job.deferred = False, state == "scheduled" and self.is_unfinished(job.after)
            if not job.deferred:
                job.state, job.after, moved = "pending", "", moved + 1
        return moved


class Walk:
    """Applies each operation to a real queue and to its model, and compares the results.

    Args:
        conn: an open connector.
        queue: an unused queue name.
    """

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        self.twin = Twin()
        self.held: list[tuple[str, int]] = []
        self.flows: list[Flow] = []
        self.steps = 0
        self._conn = conn
        self._jobs = emq.Queue(conn, queue)
        self._admin = conn.queue(queue).admin
        self._base = f"emq:{{{queue}}}:"

    async def enqueue(self, items: Sequence[tuple[str, bytes]]) -> None:
        self.steps += 1
        real = await self._jobs.enqueue_many(items)
        assert real == [self.twin.enqueue(id, payload) for id, payload in items]

    async def enqueue_keyed(
        self, items: Sequence[tuple[str, bytes]], keys: Sequence[str], last_wins: bool
    ) -> None:
        self.steps += 1
        real = await self._jobs.enqueue_many(items, keys=keys, debounce_ms=DELAY_MS if last_wins else None)
        pairs = zip(items, keys, strict=True)
        assert real == [self.twin.enqueue_keyed(id, payload, key, last_wins) for (id, payload), key in pairs]

    async def repeat(self, payload: bytes) -> None:
        """Make a repeat due and fire it. The queue chooses the new job's id."""
        self.steps += 1
        await self._jobs.repeats.every("again", every_ms=DELAY_MS, payload=payload)
        await self._conn.command("ZADD", f"{self._base}repeat", "XX", 1, "again")
        assert await self._jobs.repeats.fire() == 1
        waiting = await self._conn.command("ZRANGE", f"{self._base}pending", 0, -1)
        (new,) = {id.decode() for id in waiting} - set(self.twin.ids("pending"))
        self.twin.jobs[new] = Job(payload)

    async def enqueue_flow(self, parent: str, payload: bytes, children: Sequence[tuple[str, bool]]) -> None:
        self.steps += 1
        below = [emq.Child((id, payload), on_death="fail" if fatal else "ignore") for id, fatal in children]
        (real,) = await self._jobs.flows.enqueue_many([emq.Flow((parent, payload), below)])
        assert str(real) == self.twin.enqueue_flow(parent, payload, children), (real, parent, children)

    async def claim(self, size: int, review: bool = False) -> None:
        self.steps += 1
        if review:
            claims, _ = await self._jobs.lanes.claim_any_and_look(size, lease_ms=LEASE_MS, review=True)
        elif size == 1:
            claim = await self._jobs.claim(lease_ms=LEASE_MS)
            claims = [] if claim is None else [claim]
        else:
            claims = await self._jobs.claim_batch(size, lease_ms=LEASE_MS)
        real = [(each.id, each.token, each.uncounted, each.payload) for each in claims]
        assert real == self.twin.claim(size, review)
        self.held += [(each.id, each.token) for each in claims]

    async def complete(self, pairs: Sequence[tuple[str, int]]) -> None:
        self.steps += 1
        real = await self._jobs.complete_many(pairs)
        assert [str(each) for each in real] == [self.twin.complete(id, token) for id, token in pairs]

    async def release(self, pairs: Sequence[tuple[str, int]]) -> None:
        self.steps += 1
        real = await self._jobs.release_many(pairs)
        assert [str(each) for each in real] == [self.twin.release(id, token) for id, token in pairs]

    async def isolate(self, id: str, token: int) -> None:
        self.steps += 1
        assert await _outcome(self._jobs.isolate(id, token)) == self.twin.isolate(id, token)

    async def cancel(self, id: str) -> None:
        self.steps += 1
        assert await _outcome(self._jobs.cancel(id)) == self.twin.cancel(id)

    async def retry(self, id: str, token: int, max_attempts: int) -> None:
        self.steps += 1
        real = await _outcome(self._jobs.retry(id, token, delay_ms=DELAY_MS, max_attempts=max_attempts))
        assert real == self.twin.retry(id, token, max_attempts)

    async def delay(self, id: str, token: int) -> None:
        self.steps += 1
        real = await _outcome(self._jobs.delay(id, token, delay_ms=DELAY_MS))
        assert (real or "scheduled") == self.twin.delay(id, token)

    async def extend(self, pairs: Sequence[tuple[str, int]]) -> None:
        self.steps += 1
        if len(pairs) == 1:
            real = await _outcome(self._jobs.extend_lock(*pairs[0], LEASE_MS))
            assert real == self.twin.extend(*pairs[0])
        else:
            failed = await self._jobs.extend_locks(pairs, LEASE_MS)
            assert failed == [id for id, token in pairs if self.twin.extend(id, token)]

    async def make_due(self, state: str, id: str) -> None:
        """Simulate time passing for one job, so that its lease expires or it becomes due."""
        self.steps += 1
        key = self._base + {"active": "active", "scheduled": "schedule"}[state]
        await self._conn.command("ZADD", key, "XX", "1", id)
        self.twin.jobs[id].due = True

    async def remove(self, id: str) -> None:
        """Remove a job, or free the id of a finished one."""
        self.steps += 1
        assert await _outcome(self._admin.remove(id)) == self.twin.remove(id)

    async def requeue(self, id: str) -> None:
        self.steps += 1
        assert await _outcome(self._jobs.dead_letters.requeue(id)) == self.twin.requeue(id)

    async def reap(self, limit: int) -> None:
        self.steps += 1
        assert await self._jobs.reap(limit) == self.twin.move("active", limit)

    async def remove_dead(self, id: str) -> None:
        self.steps += 1
        await self._jobs.dead_letters.remove(id)
        self.twin.remove_dead(id)

    async def promote(self, limit: int) -> None:
        self.steps += 1
        for id, job in self.twin.jobs.items():
            if job.deferred:  # remove the dependence on real time: due first, or not during this walk
                key = f"{self._base}schedule"
                due_ms = float(await self._conn.command("ZSCORE", key, id))
                now_ms = await self._conn.clock(self._base)
                assert due_ms <= now_ms or not job.due
                await self._conn.command("ZADD", key, 1 if job.due else now_ms + DELAY_MS, id)
        assert await self._jobs.promote(limit) == self.twin.move("scheduled", limit)

    async def pause(self, paused: bool) -> None:
        self.steps += 1
        await (self._admin.pause() if paused else self._admin.resume())
        self.twin.paused = paused

    async def compare(self) -> None:
        """Compare the state of every job, and the stored fields of the first 20."""
        keys = {"pending": "pending", "active": "active", "scheduled": "schedule", "dead": "dead"}
        some = sorted(self.twin.jobs)[:20]
        found = await self._conn.pipeline(
            [("ZRANGE", self._base + key, "0", "-1") for key in keys.values()]
            + [("HMGET", f"{self._base}job:{id}", "state", "attempts", "payload") for id in some]
        )
        for state, members in zip(keys, found, strict=False):
            assert sorted(member.decode() for member in members) == self.twin.ids(state), state
        for id, row in zip(some, found[len(keys) :], strict=True):
            job = self.twin.jobs[id]
            assert row == [job.state.encode(), str(job.attempts).encode(), job.payload], id
        for key in KEYS:
            assert await self._admin.dedup_owner(key) == self.twin.keys.get(key), key
        counts = await self._jobs.counts()
        assert (counts.completed, counts.failed) == (self.twin.completed, self.twin.failed)

    async def run_randomly(self, rng: random.Random, steps: int) -> None:
        """Take ``steps`` random steps. An operation that is impossible at that moment does not count."""
        known = [emq.mint("JOB") for _ in range(30)]
        end = self.steps + steps
        while self.steps < end:
            before = self.steps
            await self._step(rng, known)
            if self.steps == before:
                continue
            self.held = self.held[-30:]
            if self.steps % 50 == 0:
                known[rng.randrange(len(known))] = emq.mint("JOB")
            if self.steps % 200 == 0:
                await self.compare()

    def _flow(self, rng: random.Random, known: list[str]) -> Flow:
        """Return a recent flow again, or a new one that consists mostly of new jobs."""
        if self.flows and rng.random() < 0.4:
            return rng.choice(self.flows[-5:])
        indexes = rng.sample(range(len(known)), rng.choice((2, 3, 4)))
        for index in indexes:
            if rng.random() < 0.9:
                known[index] = emq.mint("JOB")
        parent, *children = (known[index] for index in indexes)
        self.flows.append((parent, rng.randbytes(4), [(id, rng.random() < 0.3) for id in children]))
        return self.flows[-1]

    async def _step(self, rng: random.Random, known: list[str]) -> None:
        if len(self.twin.jobs) > 200:  # more would make each step of a long walk slower than the one before
            await self.remove(rng.choice(sorted(self.twin.jobs)))
            return
        held = [rng.choice(self.held) if self.held else (known[0], 1) for _ in range(rng.choice((1, 1, 3)))]
        state = rng.choice(("active", "scheduled"))
        match rng.randrange(25):
            case 0 | 1 | 2:
                ids = rng.sample(known, rng.choice((1, 1, 4)))
                await self.enqueue([(id, rng.randbytes(4)) for id in ids])
            case 3 | 4:
                await self.claim(rng.choice((1, 1, 3)), review=rng.random() < 0.5)
            case 5:
                await self.complete(held)
            case 6:
                await self.retry(*held[0], rng.choice((1, 3, 20)))
            case 7:
                await self.delay(*held[0])
            case 8:
                await self.extend(held)
            case 9 if ids := self.twin.ids(state):
                await self.make_due(state, rng.choice(ids))
            case 10:
                await (self.reap if state == "active" else self.promote)(rng.choice((1, 1000)))
            case 12 | 13 if self.twin.remembered:
                await self.remove(rng.choice(sorted(self.twin.remembered)))
            case 19:
                await self.remove(rng.choice(known))
            case 20 | 21 if dead := self.twin.ids("dead"):
                await rng.choice((self.requeue,) * 4 + (self.remove, self.remove_dead))(rng.choice(dead))
            case 23:
                await self.release(held)
            case 24 if ids := self.twin.ids("active"):
                id = rng.choice(ids)
                await self.isolate(*rng.choice((held[0], (id, self.twin.jobs[id].attempts))))
            case 22:
                await self.repeat(rng.randbytes(4))
            case 17 | 18:
                await self.enqueue_flow(*self._flow(rng, known))
            case 16:
                await self.cancel(rng.choice(known))
            case 14 | 15:
                items = [(rng.choice(known), rng.randbytes(4)) for _ in range(rng.choice((1, 3)))]
                await self.enqueue_keyed(items, rng.choices(KEYS, k=len(items)), rng.random() < 0.5)
            case 11 if self.twin.paused or rng.random() < 0.1:
                await self.pause(not self.twin.paused)


async def _outcome(call: object) -> str:
    """Return a call's result, or a short name for its error."""
    try:
        return str(await call or "")  # type: ignore[misc]
    except emq.Gone:
        return "gone"
    except emq.Stale:
        return "stale"
    except emq.NotActive:
        return "not active"
    except WrongState:
        return "wrong state"


def walk_alone(server: Kind, seed: int, steps: int) -> tuple[int, str]:
    """Run a walk on a temporary server, and return the number of steps and the mismatch, if any."""

    async def run_randomly() -> tuple[int, str]:
        async with places.queue(server) as url, await emq.connect(url) as conn:
            walked = Walk(conn, "walk")
            try:
                await walked.run_randomly(random.Random(seed), steps)
            except AssertionError:
                return walked.steps, traceback.format_exc()
            return walked.steps, ""

    return runtime.run(run_randomly)
