"""Index the groups that have become supergroups, which the sweep checks for points left under their old ids."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0036"
down_revision = "0035"
branch_labels = None
depends_on = None

_HAS_MOVED = sa.text("moved_to IS NOT NULL")


def upgrade() -> None:
    # The index may exist already, for the reasons given in 0032.
    op.create_index(
        "ix_chats_moved",
        "chats",
        ["id"],
        sqlite_where=_HAS_MOVED,
        postgresql_where=_HAS_MOVED,
        if_not_exists=True,
    )


def downgrade() -> None:
    op.drop_index("ix_chats_moved", "chats", if_exists=True)
