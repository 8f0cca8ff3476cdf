"""Add the `requests` table, so that data exports and deletions can run in the background."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0008"
down_revision = "0007"
branch_labels = None
depends_on = None


def upgrade() -> None:
    op.create_table(
        "requests",
        sa.Column("player_id", sa.BigInteger, nullable=False),
        sa.Column("kind", sa.String(16), nullable=False),
        sa.Column("answer", sa.Text, nullable=False),
        sa.Column("files", sa.Integer, nullable=False, server_default=sa.text("0")),
        sa.Column("rows", sa.Integer, nullable=False, server_default=sa.text("0")),
        sa.Column("after", sa.Text),
        sa.Column("asked_at", sa.DateTime(timezone=True), nullable=False),
        sa.PrimaryKeyConstraint("player_id", "kind", name="pk_requests"),
        sa.ForeignKeyConstraint(["player_id"], ["players.id"], name="fk_requests_player_id_players"),
    )


def downgrade() -> None:
    op.drop_table("requests")
