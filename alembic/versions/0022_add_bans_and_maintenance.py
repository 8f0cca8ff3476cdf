"""Add bans and maintenance mode.

Processes that use the previous revision keep working.
"""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0022"
down_revision = "0021"
branch_labels = None
depends_on = None


def upgrade() -> None:
    is_banned = sa.text("banned_at IS NOT NULL")
    op.add_column("players", sa.Column("banned_at", sa.DateTime(timezone=True)))
    op.create_index(
        "ix_players_banned", "players", ["id"], sqlite_where=is_banned, postgresql_where=is_banned
    )
    op.create_table(
        "bans",
        sa.Column("mark", sa.String(64), nullable=False),
        sa.Column("banned_at", sa.DateTime(timezone=True), nullable=False),
        sa.PrimaryKeyConstraint("mark", name="pk_bans"),
    )
    op.add_column("deployment", sa.Column("maintenance_at", sa.DateTime(timezone=True)))


def downgrade() -> None:
    op.drop_column("deployment", "maintenance_at")
    op.drop_table("bans")
    op.drop_index("ix_players_banned", "players")
    op.drop_column("players", "banned_at")
