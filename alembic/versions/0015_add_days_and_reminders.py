"""Add finished days with their streaks, daily result counts, and reminders.

Streaks are recounted, because one missed day in seven no longer breaks them. No streak becomes shorter.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from datetime import date, timedelta
from typing import Any

import sqlalchemy as sa

from alembic import op

revision = "0015"
down_revision = "0014"
branch_labels = None
depends_on = None

bigint = sa.BigInteger()
timestamp = sa.DateTime(timezone=True)
_BATCH_SIZE = 1_000

_DAYS = sa.table(
    "days",
    sa.column("player_id", bigint),
    sa.column("day", sa.String(10)),
    sa.column("guesses", sa.Integer()),
    sa.column("streak", sa.Integer()),
    sa.column("freeze", sa.String(10)),
    sa.column("finished_at", timestamp),
)
_SELECT_FINISHED_DAILIES = sa.text("""
SELECT guesses.player_id, rooms.day, MAX(guesses.scored_at) AS finished_at,
       CASE WHEN MAX(guesses.exact) = MAX(LENGTH(guesses.symbols)) THEN COUNT(*) ELSE 0 END AS guesses
FROM guesses JOIN games ON games.id = guesses.game_id JOIN rooms ON rooms.id = games.room_id
WHERE rooms.kind = 'daily'
GROUP BY guesses.player_id, rooms.day, games.guess_limit
HAVING COUNT(guesses.points) = COUNT(*)
   AND (MAX(guesses.exact) = MAX(LENGTH(guesses.symbols)) OR COUNT(*) >= games.guess_limit)
ORDER BY guesses.player_id, rooms.day
""").columns(player_id=bigint, day=sa.String(10), finished_at=timestamp, guesses=sa.Integer())


def upgrade() -> None:
    op.create_table(
        "days",
        sa.Column("player_id", bigint, nullable=False),
        sa.Column("day", sa.String(10), nullable=False),
        sa.Column("guesses", sa.Integer(), nullable=False),
        sa.Column("streak", sa.Integer(), nullable=False),
        sa.Column("freeze", sa.String(10)),
        sa.Column("finished_at", timestamp, nullable=False),
        sa.PrimaryKeyConstraint("player_id", "day", name="pk_days"),
        sa.ForeignKeyConstraint(["player_id"], ["players.id"], name="fk_days_player_id_players"),
    )
    op.create_table(
        "tallies",
        sa.Column("day", sa.String(10), nullable=False),
        sa.Column("guesses", sa.Integer(), autoincrement=False, nullable=False),
        sa.Column("players", sa.Integer(), nullable=False),
        sa.PrimaryKeyConstraint("day", "guesses", name="pk_tallies"),
    )
    op.create_table(
        "reminders",
        sa.Column("player_id", bigint, autoincrement=False, nullable=False),
        sa.Column("minute", sa.Integer()),
        sa.Column("ahead", sa.Integer()),
        sa.Column("due_at", timestamp),
        sa.Column("reminded", sa.String(10)),
        sa.Column("unanswered", sa.Integer(), server_default=sa.text("0"), nullable=False),
        sa.PrimaryKeyConstraint("player_id", name="pk_reminders"),
        sa.ForeignKeyConstraint(["player_id"], ["players.id"], name="fk_reminders_player_id_players"),
    )
    is_scheduled = sa.text("due_at IS NOT NULL")
    op.create_index(
        "ix_reminders_due_at",
        "reminders",
        ["due_at"],
        sqlite_where=is_scheduled,
        postgresql_where=is_scheduled,
    )
    _backfill_days()
    for name in ("streak", "best_streak", "streak_day"):
        op.drop_column("players", name)


def _backfill_days() -> None:
    connection = op.get_bind()
    finishes = connection.execute(_SELECT_FINISHED_DAILIES).all()
    tallies: dict[tuple[str, int], int] = {}
    for row in finishes:
        tallies[row.day, row.guesses] = tallies.get((row.day, row.guesses), 0) + 1
    # Forgotten players have negative ids. They count only in the tallies.
    rows = list(_rows_with_streaks(row for row in finishes if row.player_id > 0))
    for start in range(0, len(rows), _BATCH_SIZE):
        connection.execute(sa.insert(_DAYS), rows[start : start + _BATCH_SIZE])
    tally_rows = [{"day": day, "guesses": n, "players": players} for (day, n), players in tallies.items()]
    if tally_rows:
        connection.execute(
            sa.text("INSERT INTO tallies (day, guesses, players) VALUES (:day, :guesses, :players)"),
            tally_rows,
        )


def _rows_with_streaks(finishes: Iterable[Any]) -> Iterator[dict[str, Any]]:
    """Yield rows for `days`, ordered by player and day, with streaks. A freeze covers one missed day in seven."""
    player, last_day, streak, freeze = None, date.min, 0, None
    for row in finishes:
        day = date.fromisoformat(row.day)
        gap = (day - last_day).days if row.player_id == player else 0
        missed_day = day - timedelta(days=1)
        if gap == 1:
            streak += 1
        elif gap == 2:
            # A streak survives one missed day in seven. After a second one, it restarts from the first missed day.
            can_freeze = freeze is None or (missed_day - freeze).days >= 7
            streak, freeze = (streak if can_freeze else (last_day - freeze).days) + 1, missed_day
        else:
            streak, freeze = 1, None
        player, last_day = row.player_id, day
        yield {
            "player_id": player,
            "day": row.day,
            "guesses": row.guesses,
            "streak": streak,
            "freeze": None if freeze is None else freeze.isoformat(),
            "finished_at": row.finished_at,
        }


def downgrade() -> None:
    zero = sa.text("0")
    op.add_column("players", sa.Column("streak", sa.Integer(), server_default=zero, nullable=False))
    op.add_column("players", sa.Column("best_streak", sa.Integer(), server_default=zero, nullable=False))
    op.add_column("players", sa.Column("streak_day", sa.String(10)))
    op.execute(
        "UPDATE players SET streak_day = (SELECT MAX(day) FROM days WHERE days.player_id = players.id),"
        " best_streak = COALESCE((SELECT MAX(streak) FROM days WHERE days.player_id = players.id), 0)"
    )
    op.execute(
        "UPDATE players SET streak = COALESCE((SELECT days.streak FROM days"
        " WHERE days.player_id = players.id AND days.day = players.streak_day), 0)"
    )
    op.drop_index("ix_reminders_due_at", "reminders")
    for table in ("reminders", "tallies", "days"):
        op.drop_table(table)
