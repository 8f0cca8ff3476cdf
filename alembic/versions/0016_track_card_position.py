"""Record a card's topic and the messages below it, so that a card that scrolls out of view can be sent again."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0016"
down_revision = "0015"
branch_labels = None
depends_on = None

_IS_OTHER_MESSAGE = sa.text("message_id IS NOT NULL AND guess_id IS NULL AND card_id IS NULL")


def upgrade() -> None:
    for table, name in (("cards", "topic"), ("updates", "thread_id")):
        op.add_column(table, sa.Column(name, sa.BigInteger, nullable=False, server_default=sa.text("0")))
    op.execute("UPDATE cards SET topic = thread_id WHERE thread_id <> 0")
    op.create_index(
        "ix_notices_beside",
        "notices",
        ["chat_id", "message_id"],
        sqlite_where=_IS_OTHER_MESSAGE,
        postgresql_where=_IS_OTHER_MESSAGE,
    )


def downgrade() -> None:
    op.drop_index("ix_notices_beside", "notices")
    op.drop_column("updates", "thread_id")
    op.drop_column("cards", "topic")
