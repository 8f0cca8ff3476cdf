"""Finds what is wrong with queues and their workers, for the console, `emq stats` and the metrics."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum

from ..connection.resp import checked
from ..keys import Keyspace
from ..queue.admin import parse_scores
from ..queue.declarations import DECLARATION_TTL_S
from ..queue.jobs import Queue
from .journal import SILENT_AFTER_MS, TaskRow, WorkerRow, read_last_runs, read_tasks, read_workers

OVERDUE_AFTER_MS = 60_000
UNCLAIMED_AFTER_MS = 5_000

RECENT_MS = 15 * 60_000
"""How long a problem is still reported after another worker has taken over, or the task has succeeded again."""

MIN_FAILURES = 3
MIN_FAILURE_SHARE = 0.1

MAX_REPEATS = 1_000
"""How many repeats of each kind are examined, soonest first."""

CONFIRM_AFTER_S = 0.25
"""A worker without heartbeats is invisible between two jobs, so a queue that looks abandoned is read twice."""


class Kind(StrEnum):
    """The kinds of problem, most urgent first."""

    NO_WORKER = "no_worker"
    LOST_WORKER = "lost_worker"
    STUCK_WORKER = "stuck_worker"
    STALLED_OUTBOX = "stalled_outbox"
    OVERDUE_SCHEDULE = "overdue_schedule"
    FAILED_SCHEDULE = "failed_schedule"
    FAILING_TASK = "failing_task"


@dataclass(frozen=True, slots=True)
class Problem:
    """Something that needs an operator.

    Attributes:
        subject: the name of the queue, repeat or task, or a worker's ``host:pid``.
        message: a sentence in plain text.
        at_ms: when the worker was last seen, the schedule was due, or the last failure happened.
    """

    kind: Kind
    queue: str
    subject: str
    message: str
    at_ms: int | None = None


async def diagnose(*queues: Queue) -> list[Problem]:
    """Return the problems of these queues, most urgent first. A worker of several queues is reported for the first."""

    async def examine(queue: Queue) -> list[Problem]:
        return await problems_of(queue, await read_workers(queue))

    distinct: dict[tuple[Kind, str, str], Problem] = {}
    for problems in await asyncio.gather(*map(examine, queues)):
        for problem in problems:
            is_of_worker = problem.kind in (Kind.LOST_WORKER, Kind.STUCK_WORKER, Kind.STALLED_OUTBOX)
            distinct.setdefault(
                (problem.kind, "" if is_of_worker else problem.queue, problem.subject), problem
            )
    return sorted(distinct.values(), key=lambda problem: list(Kind).index(problem.kind))


async def problems_of(queue: Queue, workers: Sequence[WorkerRow]) -> list[Problem]:
    """Return the problems of one queue, given its workers."""
    k, name = Keyspace(queue.name), queue.name
    now_ms = await queue.conn.clock(k.base)
    reads = [("ZRANGE", index, 0, MAX_REPEATS - 1, "WITHSCORES") for index in (k.cron, k.repeat)]
    cron, intervals = (parse_scores(checked(reply)) for reply in await queue.conn.pipeline(reads))
    repeats = {repeat.decode(errors="replace"): due_ms for repeat, due_ms in (cron | intervals).items()}
    polls_ms = [worker.poll_ms for worker in workers if worker.alive]
    problems = [*_worker_problems(name, workers, now_ms)]
    if not polls_ms and (work := await _abandoned_work(queue, [*repeats], now_ms)):
        problems.append(Problem(Kind.NO_WORKER, name, name, f"Queue {name} has {work} and no worker."))
    for repeat, due_ms in repeats.items():
        if now_ms - due_ms > max(OVERDUE_AFTER_MS, 2 * min(polls_ms, default=0)):
            message = f"Schedule {repeat} in queue {name} is overdue."
            problems.append(Problem(Kind.OVERDUE_SCHEDULE, name, repeat, message, due_ms))
    failing = [task for task in await read_tasks(queue, hours=1) if _is_failing(task, now_ms)]
    for task in failing:
        subject = f"Task {task.name} in" if task.name else "The handler of"
        share = f"{task.total.failures:,} of {task.total.runs:,}"
        message = f"{subject} queue {name} failed {share} recent runs, counting retries."
        problems.append(Problem(Kind.FAILING_TASK, name, task.name, message, task.last_failure_ms))
    reported_ids = {task.last_run.id for task in failing}
    for repeat, run in (await read_last_runs(queue, [*repeats])).items():
        if run.outcome == "dead" and run.id not in reported_ids:
            message = f"The last run of schedule {repeat} in queue {name} failed."
            problems.append(Problem(Kind.FAILED_SCHEDULE, name, repeat, message, run.ended_ms))
    return problems


def _worker_problems(queue: str, workers: Sequence[WorkerRow], now_ms: int) -> Iterator[Problem]:
    is_served = any(worker.alive for worker in workers)
    for worker in workers:
        name = f"{worker.host}:{worker.pid}"
        if worker.alive and worker.stuck:
            yield Problem(Kind.STUCK_WORKER, queue, name, f"Worker {name} is stuck: {worker.stuck}.")
        if worker.alive and worker.outbox_problem:
            message = f"The outbox of worker {name} is stalled: {worker.outbox_problem.rstrip('.')}."
            yield Problem(Kind.STALLED_OUTBOX, queue, name, message)
        if not worker.alive and (not is_served or now_ms - worker.seen_ms < RECENT_MS):
            message = f"Worker {name} stopped reporting without shutting down."
            yield Problem(Kind.LOST_WORKER, queue, name, message, worker.seen_ms)


def _is_failing(task: TaskRow, now_ms: int) -> bool:
    outcome = task.last_run.outcome
    fails_often = task.total.failures >= max(MIN_FAILURES, MIN_FAILURE_SHARE * task.total.runs)
    has_recovered = outcome == "completed" and now_ms - (task.last_failure_ms or 0) > RECENT_MS
    return outcome == "dead" or (fails_often and not has_recovered)


async def _abandoned_work(queue: Queue, repeats: Sequence[str], now_ms: int) -> str | None:
    """Describe the work of a queue without heartbeats, unless an older worker or EchoMQ's may be serving it."""
    if not await _neglected_work(queue, repeats, now_ms):
        return None
    before = await queue.counts()
    await asyncio.sleep(CONFIRM_AFTER_S)
    after = await queue.counts()
    has_moved = (after.completed, after.failed) != (
        before.completed,
        before.failed,
    ) or after.waiting < before.waiting
    return None if has_moved else await _neglected_work(queue, repeats, now_ms)


