"""Record consent to be named on the global leaderboard, and the sender of each poison update.

Existing players have not been asked, so they start without consent.
"""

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
