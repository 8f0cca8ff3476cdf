"""Builds the facts of a queue, as the health rules receive them."""

from __future__ import annotations

from dataclasses import replace

from emq.monitoring.facts import Backlog, Facts, Snapshot
from emq.monitoring.journal import Period, Run, RunningJob, TaskRow, WorkerRow
from emq.queue.views import Ages
from emq.results import Counts

SECOND, MINUTE, HOUR = 1_000, 60_000, 3_600_000
NOW = 1_800_000_000_000


def scene(*workers, due=0, rated=0, finished=0, waited=HOUR, dead=0, scheduled=0, paused=False, **facts):
    """Return the facts of the queue ``mail``. Its waiting jobs were created ``waited`` ago."""
    ages = Ages(
        waited if due + rated else None, *[None] * 4, facts.pop("overdue", None), facts.pop("lapsed", None)
    )
    counts = Counts(due + rated, 0, scheduled, dead, finished, 0, 0)
    backlog = Backlog(due, rated, finished, facts.pop("is_claimable", due > 0), facts.pop("is_leased", False))
    snapshot = Snapshot(NOW / 1_000, counts, ages, paused, None)
    return Facts(facts.pop("queue", "mail"), NOW, snapshot, backlog, workers, **facts)


def worker(*running, pid=1, slots=16, **changes):
    row = WorkerRow(
        f"p{pid}", "web", pid, "0.7.0", ("mail",), slots, len(running), SECOND, NOW - 9 * HOUR, NOW, True, running,
        stuck=None, has_outbox=False, outbox_problem=None,
    )  # fmt: skip
    return replace(row, **changes)


def lost(pid, ago, lifetime=9 * HOUR, running=()):
    return worker(*running, pid=pid, alive=False, seen_ms=NOW - ago, started_ms=NOW - ago - lifetime)


def runs(count, age=5 * MINUTE, task="sync", **details):
    return [RunningJob(f"{task}{number}", "mail", task, NOW - age, **details) for number in range(count)]


def task(successes, failures, outcome="failed", ago=SECOND):
    """Return the task ``send``, whose last run ended ``ago``."""
    total = Period(NOW - HOUR, successes + failures, failures)
    return TaskRow("mail", "send", total, (), Run(NOW - ago, 5, outcome, "last"), NOW - ago)


def backlogs(*dues, per_minute=100, newest=0):
    """Return `scene` arguments for one backlog a minute, oldest first. The last is also the present one."""
    samples = {
        age: Backlog(due, finished=per_minute * (99 - age)) for age, due in enumerate(reversed(dues), newest)
    }
    return {"samples": samples, "due": dues[-1], "finished": per_minute * 99}
