"""Repair the daily points and dropped notices that version 0.2.0 left. It can no longer use the database.

Each repair first checks whether it is needed, so it is safe to repeat, and normally locks nothing. The work depends on
the players of the unsettled dailies and on the dropped notices, not on the size of the history.
"""

from __future__ import annotations

from datetime import UTC, date, datetime, timedelta
from typing import Any
from zoneinfo import ZoneInfo

import sqlalchemy as sa

from alembic import context, op

revision = "0039"
down_revision = "0038"
branch_labels = None
depends_on = None

_TIME = sa.DateTime(timezone=True)

# Without a condition on `scope`, this reads only the partial index.
_SELECT_UNSETTLED_PERIODS = "SELECT DISTINCT period FROM points WHERE unsettled_points > 0"
_SELECT_OPEN_DAILIES = """
SELECT day, games.id FROM games CROSS JOIN rooms
WHERE games.closed_at IS NULL AND rooms.id = games.room_id AND day IS NOT NULL
"""
_SELECT_ENDING_DAYS = """
SELECT day FROM rooms WHERE ending IS NOT NULL AND EXISTS (SELECT 1 FROM games WHERE room_id = rooms.id)
"""
# Version 0.2.0 does not increment `credited`, so this spares most upgrades from reading the daily's guesses.
_COUNT_UNCREDITED = "SELECT sum(players - credited) FROM tallies WHERE day = :day"
# The players who have finished an open daily but have no points for it. They earn the value of their best guess, less
# 60 for each hint. Forgotten players have negative ids.
_OMITTED_FINISHERS = """
FROM (
    SELECT player_id, max(CASE WHEN mode = 'pegs' THEN 100 * exact + 10 * misplaced ELSE points END)
           - 60 * (SELECT count(*) FROM hints WHERE game_id = :game AND player_id = guesses.player_id) AS earned
    FROM guesses JOIN games ON games.id = game_id WHERE game_id = :game AND player_id > 0 AND NOT late
    GROUP BY player_id
) AS best
WHERE earned > 0
  AND EXISTS (SELECT 1 FROM days WHERE player_id = best.player_id AND day = :day)
  AND NOT EXISTS (
      SELECT 1 FROM points WHERE scope = 0 AND period = :day AND player_id = best.player_id AND unsettled_points > 0
  )
"""
_SELECT_OMITTED_FINISHER = f"SELECT 1 {_OMITTED_FINISHERS} LIMIT 1"
_ADD_UNSETTLED_POINTS = """
INSERT INTO points (scope, period, player_id, points, wins, games, unsettled_points)
SELECT 0, CAST(:period AS VARCHAR), player_id, 0, 0, 0, {}
ON CONFLICT (scope, period, player_id)
DO UPDATE SET unsettled_points = points.unsettled_points + excluded.unsettled_points
"""
_ADD_OMITTED_FINISHERS = _ADD_UNSETTLED_POINTS.format(f"earned {_OMITTED_FINISHERS}")
_ADD_DAY_TO_PERIOD = _ADD_UNSETTLED_POINTS.format(
    "unsettled_points FROM points WHERE scope = 0 AND period = :day AND unsettled_points > 0"
)
_CLEAR_PERIOD = (
    "UPDATE points SET unsettled_points = 0 WHERE scope = 0 AND period = :period AND unsettled_points > 0"
)
_SELECT_CLOSED_DAILY = (
    "SELECT games.id, closed_at FROM games JOIN rooms ON rooms.id = room_id WHERE day = :day"
)
_ADD_RESULTS = """
UPDATE points SET points = points.points + :sign * finishes.points, games = points.games + :sign,
                  wins = points.wins + CASE WHEN won THEN :sign ELSE 0 END
FROM finishes
WHERE game_id = :game AND counted AND scope = 0 AND period = :period AND points.player_id = finishes.player_id
  AND points.player_id IN (SELECT player_id FROM points WHERE scope = 0 AND period = :day AND unsettled_points > 0)
"""

# An older notice stays dropped, so that an upgrade sends no stale messages.
_MAX_NOTICE_AGE = timedelta(days=1)
# The first condition is that of `ix_notices_unreadable`. The last two leave out the chats of forgotten
# players, and the notices whose data was erased when they were dropped.
_SELECT_DROPPED_NOTICES = """
SELECT id, guess_id FROM notices
WHERE sent_at IS NULL AND (failure = 'unreadable' OR (failure IS NULL AND unreadable_by > 0))
  AND failure IS NOT NULL AND failed_at > :since AND chat_id >= -9007199254740992
  AND (data <> '{}' OR player_id IS NOT NULL OR game_id IS NOT NULL)
"""
# 2000 stands for version 0.2.0, so the sweep of any later release restores the notice. A card may have only one pending
# notice, which shows its current state.
_MARK_SKIPPED = """
UPDATE notices SET failure = NULL, failed_at = NULL, unreadable_by = 2000
WHERE id = :id AND failure = 'unreadable' AND NOT EXISTS (
    SELECT 1 FROM notices AS other
    WHERE other.card_id = notices.card_id AND other.sent_at IS NULL AND other.failure IS NULL AND other.sends = 0
)
"""
_RESTORE_GUESS = "UPDATE guesses SET dropped_at = NULL WHERE id = :id"


