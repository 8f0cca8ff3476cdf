"""Judges a queue by its progress. Every rule is a pure function of the gathered facts.

The facts are bounded samples of what the queue server holds. Besides the limits in docs/emq/health.md, that leaves
these blind spots:

- A hung run of a new task goes unnoticed until its timeout, if it has one, because the task has no usual time yet.
- A call that is dropped as a duplicate of a hung run's key leaves no trace, so it does not count as delayed work.
- A Django worker on SQLite runs one task at a time, but only the hung run's own queue counts as delayed.
- The task that has most of a backlog is chosen from 50 jobs. Beyond a few hundred lanes, the backlog is an estimate,
  and an unserved or lost lane can be missed. So is a lane without a limit that is in neither ``ring`` nor ``groups``.
- Two bursts count as one backlog if the queue was empty for less than 3 seconds between them, or if pauses or rates
  hold back more than 20 lanes.
- Each new worker times a failing step from zero, so frequent replacements, as by ``--max-jobs``, keep it a notice.
- A pending hook is only a notice until an app's worker has tried to enqueue it, because a raw payload may have left it.
- EchoMQ's workers report nothing, so their problems can go unnoticed.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Container, Iterator, Mapping, Sequence
from itertools import count, pairwise, takewhile
from typing import NamedTuple

from ..queue.labels import NO_TASK
from . import thresholds as t
from .display import (
    SILENT_WORKER_ADVICE,
    describe_lane,
    format_age,
    format_count,
    format_duration,
    task_label,
)
from .facts import Facts, Jobs
from .findings import Finding, Kind
from .journal import MINUTE_MS, OTHER_TASKS, RunningJob, TaskRow, WorkerRow
from .work_names import work_name


def judge(facts: Facts) -> list[Finding]:
    """Return the problems and the notices of a queue."""
    findings = [*_refusal(facts)]
    if facts.refusal is None or facts.refusal.code == "OOM":  # otherwise heartbeats are refused too
        for rule in (
            _absent_workers,
            _live_workers,
            _waiting_work,
            _blocked_lanes,
            _unknown_tasks,
            _failures,
            _unfinished_runs,
        ):
            findings += rule(facts)
    return [*findings, *_held_jobs(facts)]


def _refusal(facts: Facts) -> Iterator[Finding]:
    if (error := facts.refusal) is not None:
        cause = f"{error.code} {error.message}".partition(". ")[0].rstrip(".") + ". See its log"
        if error.code == "OOM":
            cause = "it is out of memory. Raise maxmemory, shrink the largest queue, or wait for results to expire"
        message = f"The queue server refuses new jobs: {cause}."
        yield Finding(facts.queue, message, "queues", Kind.REFUSING_SERVER, error.code)
    for reason in sorted({worker.eviction for worker in facts.alive if worker.eviction})[:1]:
        message = f"Tasks cannot be enqueued, because {reason}."
        yield Finding(facts.queue, message, "queues", Kind.REFUSING_SERVER, "maxmemory-policy")


# Workers


def _absent_workers(facts: Facts) -> Iterator[Finding]:
    queue, work = facts.queue, None if facts.alive else _abandoned_work(facts)
    if work:
        message = f"Queue {queue} has {work} and no worker. Start one for this queue. {SILENT_WORKER_ADVICE}"
        yield Finding(queue, message, "workers", Kind.NO_WORKER, queue)
    if _keep_crashing(facts):
        yield _crashes(facts)
        return
    for worker in facts.lost:
        name = f"{worker.host}:{worker.pid}"
        message = f"Worker {name} stopped reporting without shutting down."
        yield Finding(queue, message, "workers", Kind.LOST_WORKER if work else None, name, worker.seen_ms)


def _abandoned_work(facts: Facts) -> str | None:
    """Describe what a worker would have done by now, unless one without heartbeats may be serving the queue."""
    ages, backlog = facts.snapshot.ages, facts.backlog
    may_be_restarting = facts.now_ms - (facts.stopped_ms or 0) < t.ABANDONED_MS
    if facts.has_silent_worker and not may_be_restarting:
        return "a repeatedly interrupted job"
    if backlog.is_leased or facts.has_moved or facts.snapshot.paused:
        return None
    if not may_be_restarting:
        if backlog.due and max(ages.pending or 0, ages.in_lanes or 0) > t.ABANDONED_MS:
            return format_count(backlog.due, "waiting job")
        if facts.woken_ms is not None and facts.now_ms - facts.woken_ms > t.ABANDONED_MS:
            return "unrelayed outbox commits"
        if facts.has_undelivered:
            return "undelivered results, cancellations or hooks"
    late_ms = (facts.now_ms - schedule.due_ms for schedule in facts.schedules.values())
    return "overdue jobs" if max(ages.overdue or 0, ages.lapsed or 0, *late_ms) > t.OVERDUE_MS else None


def _keep_crashing(facts: Facts) -> bool:
    """Tell a series of crashes from one event, such as a machine that failed or a deploy that killed its workers."""
    lost = facts.lost
    if len(lost) < t.CRASHES or facts.now_ms - _last_seen(lost) > t.WINDOW_MINUTES * MINUTE_MS:
        return False
    generations, last_seen_ms = 0, 0
    for worker in sorted(lost, key=lambda worker: worker.seen_ms):
        if worker.started_ms > last_seen_ms:
            generations, last_seen_ms = generations + 1, worker.seen_ms
    return max([generations, *(suspect.lapses for suspect in facts.suspects)]) >= t.CRASHES


def _crashes(facts: Facts) -> Finding:
    queue, task, id, lost = facts.queue, "", "", facts.lost
    message = f"Workers keep crashing: {len(lost):,} were lost in {_minutes(t.CRASH_MEMORY_MS)}."
    if facts.suspects:
        lapses, queue, task, id = max(facts.suspects)
        message += (
            f" {_name(queue, task)} in queue {queue} is the suspect: "
            f"its job {id} was interrupted {format_count(lapses, 'time')}."
        )
    elif running := Counter(job.task for worker in lost for job in worker.running):
        task = max(running, key=running.__getitem__)
        message += f" {_name(queue, task)} in queue {queue} was running most often."
    return Finding(queue, message, "workers", Kind.CRASHING_WORKERS, task or queue, _last_seen(lost), job=id)


def _last_seen(workers: Sequence[WorkerRow]) -> int:
    return max(worker.seen_ms for worker in workers)


def _live_workers(facts: Facts) -> Iterator[Finding]:
    for worker in facts.alive:
        name = f"{worker.host}:{worker.pid}"
        if worker.stuck:
            message = f"Worker {name} is stuck: {worker.stuck}."
            yield Finding(facts.queue, message, "workers", Kind.STUCK_WORKER, name)
        if worker.outbox_problem:
            message = f"The outbox of worker {name} is stalled: {worker.outbox_problem.rstrip('.')}."
            yield Finding(facts.queue, message, "workers", Kind.STALLED_OUTBOX, name)


# Work that waits


def _waiting_work(facts: Facts) -> Iterator[Finding]:
    """Yield the hung runs and the stalled steps, and then a backlog that they do not explain."""
    queue, causes = facts.queue, [*_hung_runs(facts), *_stalls(facts)]
    yield from causes
    if not facts.alive or any(finding.urgent for finding in causes):
        return
    if _is_stalled(facts):
        waiting = format_count(facts.backlog.due, "waiting job")
        message = f"Queue {queue} has {waiting} and free slots, but no job has finished for {t.TREND_STEPS} minutes."
        yield Finding(queue, message, "workers", Kind.STALLED_QUEUE, queue)
    elif growth := _growth(facts, 1) or _growth(facts, t.WINDOW_MINUTES):
        yield _backlog_finding(
            facts, f"The backlog of queue {queue} keeps growing: {growth}.", Kind.GROWING_BACKLOG
        )
    else:
        yield from _late_jobs(facts)


def _stalls(facts: Facts) -> Iterator[Finding]:
    """Yield what the live workers fail to do. An error that they report replaces the symptoms which it may explain."""
    queue, failing = facts.queue, [*_failing_steps(facts)]
    yield from failing
    if not any(finding.urgent for finding in failing):
        yield from _neglected_upkeep(facts)
    if facts.has_lost_lane:
        message = (
            f"Queue {queue} has waiting jobs that no worker can claim, because the server has lost track of their "
            "lane, as after an eviction or an incomplete copy. The queue needs a repair."
        )
        yield Finding(queue, message, "repair", Kind.STALLED_QUEUE, queue)
    if facts.alive and facts.woken_ms is not None and facts.now_ms - facts.woken_ms > t.STALLED_MS:
        message = (
            f"Jobs for queue {queue} were committed to an outbox, but none of its workers has that outbox. Any jobs "
            "that are still in it are not being sent. Start a worker whose application has the outbox."
        )
        yield Finding(queue, message, "workers", Kind.STALLED_QUEUE, queue, facts.woken_ms)


def _failing_steps(facts: Facts) -> Iterator[Finding]:
    """Yield each step that fails, with the worker in which it has failed for longest. At first, that is a notice."""
    failures = [(each, worker) for worker in facts.alive for each in worker.failing]
    reported_steps = set()
    for failure, worker in sorted(failures, key=lambda pair: pair[0].since_ms):
        lasted_ms = facts.now_ms - failure.since_ms
        if failure.step in reported_steps or lasted_ms <= t.UNCLAIMED_MS:
            continue
        reported_steps.add(failure.step)
        message = (
            f"In queue {facts.queue}, {failure.step} fails in worker {worker.host}:{worker.pid}: "
            f"{failure.error.rstrip('.')}. Check that worker's log and the permissions of its server account."
        )
        if lasted_ms > t.STALLED_MS:
            yield Finding(facts.queue, message, "workers", Kind.STALLED_QUEUE, facts.queue, failure.since_ms)
        else:
            yield Finding(facts.queue, message, "workers")


def _neglected_upkeep(facts: Facts) -> Iterator[Finding]:
    """Yield the delayed jobs and the expired leases that a worker should have returned to the queue by now."""
    # A worker that has just started may still be catching up, and a stuck one has its own problem.
    polls_ms = [
        worker.poll_ms
        for worker in facts.alive
        if not worker.stuck and (worker.failing or facts.now_ms - worker.started_ms > t.ABANDONED_MS)
    ]
    for late_ms, work, step in (
        (facts.unpromoted_ms, "a delayed job that is due", "promoted"),
        (facts.snapshot.ages.lapsed or 0, "a job whose lease has expired", "requeued"),
    ):
        if polls_ms and late_ms > max(t.STALLED_MS, 2 * min(polls_ms)):
            message = f"Queue {facts.queue} has {work}, but no worker has {step} it. Read the workers' logs."
            since_ms = facts.now_ms - late_ms
            yield Finding(facts.queue, message, "workers", Kind.STALLED_QUEUE, facts.queue, since_ms)


def _hung_runs(facts: Facts) -> Iterator[Finding]:
    """Yield a finding for each task that hangs."""
    blocked = {schedule.blocker: name for name, schedule in facts.schedules.items()}
    by_task: defaultdict[str, list[RunningJob]] = defaultdict(list)
    for job in (job for worker in facts.alive for job in worker.running):
        last_run = facts.schedules[blocked[job.id]].last_run if job.id in blocked else None
        usual_ms = max(facts.usual_ms.get(job.task, 0), last_run.duration_ms if last_run else 0)
        quiet_ms = facts.now_ms - (job.progress_ms or job.started_ms)
        if (usual_ms or job.timeout_ms is None) and quiet_ms > max(t.HUNG_MS, t.HUNG_FACTOR * usual_ms):
            by_task[job.task].append(job)
    hung = [job for runs in by_task.values() for job in runs]
    in_slots, in_lanes = _wait_for_slots(facts, {job.id for job in hung}), Counter(job.lane for job in hung)
    for task, runs in sorted(by_task.items(), key=lambda item: -len(item[1])):
        effect = in_slots or _wait_in_lane(facts, runs, in_lanes)
        if not effect:  # a timeout excuses a run while no job waits for its slot
            runs = [job for job in runs if job.timeout_ms is None]
            effect = _wait_for_end(facts, runs, blocked)
        if not runs:
            continue
        message = (
            f"{_name(facts.queue, task)} in queue {facts.queue} has {format_count(len(runs), 'run')} without "
            f"progress for over {_minutes(t.HUNG_MS)}."
        )
        if effect:
            message += f" {effect}"
        elif any(job.id in facts.keys for job in runs):
            message += " A run holds a key, so later calls with that key do not run meanwhile."
        kind, started_ms = Kind.HUNG_RUNS if effect else None, min(job.started_ms for job in runs)
        yield Finding(facts.queue, message, "active", kind, task, started_ms, task_label(task))


def _wait_in_lane(facts: Facts, runs: Sequence[RunningJob], hung_counts: Counter[str | None]) -> str | None:
    """Describe the jobs that wait because hung runs have used up the limit of their lane."""
    for job in runs:
        depth, limit = facts.lanes.get(job.lane or "", (0, 0))
        if depth and facts.backlog.due and hung_counts[job.lane] >= limit:
            return f"Its lane is at its limit, with {format_count(depth, 'job')} waiting."
    return None


def _wait_for_end(facts: Facts, runs: Sequence[RunningJob], blocked: Mapping[str | None, str]) -> str | None:
    """Describe the work that must not overlap with one of these runs, and is known to wait for it."""
    for job in runs if not facts.snapshot.paused else ():
        if job.id in blocked:
            return f"Schedule {blocked[job.id]} skips its runs meanwhile."
        if facts.keys.get(job.id, job.id) != job.id:
            return "A later call with the same key is waiting."
    return None


def _wait_for_slots(facts: Facts, hung_ids: Container[str]) -> str | None:
    """Describe the jobs that find no free slot, if hung runs have taken many of the slots."""
    serving = [worker for worker in facts.alive if not worker.stopping]
    slots = sum(worker.slots for worker in serving)
    hung_slots = sum(  # a worker lists only its oldest jobs, and a slot may hold a batch
        worker.busy * sum(job.id in hung_ids for job in worker.running) / len(worker.running)
        for worker in serving
        if worker.running
    )
    is_full = sum(worker.busy for worker in serving) >= slots
    if not (facts.backlog.due and is_full) or hung_slots < t.HUNG_SLOTS * slots:
        return None
    reason = "No slot is free" if serving else "Every worker is stopping"
    return f"{reason}, with {format_count(facts.backlog.due, 'job')} waiting."


def _is_stalled(facts: Facts) -> bool:
    """Return whether workers leave jobs waiting for no visible reason. A serial one may be busy in another queue."""
    backlog, samples = facts.backlog, [facts.samples.get(age) for age in range(1, t.TREND_STEPS + 1)]
    stood_still = all(
        each and 0 < each.due <= backlog.due and each.finished == backlog.finished for each in samples
    )
    has_room = any(
        each.busy < each.slots and not (each.stopping or each.serial or each.stuck) for each in facts.alive
    )
    has_failures = any(jobs.failed for minutes in facts.recent.values() for jobs in minutes)
    return stood_still and backlog.is_claimable and has_room and not has_failures


def _growth(facts: Facts, period: int) -> str | None:
    """Describe a backlog that keeps growing. Each period counts with its lowest sample, so that batches do not."""
    newest = 0 if 0 in facts.samples else 1
    ages = range(newest, newest + (t.TREND_STEPS + 1) * period)
    if not all(age in facts.samples for age in ages):
        return None
    lows = [
        min(facts.samples[age].due for age in ages[at : at + period]) for at in range(0, len(ages), period)
    ]
    now, first = facts.backlog, facts.samples[ages[-1]]
    rises = sum(later > earlier for later, earlier in pairwise(lows))
    finished = max(0, now.finished - first.finished)
    has_grown = lows[0] - lows[-1] >= max(t.GROWTH_JOBS, t.GROWTH_SHARE * finished)
    if not (min(lows) and has_grown and rises >= t.TREND_STEPS - 1 and min(now.due, lows[0]) > lows[1]):
        return None
    return f"from {lows[-1]:,} to {now.due:,} jobs in {ages[-1]} minutes, while {finished:,} finished"


class Wait(NamedTuple):
    """How long the due jobs will take, given that ``finished`` jobs took ``elapsed_ms``."""

    wait_ms: int
    finished: int
    elapsed_ms: int


def estimate_wait(facts: Facts) -> Wait | None:
    """Estimate how long the last due job will wait. Return ``None`` if no backlog has lasted long enough to tell."""
    backlog, samples, paces = facts.backlog, facts.samples, []
    for age in takewhile(lambda age: age in samples and samples[age].due, count(0 if 0 in samples else 1)):
        elapsed_ms = facts.now_ms - facts.sampled_ms.get(age, (facts.now_ms // MINUTE_MS - age) * MINUTE_MS)
        paces.append((max(0, backlog.finished - samples[age].finished), elapsed_ms))
        if elapsed_ms >= t.LATE_MS and paces[-1][0]:  # look further back only if no job has finished since
            break
    finished, elapsed_ms = paces[-1] if paces else (0, 0)
    if not backlog.due or elapsed_ms < t.ESTIMATE_MS:
        return None
    return Wait(backlog.due * elapsed_ms // max(1, finished), finished, elapsed_ms)


def _late_jobs(facts: Facts) -> Iterator[Finding]:
    """Yield the notices of a queue that does not keep up. They are no problems, because a nightly batch is late too."""
    queue, wait = facts.queue, estimate_wait(facts)
    if wait and wait.wait_ms > t.LATE_MS:
        message = (
            f"Queue {queue} is behind: it has {format_count(facts.backlog.due, 'due job')}, and finished "
            f"{f'{wait.finished:,}' if wait.finished else 'none'} in the last {format_age(wait.elapsed_ms)}."
        )
        if not wait.finished:  # then no lane is served, so there is no point in naming one
            yield _backlog_finding(facts, message)
            return
        yield _backlog_finding(
            facts, f"{message} At that rate, the last one will wait about {format_age(wait.wait_ms)}."
        )
    if lane := facts.unserved:
        place = (
            f"in lane {describe_lane(lane.group, name=lane.name)}"
            if lane.group
            else "without a lane or a priority"
        )
        task = lane.task if _is_named(lane.task) else ""
        message = (
            f"Queue {queue} has {format_count(lane.depth, 'due job')} {place}, and has started none of them for over "
            f"{_minutes(t.LATE_MS)}.{f' The first belongs to task {task}.' if task else ''}"
        )
        yield Finding(queue, message, "pending", task=task)


def _backlog_finding(facts: Facts, message: str, kind: Kind | None = None) -> Finding:
    """Add to ``message`` the task that has most of the due jobs, and the one that has most of the slots."""
    waiting, in_slots = _dominant(facts.shares), _dominant(_slot_shares(facts))
    slowdown = next((_slowdown(task) for task in facts.tasks if task.name == (in_slots or None)), "")
    if waiting:
        message += f" Most of the due jobs belong to task {waiting}."
    if in_slots and (slowdown or in_slots != waiting):
        subject = "That task also" if in_slots == waiting else f"Task {in_slots}"
        message += f" {subject} takes most of the slots.{slowdown}"
    topic, task = ("active", in_slots) if slowdown or (in_slots and not waiting) else ("pending", waiting)
    return Finding(facts.queue, message, topic, kind, facts.queue, task=task)


def _slot_shares(facts: Facts) -> dict[str, float]:
    """Return each task's share of all slots. A worker lists only its oldest jobs, so those stand for the rest."""
    slots, shares = sum(worker.slots for worker in facts.alive), defaultdict[str, float](float)
    for worker in facts.alive:
        for job in worker.running:
            shares[job.task] += worker.busy / len(worker.running) / slots
    return shares


