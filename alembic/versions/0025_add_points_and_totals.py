"""Add points leaderboards, player totals, and the rating changes of deleted games.

A database upgraded from a revision before 0017 keeps its points leaderboards unchanged. Version 0.1.0 dropped those
leaderboards, so if it migrated the database, they are rebuilt from `finishes`. Points from deleted games are estimated
from `sums`.

Running 0.1.0 processes keep working: the new column has a default, and the new rows are deleted with their player.
"""

from __future__ import annotations

from datetime import UTC, datetime
from zoneinfo import ZoneInfo

import sqlalchemy as sa

from alembic import context, op

revision = "0025"
down_revision = "0024"
branch_labels = None
depends_on = None

# One row per result and leaderboard; scope 0 is the global one. Forgotten players have negative ids.
_CREATE_RESULTS = """
CREATE TEMPORARY TABLE results AS
SELECT CASE WHEN boards.of_group THEN rooms.chat_id ELSE 0 END AS scope, player_id, finishes.closed_at, 1 AS games,
       CASE WHEN won THEN 1 ELSE 0 END AS wins, CASE WHEN cracked THEN 1 ELSE 0 END AS cracks, guesses,
       CASE WHEN closed_reason = 'gave_up' THEN 0 ELSE points END AS points
FROM finishes JOIN games ON games.id = finishes.game_id JOIN rooms ON rooms.id = games.room_id
CROSS JOIN (SELECT false AS of_group UNION ALL SELECT true) AS boards
WHERE player_id > 0 AND (NOT boards.of_group OR rooms.kind IN ('group', 'topic'))
"""
# `sums` has no dates, hints or partial scores, so the points of deleted games are estimated: a cracked code gets its
# level's full score, and any other game gets 0.
_INSERT_DELETED_RESULTS = """
INSERT INTO results (scope, player_id, games, wins, cracks, guesses, points)
SELECT CASE WHEN boards.of_group THEN scope ELSE 0 END, player_id, games, wins,
       CASE WHEN guesses > 0 THEN games ELSE 0 END, guesses * games,
       CASE WHEN guesses = 0 THEN 0 WHEN level = 'first' THEN 400 WHEN level = 'easy' THEN 500 ELSE 600 END
FROM sums CROSS JOIN (SELECT false AS of_group UNION ALL SELECT true) AS boards
WHERE NOT boards.of_group OR scope <> 0
"""
_INSERT_TOTALS = """
INSERT INTO totals (player_id, games, wins, cracks, guesses, points, best)
SELECT player_id, sum(games), sum(wins), sum(cracks), sum(guesses), sum(points * games), max(points)
FROM results WHERE scope = 0 GROUP BY player_id
"""
_INSERT_SAVED_POINTS = """
INSERT INTO points (scope, period, player_id, points, wins, games)
SELECT scope, period, player_id, points, wins, games FROM seasons_before_ratings
"""
_IS_UNCOUNTED = sa.text("NOT counted")


def upgrade() -> None:
    # Add the column first, because the resulting table lock keeps running processes from adding results until the
    # migration commits.
    op.add_column(
        "finishes", sa.Column("counted", sa.Boolean, nullable=False, server_default=sa.text("false"))
    )
    op.execute("UPDATE finishes SET counted = true")
    op.create_index(
        "ix_finishes_uncounted",
        "finishes",
        ["game_id"],
        sqlite_where=_IS_UNCOUNTED,
        postgresql_where=_IS_UNCOUNTED,
    )
    _create_tables()
    for statement in (_CREATE_RESULTS, _INSERT_DELETED_RESULTS, _INSERT_TOTALS):
        op.execute(statement)
    if sa.inspect(op.get_bind()).has_table("seasons_before_ratings"):
        op.execute(_INSERT_SAVED_POINTS)
        op.drop_table("seasons_before_ratings")
    else:
        _rebuild_points(context.config.attributes["tz"])
    op.drop_table("results")
    op.create_index("ix_points_player_id", "points", ["player_id"])
    op.create_index("ix_points_board", "points", ["scope", "period", sa.text("points DESC"), "player_id"])


def _create_tables() -> None:
    op.create_table(
        "points",
        sa.Column("scope", sa.BigInteger, primary_key=True),
        sa.Column("period", sa.String(12), primary_key=True),
        _player_id(),
        sa.Column("points", sa.BigInteger, nullable=False),
        sa.Column("wins", sa.Integer, nullable=False),
        sa.Column("games", sa.Integer, nullable=False),
    )
    op.create_table(
        "totals",
        _player_id(),
        *(sa.Column(name, sa.Integer, nullable=False) for name in ("games", "wins", "cracks", "guesses")),
        sa.Column("points", sa.BigInteger, nullable=False),
        sa.Column("best", sa.Integer, nullable=False),
    )
    op.create_table(
        "rating_changes",
        _player_id(),
        sa.Column("closed_at", sa.DateTime(timezone=True), primary_key=True),
        sa.Column("game_id", sa.BigInteger, primary_key=True),
        sa.Column("moved", sa.Integer, nullable=False),
    )


def _player_id() -> sa.Column[int]:
    return sa.Column(
        "player_id", sa.BigInteger, sa.ForeignKey("players.id", ondelete="CASCADE"), primary_key=True
    )


def _rebuild_points(tz: str) -> None:
    """Sum the results by day, week, month and all time. Results without a date count for all time only."""
    names = ("scope", "period", "player_id", "points", "wins", "games")
    points = sa.table("points", *map(sa.column, names))
    for period in (*_dated_periods(tz), sa.literal("all")):
        columns = (period.label(name) if name == "period" else sa.column(name) for name in names)
        row = sa.select(*columns).select_from(sa.table("results")).subquery().c
        key = row.scope, row.period, row.player_id
        select_sums = sa.select(*key, *map(sa.func.sum, (row.points * row.games, row.wins, row.games)))
        op.execute(
            points.insert().from_select(names, select_sums.where(row.period.is_not(None)).group_by(*key))
        )


def _dated_periods(tz: str) -> list[sa.ColumnElement[str]]:
    """Return SQL for the local day, ISO week and month of `closed_at`."""
    connection, closed_at = op.get_bind(), sa.column("closed_at")
    if connection.dialect.name == "postgresql":
        # AT TIME ZONE would read a name such as CET as a fixed offset; the setting applies daylight saving time.
        connection.execute(sa.select(sa.func.set_config("TimeZone", tz, True)))
        return [
            sa.func.to_char(closed_at, date_format) for date_format in ("YYYY-MM-DD", 'IYYY-"W"IW', "YYYY-MM")
        ]

    def local_time(utc: str | None, date_format: str) -> str | None:
        return utc and datetime.fromisoformat(utc).replace(tzinfo=UTC).astimezone(ZoneInfo(tz)).strftime(
            date_format
        )

    connection.connection.create_function("local_time", 2, local_time)  # SQLite has no time zones
    return [sa.func.local_time(closed_at, date_format) for date_format in ("%Y-%m-%d", "%G-W%V", "%Y-%m")]


def downgrade() -> None:
    for table in ("rating_changes", "totals", "points"):
        op.drop_table(table)
    op.drop_index("ix_finishes_uncounted", "finishes")
    op.drop_column("finishes", "counted")
    # Version 0.1.0 has no blind mode, and would reject every /new without arguments from these players.
    op.execute("UPDATE players SET mode = NULL WHERE mode = 'blind'")
