"""Daily streaks: consecutive days on which a player finished the daily, with one missed day in seven forgiven.

The freeze is automatic: it covers a missed day when the player returns on the next one. A streak depends only
on which days were finished, so recounting always gives the same result.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import date, timedelta

THAW = timedelta(days=7)
"""From one day that a freeze covers to the next that one can."""

_A_DAY = timedelta(days=1)


@dataclass(frozen=True, slots=True)
class Run:
    """A streak as of a day that was finished.

    Attributes:
        length: finished days up to this one; those that a freeze has covered add nothing.
        freeze: the last day that a freeze has covered; None: every day was finished.
    """

    day: date
    length: int
    freeze: date | None = None

    def as_of(self, today: date) -> int:
        """How long it is for who has not finished a later day; 0 when finishing ``today`` would begin a new one."""
        return self.length if self.day >= today else follow(self, today).length - 1


def follow(run: Run | None, day: date) -> Run:
    """The streak once a later ``day`` is finished.

    A second missed day within seven costs what came before the first: so no day that is finished, or whose score
    comes late, ever makes a streak shorter.
    """
    missed = day - _A_DAY
    if run is None or run.day < missed - _A_DAY:
        return Run(day, 1)
    if run.day == missed:
        return Run(day, run.length + 1, run.freeze)
    kept = run.length if run.freeze is None or missed - run.freeze >= THAW else (run.day - run.freeze).days
    return Run(day, kept + 1, missed)


def runs(days: Iterable[date]) -> Iterator[Run]:
    """The streak as of each of these days, which are in order."""
    run = None
    for day in days:
        run = follow(run, day)
        yield run
