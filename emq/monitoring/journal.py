"""A queue's journal: what its workers report about themselves and their runs, and how that is stored and read.

A missing record means "unknown", because EchoMQ's workers write none. A record that cannot be
read counts as missing. Times are Unix milliseconds by the server's clock.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import json
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate
from typing import Any, NamedTuple

from ..connection.native import scan
from ..connection.resp import ServerError, checked, pairs, parse_scores
from ..keys import Keyspace, queue_name_from_key
from ..queue.connector import Connector
from ..queue.declarations import Entry
from ..queue.queue import Queue
from ..scripts import script

MINUTE_MS = 60_000
HOUR_MS = 3_600_000

SILENT_AFTER_MS = 45_000
"""A worker that has missed three heartbeats is presumed dead."""

NO_TASK = ""
"""The name under which raw payloads and the jobs of raw batch handlers are counted."""

OTHER_TASKS = "(other)"
"""The name under which tasks are counted once there are 1,000 names."""

BOUNDS_S = [0.001 * 2 ** (step / 4) for step in range(105)]
"""The upper bounds of the duration buckets, from 1 ms to 18 hours. One more bucket takes the longer runs."""

FAILURES = len(BOUNDS_S) + 1
"""A task's counts are the number of runs in each bucket, followed at this index by the number of failures."""

_MIDDLES_MS = [round(2 ** ((bucket - 0.5) / 4), 1) for bucket in range(FAILURES)]
_UNREADABLE = (ValueError, TypeError, LookupError)


@dataclass(frozen=True, slots=True)
class Run:
    """One attempt of a job. Its ``outcome`` is ``completed``, ``dead``, or ``failed`` if it may run again."""

    ended_ms: int
    duration_ms: float
    outcome: str
    id: str


@dataclass(frozen=True, slots=True)
class RunningJob:
    """A job that was running at its worker's latest heartbeat."""

    id: str
    queue: str
    task: str
    started_ms: int
    lane: str | None = None
    timeout_ms: int | None = None
    progress_ms: int | None = None


@dataclass(frozen=True, slots=True)
class FailingStep:
    """A step that a worker keeps trying in vain, such as promoting delayed jobs, with its latest error."""

    step: str
    since_ms: int
    error: str


@dataclass(frozen=True, slots=True)
class WorkerRow:
    """A worker process, as of its latest heartbeat.

    Attributes:
        id: distinguishes processes with the same host and pid, as after a container's restart.
        alive: false if it fell silent without shutting down. It is then listed for an hour.
        running: oldest first, and at most 100 jobs of each queue.
        stuck, outbox_problem: what is wrong with the worker, and with its outbox relay.
        stopping: it claims no more jobs.
        serial: it runs one job at a time across all its queues.
        failing: the steps that it keeps trying in vain.
        eviction: why its tasks cannot be enqueued, if the server's eviction policy may delete jobs.
    """

    id: str
    host: str
    pid: int
    version: str
    queues: tuple[str, ...]
    slots: int
    busy: int
    poll_ms: int
    started_ms: int
    seen_ms: int
    alive: bool
    running: tuple[RunningJob, ...]
    stuck: str | None
    has_outbox: bool
    outbox_problem: str | None
    stopping: bool = False
    serial: bool = False
    failing: tuple[FailingStep, ...] = ()
    eviction: str | None = None


@dataclass(frozen=True, slots=True)
class Period:
    """A task's runs since ``start_ms``. Durations are accurate to 10% or 1 ms, and 0 if there was no run."""

    start_ms: int
    runs: int = 0
    failures: int = 0
    median_ms: float = 0.0
    p95_ms: float = 0.0


@dataclass(frozen=True, slots=True)
class TaskRow:
    """The recent runs of one task in one queue, in total and for each hour, oldest first."""

    queue: str
    name: str
    total: Period
    hours: tuple[Period, ...]
    last_run: Run
    last_failure_ms: int | None


class HeartbeatReply(NamedTuple):
    """What the server found when it stored a heartbeat.

    Attributes:
        all_hold: whether the heartbeat's expectations hold.
        was_known: whether the server had an earlier heartbeat of the worker. After a loss of data, it has none.
    """

    all_hold: bool
    was_known: bool