def _dominant(shares: Mapping[str, float]) -> str:
    return next((task for task, share in shares.items() if share >= t.DOMINANT_SHARE and _is_named(task)), "")


def _is_named(task: str) -> bool:
    return task not in ("", NO_TASK, OTHER_TASKS)


def _slowdown(task: TaskRow) -> str:
    last_ms, median_ms = task.last_run.duration_ms, task.total.median_ms
    if last_ms < t.SLOWER_FACTOR * median_ms:
        return ""
    return f" Its last run took {format_duration(last_ms)}, and its median is {format_duration(median_ms)}."


def _blocked_lanes(facts: Facts) -> Iterator[Finding]:
    """Yield the longest ordered lane that waits for a job which keeps failing."""
    lasting = [
        job
        for job in facts.blockers
        if len(job.failures) > 1 and facts.now_ms - job.failures[0].at_ms > t.LASTING_MS
    ]
    if lasting:
        depth, id, task, _ = max(lasting)
        others = f" In all, {len(lasting):,} lanes are blocked." if lasting[1:] else ""
        message = (
            f"An ordered lane in queue {facts.queue} has {format_count(depth, 'job')} waiting behind {id}, "
            f"which has been failing for over {_minutes(t.LASTING_MS)}.{others}"
        )
        yield Finding(facts.queue, message, "scheduled", Kind.BLOCKED_LANE, task, task=task)


