"""Add the people that the bot has seen in each group, and each group's `chat_instance`."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0033"
down_revision = "0032"
branch_labels = None
depends_on = None


def upgrade() -> None:
    # Either addition may exist already, for the reasons given in 0032.
    inspector = sa.inspect(op.get_bind())
    if "instance" not in {column["name"] for column in inspector.get_columns("chats")}:
        op.add_column("chats", sa.Column("instance", sa.String(64)))
    if not inspector.has_table("sightings"):
        op.create_table(
            "sightings",
            sa.Column("mark", sa.String(64), nullable=False),
            sa.Column("chat_id", sa.BigInteger(), autoincrement=False, nullable=False),
            sa.Column("presence", sa.String(16), nullable=False),
            sa.Column("update_id", sa.BigInteger()),
            sa.Column("seen_at", sa.DateTime(timezone=True), nullable=False),
            sa.PrimaryKeyConstraint("mark", "chat_id", name="pk_sightings"),
        )
        op.create_index("ix_sightings_chat_id", "sightings", ["chat_id"])
        op.create_index("ix_sightings_seen_at", "sightings", ["seen_at"])


def downgrade() -> None:
    op.drop_table("sightings", if_exists=True)
    op.drop_column("chats", "instance")
