"""Keeps statistics of a worker's runs in memory, for its heartbeats and its metrics.

A run is a job's attempt that ended in success or failure. A heartbeat is the worker's periodic report to the server,
which is sent from another thread.

One thread at a time changes the counts, and they never decrease. The heartbeat's thread can therefore read them
without a lock. It sends the amount by which each count has grown since its previous reading.

Durations are kept as histograms, which can be added across workers, and whose percentiles are accurate to within 10%.
A record of every run would add a write to each job, and its memory would grow with the traffic.
"""

from __future__ import annotations

import re
import threading
from bisect import bisect_left
from collections import Counter, deque
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from operator import countOf
from typing import NamedTuple, TypeAlias

from ...app.job import HeldJob
from ...monitoring.journal import BOUNDS_S, FAILURES, NO_TASK, OTHER_TASKS
from ...queue.dead_letter_log import task_name
from ...results import DONE, Claim, Later, Outcome, Unrunnable
from ...support.facts import without_facts
from ...support.trace_context import ENVELOPE_PREFIX, TASK_PREFIX
from ..fates import Fate, fate_of
from ..handlers import Outcomes
from ..settling.endings import Postponed

MAX_TASKS = 1_000
MAX_NAME_BYTES = 200

LastRun: TypeAlias = tuple[float, float, str, str]
"""Describes one run: the value of ``time.monotonic()`` when it ended, its duration in seconds, its outcome, and the id
of its job.
"""

# A payload that calls a task starts with one of these two prefixes: that of a task's JSON, or that of a tracing
# envelope around the JSON. Both are cut to 7 bytes, so that `Tally.add` can compare them with one slice of the payload,
# which is faster than `startswith`.
_CALL_STARTS = (TASK_PREFIX[:7], ENVELOPE_PREFIX[:7])
_NAME_START = len(TASK_PREFIX)
_SHORTEST_S = BOUNDS_S[0]
_JOURNAL_OUTCOMES = {Fate.POSTPONED: None, Fate.RETRIED: "failed", Fate.DEAD: "dead"}

# This matches the end of a payload, which can differ between two calls of the same task with the same arguments. It
# holds either a trace context, or the random secret in the id of a Django task's result. It is removed before a job's
# payload is compared with a repeat's payload.
_VARYING_END = re.compile(rb',"(?:trace":\{[^{}]*\}\}$|secret":"\w*"(?=\}\}(?:,"project":"[^"]*")?\}$))')


class Failures(NamedTuple):
    """The failure counts of one task.

    Attributes:
        runs: the number of runs that failed.
        jobs: the number of jobs whose first attempt failed.
        dead: the number of jobs that failed permanently, and so became dead letters.
    """

    runs: int = 0
    jobs: int = 0
    dead: int = 0


@dataclass(slots=True)
class TaskTally:
    """The statistics of one task's runs since the worker started.

    Attributes:
        counts: a histogram of the durations of all runs, with the buckets that `BOUNDS_S` defines. One more element, at
            the index `FAILURES`, is the number of those runs that failed.
        streak_start: the number of successful runs and the value of ``failures``, as they were just before the latest
            series of consecutive failures began.
        has_repeat: whether a repeat enqueues jobs of this task.
        prefix: the bytes with which this task's payloads start, if they are known. The default matches no payload that
            calls a task.
    """

    counts: list[int] = field(default_factory=lambda: [0] * (FAILURES + 1))
    seconds: float = 0.0
    last_run: LastRun = (0.0, 0.0, "", "")
    failed_at: float | None = None
    failures: Failures = field(default_factory=Failures)
    streak_start: tuple[int, Failures] = (0, Failures())
    has_repeat: bool = False
    prefix: bytes = b"-"

    def add_failure(self, job: HeldJob, is_dead: bool) -> None:
        """Count a run as failed. The caller must already have added the run to its duration bucket in ``counts``."""
        self.counts[FAILURES] += 1
        if (successes := count_successes(self.counts)) != self.streak_start[0]:
            self.streak_start = (successes, self.failures)
        runs, jobs, dead = self.failures
        self.failures = Failures(runs + 1, jobs + (job.attempt == 1), dead + is_dead)


def count_successes(counts: list[int]) -> int:
    """Return the number of runs that completed."""
    return sum(counts[:FAILURES]) - counts[FAILURES]


