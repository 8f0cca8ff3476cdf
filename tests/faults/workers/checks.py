"""The promises that a round must keep. Each check yields its violations.

No check depends on speed. A run counts towards a limit only while its worker certainly held the job, because a starved
worker may lose a lease, and a cancelled job frees its place before its handler has stopped.
"""

from __future__ import annotations

import itertools
import math
from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property

from emq.queue.views import State
from emq.worker.claiming.triage import LEASE_EXPIRED_REASON
from emq.worker.settling.settler import INTERRUPTED_REASON
from tests.faults.workers.app import DOOMED, STUCK, Kind
from tests.faults.workers.journal import Run
from tests.faults.workers.load import (
    LANE_LIMITS,
    LANE_RATE,
    ORDERED,
    QUEUE_RATE,
    RATE_PERIOD_MS,
    RATED_LANE,
    Job,
)

ENDED = {State.COMPLETED, State.DEAD, State.CANCELLED}


@dataclass
class History:
    """Everything that is known about a round after it has ended.

    Attributes:
        reasons: why each dead job was dead-lettered.
        marked: the dead jobs that were marked as started on the server.
        attempts, rerun_interrupted: the workers' options.
        rated_queue: the queue that has a rate limit, if any.
        leases_expired: whether anything happened that lets leases expire, such as a crash.
        hooks: the number of hooks that were enqueued for each serial number.
        requeued: the dead jobs that were requeued at the end, to die a second time.
    """

    jobs: dict[str, Job]
    states: dict[str, State]
    runs: list[Run]
    concurrency: int
    reasons: dict[str, str]
    marked: set[str]
    attempts: int
    rerun_interrupted: bool
    leases_expired: bool
    rated_queue: str | None
    hooks: Counter[int]
    requeued: set[str]

    @cached_property
    def runs_of(self) -> dict[str, list[Run]]:
        return _grouped(self.runs, lambda run: run.id)

    @cached_property
    def exclusive_runs(self) -> list[Run]:
        """The runs that started while the server still counted their job as in flight."""
        return [run for run in self.runs if run.held_at_start and run.started_at < self._freed_at(run)]

    def runs_at_most_once(self, job: Job) -> bool:
        return (self.attempts == 1 or job.release is not None) and not self.rerun_interrupted

    def held_until(self, run: Run) -> float:
        return min(run.ended_at, self._freed_at(run)) if run.held_at_end else run.started_at

    def first_success(self, job: Job) -> float:
        ends = (run.ended_at for run in self.runs_of[job.id] if run.outcome == "done")
        return min(ends, default=math.inf)

    def may_have_been_interrupted(self, job: Job) -> bool:
        """Return whether a job was dead-lettered so as not to run twice, for a reason that matches the journal."""
        if self.reasons[job.id] == INTERRUPTED_REASON:
            return any(run.outcome == "interrupted" or run.was_cancelled for run in self.runs_of[job.id])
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
        if job.kind in STUCK and history.attempts == 1:
            continue
        if not (history.runs_at_most_once(job) and history.may_have_been_interrupted(job)):
            yield f"{job} is dead ({history.reasons[job.id]}) after {history.runs_of[job.id]}"


def no_unstarted_job_is_dead(history: History) -> Iterator[str]:
    for id, reason in history.reasons.items():
        job = history.jobs[id]
        is_interrupted = reason in (INTERRUPTED_REASON, LEASE_EXPIRED_REASON)
        if (
            is_interrupted or (history.runs_at_most_once(job) and not job.children)
        ) and id not in history.marked:
            yield f"{job} is dead ({reason}), but was never marked as started"


def a_single_attempt_runs_at_most_once(history: History) -> Iterator[str]:
    for job in filter(history.runs_at_most_once, history.jobs.values()):
        if any(run.outcome != "postponed" for run in history.runs_of[job.id][:-1]):
            yield f"{job} ran again: {history.runs_of[job.id]}"


def a_job_is_charged_only_for_its_own_failures(history: History) -> Iterator[str]:
    for job in history.jobs.values():
        failures = int(job.kind in STUCK)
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


def no_rate_is_exceeded(history: History) -> Iterator[str]:
    """A run's claim lies between its job's creation and its start, so it counts only if both lie in one period."""
    jobs, period_s = history.jobs, RATE_PERIOD_MS / 1_000 - 0.002  # the server rounds to milliseconds
    lanes = _grouped((run for run in history.runs if jobs[run.id].lane == RATED_LANE), lambda run: run.queue)
    rated = [(f"the rated lane of {queue}", LANE_RATE, runs) for queue, runs in lanes.items()]
    rated.append(
        ("the rated queue", QUEUE_RATE, [run for run in history.runs if run.queue == history.rated_queue])
    )
    for name, rate, runs in rated:
        prompt = [(jobs[run.id].created_at, run.started_at) for run in runs]
        prompt = [(created, started) for created, started in prompt if started < created + period_s]
        for start, _ in prompt:
            if (
                count := sum(start <= created and started < start + period_s for created, started in prompt)
            ) > rate:
                yield f"{name} started {count} jobs in one period; its rate is {rate}"


def a_large_payload_arrives_whole(history: History) -> Iterator[str]:
    for run in history.runs:
        if run.padding != (job := history.jobs[run.id]).padding:
            yield f"{job} arrived with {run.padding} of {job.padding} bytes"


def a_job_ends_with_its_latest_payload(history: History) -> Iterator[str]:
    for job in history.jobs.values():
        serials = {run.serial for run in history.runs_of[job.id] if run.outcome == "done"}
        if history.states[job.id] == State.COMPLETED and job.serial not in serials:
            yield f"{job} completed with the payloads {serials}, not {job.serial}"


def each_death_has_one_hook(history: History) -> Iterator[str]:
    for job in history.jobs.values():
        deaths = (history.states[job.id] == State.DEAD) + (job.id in history.requeued)
        if (hooks := history.hooks[job.serial]) != (deaths if job.has_hook else 0):
            yield f"{job} ({'with' if job.has_hook else 'without'} on_dead) has {deaths} deaths and {hooks} hooks"


CHECKS = (
    every_job_and_parent_ends,
    no_healthy_job_is_dead,
    no_unstarted_job_is_dead,
    a_single_attempt_runs_at_most_once,
    a_job_is_charged_only_for_its_own_failures,
    final_states_match_what_happened,
    no_job_starts_after_its_cancellation_reached_the_worker,
    a_parent_runs_only_after_its_children,
    no_limit_is_exceeded,
    an_ordered_lane_keeps_its_order,
    no_rate_is_exceeded,
    a_large_payload_arrives_whole,
    a_job_ends_with_its_latest_payload,
    each_death_has_one_hook,
)


def violations(history: History) -> list[str]:
    return [f"{check.__name__}: {violation}" for check in CHECKS for violation in check(history)]


def _grouped(runs: Iterable[Run], key: Callable[[Run], Hashable]) -> dict[Hashable, list[Run]]:
    groups = defaultdict(list)
    for run in runs:
        groups[key(run)].append(run)
    return groups