def upgrade() -> None:
    if _needs_points_repair():
        _lock(sa.text("LOCK TABLE games, points IN EXCLUSIVE MODE"))
        _repair_points(ZoneInfo(context.config.attributes["tz"]))
    if dropped := _dropped_notices():
        _lock(sa.text("LOCK TABLE notices IN EXCLUSIVE MODE"))
        for id, guess_id in dropped:
            if _run(sa.text(_MARK_SKIPPED), id=id).rowcount and guess_id is not None:
                _run(sa.text(_RESTORE_GUESS), id=guess_id)


def downgrade() -> None:
    """Keep the repairs, which are correct for every release."""


def _run(statement: sa.TextClause, **values: object) -> sa.CursorResult[*tuple[Any, ...]]:
    return op.get_bind().execute(statement, values)


def _lock(statement: sa.TextClause) -> None:
    """Make a running version 0.3.0, which does the same repairs, wait. On SQLite, the write lock already does."""
    if op.get_bind().dialect.name == "postgresql":
        _run(statement)


def _periods_of(day: str) -> tuple[str, ...]:
    year, week, _ = date.fromisoformat(day).isocalendar()
    return day, f"{year}-W{week:02}", day[:7], "all"


def _unsettled_days() -> set[str]:
    """Return the days whose daily is open, or is still recording its results."""
    return {*_run(sa.text(_SELECT_OPEN_DAILIES)).scalars(), *_run(sa.text(_SELECT_ENDING_DAYS)).scalars()}


def _needs_points_repair() -> bool:
    periods = set(_run(sa.text(_SELECT_UNSETTLED_PERIODS)).scalars())
    return bool(periods.difference(*map(_periods_of, periods & _unsettled_days()))) or any(
        _run(sa.text(_SELECT_OMITTED_FINISHER), day=day, game=game_id).first()
        for day, game_id in _run(sa.text(_SELECT_OPEN_DAILIES)).all()
        if _run(sa.text(_COUNT_UNCREDITED), day=day).scalar()
    )


def _repair_points(zone: ZoneInfo) -> None:
    """Version 0.2.0 neither adds `unsettled_points` when a player finishes a daily, nor removes them at settlement."""
    unsettled_days = _unsettled_days()
    for period in sorted(set(_run(sa.text(_SELECT_UNSETTLED_PERIODS)).scalars()) - unsettled_days):
        _move_results_to_their_day(period, zone)
        _run(sa.text(_CLEAR_PERIOD), period=period)
    for day, game_id in _run(sa.text(_SELECT_OPEN_DAILIES)).all():
        _run(sa.text(_ADD_OMITTED_FINISHERS), period=day, day=day, game=game_id)
    # The weeks, months and all-time rows were cleared above. Rebuild them from the days.
    for day in unsettled_days:
        for period in _periods_of(day)[1:]:
            _run(sa.text(_ADD_DAY_TO_PERIOD), period=period, day=day)


def _move_results_to_their_day(day: str, zone: ZoneInfo) -> None:
    """Version 0.2.0 counts a daily for the day of its settlement. Move back the results that were already shown."""
    query = sa.text(_SELECT_CLOSED_DAILY).columns(closed_at=_TIME)
    for game_id, closed_at in op.get_bind().execute(query, {"day": day}).all():
        settled_day = closed_at.replace(tzinfo=closed_at.tzinfo or UTC).astimezone(zone).date().isoformat()
        for wrong, right in zip(_periods_of(settled_day), _periods_of(day), strict=True):
            if wrong != right:
                _run(sa.text(_ADD_RESULTS), game=game_id, day=day, period=wrong, sign=-1)
                _run(sa.text(_ADD_RESULTS), game=game_id, day=day, period=right, sign=1)


def _dropped_notices() -> list[sa.Row[*tuple[Any, ...]]]:
    """Return the notices that a 0.2.0 sender could not render, or that version 0.3.0 hid from one, newest first."""
    since = sa.bindparam("since", datetime.now(UTC) - _MAX_NOTICE_AGE, _TIME)
    return sorted(op.get_bind().execute(sa.text(_SELECT_DROPPED_NOTICES).bindparams(since)), reverse=True)
