"""Add what the Mini App stores: a flag on its guesses, the coach's reviews, and players' notes.

No table is rewritten, because the new columns are nullable or have a constant default. Running processes of
version 0.1.0 ignore them.
"""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0030"
down_revision = "0029"
branch_labels = None
depends_on = None


def upgrade() -> None:
    for table in ("guesses", "coachings"):
        op.add_column(
            table, sa.Column("in_app", sa.Boolean(), nullable=False, server_default=sa.text("false"))
        )
    op.add_column("coachings", sa.Column("review", sa.Text()))
    op.create_table(
        "notes",
        sa.Column("game_id", sa.BigInteger().with_variant(sa.Integer, "sqlite"), nullable=False),
        sa.Column("player_id", sa.BigInteger(), nullable=False),
        sa.Column("crossed_out", sa.Text(), nullable=False),
        sa.Column("locked", sa.Text(), nullable=False),
        # Deletes cascade, so that older processes that are unaware of this table can still delete games and players.
        sa.ForeignKeyConstraint(["game_id"], ["games.id"], name="fk_notes_game_id_games", ondelete="CASCADE"),
        sa.ForeignKeyConstraint(
            ["player_id"], ["players.id"], name="fk_notes_player_id_players", ondelete="CASCADE"
        ),
        sa.PrimaryKeyConstraint("game_id", "player_id", name="pk_notes"),
    )
    op.create_index("ix_notes_player_id", "notes", ["player_id"])


def downgrade() -> None:
    op.drop_table("notes")
    # Without the flag, a review that was requested in the app would be sent to the chat.
    op.execute("UPDATE coachings SET answered_at = asked_at WHERE in_app AND answered_at IS NULL")
    op.drop_column("coachings", "review")
    for table in ("coachings", "guesses"):
        op.drop_column(table, "in_app")
