"""Index rows by player, mark the guesses of dropped notices, and remove the text of stored replies.

The indexes let export and deletion requests run without table scans.
"""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0004"
down_revision = "0003"
branch_labels = None
depends_on = None

timestamp = sa.DateTime(timezone=True)

_PERSONAL_COLUMNS = (
    ("members", "player_id"),
    ("games", "opened_by"),
    ("guesses", "player_id"),
    ("hints", "player_id"),
    ("votes", "player_id"),
    ("drafts", "player_id"),
    ("cards", "player_id"),
    ("notices", "player_id"),
    ("told_once", "subject"),
)
_SPARSE_COLUMNS = (("games", "winner_id"), ("notices", "card_id"))
_OLD_UNDELIVERED_CONDITION = sa.text("scored_at IS NOT NULL AND told_at IS NULL")
_UNDELIVERED_CONDITION = sa.text("scored_at IS NOT NULL AND told_at IS NULL AND dropped_at IS NULL")

# Backfill `dropped_at` for guesses whose notice has already been dropped.
_BACKFILL_DROPPED_AT = """
    UPDATE guesses SET dropped_at = (SELECT failed_at FROM notices WHERE notices.guess_id = guesses.id)
    WHERE scored_at IS NOT NULL AND told_at IS NULL
    AND EXISTS (SELECT 1 FROM notices WHERE notices.guess_id = guesses.id
                AND sent_at IS NULL AND failure IS NOT NULL AND failed_at IS NOT NULL)
"""
# Erase the text of sent and dropped replies. It may name any player, and a deletion request could not find it.
_ERASE_REPLY_TEXTS = """
    UPDATE notices SET data = '{}'
    WHERE player_id IS NULL AND game_id IS NULL AND (sent_at IS NOT NULL OR failure IS NOT NULL)
"""


def _create_undelivered_index(where: sa.TextClause) -> None:
    op.create_index("ix_guesses_untold", "guesses", ["id"], sqlite_where=where, postgresql_where=where)


def _recreate_leaderboard_index(*columns: str | sa.TextClause) -> None:
    op.drop_index("ix_seasons_board", "seasons")
    op.create_index("ix_seasons_board", "seasons", list(columns))


def upgrade() -> None:
    op.add_column("guesses", sa.Column("dropped_at", timestamp))
    op.execute(_BACKFILL_DROPPED_AT)
    op.execute(_ERASE_REPLY_TEXTS)
    op.drop_index("ix_guesses_untold", "guesses")
    _create_undelivered_index(_UNDELIVERED_CONDITION)
    for table, column in _PERSONAL_COLUMNS:
        op.create_index(f"ix_{table}_{column}", table, [column])
    for table, column in _SPARSE_COLUMNS:
        is_set = sa.column(column).is_not(None)
        op.create_index(f"ix_{table}_{column}", table, [column], sqlite_where=is_set, postgresql_where=is_set)
    _recreate_leaderboard_index("scope", "period", sa.text("points DESC"), "player_id")


def downgrade() -> None:
    _recreate_leaderboard_index("scope", "period", "points")
    for table, column in (*_SPARSE_COLUMNS, *_PERSONAL_COLUMNS):
        op.drop_index(f"ix_{table}_{column}", table)
    op.drop_index("ix_guesses_untold", "guesses")
    _create_undelivered_index(_OLD_UNDELIVERED_CONDITION)
    op.drop_column("guesses", "dropped_at")
