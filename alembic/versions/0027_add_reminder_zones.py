"""Add a time zone to reminders.

The column is nullable, and existing reminders keep their offsets. Running processes of version 0.1.0 ignore it.
"""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0027"
down_revision = "0026"
branch_labels = None
depends_on = None


def upgrade() -> None:
    op.add_column("reminders", sa.Column("zone", sa.String(64)))


def downgrade() -> None:
    op.drop_column("reminders", "zone")
