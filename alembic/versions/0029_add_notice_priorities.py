"""Add priorities to notices, and count the messages of a broadcast that failed.

Existing notices keep the highest priority. Running processes of version 0.1.0 ignore the new columns.
"""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0029"
down_revision = "0028"
branch_labels = None
depends_on = None


def upgrade() -> None:
    op.add_column("notices", sa.Column("priority", sa.Integer(), nullable=False, server_default=sa.text("0")))
    op.add_column("notices", sa.Column("broadcast_id", sa.BigInteger()))
    op.add_column("broadcasts", sa.Column("failed", sa.Integer()))


def downgrade() -> None:
    # Version 0.1.0 cannot read newer pictures, and a pending one would block its chat. Send the caption instead.
    op.execute(
        "UPDATE notices SET kind = 'text' WHERE kind = 'picture' AND sent_at IS NULL AND failure IS NULL"
    )
    op.drop_column("broadcasts", "failed")
    op.drop_column("notices", "broadcast_id")
    op.drop_column("notices", "priority")
