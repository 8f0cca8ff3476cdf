"""Add `updates.reason`: why an update was refused or ignored."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0010"
down_revision = "0009"
branch_labels = None
depends_on = None


def upgrade() -> None:
    op.add_column("updates", sa.Column("reason", sa.String(32)))


def downgrade() -> None:
    op.drop_column("updates", "reason")
