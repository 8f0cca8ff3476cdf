"""The state of queues as an operator reads it. The console and the `emq` command both show this, so they agree."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import groupby
from typing import NamedTuple

from ..errors import EmqError, ServerRefused
from ..queue.jobs import Queue
from ..queue.views import Ages, Rate
from ..results import Counts
from .diagnosis import UNCLAIMED_AFTER_MS, Kind, Problem, diagnose
from .display import format_age, format_ago, format_count, task_label, text, worker_name, worker_state
from .journal import RunningJob, TaskRow, WorkerRow, read_tasks, read_workers

_STUCK_PARENT_MS = 3_600_000
_NOTICES_PER_KIND = 3

# For each kind of problem: the subject that explains it, and what its time means.
_DETAILS = {
    Kind.NO_WORKER: ("workers", ""),
    Kind.LOST_WORKER: ("workers", "It was last seen"),
    Kind.STUCK_WORKER: ("workers", ""),
    Kind.STALLED_OUTBOX: ("workers", ""),
    Kind.OVERDUE_SCHEDULE: ("repeats", "It was due"),
    Kind.FAILED_SCHEDULE: ("repeats", "It ended"),
    Kind.FAILING_TASK: ("tasks", "It last failed"),
}
_COMMANDS = {"parents": "browse {} parents", "": "resume {}"}


@dataclass(frozen=True, slots=True)
class Snapshot:
    """One sample of a queue.

    Attributes:
        at: the time of the sample, in Unix seconds.
        held: the number of jobs in paused lanes.
    """

    at: float
    counts: Counts
    ages: Ages
    paused: bool
    rate: Rate | None
    held: int = 0


async def take_snapshot(queue: Queue) -> Snapshot:
    """Read a queue's counts, ages and controls."""
    admin, lanes = queue.admin, queue.lanes
    counts, ages, controls = await admin.counts(), await admin.ages(), await admin.steering()
    held = sum((await lanes.depths(await lanes.parked())).values()) if counts.in_lanes else 0
    return Snapshot(time.time(), counts, ages, *controls, held)


@dataclass(frozen=True, slots=True)
class Notice:
    """A sentence about something that needs attention.

    Attributes:
        topic: the console's page that has the details; empty for the queue's own page.
        urgent: whether it stands for a :class:`Problem`.
        task: the task that it concerns, if any.
    """

    queue: str
    message: str
    topic: str
    urgent: bool = False
    task: str = ""

    @property
    def command(self) -> str:
        """The command that shows the details, or that resumes a paused queue."""
        return "emq " + _COMMANDS.get(self.topic, self.topic + " {}").format(self.queue)


@dataclass(frozen=True, slots=True)
class Status:
    """The workers and the problems of some queues. ``notices`` has the most urgent first, and a few of each kind."""

    workers: Sequence[WorkerRow]
    problems: Sequence[Problem]
    notices: Sequence[Notice]

    @classmethod
    async def read(cls, queues: Sequence[Queue], snapshots: Mapping[str, Snapshot]) -> Status:
        """Examine some queues, given the snapshots of those that have jobs."""
        notices = [notice for name, snapshot in snapshots.items() for notice in state_notices(name, snapshot)]
        try:
            workers, problems = await read_workers(*queues), await diagnose(*queues)
        except ServerRefused as error:  # the counts are still worth showing
            failure = Notice(queues[0].name, f"Cannot check workers and schedules: {error}.", "workers")
            return cls([], [], [failure, *notices])
        return cls(workers, problems, [*_problem_notices(problems), *notices])

    @property
    def all_clear(self) -> str:
        """What to say if there are no notices."""
        alive_count = sum(worker.alive for worker in self.workers)
        if not alive_count:
            return "No problems found, but no worker is reporting."
        return f"All is well, with {format_count(alive_count, 'worker')} alive."


def _problem_notices(problems: Sequence[Problem]) -> Iterator[Notice]:
    for kind, group in groupby(problems, lambda problem: problem.kind):
        alike, (topic, time_label) = list(group), _DETAILS[kind]
        shown_count = len(alike) if kind is Kind.NO_WORKER else _NOTICES_PER_KIND
        for problem in alike[:shown_count]:
            when = f" {time_label} {format_ago(problem.at_ms)}." if time_label and problem.at_ms else ""
            task = task_label(problem.subject) if kind is Kind.FAILING_TASK else ""
            yield Notice(problem.queue, problem.message + when, topic, True, task)
        for queue, rest in groupby(alike[shown_count:], lambda problem: problem.queue):
            more = format_count(len(list(rest)), "more problem")
            yield Notice(queue, f"Queue {queue} has {more} of this kind.", topic, True)


