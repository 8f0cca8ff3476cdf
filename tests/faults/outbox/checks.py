"""Compares the journal with the committed orders and their effects.

A single-attempt job may start again only after the server has lost data. No job may start again if it finished, and
the next five seconds brought no fault to its worker or the servers. The exception is a flow's child, after a loss.
A job that has won its key must run, and none may finish minutes late.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from itertools import pairwise

from emq.ids import parse
from emq.worker.claiming.triage import LEASE_EXPIRED_REASON
from emq.worker.settling.settler import INTERRUPTED_REASON
from tests.faults.outbox.fleet import GRACE_S, LEASE_S
from tests.faults.outbox.journal import Event
from tests.faults.outbox.outages import DATABASE_OUTAGES, LOSSES

SAFE_AFTER_S = 5.0

START_SLACK_S = 1.0
"""The time from the server's record of a start to the first line of the task."""

LATE_AFTER_S = 120
"""The longest fault is a pause of 75 s."""

RATE = (8, 2)
CRON_INTERVAL_S = 10


@dataclass
class Report:
    totals: Counter[str] = field(default_factory=Counter)
    violations: list[str] = field(default_factory=list)


class Checker:
    """Checks one soak.

    Args:
        orders: the labels in the database, which are those of the committed jobs.
        effects: the label of each effect.
    """

    def __init__(
        self, events: Mapping[str, list[Event]], orders: set[str], effects: list[str], database: str
    ) -> None:
        self._events = events
        self._orders = orders
        self._effects = Counter(effects)
        self._dead = {event.label: event for event in events["dead"]}
        self._report = Report()
        self._starts = _grouped(events["start"], "label")
        self._ends = _grouped(events["end"], "label")
        self._by_key = _grouped(events["job"], "key")
        self._accepted = {event.id for event in events["accepted"]}
        self._cancelling = {event.label for event in events["cancelling"]}
        self._committing_at = {event.transaction: event.at for event in events["committing"]}
        self._acknowledged = {event.transaction for event in events["committed"]}
        self._pauses = [
            event for event in events["signal"] if (event.role, event.name) == ("worker", "SIGSTOP")
        ]
        self._losses = [event for event in events["outage"] if event.kind in LOSSES]
        self._exits = {event.process: event.at for event in events["exit"] if event.code}
        self._stops = {event.process: event.began for event in events["signal"] if event.name == "SIGTERM"}
        # A frozen worker can hold the locks of rows. On SQLite, any frozen process can hold the database's.
        pauses = [event for event in events["signal"] if event.name == "SIGSTOP"]
        self._faults = events["outage"] + (pauses if database == "sqlite" else self._pauses)

    def check(self) -> Report:
        self._count()
        for job in self._events["job"]:
            self._check_fate(job)
            if job.label in self._orders:
                self._check_committed(job)
        self._check_cancellations()
        self._check_rate()
        self._check_schedule()
        for label in (self._starts.keys() | self._dead.keys()) - self._orders:
            self._violate(f"{label} reached a worker, but was not committed")
        for lookup in self._events["lookup"]:
            if not lookup.is_visible:
                self._violate(f"{lookup.label} started before its order was visible")
        for exit in self._events["exit"]:
            if not exit.is_expected:
                self._violate(f"{exit.role} {exit.process} ended with the unexpected code {exit.code}")
        return self._report

    def _count(self) -> None:
        events, totals = self._events, self._report.totals
        totals.update(f"transactions: {event.kind}" for event in events["transaction"])
        totals.update(f"producer errors: {event.error}" for event in events["error"])
        totals.update(f"kills: {event.step}" for event in events["crash"])
        totals.update(f"signals: {event.name} to a {event.role}" for event in events["signal"])
        totals.update(f"outages: {event.kind}" for event in events["outage"])
        totals["runs"] = len(events["start"])
        totals["runs that looked for their order"] = len(events["lookup"])
        totals["lost jobs that were restored"] = sum(event.count for event in events["restored"])

    def _check_fate(self, job: Event) -> None:
        """Check that the database did what the producer intended, since the other checks rely on the orders."""
        is_committed, is_acknowledged = job.label in self._orders, job.transaction in self._acknowledged
        self._report.totals[f"jobs committed: {job.shape}" if is_committed else "jobs not committed"] += 1
        if is_committed and not is_acknowledged:
            self._report.totals["jobs committed without the producer knowing"] += 1
        if is_committed != job.is_kept and (is_committed or is_acknowledged):
            self._violate(f"the order {job.label} was {'kept' if is_committed else 'lost'} against the plan")

    def _check_committed(self, job: Event) -> None:
        starts, name = self._starts.get(job.label, []), f"{job.label} ({job.id}, {job.shape})"
        if any(start.at < self._committing_at[job.transaction] for start in starts):
            self._violate(f"{name} started before its commit")
        if any(start.at < job.at + job.delay_s - 0.01 for start in starts):
            self._violate(f"{name} started before its delay had passed")
        if job.label in self._dead:
            self._check_dead(job, name)
        elif job.label in self._ends:
            self._check_lateness(job, name)
        elif job.label not in self._cancelling:
            has_won_key = job.id in self._accepted and job.shape != "debounce"
            sharers = self._by_key[job.key] if job.key and not has_won_key else []
            if not starts and any(
                other.label in self._ends or other.label in self._dead for other in sharers
            ):
                self._report.totals["jobs merged with another of their key"] += 1
            else:
                self._violate(f"{name} was committed, but {'never finished' if starts else 'never ran'}")
        if len(starts) > 1 and not job.is_single:
            self._report.totals["repeats: jobs with several attempts"] += 1
        elif len(starts) > 1:
            self._report.totals["repeats: single-attempt jobs"] += 1
            if not all(self._is_loss_between(*pair) for pair in pairwise(starts)):
                self._violate(f"{name} has a single attempt, but started at {[start.at for start in starts]}")
        self._check_finished(job, name, starts)
        # A debounced call runs under the id of another, which a loss can change.
        if job.has_effect and job.shape != "debounce" and job.label in self._ends:
            self._report.totals.update(
                {"recipe: runs": len(starts), "recipe: effects": self._effects[job.label]}
            )
            if self._effects[job.label] != 1:
                self._violate(f"{name} had {self._effects[job.label]} effects")

    def _check_lateness(self, job: Event, name: str) -> None:
        late_s = self._ends[job.label][0].at - max(job.at + job.delay_s, self._committing_at[job.transaction])
        totals = self._report.totals
        totals["seconds that the latest job was late"] = max(
            totals["seconds that the latest job was late"], round(late_s)
        )
        if late_s > LATE_AFTER_S:
            self._violate(f"{name} finished {late_s:.0f} s after it was due")

    def _check_cancellations(self) -> None:
        for done in self._events["cancelled"]:
            if not self._faults_between(done.began - START_SLACK_S, done.at + START_SLACK_S):
                self._report.totals["cancellations that must hold"] += 1
                if any(start.at > done.at + START_SLACK_S for start in self._starts.get(done.label, [])):
                    self._violate(f"{done.label} started after it was cancelled at {done.at}")

    def _check_rate(self) -> None:
        """A fault can add one period's jobs: a loss resets the count, and a freeze delays the claimed jobs."""
        jobs, period_s = RATE
        labels = [job.label for job in self._events["job"] if job.is_metered]
        times = sorted(start.at for label in labels for start in self._starts.get(label, []))
        self._report.totals["runs under a rate"] = len(times)
        for first, since in enumerate(times):
            until = since + period_s - START_SLACK_S
            count = bisect_left(times, until) - first
            if count > jobs * (1 + len(self._faults_between(since - period_s, until))):
                self._violate(f"{count} jobs with a rate of {jobs} started within a second from {since}")
                return

    def _check_schedule(self) -> None:
        times = sorted(parse(id).unix_ms / 1_000 for id in {event.id for event in self._events["occurrence"]})
        first, last = (int(self._events["end"][index].at) // CRON_INTERVAL_S for index in (0, -1))
        for due in range((first + 1) * CRON_INTERVAL_S, last * CRON_INTERVAL_S, CRON_INTERVAL_S):
            if not self._faults_between(due - SAFE_AFTER_S, due + SAFE_AFTER_S):
                self._report.totals["cron times that must run once"] += 1
                fired = [at for at in times if due <= at < due + CRON_INTERVAL_S]
                if not fired or sum(at < due + SAFE_AFTER_S for at in fired) > 1:
                    self._violate(f"the cron time {due} was fired at {fired}")

    def _check_finished(self, job: Event, name: str, starts: list[Event]) -> None:
        for end in self._ends.get(job.label, []):
            began, safe_at = (
                next(s.at for s in starts if s.run == end.run) - START_SLACK_S,
                end.at + SAFE_AFTER_S,
            )
            is_disturbed = bool(self._faults_between(began, safe_at))
            # After the grace period, a thread runs on, but its job is back in the queue.
            is_released = end.at > self._stops.get(end.pid, end.at) + GRACE_S
            if is_disturbed or is_released or self._exits.get(end.pid, safe_at) < safe_at:
                continue
            self._report.totals["runs that must not repeat"] += 1
            if not job.is_child and self._losses and end.at < self._losses[-1].began:
                self._report.totals["runs that the next loss must not repeat"] += 1
            for start in starts:
                if start.at > end.at and not (job.is_child and self._is_loss_between(end, start)):
                    self._violate(f"{name} finished at {end.at}, but started again at {start.at}")

    def _check_dead(self, job: Event, name: str) -> None:
        letter = self._dead[job.label]
        if not job.is_single or letter.reason not in (LEASE_EXPIRED_REASON, INTERRUPTED_REASON):
            self._violate(f"{name} is a dead letter: {letter.reason}")
        elif not self._was_disrupted(job, letter.died_ms / 1_000):
            self._violate(f"{name} is a dead letter, although no fault can have interrupted it")
        elif job.label in self._ends:
            self._report.totals["dead letters: finished, but not acknowledged"] += 1
        elif job.label in self._starts:
            self._report.totals["dead letters: interrupted"] += 1
        else:
            self._report.totals["dead letters: marked as started, but never ran"] += 1

    def _faults_between(self, since: float, until: float) -> list[Event]:
        return [fault for fault in self._faults if fault.began <= until and since <= fault.at]

    def _was_disrupted(self, job: Event, died_at: float) -> bool:
        """Return whether the job's worker or the queue server failed between the job's start and its death."""
        starts = self._starts.get(job.label)
        since = starts[0].at if starts else job.at + job.delay_s
        exits = [event for event in self._events["exit"] if event.role == "worker"]
        faults = [
            *(
                event
                for event in exits + self._pauses
                if not starts or event.process in {s.pid for s in starts}
            ),
            *(event for event in self._events["outage"] if event.kind not in DATABASE_OUTAGES),
        ]
        # An exit has no start time, and a stopping worker dead-letters its jobs shortly before it.
        return any(
            getattr(fault, "began", fault.at - LEASE_S) <= died_at and since <= fault.at + START_SLACK_S
            for fault in faults
        )

    def _is_loss_between(self, earlier: Event, later: Event) -> bool:
        """Return whether the server can have lost the record of one run before it recorded the other."""
        # A worker may have been frozen between the server's record and the task's first line.
        frozen_from = [
            pause.began
            for pause in self._pauses
            for event in (earlier, later)
            if pause.process == event.pid and abs(event.at - pause.at) <= START_SLACK_S
        ]
        since = min([earlier.at, *frozen_from]) - START_SLACK_S
        return any(loss.began <= later.at and since <= loss.at for loss in self._losses)

    def _violate(self, text: str) -> None:
        self._report.violations.append(text)


def finished_in_lost_writes(events: Mapping[str, list[Event]]) -> set[str]:
    """Return the ids of the jobs that finished after a snapshot or a replica's last write, and before its return."""
    losses = [event for event in events["outage"] if event.kind in LOSSES]
    labels = {end.label for end in events["end"] if any(loss.began <= end.at <= loss.at for loss in losses)}
    return {job.id for job in events["job"] if job.label in labels}


def _grouped(events: Iterable[Event], attribute: str) -> dict[str, list[Event]]:
    groups = defaultdict(list)
    for event in events:
        groups[getattr(event, attribute)].append(event)
    return dict(groups)
