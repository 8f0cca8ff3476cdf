"""Add `games.next`: the options requested for the next game while another is running in the group."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0019"
down_revision = "0018"
branch_labels = None
depends_on = None


def upgrade() -> None:
    op.add_column("games", sa.Column("next", sa.String(64)))


def downgrade() -> None:
    op.drop_column("games", "next")