async def write_heartbeat(
    queue: Queue, worker: str, state: Mapping[str, Any] | None, batch: int, entries: Iterable[Entry] = ()
) -> HeartbeatReply:
    """Store a worker's state, or ``None`` once it has stopped, and check the expectations in ``entries``.

    Source: lua/heartbeat.lua
    """
    k = Keyspace(queue.name)
    text = json.dumps(state, ensure_ascii=False, separators=(",", ":")) if state else ""
    args = (worker, text.encode(errors="replace"), batch, *(value for entry in entries for value in entry))
    reply = await queue.conn.run(script("heartbeat"), (k.journal + "workers", k.base), args)
    return HeartbeatReply(*map(bool, reply))


async def watched_queues(conn: Connector) -> set[str]:
    """Scan for the queues that have a journal or an outbox's wake token. `Connector.queues` may omit those."""
    pages = scan(conn.link.topology, "*}:[jo][ou][ut][rb]*")  # "journal" or "outbox", to save a second scan
    return {name async for keys in pages for key in keys if (name := queue_name_from_key(key, wakes=True))}


async def read_workers(*queues: Queue) -> list[WorkerRow]:
    """Return the processes that work on these queues, by host and pid. Slots and jobs cover only these queues."""
    return by_process([row for queue in queues for row in await _read_heartbeats(queue)])


def by_process(rows: Iterable[WorkerRow]) -> list[WorkerRow]:
    """Merge the rows that a process has in several queues, and sort by host and pid."""
    processes: dict[tuple[str, int, str, bool], WorkerRow] = {}
    for row in rows:
        key = (row.host, row.pid, row.id, row.alive)
        processes[key] = _combine(processes[key], row) if key in processes else row
    return [processes[key] for key in sorted(processes)]


async def read_tasks(queue: Queue, hours: int = 24, names: Sequence[str] = ()) -> list[TaskRow]:
    """Return the tasks that ran in the current hour or the ``hours`` before it, by name. ``names`` selects some."""
    k = Keyspace(queue.name)
    this_hour = await queue.conn.clock(k.base) // HOUR_MS
    empty = [Period(hour * HOUR_MS) for hour in range(this_hour - hours, this_hour + 1)]
    keys = [f"{k.journal}runs:{hour.start_ms // HOUR_MS}" for hour in empty]
    replies = await queue.conn.pipeline(
        [("HMGET", key, *names) if names else ("HGETALL", key) for key in keys]
    )
    records: defaultdict[str, dict[int, bytes]] = defaultdict(dict)
    for position, reply in enumerate(replies):
        for name, record in fields_of(reply, names).items():
            records[name][position] = record
    rows = []
    for name in sorted(records):
        with contextlib.suppress(*_UNREADABLE):
            rows.append(_task_row(queue.name, name, records[name], [*empty]))
        await asyncio.sleep(0)  # the game's console shares its event loop with the bot
    return rows


async def read_last_runs(queue: Queue, repeats: Sequence[str]) -> dict[str, Run]:
    """Return the last run of each named repeat that has one. Any job with a repeat's payload and lane counts."""
    k, runs = Keyspace(queue.name), {}
    replies = (
        await queue.conn.pipeline([("HGET", k.record(name), "run") for name in repeats]) if repeats else []
    )
    for name, reply in zip(repeats, replies, strict=True):
        if isinstance(reply, bytes):
            with contextlib.suppress(*_UNREADABLE):
                runs[name] = _run(reply)
    return runs


async def _read_heartbeats(queue: Queue) -> list[WorkerRow]:
    k, rows = Keyspace(queue.name), []
    now_ms = await queue.conn.clock(k.base)
    recent = ("ZRANGEBYSCORE", k.journal + "seen", now_ms - HOUR_MS, "+inf", "WITHSCORES")
    seen, reply = await queue.conn.pipeline([recent, ("HGETALL", k.journal + "workers")])
    records = fields_of(reply)
    for worker, seen_ms in parse_scores(checked(seen)).items() if records else ():
        with contextlib.suppress(*_UNREADABLE):  # a stopped worker has no state
            state = json.loads(records[worker.decode()].partition(b" ")[2])
            rows.append(_worker_row(queue.name, state, seen_ms, now_ms))
    return rows


