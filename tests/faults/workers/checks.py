"""The promises that a round must keep. Each check yields its violations.

No check depends on speed. A run counts towards a limit only while its worker certainly held the job, because a starved
worker may lose a lease, and a cancelled job frees its place before its handler has stopped.
"""

from __future__ import annotations

import itertools
import math
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property

from emq.queue.views import State
from emq.worker.settler import INTERRUPTED_REASON
from emq.worker.triage import LEASE_EXPIRED_REASON
from tests.faults.workers.app import DOOMED, Kind
from tests.faults.workers.journal import Run
from tests.faults.workers.load import LANE_LIMITS, ORDERED, Job

ENDED = {State.COMPLETED, State.DEAD, State.CANCELLED}


@dataclass
class History:
    """Everything that is known about a round after it has ended.

    Attributes:
        reasons: why each dead job was dead-lettered.
        at_most_once: whether the jobs had a single attempt, without ``--rerun-interrupted``.
        leases_expired: whether anything happened that lets leases expire, such as a crash.
    """

    jobs: dict[str, Job]
    states: dict[str, State]
    runs: list[Run]
    concurrency: int
    reasons: dict[str, str]
    at_most_once: bool
    leases_expired: bool

    @cached_property
    def runs_of(self) -> dict[str, list[Run]]:
        return _grouped(self.runs, lambda run: run.id)

    @cached_property
    def exclusive_runs(self) -> list[Run]:
        """The runs that started while the server still counted their job as in flight."""
        return [run for run in self.runs if run.held_at_start and run.started_at < self._freed_at(run)]

    def held_until(self, run: Run) -> float:
        return min(run.ended_at, self._freed_at(run)) if run.held_at_end else run.started_at

    def first_success(self, job: Job) -> float:
        ends = (run.ended_at for run in self.runs_of[job.id] if run.outcome == "done")
        return min(ends, default=math.inf)

    def may_have_been_interrupted(self, job: Job) -> bool:
        """Return whether a job was dead-lettered so as not to run twice, for a reason that matches the journal."""
        if self.reasons[job.id] == INTERRUPTED_REASON:
            return any(run.outcome == "interrupted" for run in self.runs_of[job.id])
        return self.reasons[job.id] == LEASE_EXPIRED_REASON and self.leases_expired

    def _freed_at(self, run: Run) -> float:
        return self.jobs[run.id].cancelling_at or math.inf


def every_job_and_parent_ends(history: History) -> Iterator[str]:
    for job in history.jobs.values():
        if (state := history.states[job.id]) not in ENDED:
            yield f"{job} with {len(job.children)} children is still {state}"


def no_healthy_job_is_dead(history: History) -> Iterator[str]:
    for job in history.jobs.values():
        orphaned = any(each.required and history.states[each.id] != State.COMPLETED for each in job.children)
        if history.states[job.id] != State.DEAD or job.kind in DOOMED or orphaned:
            continue
        if not (history.at_most_once and history.may_have_been_interrupted(job)):
            yield f"{job} is dead ({history.reasons[job.id]}) after {history.runs_of[job.id]}"


def a_single_attempt_runs_at_most_once(history: History) -> Iterator[str]:
    for job in history.jobs.values() if history.at_most_once else ():
        if any(run.outcome != "postponed" for run in history.runs_of[job.id][:-1]):
            yield f"{job} ran again: {history.runs_of[job.id]}"


def a_job_is_charged_only_for_its_own_failures(history: History) -> Iterator[str]:
    for job in history.jobs.values():
        failures = 0
        for run in () if job.kind in (Kind.HANGING, Kind.CRASHING) else history.runs_of[job.id]:
            if run.attempt > failures + 1:
                yield f"{job} reached attempt {run.attempt} after {failures} failures"
            failures += run.outcome == "failed"