def _held_jobs(facts: Facts) -> Iterator[Finding]:
    """Yield what keeps jobs from running although the workers are healthy."""
    queue, snapshot = facts.queue, facts.snapshot
    counts, parent_ms = snapshot.counts, snapshot.ages.parents or 0
    if snapshot.paused:
        yield Finding(queue, f"Queue {queue} is paused.", "resume")
    if snapshot.held:
        yield Finding(
            queue, f"Queue {queue} has {format_count(snapshot.held, 'job')} in paused lanes.", "lanes"
        )
    if facts.backlog.rated:
        message = f"A rate limit holds back {format_count(facts.backlog.rated, 'job')} in queue {queue}."
        yield Finding(queue, message, "stats" if snapshot.rate else "lanes")
    if parent_ms > t.STUCK_PARENT_MS and not (counts.waiting or counts.active or counts.scheduled):
        message = (
            f"A parent in queue {queue} has waited {format_age(parent_ms)} for children that are dead, "
            "in other queues or were never enqueued."
        )
        yield Finding(queue, message, "parents")
    if counts.dead:
        yield Finding(queue, f"Queue {queue} has {format_count(counts.dead, 'dead letter')}.", "dead")
    if facts.pending_hooks:
        message = (
            f"Queue {queue} has {format_count(facts.pending_hooks, 'pending on_dead hook')}, which a purge keeps. "
            "In an app's queue, a worker of that app enqueues each hook at its next poll. In a queue of raw payloads, "
            'a hook must never run, so delete it as the manual describes under "Pending hooks".'
        )
        yield Finding(queue, message, "workers")


