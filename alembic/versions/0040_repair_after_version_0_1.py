"""Repair the points that version 0.1.0 left while it ran beside a later release. It can no longer use the database.

That version knows neither `points` nor `totals`. It did not count its results, and left a group's points behind when
the group became a supergroup. Each repair first checks whether it is needed, so it is safe to repeat, and normally
locks nothing.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, date
from typing import Any
from zoneinfo import ZoneInfo

import sqlalchemy as sa

from alembic import context, op

revision = "0040"
down_revision = "0039"
branch_labels = None
depends_on = None

_ANY_UNCOUNTED = sa.text("SELECT 1 FROM finishes WHERE NOT counted LIMIT 1")
# Forgotten players have negative ids. Adding zero keeps the planner on the partial index of uncounted results.
_SELECT_UNCOUNTED = sa.text("""
SELECT player_id, CASE WHEN rooms.kind IN ('group', 'topic') THEN rooms.chat_id END AS group_id, day,
       finishes.closed_at, CASE WHEN closed_reason = 'gave_up' THEN 0 ELSE points END AS points, guesses,
       CASE WHEN won THEN 1 ELSE 0 END AS wins, CASE WHEN cracked THEN 1 ELSE 0 END AS cracks
FROM finishes JOIN games ON games.id = finishes.game_id JOIN rooms ON rooms.id = games.room_id
WHERE NOT counted AND player_id + 0 > 0
""").columns(closed_at=sa.DateTime(timezone=True))
_ADD_POINTS = """
INSERT INTO points (scope, period, player_id, points, wins, games) {}
ON CONFLICT (scope, period, player_id) DO UPDATE
SET points = points.points + excluded.points, wins = points.wins + excluded.wins, games = points.games + excluded.games
"""
_ADD_RESULT = sa.text(_ADD_POINTS.format("VALUES (:scope, :period, :player_id, :points, :wins, 1)"))
_ADD_TO_TOTALS = sa.text("""
INSERT INTO totals (player_id, games, wins, cracks, guesses, points, best)
VALUES (:player_id, 1, :wins, :cracks, :guesses, :points, :best)
ON CONFLICT (player_id) DO UPDATE
SET games = totals.games + 1, wins = totals.wins + excluded.wins, cracks = totals.cracks + excluded.cracks,
    guesses = totals.guesses + excluded.guesses, points = totals.points + excluded.points,
    best = CASE WHEN excluded.best > totals.best THEN excluded.best ELSE totals.best END
""")

_SELECT_STRANDED = sa.text("""
SELECT id AS old, moved_to AS new FROM chats
WHERE moved_to IS NOT NULL AND EXISTS (SELECT 1 FROM points WHERE scope = chats.id)
""")
_COPY_STRANDED = sa.text(
    _ADD_POINTS.format(
        "SELECT CAST(:new AS BIGINT), period, player_id, points, wins, games FROM points WHERE scope = :old"
    )
)
_DELETE_STRANDED = sa.text("DELETE FROM points WHERE scope = :old")


def upgrade() -> None:
    connection = op.get_bind()
    if not (connection.execute(_ANY_UNCOUNTED).first() or connection.execute(_SELECT_STRANDED).first()):
        return
    # Versions 0.3.0 and 0.4.0 may be running, and do the same repairs. On SQLite, the write lock makes them wait.
    if connection.dialect.name == "postgresql":
        op.execute("LOCK TABLE finishes, points, totals IN EXCLUSIVE MODE")
    zone = ZoneInfo(context.config.attributes["tz"])
    for result in connection.execute(_SELECT_UNCOUNTED).all():
        connection.execute(_ADD_RESULT, list(_leaderboard_rows(result, zone)))
        connection.execute(_ADD_TO_TOTALS, {**result._asdict(), "best": result.points})
    op.execute("UPDATE finishes SET counted = true WHERE NOT counted")
    for chat in connection.execute(_SELECT_STRANDED).mappings().all():
        connection.execute(_COPY_STRANDED, chat)
        connection.execute(_DELETE_STRANDED, chat)


def downgrade() -> None:
    """Keep the repairs, which are correct for every release."""


def _leaderboard_rows(result: sa.Row[*tuple[Any, ...]], zone: ZoneInfo) -> Iterator[dict[str, Any]]:
    """Yield a result once for each period, on the global leaderboard and on its group's. A daily has its own day."""
    closed_at = result.closed_at.replace(tzinfo=result.closed_at.tzinfo or UTC)
    day = result.day or closed_at.astimezone(zone).date().isoformat()
    year, week, _ = date.fromisoformat(day).isocalendar()
    for scope in {0, result.group_id or 0}:
        for period in (day, f"{year}-W{week:02}", day[:7], "all"):
            yield {**result._asdict(), "scope": scope, "period": period}
