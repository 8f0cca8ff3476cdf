"""Add pseudonyms, so that a player who was forgotten during a multiplayer game can resume it if they return."""

from __future__ import annotations

import sqlalchemy as sa

from alembic import op

revision = "0006"
down_revision = "0005"
branch_labels = None
depends_on = None

# Players who were already forgotten cannot be identified, so they get an empty mark, which matches no player.
_BACKFILL_PSEUDONYMS = """
    INSERT INTO pseudonyms (game_id, player_id, mark)
    SELECT DISTINCT guesses.game_id, guesses.player_id, '' FROM guesses
    JOIN games ON games.id = guesses.game_id
    WHERE games.state = 'open' AND guesses.player_id < -9007199254740992
"""


def upgrade() -> None:
    op.create_table(
        "pseudonyms",
        sa.Column("game_id", sa.BigInteger().with_variant(sa.Integer, "sqlite"), nullable=False),
        sa.Column("player_id", sa.BigInteger, nullable=False),
        sa.Column("mark", sa.String(64), nullable=False),
        sa.PrimaryKeyConstraint("game_id", "player_id", name="pk_pseudonyms"),
        sa.ForeignKeyConstraint(["game_id"], ["games.id"], name="fk_pseudonyms_game_id_games"),
        sa.ForeignKeyConstraint(["player_id"], ["players.id"], name="fk_pseudonyms_player_id_players"),
    )
    op.create_index("ix_pseudonyms_mark", "pseudonyms", ["mark"])
    op.create_index("ix_pseudonyms_player_id", "pseudonyms", ["player_id"])
    op.execute(_BACKFILL_PSEUDONYMS)


def downgrade() -> None:
    op.drop_table("pseudonyms")
