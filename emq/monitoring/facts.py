"""Gathers the facts from which `emq.monitoring.rules` judges a queue. Times are Unix milliseconds by the server."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from ..connection.resp import ServerError, checked, parse_scores
from ..errors import ServerRefused
from ..keys import Keyspace, wake_key
from ..queue.census import Census
from ..queue.lane_index import LaneIndex
from ..queue.queue import Queue
from ..queue.search import Search
from ..queue.views import Ages, Failure, Rate, history
from ..results import Counts
from ..scripts import script
from ..support.digits import read_number
from . import journal, stalls
from .journal import HOUR_MS, MINUTE_MS, Run, TaskRow, WorkerRow, fields_of
from .stalls import MAX_SUSPECTS
from .thresholds import CRASH_MEMORY_MS, CRASHES, HUNG_MS, STALLED_MS, WINDOW_MINUTES
from .waiting import UnservedLane, probe_size, read_waiting

MAX_REPEATS = 1_000
"""How many repeats of each kind are examined, soonest first."""

ESTIMATE_LANES = 300
"""From how many lanes the waiting jobs and their age are estimated, if one call cannot count them all."""

CONFIRM_AFTER_S = 0.25
"""A worker without heartbeats is invisible between two jobs, so a queue that looks abandoned is read twice."""


@dataclass(frozen=True, slots=True)
class Snapshot:
    """One sample of a queue.

    Attributes:
        at: the time of the sample, in Unix seconds.
        held: the number of jobs in paused lanes.
        is_estimate: whether the jobs in lanes were estimated from a sample of the lanes.
    """

    at: float
    counts: Counts
    ages: Ages
    paused: bool
    rate: Rate | None
    held: int = 0
    is_estimate: bool = False


class Backlog(NamedTuple):
    """A queue's waiting jobs; see lua/backlog.lua.

    Attributes:
        due: those that no pause, rate or earlier job's retry holds back.
        rated: those that a rate holds back.
        finished: how many jobs have ever completed or died.
        is_claimable: whether a worker with a free slot would get a job. A lane's limit can prevent that.
        is_leased: whether some worker holds an unexpired lease.
        blocking: the scheduled jobs that block an ordered lane, each with the number of jobs behind it.
    """

    due: int = 0
    rated: int = 0
    finished: int = 0
    is_claimable: bool = False
    is_leased: bool = False
    blocking: tuple[tuple[str, int], ...] = ()


class Jobs(NamedTuple):
    """The numbers of a task's jobs that completed, failed their first attempt, died, and were postponed.

    ``requeued`` is how many of the dead ones have been requeued since.
    """

    completed: int = 0
    failed: int = 0
    dead: int = 0
    postponed: int = 0
    requeued: int = 0


class Streak(NamedTuple):
    """A task's failures since its last success: when they began, the jobs that first failed in them, and all runs."""

    since_ms: int
    jobs: int
    runs: int


class Schedule(NamedTuple):
    """A repeat. ``blocker`` is the last job that made it skip an occurrence."""

    due_ms: int
    last_run: Run | None = None
    blocker: str | None = None


class Blocker(NamedTuple):
    """A job whose retries block an ordered lane: the jobs behind it, and its last failures."""

    depth: int
    id: str
    task: str
    failures: tuple[Failure, ...]


class Suspect(NamedTuple):
    """A job whose lease has expired, and how often."""

    lapses: int
    queue: str
    task: str
    id: str


