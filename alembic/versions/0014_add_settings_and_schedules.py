"""Add settings for players and chats, the member count that auto-starts a room's game, and the `schedules` table."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0014"
down_revision = "0013"
branch_labels = None
depends_on = None

row_id = sa.BigInteger().with_variant(sa.Integer(), "sqlite")


def upgrade() -> None:
    op.add_column("players", sa.Column("settings", sa.Text))
    op.add_column("chats", sa.Column("settings", sa.Text))
    op.add_column("rooms", sa.Column("awaits", sa.Integer))
    op.create_table(
        "schedules",
        sa.Column("room_id", row_id, nullable=False),
        sa.Column("kind", sa.String(16), nullable=False),
        sa.Column("due_at", sa.DateTime(timezone=True), nullable=False),
        sa.PrimaryKeyConstraint("room_id", "kind", name="pk_schedules"),
        sa.ForeignKeyConstraint(["room_id"], ["rooms.id"], name="fk_schedules_room_id_rooms"),
    )
    op.create_index("ix_schedules_due_at", "schedules", ["due_at"])


def downgrade() -> None:
    op.drop_table("schedules")
    op.drop_column("rooms", "awaits")
    op.drop_column("chats", "settings")
    op.drop_column("players", "settings")
