"""Add `chats.sees_all`: whether the bot receives every message in a group, as an admin or with privacy mode off."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0005"
down_revision = "0004"
branch_labels = None
depends_on = None


def upgrade() -> None:
    op.add_column("chats", sa.Column("sees_all", sa.Boolean))


def downgrade() -> None:
    op.drop_column("chats", "sees_all")