@dataclass(frozen=True, slots=True)
class Facts:
    """What is known of one queue at one moment. Each default means that there is no such evidence.

    Attributes:
        refusal: the server's answer to a write, if it is an error that an enqueue would get too.
        stopped_ms: when a worker shut down, if that was in the last minute.
        woken_ms: when a transaction wrote outbox rows that no relay has looked for since. It is not read if a live
            worker has the outbox, because a relay that is busy with a backlog does not say that it has looked.
        has_moved: whether jobs left the queue between two readings, although no worker reports.
        samples: the backlog in each minute since it began, by the minute's age; 0 is the current minute.
        sampled_ms: when each of those samples was taken. The default is the start of its minute.
        shares: the estimated share of the due jobs that each task has, if the backlog began before this minute.
        unserved: the lane with due jobs that has gone unserved for longest, if that is too long.
        recent: each task's jobs in each minute of the window, newest first.
        tasks: the tasks that ran in this hour or the previous one.
        unknown: for each task that a worker could not run, how long one of its jobs has been postponed.
        usual_ms: the 95th percentile of the last day's durations, for the tasks that have a long run.
        lanes: the depth and the concurrency limit of the lanes that have a long run.
        keys: for each long run that has a key, the job that holds that key now: itself, or one that waits for it.
        suspects: the jobs with expired leases, if several workers have been lost.
        pending_hooks: the number of records of deaths whose ``on_dead`` task has not been enqueued.
        unpromoted_ms: how long a delayed job has been due, if that may be too long.
        has_lost_lane: whether a lane with an old job could be served, but is missing from the ring.
        has_undelivered: whether a flow signal or an app's hook waits, while no worker reports.
        has_silent_worker: whether an emq worker keeps running a job and losing its lease, while no worker reports.
    """

    queue: str
    now_ms: int
    snapshot: Snapshot
    backlog: Backlog = field(default_factory=Backlog)
    workers: Sequence[WorkerRow] = ()
    refusal: ServerError | None = None
    stopped_ms: int | None = None
    woken_ms: int | None = None
    has_moved: bool = False
    samples: Mapping[int, Backlog] = field(default_factory=dict)
    sampled_ms: Mapping[int, int] = field(default_factory=dict)
    shares: Mapping[str, float] = field(default_factory=dict)
    unserved: UnservedLane | None = None
    recent: Mapping[str, Sequence[Jobs]] = field(default_factory=dict)
    tasks: Sequence[TaskRow] = ()
    streaks: Mapping[str, Streak] = field(default_factory=dict)
    unknown: Mapping[str, int] = field(default_factory=dict)
    schedules: Mapping[str, Schedule] = field(default_factory=dict)
    usual_ms: Mapping[str, float] = field(default_factory=dict)
    lanes: Mapping[str, tuple[int, int]] = field(default_factory=dict)
    keys: Mapping[str, str] = field(default_factory=dict)
    suspects: Sequence[Suspect] = ()
    blockers: Sequence[Blocker] = ()
    pending_hooks: int = 0
    unpromoted_ms: int = 0
    has_lost_lane: bool = False
    has_undelivered: bool = False
    has_silent_worker: bool = False

    @property
    def alive(self) -> list[WorkerRow]:
        """The workers that report."""
        return [worker for worker in self.workers if worker.alive]

    @property
    def recent_finished(self) -> int:
        """The number of jobs that completed or died in the window."""
        return sum(jobs.completed + jobs.dead for minutes in self.recent.values() for jobs in minutes)

    @property
    def lost(self) -> list[WorkerRow]:
        """The workers that fell silent recently."""
        return [w for w in self.workers if not w.alive and self.now_ms - w.seen_ms < CRASH_MEMORY_MS]


async def take_snapshot(queue: Queue, *, is_exact: bool = True) -> Snapshot:
    """Read a queue's counts, ages and controls.

    An exact count takes a command for each lane. Otherwise, the jobs of very many lanes are estimated.
    """
    admin, lanes, k = queue.admin, queue.lanes, Keyspace(queue.name)
    census = Census(queue.conn, queue.name)
    counts = await (admin.counts() if is_exact else census.counts())
    is_estimate = counts.in_lanes < 0
    ages = await (census.ages(ESTIMATE_LANES) if is_estimate else census.ages())
    controls = await admin.steering()
    if is_estimate:
        index = LaneIndex(queue.conn, k)
        in_ring = await queue.conn.command("LLEN", k.ring)  # EchoMQ's producers do not write `groups`
        counts = replace(counts, in_lanes=max(await index.estimate_jobs(k.groups, ESTIMATE_LANES), in_ring))
        held = await index.estimate_jobs(k.paused, ESTIMATE_LANES)
    else:
        held = sum((await lanes.depths(await lanes.parked())).values()) if counts.in_lanes else 0
    return Snapshot(time.time(), counts, ages, *controls, held, is_estimate)


