"""Add the `coachings` table, which records who asked the coach in which game."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0012"
down_revision = "0011"
branch_labels = None
depends_on = None

_IS_UNANSWERED = sa.text("answered_at IS NULL")


def upgrade() -> None:
    op.create_table(
        "coachings",
        sa.Column("game_id", sa.BigInteger().with_variant(sa.Integer, "sqlite"), nullable=False),
        sa.Column("player_id", sa.BigInteger, nullable=False),
        sa.Column(
            "job_id",
            sa.String(14).with_variant(sa.String(14, collation="C"), "postgresql"),
            nullable=False,
        ),
        sa.Column("helped", sa.Boolean, nullable=False),
        sa.Column("thread_id", sa.BigInteger, nullable=False),
        sa.Column("edits", sa.BigInteger),
        sa.Column("asked_at", sa.DateTime(timezone=True), nullable=False),
        sa.Column("answered_at", sa.DateTime(timezone=True)),
        sa.PrimaryKeyConstraint("game_id", "player_id", name="pk_coachings"),
        sa.UniqueConstraint("job_id", name="uq_coachings_job_id"),
        sa.ForeignKeyConstraint(["game_id"], ["games.id"], name="fk_coachings_game_id_games"),
        sa.ForeignKeyConstraint(["player_id"], ["players.id"], name="fk_coachings_player_id_players"),
    )
    op.create_index("ix_coachings_player_id", "coachings", ["player_id"])
    op.create_index(
        "ix_coachings_waiting",
        "coachings",
        ["job_id"],
        sqlite_where=_IS_UNANSWERED,
        postgresql_where=_IS_UNANSWERED,
    )


def downgrade() -> None:
    op.drop_table("coachings")