def state_notices(queue: str, snapshot: Snapshot) -> Iterator[Notice]:
    """Yield what keeps jobs from running although the workers are healthy."""
    counts, parent_ms = snapshot.counts, snapshot.ages.parents or 0
    if snapshot.paused:
        yield Notice(queue, f"Queue {queue} is paused.", "")
    if snapshot.held:
        yield Notice(
            queue, f"Queue {queue} has {format_count(snapshot.held, 'job')} in paused lanes.", "lanes"
        )
    if parent_ms > _STUCK_PARENT_MS and not (counts.waiting or counts.active or counts.scheduled):
        message = (
            f"A parent in queue {queue} has waited {format_age(parent_ms)} for children that are dead, "
            "in other queues or were never enqueued."
        )
        yield Notice(queue, message, "parents")
    if counts.dead:
        yield Notice(queue, f"Queue {queue} has {format_count(counts.dead, 'dead letter')}.", "dead")


def signs_of_no_worker(snapshot: Snapshot) -> Iterator[str]:
    """Describe the work that a worker would have done by now."""
    counts, ages = snapshot.counts, snapshot.ages
    is_idle = counts.waiting and not (counts.active or snapshot.paused or snapshot.rate)
    if is_idle and max(ages.pending or 0, ages.in_lanes or 0) > UNCLAIMED_AFTER_MS:
        yield "Jobs are waiting, but none is active."
    if (ages.overdue or 0) > UNCLAIMED_AFTER_MS:
        yield f"A scheduled job was due {format_age(ages.overdue)} ago."
    if (ages.lapsed or 0) > UNCLAIMED_AFTER_MS:
        yield f"A lease expired {format_age(ages.lapsed)} ago and its job was not reclaimed."


async def ranked_workers(queues: Iterable[Queue]) -> list[WorkerRow]:
    """Return the workers of these queues, lost and stuck ones first."""
    return sorted(await read_workers(*queues), key=lambda worker: worker_state(worker) == "alive")


async def ranked_tasks(queues: Iterable[Queue]) -> list[TaskRow]:
    """Return the tasks of these queues: those with the most failures first, and then the slowest."""
    tasks = [task for queue in queues for task in await read_tasks(queue)]
    return sorted(tasks, key=lambda task: (-task.total.failures, -task.total.p95_ms))


def longest_running(workers: Iterable[WorkerRow]) -> list[tuple[RunningJob, WorkerRow]]:
    """Return the jobs of the live workers, oldest first."""
    runs = [(job, worker) for worker in workers if worker.alive for job in worker.running]
    return sorted(runs, key=lambda run: run[0].started_ms)


class Start(NamedTuple):
    """Where and when a job started."""

    worker: str
    started_ms: int
    worker_alive: bool

    @property
    def place(self) -> str:
        """The worker's name, marked if it is lost."""
        return self.worker if self.worker_alive else f"{self.worker} (lost)"


async def read_starts(queue: Queue) -> dict[str, Start]:
    """Return the latest start of each job that a worker has reported as running, or none if the server refuses."""
    try:
        runs = [(job, worker) for worker in await read_workers(queue) for job in worker.running]
    except ServerRefused:
        return {}
    runs.sort(key=lambda run: run[0].started_ms)
    return {job.id: Start(worker_name(worker), job.started_ms, worker.alive) for job, worker in runs}


async def describe_extra_run(queue: Queue, repeat: str, id: str) -> str:
    """Confirm that a repeat's job was enqueued. A run is often missed for lack of a worker, so mention that too."""
    message = f"Enqueued {text(repeat)} as {id}."
    with contextlib.suppress(EmqError):  # an error here would invite a second run
        if not any(worker.alive for worker in await read_workers(queue)):
            message += (
                f" It needs a worker for {queue.name}, and none is reporting. An overdue run will happen too."
            )
    return message