async def gather_facts(queue: Queue, snapshot: Snapshot | None = None) -> Facts:
    """Read the facts of a queue. ``snapshot`` saves taking another.

    Raises:
        ServerRefused, NotSent, Uncertain: the server refused a read, or could not be reached.
    """
    k = Keyspace(queue.name)
    now_ms = await queue.conn.clock(k.base)
    minute, forgotten_ms = now_ms // MINUTE_MS, now_ms - HOUR_MS
    stopped, samples, streaks, unknown, deaths, hooks, *minutes = await queue.conn.pipeline(
        [
            # A stopped worker's score is set so that it is forgotten a minute later.
            ("ZRANGE", k.journal + "seen", forgotten_ms, forgotten_ms + MINUTE_MS, "BYSCORE", "WITHSCORES"),
            ("LRANGE", k.journal + "backlog", 0, -1),
            ("HGETALL", k.journal + "streaks"),
            ("HGETALL", k.journal + "unknown"),
            ("LLEN", k.deaths),
            ("HLEN", k.hooks),
            *(("HGETALL", f"{k.journal}jobs:{minute - age}") for age in range(WINDOW_MINUTES)),
        ]
    )
    last_stop = max(parse_scores(checked(stopped)).values(), default=None)
    snapshot = snapshot or await take_snapshot(queue, is_exact=False)
    facts = Facts(
        queue.name,
        now_ms,
        snapshot,
        await read_backlog(queue),
        await journal.read_workers(queue),
        refusal=await _probe(queue, snapshot.counts),
        stopped_ms=last_stop and last_stop + HOUR_MS - MINUTE_MS,
        samples={
            minute - at: Backlog(due, finished=finished)
            for sample in checked(samples)
            for at, due, finished in _triples(sample)
        },
        sampled_ms={
            minute - at_ms // MINUTE_MS: at_ms
            for sample in samples
            if (at_ms := read_number(b"".join(sample.split()[3:4])))
        },
        recent=_recent_jobs(minutes),
        tasks=await journal.read_tasks(queue, hours=1),
        streaks={task: Streak(*each) for task, text in fields_of(streaks).items() for each in _triples(text)},
        unknown=await _read_waits(queue, fields_of(unknown)),
        schedules=await _read_schedules(queue),
        pending_hooks=checked(deaths) + checked(hooks),
    )
    if facts.backlog.due and any(age and sample.due for age, sample in facts.samples.items()):
        shares, unserved = await read_waiting(queue, now_ms)
        facts = replace(facts, shares=shares, unserved=unserved)
    if facts.backlog.blocking:
        facts = replace(facts, blockers=await _read_blockers(queue, dict(facts.backlog.blocking)))
    if len(facts.lost) >= CRASHES:
        facts = replace(facts, suspects=await _read_suspects(queue, now_ms))
    if not any(worker.has_outbox for worker in facts.alive):
        facts = replace(facts, woken_ms=await _read_wake(queue))
    if not facts.alive:
        return await _add_signs_of_life(queue, facts)
    return await _add_long_runs(queue, await _add_stalls(queue, facts))


async def read_backlog(queue: Queue) -> Backlog:
    """Count a queue's waiting jobs by what they wait for.

    Source: lua/backlog.lua
    """
    k = Keyspace(queue.name)
    reply = await queue.conn.run(script("backlog"), (k.active, k.base), ())
    due, rated, finished, claimable, leased, blocking = reply
    depths = tuple((id.decode(), depth) for id, depth in blocking)
    return Backlog(due, rated, finished, bool(claimable), bool(leased), depths)


async def _probe(queue: Queue, counts: Counts) -> ServerError | None:
    """Send a write that changes nothing, because its key does not exist. An account may be allowed only to read."""
    value = bytes(await probe_size(queue, counts))
    (reply,) = await queue.conn.pipeline([("SET", Keyspace(queue.name).journal + "probe", value, "XX")])
    return reply if isinstance(reply, ServerError) and reply.code != "NOPERM" else None


async def _read_each(queue: Queue, reads: Sequence[tuple[str | bytes | int, ...]]) -> list[Any]:
    return [checked(reply) for reply in await queue.conn.pipeline(reads)] if reads else []


async def _read_waits(queue: Queue, ids: Mapping[str, bytes]) -> dict[str, int]:
    row = Keyspace(queue.name).row
    jobs = await _read_each(queue, [("HMGET", row + id.decode(), "state", "waited") for id in ids.values()])
    return {
        task: read_number(waited) or 0
        for task, (state, waited) in zip(ids, jobs, strict=True)
        if waited and state in (b"scheduled", b"pending")
    }


async def _read_schedules(queue: Queue) -> dict[str, Schedule]:
    k = Keyspace(queue.name)
    reads = [("ZRANGE", index, 0, MAX_REPEATS - 1, "WITHSCORES") for index in (k.cron, k.repeat)]
    cron, intervals = map(parse_scores, await _read_each(queue, reads))
    times = {name.decode(errors="replace"): due_ms for name, due_ms in (cron | intervals).items()}
    runs = await journal.read_last_runs(queue, [*times])
    blockers = (
        await queue.conn.pipeline([("HGET", k.record(name), "blocker") for name in times]) if times else []
    )
    return {
        name: Schedule(due_ms, runs.get(name), blocker.decode() if isinstance(blocker, bytes) else None)
        for (name, due_ms), blocker in zip(times.items(), blockers, strict=True)
    }


async def _read_blockers(queue: Queue, depths: Mapping[str, int]) -> list[Blocker]:
    jobs = [job for job in await Search(queue).labels([*depths]) if job.state == "retrying"]
    lines = await _read_each(queue, [("HGET", Keyspace(queue.name).job(job.id), "history") for job in jobs])
    return [
        Blocker(depths[job.id], job.id, job.task, history(text))
        for job, text in zip(jobs, lines, strict=True)
        if text
    ]


