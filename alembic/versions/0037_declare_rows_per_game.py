"""Tell PostgreSQL's planner that a game may have many guesses, cards and notices."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0037"
down_revision = "0036"
branch_labels = None
depends_on = None

# The average game has a few rows in each of these tables, but a daily has some for every player. PostgreSQL plans for
# the average, so it may look up one player's rows by the game alone. Declaring 20 rows per game makes it use both.
_TABLES = ("guesses", "cards", "notices")
_DISTINCT_GAMES_PER_ROW = 1 / 20


def upgrade() -> None:
    connection = op.get_bind()
    if connection.dialect.name != "postgresql":
        return
    for table in _TABLES:
        op.execute(f"ALTER TABLE {table} ALTER game_id SET (n_distinct = -{_DISTINCT_GAMES_PER_ROW})")
        # ANALYZE applies the setting. It reads a sample of fixed size, and blocks no writer. An empty table is skipped,
        # because the planner would then expect it to stay empty.
        if connection.scalar(sa.select(sa.text("1")).select_from(sa.table(table)).limit(1)):
            op.execute(f"ANALYZE {table} (game_id)")


def downgrade() -> None:
    if op.get_bind().dialect.name == "postgresql":
        for table in _TABLES:
            op.execute(f"ALTER TABLE {table} ALTER game_id RESET (n_distinct)")
