"""The health of some queues. The commands, the console, the metrics and the game all show this, so they agree."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import groupby

from ..errors import ServerRefused
from ..queue.queue import Queue
from .display import format_age, format_ago, format_count
from .facts import Facts, Snapshot, gather_facts
from .findings import Finding, Kind
from .journal import WorkerRow, by_process
from .rules import judge
from .thresholds import CRASHES, UNCLAIMED_MS, WINDOW_MINUTES

_CONCURRENT_QUEUES = 10
_SHOWN_PER_KIND = 3

# What a finding's time means, by its kind or else its topic.
_TIME_LABELS = {
    Kind.CRASHING_WORKERS: "The latest was last seen",
    Kind.STALLED_QUEUE: "This began",
    Kind.OVERDUE_SCHEDULE: "It was due",
    Kind.FAILED_SCHEDULE: "It ended",
    Kind.FAILING_TASK: "It last failed",
    "workers": "It was last seen",
    "active": "The oldest run began",
}


@dataclass(frozen=True, slots=True)
class Status:
    """The facts about some queues, and what the rules find in them.

    Attributes:
        findings: the problems by kind, and then the notices. One about a server or a worker is listed once.
        is_complete: false if a queue could not be read.
    """

    facts: Sequence[Facts]
    findings: Sequence[Finding]
    is_complete: bool = True

    @classmethod
    async def read(cls, queues: Sequence[Queue], snapshots: Mapping[str, Snapshot] | None = None) -> Status:
        """Examine some queues. ``snapshots`` saves taking them again."""
        turns, failures = asyncio.Semaphore(_CONCURRENT_QUEUES), []

        async def gather(queue: Queue) -> Facts | None:
            try:
                async with turns:
                    return await gather_facts(queue, (snapshots or {}).get(queue.name))
            except ServerRefused as error:  # the other queues are still worth showing
                failures.append(Finding(queue.name, f"Cannot check queue {queue.name}: {error}.", "stats"))
                return None

        status = cls.of([facts for facts in await asyncio.gather(*map(gather, queues)) if facts])
        return replace(status, findings=[*status.findings, *failures], is_complete=not failures)

    @classmethod
    def of(cls, facts: Sequence[Facts]) -> Status:
        """Judge each queue, and merge the findings."""
        facts = [_with_all_suspects(each, facts) if len(each.lost) >= CRASHES else each for each in facts]
        ranks = {kind: rank for rank, kind in enumerate([*Kind, None])}
        distinct: dict[str, Finding] = {}
        for finding in sorted(
            (found for each in facts for found in judge(each)), key=lambda f: ranks[f.kind]
        ):
            distinct.setdefault(finding.message, finding)
        return cls(facts, [*distinct.values()])

    @property
    def workers(self) -> list[WorkerRow]:
        """The processes that work on these queues."""
        return by_process(worker for each in self.facts for worker in each.workers)

    @property
    def problems(self) -> list[Finding]:
        """What needs a person now."""
        return [finding for finding in self.findings if finding.urgent]

    @property
    def notices(self) -> list[Finding]:
        """The findings to display: a few of each kind, with their times."""
        return [shown for _, alike in groupby(self.findings, _likeness) for shown in _abridge([*alike])]

    @property
    def summary(self) -> str:
        """What was seen, to be said if there is no problem. It claims no more than the evidence shows."""
        alive = [worker for worker in self.workers if worker.alive]
        count = sum(each.snapshot.counts.waiting for each in self.facts)
        waiting = (
            f"{format_count(count, 'job')} {'is' if count == 1 else 'are'} waiting"
            if count
            else "nothing is waiting"
        )
        if not self.is_complete:
            return "No problems found in the queues that could be checked."
        if not alive:
            return f"No problems found, and {waiting}. However, no worker is sending heartbeats."
        finished = sum(each.recent_finished for each in self.facts)
        # Workers count a job when its handler returns. While a step fails, the server may not have recorded that.
        is_failing = any(worker.failing for worker in alive)
        is_well = not (
            self.findings
            or is_failing
            or any(each.blockers or each.backlog.due > each.recent_finished for each in self.facts)
        )
        return (
            f"{'All is well' if is_well else 'No problems found'}: {format_count(len(alive), 'worker')} "
            f"{'ran' if is_failing else 'finished'} {format_count(finished, 'job')} in {WINDOW_MINUTES} minutes, "
            f"and {waiting}."
        )


def _with_all_suspects(own: Facts, facts: Sequence[Facts]) -> Facts:
    """Add the suspects from the other queues of the lost processes, because one job crashes a whole process."""
    lost = {worker.id for worker in own.lost}
    related = [each for each in facts if each.suspects and any(worker.id in lost for worker in each.lost)]
    return replace(own, suspects=[suspect for each in related for suspect in each.suspects])


def _likeness(finding: Finding) -> object:
    return finding.kind or (finding.queue, finding.topic)


def _abridge(alike: Sequence[Finding]) -> Iterator[Finding]:
    shown_count = len(alike) if alike[0].kind is Kind.NO_WORKER else _SHOWN_PER_KIND
    for finding in alike[:shown_count]:
        label = _TIME_LABELS.get(finding.kind or "") or _TIME_LABELS.get(finding.topic)
        when = f" {label} {format_ago(finding.at_ms)}." if finding.at_ms else ""
        yield replace(finding, message=finding.message + when)
    for queue, group in groupby(alike[shown_count:], lambda finding: finding.queue):
        first, *rest = group
        more = format_count(1 + len(rest), "more problem" if first.urgent else "more notice")
        yield Finding(queue, f"Queue {queue} has {more} of this kind.", first.topic, first.kind)


def signs_of_no_worker(snapshot: Snapshot) -> Iterator[str]:
    """Describe the work that a worker would have done by now."""
    counts, ages = snapshot.counts, snapshot.ages
    is_idle = counts.waiting and not (counts.active or snapshot.paused or snapshot.rate)
    if is_idle and max(ages.pending or 0, ages.in_lanes or 0) > UNCLAIMED_MS:
        yield "Jobs are waiting, but none is active."
    if (ages.overdue or 0) > UNCLAIMED_MS:
        yield f"A scheduled job was due {format_age(ages.overdue)} ago."
    if (ages.lapsed or 0) > UNCLAIMED_MS:
        yield f"A lease expired {format_age(ages.lapsed)} ago and its job was not reclaimed."