class Tally:
    """Counts a worker's runs for each task.

    An attempt does not count as a run if its job was postponed, cancelled or released. Each job of a batch is recorded
    with the duration of the whole call.

    Args:
        has_names: whether a job is recorded under the name of its task. The jobs of a raw batch handler are not,
            because one call may have those of several tasks.

    Attributes:
        last_runs: the latest run of each repeat, by the repeat's name. A heartbeat removes the entries that it reports.
        unrunnable: for each task that this worker could not run, the id of one such job. A heartbeat removes these
            entries too when it reports them.
        postponed: for each task, how many times its handler has postponed a job with `Later`.
    """

    def __init__(self, has_names: bool) -> None:
        self._has_names = has_names
        self._lock = threading.Lock()
        self._uncounted: deque[tuple[Sequence[HeldJob], Outcomes, float, float]] = deque()
        self._unnamed = self._previous = TaskTally()
        self._by_prefix: dict[bytes, TaskTally] = {}
        self._repeats: dict[tuple[bytes, str | None], list[str]] = {}
        self.tasks: dict[str, TaskTally] = {NO_TASK: self._unnamed}
        self.last_runs: dict[str, LastRun] = {}
        self.unrunnable: dict[str, str] = {}
        self.postponed: Counter[str] = Counter()

    def name_of(self, payload: bytes) -> str:
        """Return the task name under which a job is reported, or `NO_TASK` if it has none. Thread-safe."""
        may_be_call = self._has_names and payload.startswith(_CALL_STARTS)
        name = task_name(payload, strict=True) if may_be_call else None
        return (name or NO_TASK).encode()[:MAX_NAME_BYTES].decode(errors="ignore")

    def watch(self, repeats: Iterable[tuple[str, bytes, str | None]]) -> None:
        """Set the repeats whose latest runs are recorded in ``last_runs``. Each is given as (name, payload, lane).

        A job does not record which repeat enqueued it. Any job with the same payload and lane as a repeat therefore
        counts as a run of that repeat.
        """
        names: dict[tuple[bytes, str | None], list[str]] = {}
        for name, payload, lane in repeats:
            names.setdefault((_VARYING_END.sub(b"", payload), lane or None), []).append(name)
            self._find(payload).has_repeat = True
        self._repeats = names

    def add(self, jobs: Sequence[HeldJob], outcomes: Outcomes, ended_at: float, duration_s: float) -> None:
        """Record the outcome and duration of each job in one call of the handler. Thread-safe.

        A thread never waits for the lock, because threads that queue up behind one then switch after every job. It
        leaves its call to the thread that has the lock instead.
        """
        uncounted, lock = self._uncounted, self._lock
        uncounted.append((jobs, outcomes, ended_at, duration_s))
        while uncounted and lock.acquire(False):
            try:
                if uncounted:
                    jobs, outcomes, ended_at, duration_s = uncounted.popleft()
                    self._count(jobs, outcomes, ended_at, duration_s)
            finally:
                lock.release()

    def _count(self, jobs: Sequence[HeldJob], outcomes: Outcomes, ended_at: float, duration_s: float) -> None:
        # This runs for every job, so it handles a single job that completed inline instead of calling `_add_runs`.
        job, task = jobs[0], self._unnamed
        if self._has_names and (payload := job.payload)[:7] in _CALL_STARTS:
            task = self._previous
            if payload[: len(task.prefix)] != task.prefix:
                task = self._previous = self._find(payload)
        if len(jobs) == 1:
            id, bucket = job.id, 0 if duration_s <= _SHORTEST_S else bisect_left(BOUNDS_S, duration_s)
            if outcomes.get(id) is DONE and not task.has_repeat and (not bucket or job.lease.held):
                task.last_run = (ended_at, duration_s, "completed", id)
                task.seconds += duration_s
                task.counts[bucket] += 1
                return
        elif (
            countOf(outcomes.values(), DONE) == len(jobs)
            and not task.has_repeat
            and all(each.lease.held for each in jobs)
        ):
            self._add_runs(task, job, (ended_at, duration_s, "completed", job.id), len(jobs))
            return
        for job in jobs:
            if outcome := _describe(job, outcomes.get(job.id)):
                self._add_runs(task, job, (ended_at, duration_s, outcome, job.id), 1)
            elif isinstance(outcomes.get(job.id), Unrunnable):
                self.note_unrunnable(job)
            elif _is_postponed_by_task(outcomes.get(job.id)):
                name = self.name_of(job.payload)
                self.postponed[name if name in self.tasks else OTHER_TASKS] += 1

    def note_unrunnable(self, job: Claim | HeldJob) -> None:
        """Record a job that waits for another worker."""
        if len(self.unrunnable) < MAX_TASKS:
            self.unrunnable.setdefault(self.name_of(job.payload), job.id)

    def totals(self) -> tuple[dict[str, int], dict[str, float]]:
        """Return two mappings by task name: the number of runs, and their total duration in seconds.

        Tasks that have not run, and jobs without a task name, are left out.
        """
        counts = {name: sum(task.counts[:FAILURES]) for name, task in self.tasks.copy().items() if name}
        runs = {name: count for name, count in counts.items() if count}
        return runs, {name: self.tasks[name].seconds for name in runs}

    def _add_runs(self, task: TaskTally, job: HeldJob, run: LastRun, count: int) -> None:
        ended_at, duration_s, outcome, _ = task.last_run = run
        task.seconds += count * duration_s
        task.counts[bisect_left(BOUNDS_S, duration_s)] += count
        if outcome != "completed":
            task.failed_at = ended_at
            task.add_failure(job, outcome == "dead")
        if task.has_repeat:
            for name in self._repeats.get((_VARYING_END.sub(b"", without_facts(job.payload)), job.group), ()):
                self.last_runs[name] = run

    def _find(self, payload: bytes) -> TaskTally:
        if task := self._by_prefix.get(payload[: payload.find(b'"', _NAME_START) + 1]):
            return task
        name = self.name_of(payload)
        if name not in self.tasks and len(self.tasks) > MAX_TASKS:
            name = OTHER_TASKS
        if name not in self.tasks:
            task = self.tasks.setdefault(name, TaskTally())  # `watch` may be doing the same in another thread
            if "\\" not in name:
                task.prefix = TASK_PREFIX + name.encode() + b'"'
                self._by_prefix[task.prefix] = task
        return self.tasks[name]


def _is_postponed_by_task(outcome: Outcome | None) -> bool:
    return isinstance(outcome, Later) and not isinstance(outcome, Postponed)


def _describe(job: HeldJob, outcome: Outcome | None) -> str | None:
    """Return the outcome under which an attempt is reported: ``completed``, ``failed`` or ``dead``.

    Return ``None`` if the attempt does not count as a run, for example because its job was postponed or cancelled.
    """
    if not job.lease.held:
        return None if job.lease.cancelled else "failed"
    if isinstance(outcome, BaseException):
        return _JOURNAL_OUTCOMES[fate_of(job, outcome)]
    return None if outcome is None else "completed"
