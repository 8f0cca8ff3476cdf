"""Tell PostgreSQL's planner that a game may have many guesses, cards and notices."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0037"
down_revision = "0036"
branch_labels = None
depends_on = None


def upgrade() -> None:
    if op.get_bind().dialect.name != "postgresql":
        return
    # The average game has a few rows in each of these tables, but a daily has some for every player. PostgreSQL plans
    # for the average, so it may find one player's rows by the game alone. Declaring 20 rows per game makes it use both.
    op.execute("ALTER TABLE guesses ALTER game_id SET (n_distinct = -0.05)")
    op.execute("ALTER TABLE cards ALTER game_id SET (n_distinct = -0.05)")
    op.execute("ALTER TABLE notices ALTER game_id SET (n_distinct = -0.05)")
    # ANALYZE applies the setting. It reads a sample of fixed size, and blocks no writer. An empty table is skipped,
    # because the planner would then expect it to stay empty.
    if _has_rows("guesses"):
        op.execute("ANALYZE guesses (game_id)")
    if _has_rows("cards"):
        op.execute("ANALYZE cards (game_id)")
    if _has_rows("notices"):
        op.execute("ANALYZE notices (game_id)")


def downgrade() -> None:
    if op.get_bind().dialect.name == "postgresql":
        op.execute("ALTER TABLE guesses ALTER game_id RESET (n_distinct)")
        op.execute("ALTER TABLE cards ALTER game_id RESET (n_distinct)")
        op.execute("ALTER TABLE notices ALTER game_id RESET (n_distinct)")


def _has_rows(table: str) -> bool:
    return op.get_bind().scalar(sa.select(sa.text("1")).select_from(sa.table(table)).limit(1)) is not None
