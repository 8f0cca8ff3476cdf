"""The recent past of a queue, for its charts."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ..monitoring.facts import Facts, Snapshot
from ..monitoring.journal import MINUTE_MS
from ..monitoring.status import Status
from ..monitoring.thresholds import WINDOW_MINUTES
from .history import History, rates, series
from .markup import Points


class Trends(NamedTuple):
    """The lines of a queue's charts.

    Attributes:
        oldest_s: the age of the oldest waiting job, or None if that was not recorded.
        throughput, period: the number of completed jobs, and the time in which they completed.
        scale: the format of a value of ``completed`` or ``failed``.
    """

    waiting: Points
    oldest_s: Points | None
    completed: Points
    failed: Points
    throughput: str
    period: str
    scale: str = "{:,.10g}"


def read_trends(history: History, status: Status, name: str, sample: Snapshot) -> Trends:
    """Return a queue's trends up to ``sample``.

    A mounted console takes no samples while nobody looks, and any of its processes may answer the next request. Its
    charts therefore show what the workers have written to the journal.
    """
    facts = next((each for each in status.facts if each.queue == name), None)
    if facts and not history.is_sampling:
        return _from_journal(facts, sample)
    earlier = [each for each in history.samples.get(name, ()) if each.at < sample.at]
    return _from_samples([*earlier, sample])


def _from_samples(samples: Sequence[Snapshot]) -> Trends:
    completed = rates(samples, lambda counts: counts.completed)
    latest = completed[-1][1] if completed else None
    return Trends(
        series(samples, lambda sample: sample.counts.waiting),
        series(samples, lambda sample: oldest_waiting_ms(sample) / 1_000),
        completed,
        rates(samples, lambda counts: counts.failed),
        f"{latest or 0:,.3g}",
        "per second",
    )


def _from_journal(facts: Facts, sample: Snapshot) -> Trends:
    def minute_s(age: int) -> float:
        return (facts.now_ms // MINUTE_MS - age) * MINUTE_MS / 1_000

    # The journal has only the due jobs. Those that a pause or a rate holds back now are added to each of its values.
    held = max(0, sample.counts.waiting - facts.backlog.due)
    waiting = [(minute_s(age), each.due + held) for age, each in sorted(facts.samples.items(), reverse=True)]
    minutes = [
        (minute_s(age), [jobs[age] for jobs in facts.recent.values()])
        for age in reversed(range(WINDOW_MINUTES))
    ]
    completed = [(at, sum(jobs.completed for jobs in tasks)) for at, tasks in minutes]
    return Trends(
        [*waiting, (facts.now_ms / 1_000, sample.counts.waiting)],
        None,
        completed,
        [(at, sum(jobs.dead for jobs in tasks)) for at, tasks in minutes],
        f"{sum(count for _, count in completed):,}",
        f"in {WINDOW_MINUTES} minutes",
        "{:,.10g} a minute",
    )


def oldest_waiting_ms(sample: Snapshot) -> int:
    return max(sample.ages.pending or 0, sample.ages.in_lanes or 0)
