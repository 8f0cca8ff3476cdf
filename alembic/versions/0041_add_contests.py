"""Add the weekly contests of groups: their state, their members and the days won."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0041"
down_revision = "0040"
branch_labels = None
depends_on = None

_ROW_ID = sa.BigInteger().with_variant(sa.Integer(), "sqlite")


def _owner(table: str, column: str, parent: str) -> sa.ForeignKeyConstraint:
    """Return a cascading key, because earlier releases delete players and rooms without knowing these tables."""
    name = f"fk_{table}_{column}_{parent}"
    return sa.ForeignKeyConstraint([column], [f"{parent}.id"], name=name, ondelete="CASCADE")


def upgrade() -> None:
    # Any of these may exist already, for the reasons given in 0032.
    op.create_table(
        "contests",
        sa.Column("room_id", _ROW_ID, autoincrement=False, nullable=False),
        sa.Column("posted_day", sa.String(10), nullable=False),
        sa.Column("open_day", sa.String(10)),
        *(
            sa.Column(name, sa.Integer(), nullable=False, server_default=sa.text("0"))
            for name in ("idle_posts", "streak", "finished", "cracked")
        ),
        sa.PrimaryKeyConstraint("room_id", name="pk_contests"),
        _owner("contests", "room_id", "rooms"),
        if_not_exists=True,
    )
    op.create_table(
        "contestants",
        sa.Column("room_id", _ROW_ID, nullable=False),
        sa.Column("player_id", sa.BigInteger(), nullable=False),
        sa.Column("joined_day", sa.String(10), nullable=False),
        sa.Column("seen_at", sa.DateTime(timezone=True), nullable=False),
        sa.PrimaryKeyConstraint("room_id", "player_id", name="pk_contestants"),
        _owner("contestants", "room_id", "rooms"),
        _owner("contestants", "player_id", "players"),
        if_not_exists=True,
    )
    op.create_table(
        "contest_wins",
        sa.Column("room_id", _ROW_ID, nullable=False),
        sa.Column("day", sa.String(10), nullable=False),
        sa.Column("player_id", sa.BigInteger(), nullable=False),
        sa.Column("guesses", sa.Integer(), nullable=False),
        sa.Column("hints", sa.Integer(), nullable=False),
        sa.PrimaryKeyConstraint("room_id", "day", "player_id", name="pk_contest_wins"),
        _owner("contest_wins", "room_id", "rooms"),
        _owner("contest_wins", "player_id", "players"),
        if_not_exists=True,
    )
    for table, column in (
        ("contests", "open_day"),
        ("contestants", "player_id"),
        ("contestants", "seen_at"),
        ("contest_wins", "player_id"),
    ):
        op.create_index(f"ix_{table}_{column}", table, [column], if_not_exists=True)


def downgrade() -> None:
    for table in ("contest_wins", "contestants", "contests"):
        op.drop_table(table, if_exists=True)
