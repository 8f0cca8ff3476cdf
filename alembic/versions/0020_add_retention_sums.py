"""Add the totals of deleted games, and the cutoff times before which retention may have deleted rows.

Processes that use the previous revision keep working.
"""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0020"
down_revision = "0019"
branch_labels = None
depends_on = None

_FOLDED_COUNT_COLUMNS = ("games_folded", "guesses_folded")


def upgrade() -> None:
    op.create_table(
        "sums",
        sa.Column("scope", sa.BigInteger, nullable=False),
        sa.Column("player_id", sa.BigInteger, nullable=False),
        sa.Column("level", sa.String(16), nullable=False),
        sa.Column("guesses", sa.Integer, nullable=False),
        sa.Column("games", sa.Integer, nullable=False),
        sa.Column("wins", sa.Integer, nullable=False),
        sa.Column("moved", sa.Integer, nullable=False),
        sa.PrimaryKeyConstraint("scope", "player_id", "level", "guesses", name="pk_sums"),
        # Earlier versions delete players without knowing about this table.
        sa.ForeignKeyConstraint(
            ["player_id"], ["players.id"], name="fk_sums_player_id_players", ondelete="CASCADE"
        ),
    )
    op.create_index("ix_sums_player_id", "sums", ["player_id"])
    op.add_column("deployment", sa.Column("notices_since", sa.DateTime(timezone=True)))
    op.add_column("deployment", sa.Column("days_since", sa.String(10)))
    for name in _FOLDED_COUNT_COLUMNS:
        op.add_column(
            "deployment", sa.Column(name, sa.BigInteger, nullable=False, server_default=sa.text("0"))
        )


def downgrade() -> None:
    for name in ("notices_since", "days_since", *_FOLDED_COUNT_COLUMNS):
        op.drop_column("deployment", name)
    op.drop_table("sums")