def fields_of(reply: Any, names: Sequence[str] = ()) -> dict[str, bytes]:
    """Return the fields in a reply to HGETALL, or to HMGET of ``names``. An error has none."""
    if isinstance(reply, ServerError):
        return {}
    return {name: value for name, value in zip(names, reply, strict=True) if value} if names else pairs(reply)


def _worker_row(queue: str, state: Mapping[str, Any], seen_ms: int, now_ms: int) -> WorkerRow:
    kinds = {"id": str, "host": str, "pid": int, "version": str, "slots": int, "busy": int, "poll_ms": int}
    running = []
    for id, task, age_ms in state["running"]:
        lane, timeout_ms, quiet_ms = state.get("details", {}).get(id, (None, None, None))
        progress_ms = None if quiet_ms is None else seen_ms - quiet_ms
        running.append(RunningJob(id, queue, task, seen_ms - age_ms, lane, timeout_ms, progress_ms))
    return WorkerRow(
        **{name: kind(state[name]) for name, kind in kinds.items()},
        queues=(queue,),
        started_ms=seen_ms - state["age_ms"],
        seen_ms=seen_ms,
        alive=now_ms - seen_ms < SILENT_AFTER_MS,
        running=tuple(running),
        stuck=state.get("stuck"),
        has_outbox="outbox" in state,
        outbox_problem=state.get("outbox"),
        stopping=bool(state.get("stopping")),
        serial=bool(state.get("serial")),
        eviction=state.get("eviction"),
        failing=tuple(
            FailingStep(str(step), seen_ms - age_ms, str(error))
            for step, age_ms, error in state.get("failing", ())
        ),
    )


def _combine(first: WorkerRow, second: WorkerRow) -> WorkerRow:
    return replace(
        first,
        queues=tuple(sorted({*first.queues, *second.queues})),
        slots=first.slots + second.slots,
        busy=first.busy + second.busy,
        seen_ms=max(first.seen_ms, second.seen_ms),
        running=tuple(sorted(first.running + second.running, key=lambda job: job.started_ms)),
        stuck=first.stuck or second.stuck,
        eviction=first.eviction or second.eviction,
        has_outbox=first.has_outbox or second.has_outbox,
        outbox_problem=first.outbox_problem or second.outbox_problem,
        failing=tuple({each.step: each for each in second.failing + first.failing}.values()),
    )


def _run(record: bytes) -> Run:
    ended_ms, duration_ms, outcome, id = record.decode().split()
    return Run(int(ended_ms), float(duration_ms), outcome, id)


def _task_row(queue: str, name: str, records: Mapping[int, bytes], hours: list[Period]) -> TaskRow:
    totals, last_run, last_failure_ms = [0] * (FAILURES + 1), b"", 0
    for position, record in records.items():
        run, failed_ms, text = record.split(b"|")
        last_run, last_failure_ms = max(last_run, run), max(last_failure_ms, int(failed_ms))
        counts = sorted(map(_count, text.split()))
        for index, count in counts:
            totals[index] += count
        hours[position] = _period(hours[position].start_ms, counts)
    total = _period(hours[0].start_ms, [*enumerate(totals)])
    return TaskRow(queue, name, total, tuple(hours), _run(last_run), last_failure_ms or None)


@functools.lru_cache(maxsize=8_192)  # a day of 500 tasks has some 300,000 pairs, and most are alike
def _count(pair: bytes) -> tuple[int, int]:
    index, count = pair.split(b":")
    return int(index), int(count)


def _period(start_ms: int, counts: list[tuple[int, int]]) -> Period:
    failures = counts.pop()[1] if counts[-1][0] == FAILURES else 0
    buckets, runs = zip(*counts or [(0, 0)], strict=True)
    ranks = list(accumulate(runs))
    median, p95 = bisect_left(ranks, 0.5 * ranks[-1]), bisect_left(ranks, 0.95 * ranks[-1])
    return Period(start_ms, ranks[-1], failures, _MIDDLES_MS[buckets[median]], _MIDDLES_MS[buckets[p95]])
