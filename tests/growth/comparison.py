"""Compare the reads of one scenario at two sizes."""

from __future__ import annotations

from dataclasses import dataclass

from tests.growth.meter import Meter, Reads

MAX_RATIO = 1.5

NOISE = {"SQLite": 60, "PostgreSQL": 50}
"""What a statement may read beyond the ratio. Planning reads rows too, and timers shift work between steps."""
# A larger index is up to twice as deep, and planning a statement reads pages too.
_MAX_PAGE_RATIO, _PAGE_SLACK = 3, 150

EXEMPTIONS = {
    "SELECT count(*) AS count_1 FROM games WHERE games.state = 'open'": (
        "the metric of open games, which a process counts at most once a minute"
    )
}
"""The statements that are known to grow, and are left out."""


@dataclass(frozen=True, slots=True)
class StatementGrowth:
    """The reads of one statement at both sizes."""

    caller: str
    sql: str
    small: Reads
    large: Reads

    def __str__(self) -> str:
        pages = f", {self.small.pages:,} to {self.large.pages:,} pages" if self.large.pages else ""
        return f"{self.caller}: {self.small.work:,} to {self.large.work:,}{pages}"


@dataclass(frozen=True, slots=True)
class StepGrowth:
    """The reads of one step at both sizes.

    Attributes:
        ratio: a count below the noise level is rounded up to it.
        growing: the statements that exceed the limit. Each is judged separately, so that a large constant cost
            cannot hide a small growing one.
    """

    name: str
    small: int
    large: int
    ratio: float
    growing: list[StatementGrowth]


def compare(small: Meter, large: Meter, kind: str) -> list[StepGrowth]:
    """Return the growth of each step, worst first.

    Args:
        kind: `Store.kind`.
    """
    # A timer can fire during any step, so its statements may have no counterpart in the same one.
    worst_reads: dict[str, Reads] = {}
    for step in small.steps:
        for sql, reads in step.reads().items():
            worst_reads[sql] = max(reads, worst_reads.get(sql, reads), key=lambda each: each.work)
    steps = []
    for small_step, large_step in zip(small.steps, large.steps, strict=True):
        baseline = worst_reads | small_step.reads()
        statements = [
            StatementGrowth(large.callers[sql], sql, baseline.get(sql, Reads()), reads)
            for sql, reads in large_step.reads().items()
            if " ".join(sql.split()) not in EXEMPTIONS
        ]
        small_work, large_work = (
            sum(each.small.work for each in statements),
            sum(each.large.work for each in statements),
        )
        ratio = large_work / max(small_work, NOISE[kind])
        growing = [each for each in statements if _exceeds_limit(each, kind)]
        steps.append(StepGrowth(small_step.name, small_work, large_work, ratio, growing))
    return sorted(steps, key=lambda step: -step.ratio)


def describe_growing(steps: list[StepGrowth]) -> list[str]:
    """Return one line for each growing statement, with the first step in which it grew."""
    lines: dict[str, str] = {}
    for step in steps:
        for each in step.growing:
            lines.setdefault(each.sql, f"{each} ({step.name})")
    return list(lines.values())


def _exceeds_limit(statement: StatementGrowth, kind: str) -> bool:
    small, large = statement.small, statement.large
    return (
        large.work > MAX_RATIO * small.work + NOISE[kind]
        or large.pages > _MAX_PAGE_RATIO * small.pages + _PAGE_SLACK
    )
