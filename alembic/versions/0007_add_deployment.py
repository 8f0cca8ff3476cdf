"""Add the single-row `deployment` table: the bot that owns the database, and the time of the last write check."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0007"
down_revision = "0006"
branch_labels = None
depends_on = None


def upgrade() -> None:
    op.create_table(
        "deployment",
        sa.Column("id", sa.Integer, primary_key=True, autoincrement=False),
        sa.Column("bot_id", sa.BigInteger),
        sa.Column("written_at", sa.DateTime(timezone=True)),
    )


def downgrade() -> None:
    op.drop_table("deployment")
