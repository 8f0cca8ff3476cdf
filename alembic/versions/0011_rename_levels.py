"""Rename the existing levels to make room for levels with shorter codes. Their rules do not change.

A guess is now correct when all of its symbols are exact, whatever the length of the code.
"""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0011"
down_revision = "0010"
branch_labels = None
depends_on = None

# Old and new names of the levels with six-symbol codes and keyboards of 8, 12 and 18 symbols.
_NEW_LEVEL_NAMES = {"easy": "normal", "normal": "hard", "hard": "expert"}


def upgrade() -> None:
    _rename_levels(_NEW_LEVEL_NAMES)
    _index("exact = length(symbols)")


def downgrade() -> None:
    """Restore the old level names. Games with shorter codes get the name that matches their keyboard size.

    Earlier versions do not recognize a correct guess of a shorter code, so such a guess will not end its game.
    """
    _rename_levels({"first": "easy"} | {new: old for old, new in _NEW_LEVEL_NAMES.items()})
    _index("points = 600")


def _rename_levels(names: dict[str, str]) -> None:
    games = sa.table("games", sa.column("level", sa.String(16)))
    new_level = sa.case(names, value=games.c.level, else_=games.c.level)
    op.execute(games.update().where(games.c.level.in_(names)).values(level=new_level))


def _index(condition: str) -> None:
    op.drop_index("ix_guesses_cracks", "guesses")
    where = sa.text(condition)
    op.create_index("ix_guesses_cracks", "guesses", ["game_id"], sqlite_where=where, postgresql_where=where)
