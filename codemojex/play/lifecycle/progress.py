"""The progress in the daily that every ending shows: the streak, and whether today's puzzle is still to be played."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from datetime import date, timedelta
from typing import NamedTuple

from sqlalchemy import Connection, bindparam, select

from codemojex.play.daily.streaks import as_run
from codemojex.store.schema import days
from codemojex.store.statements import in_list

# A streak survives one missed day, so an earlier finish cannot be the end of a current streak.
_MAX_STREAK_GAP = timedelta(days=2)


class DailyProgress(NamedTuple):
    """A player's current streak, and whether they have finished today's daily."""

    streak: int = 0
    has_finished_today: bool = False


def load_daily_progress(
    tx: Connection, player_ids: Collection[int], today: str
) -> defaultdict[int, DailyProgress]:
    """Return the progress by player id, in at most one statement."""
    day = date.fromisoformat(today)
    params = {"players": player_ids, "since": (day - _MAX_STREAK_GAP).isoformat()}
    rows = tx.execute(_SELECT_LATEST_DAYS, params) if player_ids else ()
    # Each player's latest day comes last.
    return defaultdict(
        DailyProgress,
        {row.player_id: DailyProgress(as_run(row).as_of(day), row.day == today) for row in rows},
    )


_SELECT_LATEST_DAYS = (
    select(days.c.player_id, days.c.day, days.c.streak, days.c.freeze)
    .where(in_list(days.c.player_id, "players"), days.c.day >= bindparam("since"))
    .order_by(days.c.player_id, days.c.day)
)
