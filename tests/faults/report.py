"""Reports of long fault runs. A report's first paragraph is its summary for docs/contributing/guarantees.md."""

from __future__ import annotations

import statistics
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from pathlib import Path

from tests.faults.harms import HARMS
from tests.faults.matrix import Outcome
from tests.faults.soak import Impact, SoakResult, impacts
from tests.faults.steps import SEAMS
from tests.faults.storm import RANDOM_FAULTS

PAGE = Path(__file__).parents[2] / "docs" / "contributing" / "guarantees.md"
NONE = "-"


class Part(StrEnum):
    """A kind of run. Each has its own markers on the page."""

    MATRIX = "matrix"
    SOAK = "soak"
    STEPS = "steps"
    UPDATES = "updates"


@dataclass
class Tally:
    """One table row: how often a fault was injected, and its effects."""

    tried: int = 0
    guesses: int = 0
    lost: int = 0
    doubled: int = 0
    repeated: int = 0
    recovery_s: list[float] = field(default_factory=list)

    @property
    def sentence(self) -> str:
        return (
            f"Of {self.guesses:,} guesses, {self.lost:,} were lost and {self.doubled:,} counted twice; "
            f"{self.repeated:,} {'message was' if self.repeated == 1 else 'messages were'} repeated."
        )

    def cells(self) -> list[str]:
        counts = (self.tried, self.guesses, self.lost, self.doubled, self.repeated)
        times = [NONE, NONE]
        if self.recovery_s:
            times = [f"{statistics.median(self.recovery_s):.1f}", f"{max(self.recovery_s):.1f}"]
        return [*(f"{count:,}" for count in counts), *times]


@dataclass
class FaultCounts:
    """The number of kills and cuts in one part."""

    kills: int = 0
    cuts: int = 0

    @property
    def sentence(self) -> str:
        return (
            f"Processes and servers were killed {self.kills:,} times and connections cut {self.cuts:,} times."
        )


def of_matrix(outcomes: Sequence[Outcome], broken: FaultCounts) -> str:
    """Report the matrix in total, by fault and by step."""
    by_harm = [
        [harm.description, *_of_cases(each for each in outcomes if each.case.harm is harm).cells()]
        for harm in HARMS
    ]
    by_step = [
        [
            f"{seam.who}: {seam.description}",
            *_of_cases(each for each in outcomes if each.case.seam is seam).cells(),
        ]
        for seam in SEAMS
    ]
    summary = (
        f"{len(outcomes):,} cases on SQLite and PostgreSQL, each with Valkey and Redis 7. "
        f"{_of_cases(outcomes).sentence}"
    )
    return "\n\n".join([summary, broken.sentence, _table("fault", by_harm), _table("step", by_step)])


def of_soak(soaks: Sequence[SoakResult], broken: FaultCounts, seconds: float) -> str:
    """Report the soak in total and by fault. Faults overlap, so recovery times are upper bounds."""
    by_fault: dict[str, list[Impact]] = {name: [] for name in RANDOM_FAULTS}
    for soak in soaks:
        for name, times in impacts(soak).items():
            by_fault[name] += times
    rows = [
        [RANDOM_FAULTS[name].description, *_of_impacts(times).cells()] for name, times in by_fault.items()
    ]
    found = [soak.found for soak in soaks]
    total = Tally(
        tried=sum(len(times) for times in by_fault.values()),
        guesses=sum(each.guesses for each in found),
        lost=sum(len(each.lost) for each in found),
        doubled=sum(len(each.doubled) for each in found),
        repeated=sum(len(each.repeated) for each in found),
    )
    summary = (
        f"{total.tried:,} faults in {seconds / 60:.0f} minutes. {total.sentence} "
        f"The rules refused {sum(len(each.refused) for each in found):,} of the guesses. "
        f"For {sum(len(each.unconfirmed) for each in found)} results, both delivery attempts were lost."
    )
    return "\n\n".join([summary, broken.sentence, _table("fault", rows)])


def of_steps(steps: dict[str, int], seed: int) -> str:
    """Report the comparison of each server with the model."""
    counts = " and ".join(f"{count:,} operations on {server}" for server, count in steps.items())
    return f"every reply matched the model in {counts} (seed {seed})."


def of_updates(updates: int, valid: int, seed: int) -> str:
    """Report the malformed updates and the valid guesses between them."""
    return f"{updates:,} malformed updates did not stop intake or lose any of {valid:,} valid guesses (seed {seed})."


def write(part: Part, text: str, source: str, page: Path = PAGE) -> None:
    """Replace a part's results on the page with the first paragraph of ``text``, or add them at its end.

    Args:
        source: the version and the command that gave these results.

    Raises:
        ValueError: the page has a begin marker for this part, but no end marker.
    """
    begin, end = f"<!-- figures of the {part} -->", f"<!-- end of the {part} -->"
    before, found, rest = page.read_text(encoding="utf-8").partition(begin)
    _, ended, after = rest.partition(end)
    if not found:
        before, after = f"{before}\n", "\n"
    elif not ended:
        raise ValueError(f"{page} must contain the markers {begin} and {end}")
    summary = text.partition("\n\n")[0]
    page.write_text(f"{before}{begin}\n\n{source}: {summary}\n\n{end}{after}", encoding="utf-8")


def _of_cases(outcomes: Iterable[Outcome]) -> Tally:
    tally = Tally()
    for each in outcomes:
        tally.tried += 1
        tally.guesses += each.found.guesses
        tally.lost += len(each.found.lost)
        tally.doubled += len(each.found.doubled)
        tally.repeated += len(each.found.repeated)
        tally.recovery_s.append(each.recovery_s)
    return tally


def _of_impacts(times: Sequence[Impact]) -> Tally:
    return Tally(
        len(times),
        sum(each.guesses for each in times),
        sum(each.lost for each in times),
        sum(each.doubled for each in times),
        sum(each.redelivered for each in times),
        [each.recovery_s for each in times],
    )


def _table(first: str, rows: Sequence[Sequence[str]]) -> str:
    head = [first, "tried", "guesses in flight", "lost", "doubled", "repeated messages"]
    return grid([[*head, "recovery (median, s)", "(longest, s)"], *rows])


def grid(rows: Sequence[Sequence[str]]) -> str:
    """Return a Markdown table with right-aligned numbers."""
    head, *body = rows
    lines = [head, ["---", *["---:"] * (len(head) - 1)], *body]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
