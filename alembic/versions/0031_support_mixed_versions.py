"""Add columns for the latest schema revision and for the newest release that could not render a notice."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0031"
down_revision = "0030"
branch_labels = None
depends_on = None

_IS_UNREADABLE = sa.text(
    "sent_at IS NULL AND (failure = 'unreadable' OR (failure IS NULL AND unreadable_by > 0))"
)


def upgrade() -> None:
    # The `db downgrade` of version 0.2.0 does not drop the new columns, so they may already exist.
    if "unreadable_by" in {column["name"] for column in sa.inspect(op.get_bind()).get_columns("notices")}:
        return
    op.add_column("alembic_version", sa.Column("latest_num", sa.String(32)))
    op.add_column(
        "notices", sa.Column("unreadable_by", sa.Integer(), nullable=False, server_default=sa.text("0"))
    )
    op.create_index(
        "ix_notices_unreadable",
        "notices",
        ["unreadable_by"],
        sqlite_where=_IS_UNREADABLE,
        postgresql_where=_IS_UNREADABLE,
    )


def downgrade() -> None:
    op.drop_index("ix_notices_unreadable", "notices")
    op.drop_column("notices", "unreadable_by")
    op.drop_column("alembic_version", "latest_num")