# Tasks and schedules


def _unknown_tasks(facts: Facts) -> Iterator[Finding]:
    for task, waited_ms in sorted(facts.unknown.items()):
        message = (
            f"Jobs of task {task_label(task)} in queue {facts.queue} keep coming back, "
            "because the workers do not know the task, reject its arguments, or belong to another project."
        )
        kind = Kind.UNKNOWN_TASK if waited_ms > t.LASTING_MS else None
        yield Finding(facts.queue, message, "scheduled", kind, task, task=task_label(task))


def _failures(facts: Facts) -> Iterator[Finding]:
    queue, reported_ids = facts.queue, set()
    for task in facts.tasks:
        if evidence := _failure_of(facts, task):
            reported_ids.add(task.last_run.id)
            message = f"{_name(queue, task.name)} in queue {queue} is failing: {evidence}."
            has_died = (
                any(jobs.dead for jobs in facts.recent.get(task.name, ())) or task.last_run.outcome == "dead"
            )
            topic = "dead" if has_died else "scheduled"
            yield Finding(
                queue,
                message,
                topic,
                Kind.FAILING_TASK,
                task.name,
                task.last_failure_ms,
                task_label(task.name),
            )
    overdue_ms = max(t.OVERDUE_MS, 2 * min((worker.poll_ms for worker in facts.alive), default=0))
    for name, (due_ms, run, _) in facts.schedules.items():
        if facts.now_ms - due_ms > overdue_ms:
            message = f"Schedule {name} in queue {queue} is overdue."
            yield Finding(queue, message, "repeats", Kind.OVERDUE_SCHEDULE, name, due_ms)
        if run and run.outcome == "dead" and run.id not in reported_ids:
            message = f"The last run of schedule {name} in queue {queue} failed."
            yield Finding(queue, message, "repeats", Kind.FAILED_SCHEDULE, name, run.ended_ms)


