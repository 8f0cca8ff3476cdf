"""Add the progress of a daily's ending, the count of finishers whose points were added, and four indexes."""

from __future__ import annotations

import json

import sqlalchemy as sa

from alembic import op
from codemojex.store.errors import SchemaError

revision = "0034"
down_revision = "0033"
branch_labels = None
depends_on = None

_IS_ENDING = sa.text("ending IS NOT NULL")
_IS_OPEN = sa.text("closed_at IS NULL")
_ENDINGS = sa.text(
    "SELECT day, ending FROM rooms JOIN games ON games.room_id = rooms.id WHERE ending IS NOT NULL"
)


def upgrade() -> None:
    # Any of these additions may exist already, for the reasons given in 0032.
    inspector = sa.inspect(op.get_bind())
    if "ending" not in {column["name"] for column in inspector.get_columns("rooms")}:
        op.add_column("rooms", sa.Column("ending", sa.Text()))
        op.add_column("rooms", sa.Column("results_at", sa.DateTime(timezone=True)))
    if "credited" not in {column["name"] for column in inspector.get_columns("tallies")}:
        op.add_column(
            "tallies", sa.Column("credited", sa.Integer(), nullable=False, server_default=sa.text("0"))
        )
    op.create_index(
        "ix_rooms_ending",
        "rooms",
        ["day"],
        sqlite_where=_IS_ENDING,
        postgresql_where=_IS_ENDING,
        if_not_exists=True,
    )
    op.create_index(
        "ix_games_open", "games", ["id"], sqlite_where=_IS_OPEN, postgresql_where=_IS_OPEN, if_not_exists=True
    )
    op.create_index("ix_cards_game_id_chat_id", "cards", ["game_id", "chat_id"], if_not_exists=True)
    op.create_index("ix_schedules_kind_due_at", "schedules", ["kind", "due_at"], if_not_exists=True)


def downgrade() -> None:
    # Without the progress, no release would ever record the remaining results. After a rollback, the retention of
    # version 0.2.0 may have deleted the game, which leaves nothing to record.
    for day, ending in op.get_bind().execute(_ENDINGS):
        if json.loads(ending)["phase"] != "announce":
            raise SchemaError(
                f"Some players of the daily puzzle for {day} have no result yet. Run `codemojex repair --apply` to "
                "record them, then downgrade again."
            )
    op.drop_index("ix_schedules_kind_due_at", "schedules", if_exists=True)
    op.drop_index("ix_cards_game_id_chat_id", "cards", if_exists=True)
    op.drop_index("ix_games_open", "games", if_exists=True)
    op.drop_index("ix_rooms_ending", "rooms", if_exists=True)
    op.drop_column("tallies", "credited")
    op.drop_column("rooms", "results_at")
    op.drop_column("rooms", "ending")
