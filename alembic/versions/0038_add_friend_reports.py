"""Add the state of the messages about friends' results, and the names that players knew each other by."""

from __future__ import annotations

from typing import Any

import sqlalchemy as sa

from alembic import op

revision = "0038"
down_revision = "0037"
branch_labels = None
depends_on = None

_IS_UNREPORTED = sa.text("unreported_day IS NOT NULL")


def _columns() -> list[tuple[str, sa.Column[Any]]]:
    job_id = sa.String(14).with_variant(sa.String(14, collation="C"), "postgresql")
    return [
        ("players", sa.Column("reported_at", sa.DateTime(timezone=True))),
        ("players", sa.Column("report_id", job_id)),
        ("players", sa.Column("reports_ignored", sa.Integer(), nullable=False, server_default=sa.text("0"))),
        ("friendships", sa.Column("known_first_name", sa.Text())),
        ("friendships", sa.Column("known_last_name", sa.Text())),
        ("friendships", sa.Column("joined_day", sa.String(10))),
        ("friendships", sa.Column("unreported_day", sa.String(10))),
    ]


def upgrade() -> None:
    # Any of these may exist already, for the reasons given in 0032.
    for table, column in _columns():
        if column.name not in {each["name"] for each in sa.inspect(op.get_bind()).get_columns(table)}:
            op.add_column(table, column)
    op.create_index(
        "ix_friendships_unreported",
        "friendships",
        ["unreported_day"],
        sqlite_where=_IS_UNREPORTED,
        postgresql_where=_IS_UNREPORTED,
        if_not_exists=True,
    )
    op.execute("""
        UPDATE friendships SET known_first_name = players.first_name, known_last_name = players.last_name
        FROM players WHERE players.id = friendships.friend_id AND known_first_name IS NULL
    """)


def downgrade() -> None:
    op.drop_index("ix_friendships_unreported", "friendships", if_exists=True)
    for table, column in _columns():
        if sa.inspect(op.get_bind()).has_table(table):
            op.drop_column(table, column.name)