def _unfinished_runs(facts: Facts) -> Iterator[Finding]:
    """Yield each task whose jobs run, but are only postponed or retried.

    That is ordinary for a short while. So if the queue finishes other jobs, it must have gone on for the whole window.
    """
    counts = facts.snapshot.counts
    if not (counts.scheduled or counts.waiting or counts.active):
        return
    since_ms = facts.now_ms - (t.WINDOW_MINUTES - 1) * MINUTE_MS
    failed = {task.name: task for task in facts.tasks if (task.last_failure_ms or 0) > since_ms}
    for name in sorted({*facts.recent, *failed}):
        minutes = facts.recent.get(name, ())
        jobs = _add(minutes)
        is_retried = name in failed and failed[name].last_run.outcome == "failed"
        if jobs.completed or jobs.dead or not (jobs.postponed or is_retried):
            continue
        if name in failed and _failure_of(facts, failed[name]):
            continue
        if not facts.recent_finished or (minutes[1:] and all(each.postponed for each in minutes[1:])):
            fate = f"were postponed {format_count(jobs.postponed, 'time')}" if jobs.postponed else "failed"
            message = (
                f"{_name(facts.queue, name)} in queue {facts.queue} has run in the last {t.WINDOW_MINUTES} minutes, "
                f"but has finished no job. Its jobs {fate}, and will run again."
            )
            yield Finding(facts.queue, message, "scheduled", task=task_label(name))