async def _neglected_work(queue: Queue, repeats: Sequence[str], now_ms: int) -> str | None:
    """Describe what any worker would have claimed, moved or renewed by now."""
    k = Keyspace(queue.name)
    reads: list[tuple[str | int, ...]] = [
        ("ZCOUNT", k.active, now_ms, "+inf"),
        ("EXISTS", k.pending, k.ring),
        ("EXISTS", k.base + "taken"),
        ("HEXISTS", k.meta, "paused"),
        ("SRANDMEMBER", k.declarations, MAX_REPEATS),
        *(("ZCOUNT", key, "-inf", now_ms - OVERDUE_AFTER_MS) for key in (k.resting, k.active, k.schedule)),
    ]
    leased, claimable, is_limited, is_paused, names, rested, *overdue = map(
        checked, await queue.conn.pipeline(reads)
    )
    if leased or is_paused:
        return None
    if (claimable or rested) and not is_limited:
        ages = await queue.admin.ages()
        if max(ages.pending or 0, ages.in_lanes or 0) > UNCLAIMED_AFTER_MS:
            return "waiting jobs"
    if any(overdue):
        return "overdue jobs"
    if declared := {name.decode(errors="replace") for name in names}.intersection(repeats):
        ttls_ms = await queue.conn.pipeline([("PTTL", k.declared + name) for name in declared])
        if max(map(checked, ttls_ms)) < DECLARATION_TTL_S * 1_000 - SILENT_AFTER_MS:
            return "schedules"
    return None
