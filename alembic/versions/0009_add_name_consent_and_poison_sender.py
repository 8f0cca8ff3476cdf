"""Who may be named on everybody's board, which is nobody who was not asked; and who sent what was set aside."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0009"
down_revision = "0008"
branch_labels = None
depends_on = None


def upgrade() -> None:
    op.add_column("players", sa.Column("named", sa.Boolean, nullable=False, server_default=sa.text("false")))
    op.add_column("poison", sa.Column("player_id", sa.BigInteger))
    op.create_index("ix_poison_player_id", "poison", ["player_id"])


def downgrade() -> None:
    op.drop_index("ix_poison_player_id", "poison")
    op.drop_column("poison", "player_id")
    op.drop_column("players", "named")