def _failure_of(facts: Facts, task: TaskRow) -> str | None:
    """Describe how a task fails. This counts jobs rather than runs, because one bad job may be tried many times."""
    counts, quiet_ms = facts.snapshot.counts, facts.now_ms - (task.last_failure_ms or 0)
    if quiet_ms > (t.FAILURE_MEMORY_MS if counts.dead or counts.scheduled else MINUTE_MS):
        return None
    successes, streak = task.total.runs - task.total.failures, facts.streaks.get(task.name)
    if task.last_run.outcome != "failed" and not successes and task.total.runs >= t.FAILED_JOBS:
        return f"its last {task.total.runs:,} runs failed"
    if streak and task.last_run.outcome != "completed" and facts.now_ms - streak.since_ms > t.LASTING_MS:
        stops_schedule = any(schedule.blocker == task.last_run.id for schedule in facts.schedules.values())
        is_widespread = streak.jobs >= t.FAILED_JOBS or streak.jobs > t.FAILED_SHARE * successes
        if streak.runs >= t.FAILED_RUNS and (is_widespread or stops_schedule):
            return f"its last {streak.runs:,} runs failed"
    minutes = facts.recent.get(task.name, ())
    total, latest = _add(minutes), _add(minutes[:2])
    # If the task succeeds again, a job that was requeued counts only by the outcome of its new run.
    standing = [*map(_without_requeued, minutes)] if task.last_run.outcome == "completed" else minutes
    if _add(standing).dead >= t.FAILED_RUNS and _many_died(_add(standing)) and _many_died(_add(standing[:2])):
        return f"{total.dead:,} of its last {total.dead + total.completed:,} jobs died"
    bad_minutes = sum(map(_most_failed, minutes))
    if total.failed >= t.FAILED_RUNS and bad_minutes * MINUTE_MS > t.LASTING_MS and _most_failed(latest):
        return f"{total.failed:,} jobs failed in {t.WINDOW_MINUTES} minutes, and only {total.completed:,} completed"
    return None


def _add(minutes: Sequence[Jobs]) -> Jobs:
    return Jobs(*map(sum, zip(*minutes, strict=True)))


def _without_requeued(jobs: Jobs) -> Jobs:
    return jobs._replace(dead=jobs.dead - jobs.requeued)


def _many_died(jobs: Jobs) -> bool:
    return jobs.dead >= t.FAILED_SHARE * (jobs.dead + jobs.completed)


def _most_failed(jobs: Jobs) -> bool:
    return jobs.failed > t.FAILED_FACTOR * jobs.completed


def _name(queue: str, task: str) -> str:
    name = work_name(queue, task)
    return "The handler" if name == task_label("") else f"Task {name}"


def _minutes(ms: int) -> str:
    return f"{ms // MINUTE_MS} minutes"
