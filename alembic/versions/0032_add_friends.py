"""Add friendships, friend links, the position that a hint reveals, and the points of unsettled dailies."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0032"
down_revision = "0031"
branch_labels = None
depends_on = None

_HAS_UNSETTLED_POINTS = sa.text("unsettled_points > 0")


def _player_column(table: str, name: str) -> sa.Column[int]:
    key = sa.ForeignKey("players.id", name=f"fk_{table}_{name}_players", ondelete="CASCADE")
    return sa.Column(name, sa.BigInteger(), key, nullable=False)


def upgrade() -> None:
    # Version 0.2.0 leaves these additions in place when it downgrades, and omits the tables from its backups. Any of
    # them may therefore exist already.
    inspector = sa.inspect(op.get_bind())
    if "position" not in {column["name"] for column in inspector.get_columns("hints")}:
        op.add_column("hints", sa.Column("position", sa.Integer()))
    if "invitation" not in {column["name"] for column in inspector.get_columns("players")}:
        op.add_column("players", sa.Column("invitation", sa.String(12)))
        op.add_column("players", sa.Column("invitation_day", sa.String(10)))
    if "unsettled_points" not in {column["name"] for column in inspector.get_columns("points")}:
        op.add_column(
            "points", sa.Column("unsettled_points", sa.Integer(), nullable=False, server_default=sa.text("0"))
        )
        op.create_index(
            "ix_points_unsettled",
            "points",
            ["scope", "period", sa.text("(points + unsettled_points) DESC"), "player_id"],
            sqlite_where=_HAS_UNSETTLED_POINTS,
            postgresql_where=_HAS_UNSETTLED_POINTS,
        )
    if not inspector.has_table("friendships"):
        op.create_table(
            "friendships",
            _player_column("friendships", "player_id"),
            _player_column("friendships", "friend_id"),
            sa.Column("agreed", sa.Boolean(), nullable=False),
            sa.Column("decided_at", sa.DateTime(timezone=True), nullable=False),
            sa.PrimaryKeyConstraint("player_id", "friend_id", name="pk_friendships"),
        )
        op.create_index(
            "ix_friendships_friend_id_agreed_decided_at", "friendships", ["friend_id", "agreed", "decided_at"]
        )
    if not inspector.has_table("friend_links"):
        op.create_table(
            "friend_links",
            sa.Column("token", sa.String(12), nullable=False),
            _player_column("friend_links", "player_id"),
            sa.Column("created_at", sa.DateTime(timezone=True), nullable=False),
            sa.PrimaryKeyConstraint("token", name="pk_friend_links"),
        )
        op.create_index("ix_friend_links_player_id", "friend_links", ["player_id"])


def downgrade() -> None:
    op.drop_table("friend_links", if_exists=True)
    op.drop_table("friendships", if_exists=True)
    op.drop_index("ix_points_unsettled", "points", if_exists=True)
    op.drop_column("points", "unsettled_points")
    op.drop_column("players", "invitation_day")
    op.drop_column("players", "invitation")
    op.drop_column("hints", "position")
