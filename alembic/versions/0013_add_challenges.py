"""Add challenges, which let friends play their own games with the secret code of a finished game."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0013"
down_revision = "0012"
branch_labels = None
depends_on = None

row_id = sa.BigInteger().with_variant(sa.Integer, "sqlite")
_HAS_CHALLENGE = sa.text("challenge_id IS NOT NULL")


def upgrade() -> None:
    op.create_table(
        "challenges",
        sa.Column("id", row_id, nullable=False),
        sa.Column("code", sa.String(12), nullable=False),
        sa.Column("game_id", row_id, nullable=False),
        sa.Column("root_id", row_id, nullable=False),
        sa.Column("player_id", sa.BigInteger, nullable=False),
        sa.Column("created_at", sa.DateTime(timezone=True), nullable=False),
        sa.PrimaryKeyConstraint("id", name="pk_challenges"),
        sa.ForeignKeyConstraint(["game_id"], ["games.id"], name="fk_challenges_game_id_games"),
        sa.ForeignKeyConstraint(["root_id"], ["games.id"], name="fk_challenges_root_id_games"),
        sa.ForeignKeyConstraint(["player_id"], ["players.id"], name="fk_challenges_player_id_players"),
        sa.UniqueConstraint("code", name="uq_challenges_code"),
        sa.UniqueConstraint("game_id", name="uq_challenges_game_id"),
    )
    op.create_index("ix_challenges_root_id", "challenges", ["root_id"])
    op.create_index("ix_challenges_player_id", "challenges", ["player_id"])
    op.add_column("games", sa.Column("challenge_id", row_id))
    op.create_index(
        "ix_games_challenge_id",
        "games",
        ["challenge_id"],
        sqlite_where=_HAS_CHALLENGE,
        postgresql_where=_HAS_CHALLENGE,
    )


def downgrade() -> None:
    op.drop_index("ix_games_challenge_id", "games")
    op.drop_column("games", "challenge_id")
    op.drop_table("challenges")
