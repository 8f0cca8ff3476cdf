"""Add rematches, and the time when a member of a room was last active there.

Both columns are nullable. Running processes of version 0.1.0 ignore them.
"""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0028"
down_revision = "0027"
branch_labels = None
depends_on = None


def upgrade() -> None:
    is_set = sa.text("rematch_of IS NOT NULL")
    op.add_column("games", sa.Column("rematch_of", sa.BigInteger().with_variant(sa.Integer, "sqlite")))
    op.create_index(
        "ix_games_rematch_of", "games", ["rematch_of"], sqlite_where=is_set, postgresql_where=is_set
    )
    op.add_column("members", sa.Column("active_at", sa.DateTime(timezone=True)))


def downgrade() -> None:
    op.drop_column("members", "active_at")
    op.drop_index("ix_games_rematch_of", "games")
    op.drop_column("games", "rematch_of")
