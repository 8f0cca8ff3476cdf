"""Daily streaks: consecutive days on which a player finished the daily, with one missed day in seven forgiven.

A forgiven day is said to be covered by a freeze. It applies automatically if the player finishes the next day's puzzle.
A streak depends only on which days were finished, so recounting always gives the same result.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date, timedelta

FREEZE_INTERVAL = timedelta(days=7)
"""The minimum interval between two missed days that are both covered by a freeze."""

_ONE_DAY = timedelta(days=1)


@dataclass(frozen=True, slots=True)
class Run:
    """A streak as of ``day``, on which the player finished the daily.

    Attributes:
        length: the number of finished days in the streak. Days covered by a freeze do not count.
        freeze: the last day covered by a freeze; None if no day was missed.
    """

    day: date
    length: int
    freeze: date | None = None

    def as_of(self, today: date) -> int:
        """Return the length as of ``today``, or 0 if finishing ``today`` would start a new streak.

        This assumes that the player has finished no day after `day`.
        """
        return self.length if self.day >= today else extend_run(self, today).length - 1


def extend_run(run: Run | None, day: date) -> Run:
    """Return the streak after the player finishes a later ``day``.

    After a second missed day within seven days, the streak loses only the days before the first missed day. This
    ensures that finishing a day never shortens a streak, even if its score arrives late.
    """
    previous_day = day - _ONE_DAY
    if run is None or run.day < previous_day - _ONE_DAY:
        return Run(day, 1)
    if run.day == previous_day:
        return Run(day, run.length + 1, run.freeze)
    kept_length = (
        run.length
        if run.freeze is None or previous_day - run.freeze >= FREEZE_INTERVAL
        else (run.day - run.freeze).days
    )
    return Run(day, kept_length + 1, previous_day)