async def _read_suspects(queue: Queue, now_ms: int) -> list[Suspect]:
    """A job that crashes its worker at once is in no heartbeat, but its row counts its expired leases."""
    k = Keyspace(queue.name)
    reads = [("ZRANGE", index, 0, MAX_SUSPECTS - 1) for index in (k.active, k.pending, k.schedule)]
    pages = await _read_each(queue, [*reads, ("ZRANGE", k.dead, -MAX_SUSPECTS, -1)])
    ids = [id.decode(errors="replace") for page in pages for id in page]
    counts = await _read_each(queue, [("HGET", k.row + id, "lapses") for id in ids])
    lapses = {id: number for id, count in zip(ids, counts, strict=True) if (number := read_number(count))}
    return [
        Suspect(lapses[job.id], queue.name, job.task, job.id)
        for job in await Search(queue).labels([*lapses])
        if job.state != "dead" or now_ms - job.died_ms < CRASH_MEMORY_MS
    ]


async def _add_long_runs(queue: Queue, facts: Facts) -> Facts:
    k = Keyspace(queue.name)
    runs = [
        job for worker in facts.alive for job in worker.running if facts.now_ms - job.started_ms > HUNG_MS
    ]
    if not runs:
        return facts
    tasks = await journal.read_tasks(queue, names=sorted({job.task for job in runs}))
    lanes = sorted({job.lane for job in runs if job.lane})
    depths = await _read_each(queue, [("ZCARD", k.lane(lane)) for lane in lanes])
    limits = await _read_each(queue, [("HGET", k.glimit, lane) for lane in lanes])
    return replace(
        facts,
        keys=await _read_key_holders(queue, [job.id for job in runs]),
        usual_ms={task.name: task.total.p95_ms for task in tasks},
        lanes={lane: (depth, int(n)) for lane, depth, n in zip(lanes, depths, limits, strict=True) if n},
    )


async def _read_key_holders(queue: Queue, ids: Sequence[str]) -> dict[str, str]:
    k = Keyspace(queue.name)
    names = await _read_each(queue, [("HGET", k.row + id, "dedup") for id in ids])
    keys = {id: f"{k.base}de:".encode() + name for id, name in zip(ids, names, strict=True) if name}
    holders = await _read_each(queue, [("GET", key) for key in keys.values()])
    return {id: holder.decode(errors="replace") for id, holder in zip(keys, holders, strict=True) if holder}


async def _add_stalls(queue: Queue, facts: Facts) -> Facts:
    snapshot, counts, ages = facts.snapshot, facts.snapshot.counts, facts.snapshot.ages
    if (ages.overdue or 0) > STALLED_MS:
        facts = replace(facts, unpromoted_ms=await stalls.read_unpromoted_ms(queue, facts.now_ms))
    # The jobs of a lane that neither the ring nor `groups` lists have no age.
    has_old_job = counts.in_lanes and (ages.in_lanes is None or ages.in_lanes > STALLED_MS)
    if has_old_job and not snapshot.paused and counts.active <= stalls.MAX_ACTIVE_JOBS:
        facts = replace(facts, has_lost_lane=await stalls.has_lost_lane(queue, facts.now_ms))
    return facts


async def _read_wake(queue: Queue) -> int | None:
    try:
        tokens = await queue.conn.command("LRANGE", wake_key(queue.name), 0, 0)
    except ServerRefused:  # only an account with an outbox needs this key
        return None
    return read_number(tokens[0]) if tokens else None


async def _add_signs_of_life(queue: Queue, facts: Facts) -> Facts:
    if facts.snapshot.counts.active:
        facts = replace(facts, has_silent_worker=await stalls.has_silent_worker(queue))
    if (before := facts.backlog).is_leased:
        return facts
    if not before.due:
        return replace(facts, has_undelivered=await stalls.has_undelivered(queue, facts.now_ms))
    await asyncio.sleep(CONFIRM_AFTER_S)
    after = await read_backlog(queue)
    return replace(
        facts, backlog=after, has_moved=after.finished != before.finished or after.due < before.due
    )


def _triples(text: bytes) -> Iterator[tuple[int, int, int]]:
    """Yield the three numbers in a record, or nothing if it cannot be read."""
    with contextlib.suppress(ValueError):
        first, second, third = map(int, text.split()[:3])
        yield first, second, third


def _recent_jobs(minutes: Sequence[Any]) -> dict[str, list[Jobs]]:
    counts = [fields_of(reply) for reply in minutes]
    return {
        task: [
            Jobs(*(read_number(each.get(f"{name} {task}")) or 0 for name in Jobs._fields)) for each in counts
        ]
        for task in {name.partition(" ")[2] for each in counts for name in each}
    }
