"""Add one partial index for all pending guesses.

The indexes that it replaces remain, for processes that use the previous revision.
"""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0021"
down_revision = "0020"
branch_labels = None
depends_on = None


# `codemojex db upgrade` drops these once older processes have stopped; see store/indexes.py.
_OBSOLETE_INDEXES = {
    "ix_guesses_unqueued": ("id", "enqueued_at IS NULL"),
    "ix_guesses_unscored": ("id", "scored_at IS NULL"),
    "ix_guesses_untold": ("id", "scored_at IS NOT NULL AND told_at IS NULL AND dropped_at IS NULL"),
    "ix_guesses_cracks": ("game_id", "exact = length(symbols)"),
}


def _index(name: str, column: str, condition: str) -> None:
    where = sa.text(condition)
    op.create_index(name, "guesses", [column], sqlite_where=where, postgresql_where=where, if_not_exists=True)


def upgrade() -> None:
    _index("ix_guesses_waiting", "id", "told_at IS NULL AND dropped_at IS NULL")
    if op.get_bind().dialect.name == "postgresql":
        # Leave free space in each page for heap-only updates, which need no new index entries.
        op.execute("ALTER TABLE guesses SET (fillfactor = 70)")


def downgrade() -> None:
    for name, (column, condition) in _OBSOLETE_INDEXES.items():
        _index(name, column, condition)
    if op.get_bind().dialect.name == "postgresql":
        op.execute("ALTER TABLE guesses RESET (fillfactor)")
    op.drop_index("ix_guesses_waiting", "guesses")
