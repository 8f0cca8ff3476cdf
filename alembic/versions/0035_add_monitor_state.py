"""Add the values that the checks and alerts of all processes share."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0035"
down_revision = "0034"
branch_labels = None
depends_on = None


def upgrade() -> None:
    # The table may exist already, for the reasons given in 0032.
    if not sa.inspect(op.get_bind()).has_table("monitor_state"):
        op.create_table(
            "monitor_state",
            sa.Column("name", sa.String(32), nullable=False),
            sa.Column("value", sa.Text(), nullable=False),
            sa.PrimaryKeyConstraint("name", name="pk_monitor_state"),
        )


def downgrade() -> None:
    op.drop_table("monitor_state", if_exists=True)