def final_states_match_what_happened(history: History) -> Iterator[str]:
    for job in history.jobs.values():
        state = history.states[job.id]
        if state == State.COMPLETED and history.first_success(job) == math.inf:
            yield f"{job} is completed but never succeeded"
        if state == State.CANCELLED and job.cancelled_at is None:
            yield f"{job} is cancelled, but neither it nor an ancestor was"


def no_job_starts_after_its_cancellation_reached_the_worker(history: History) -> Iterator[str]:
    for run in history.runs:
        job = history.jobs[run.id]
        if run.cancelled_at_start:
            yield f"{job} started although its worker knew that it was cancelled"
        elif job.cancelled_at is not None and run.confirmed_at > job.cancelled_at:
            yield f"{job} was claimed or extended {run.confirmed_at - job.cancelled_at:.3f} s after its cancellation"


def a_parent_runs_only_after_its_children(history: History) -> Iterator[str]:
    for job in history.jobs.values():
        for run, child in itertools.product(history.runs_of[job.id], job.children):
            must_succeed = child.required or history.states[child.id] == State.COMPLETED
            if must_succeed and history.first_success(child) > run.started_at:
                yield f"{job} started before its child, {child}, had succeeded"


def no_limit_is_exceeded(history: History) -> Iterator[str]:
    jobs, runs = history.jobs, history.exclusive_runs
    limited = [
        *((f"job {id}", 1, some) for id, some in _grouped(runs, lambda run: run.id).items()),
        *(
            (f"lane {lane} of {queue}", LANE_LIMITS[lane], some)
            for (queue, lane), some in _grouped(runs, lambda run: (run.queue, jobs[run.id].lane)).items()
            if lane in LANE_LIMITS
        ),
        *(
            (f"key {key} of {queue}", 1, some)
            for (queue, key), some in _grouped(runs, lambda run: (run.queue, jobs[run.id].key)).items()
            if key is not None
        ),
        *(
            (f"the worker of {queue} in process {pid}", history.concurrency, some)
            for (queue, pid), some in _grouped(runs, lambda run: (run.queue, run.pid)).items()
        ),
    ]
    for name, limit, some in limited:
        running: list[Run] = []
        for run in some:
            running = [*(other for other in running if history.held_until(other) > run.started_at), run]
            if len(running) > limit:
                yield f"{name} ran {[other.id for other in running]} at once; its limit is {limit}"


def an_ordered_lane_keeps_its_order(history: History) -> Iterator[str]:
    ordered = (run for run in history.exclusive_runs if history.jobs[run.id].lane == ORDERED)
    for runs in _grouped(ordered, lambda run: run.queue).values():
        for earlier, later in itertools.pairwise(runs):
            if later.id < earlier.id:
                yield f"{history.jobs[earlier.id]} overtook {history.jobs[later.id]}"


def a_job_ends_with_its_latest_payload(history: History) -> Iterator[str]:
    for job in history.jobs.values():
        serials = {run.serial for run in history.runs_of[job.id] if run.outcome == "done"}
        if history.states[job.id] == State.COMPLETED and job.serial not in serials:
            yield f"{job} completed with the payloads {serials}, not {job.serial}"


CHECKS = (
    every_job_and_parent_ends,
    no_healthy_job_is_dead,
    a_single_attempt_runs_at_most_once,
    a_job_is_charged_only_for_its_own_failures,
    final_states_match_what_happened,
    no_job_starts_after_its_cancellation_reached_the_worker,
    a_parent_runs_only_after_its_children,
    no_limit_is_exceeded,
    an_ordered_lane_keeps_its_order,
    a_job_ends_with_its_latest_payload,
)


def violations(history: History) -> list[str]:
    return [f"{check.__name__}: {violation}" for check in CHECKS for violation in check(history)]


def _grouped(runs: Iterable[Run], key: Callable[[Run], Hashable]) -> dict[Hashable, list[Run]]:
    groups = defaultdict(list)
    for run in runs:
        groups[key(run)].append(run)
    return groups
