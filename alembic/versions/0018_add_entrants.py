"""Add the `entrants` table: the players who joined a daily from a group's post and are listed on it."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0018"
down_revision = "0017"
branch_labels = None
depends_on = None

row_id = sa.BigInteger().with_variant(sa.Integer, "sqlite")


def upgrade() -> None:
    op.create_table(
        "entrants",
        sa.Column("card_id", row_id, nullable=False),
        sa.Column("player_id", sa.BigInteger, nullable=False),
        sa.Column("entered_at", sa.DateTime(timezone=True), nullable=False),
        sa.PrimaryKeyConstraint("card_id", "player_id", name="pk_entrants"),
        sa.ForeignKeyConstraint(["card_id"], ["cards.id"], name="fk_entrants_card_id_cards"),
        sa.ForeignKeyConstraint(["player_id"], ["players.id"], name="fk_entrants_player_id_players"),
    )
    op.create_index("ix_entrants_player_id", "entrants", ["player_id"])


def downgrade() -> None:
    op.drop_table("entrants")
