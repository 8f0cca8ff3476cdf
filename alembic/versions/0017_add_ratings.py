"""Replace season points with ratings, computed from all finished games in chronological order.

This migration calls the application's rating formula, because a copy of the formula could diverge from it and rate old
games differently.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from typing import Any

import sqlalchemy as sa

from alembic import op
from codemojex.game.modes import Mode
from codemojex.game.rating import INITIAL_RATING, PROVISIONAL_GAMES, Attempt, Puzzle, compute_rating_change

revision = "0017"
down_revision = "0016"
branch_labels = None
depends_on = None

_PLAYERS_PER_BATCH = 500  # players per batch

_BACKFILL_CRACKED = """
UPDATE finishes SET cracked = true WHERE (game_id, player_id) IN
(SELECT game_id, player_id FROM guesses WHERE exact = length(symbols) AND NOT late)
"""
# Group games are unrated, because every player sees all guesses.
_SELECT_RATED_GAMES = """
SELECT finishes.player_id, finishes.game_id, finishes.guesses, finishes.hints, finishes.cracked,
       finishes.closed_at, games.mode, games.guess_limit, length(games.secret) AS places,
       length(games.keyboard) AS symbols, rooms.kind, rooms.day,
       EXISTS (SELECT 1 FROM finishes AS others WHERE others.game_id = finishes.game_id
               AND others.player_id <> finishes.player_id) AS in_company
FROM finishes JOIN games ON games.id = finishes.game_id JOIN rooms ON rooms.id = games.room_id
WHERE finishes.player_id BETWEEN :first AND :last AND rooms.kind NOT IN ('group', 'topic')
      AND games.challenge_id IS NULL
ORDER BY finishes.player_id, finishes.closed_at, finishes.game_id
"""


def upgrade() -> None:
    op.add_column(
        "finishes", sa.Column("cracked", sa.Boolean, nullable=False, server_default=sa.text("false"))
    )
    op.add_column("finishes", sa.Column("moved", sa.Integer))
    op.execute(_BACKFILL_CRACKED)
    # Migration 0025 moves this copy into the `points` table. Both migrations run in one transaction.
    op.execute("CREATE TABLE seasons_before_ratings AS SELECT * FROM seasons")
    # Keep the monthly and all-time rows of groups, which count wins.
    op.execute("DELETE FROM seasons WHERE scope = 0 OR length(period) NOT IN (3, 7)")
    op.drop_index("ix_seasons_board", "seasons")
    op.drop_column("seasons", "points")
    op.add_column("seasons", sa.Column("rating", sa.Integer))
    op.add_column("seasons", sa.Column("ranked", sa.Boolean, nullable=False, server_default=sa.text("false")))
    _backfill_ratings()
    board = ("scope", "period", "ranked", sa.text("rating DESC"), "player_id")
    op.create_index("ix_seasons_board", "seasons", list(board))


def _backfill_ratings() -> None:
    connection = op.get_bind()
    names = ("scope", "period", "player_id", "rating", "ranked", "games", "wins")
    insert_season = sa.table("seasons", *map(sa.column, names)).insert()
    update_finish = sa.text(
        "UPDATE finishes SET moved = :moved WHERE game_id = :game_id AND player_id = :player_id"
    )
    select_games = sa.text(_SELECT_RATED_GAMES).columns(
        cracked=sa.Boolean, closed_at=sa.DateTime(timezone=True)
    )
    for first, last in _player_id_ranges(connection):
        moves: list[dict[str, Any]] = []
        sums: list[dict[str, Any]] = []
        rows = connection.execute(select_games, {"first": first, "last": last})
        for player_id, games in groupby(rows, key=lambda row: row.player_id):
            changes, months = _replay_games(games)
            moves += [{"player_id": player_id, **values} for values in changes]
            sums += [{"scope": 0, "player_id": player_id, **values} for values in months]
        if moves:
            connection.execute(update_finish, moves)
            connection.execute(insert_season, sums)


def _player_id_ranges(connection: sa.Connection) -> Iterator[tuple[int, int]]:
    """Yield the first and last id of each batch of players, skipping forgotten ones."""
    query = sa.text("SELECT id FROM players WHERE id > :last ORDER BY id LIMIT :most")
    last = 0
    while ids := list(connection.execute(query, {"last": last, "most": _PLAYERS_PER_BATCH}).scalars()):
        last = ids[-1]
        yield ids[0], last


def _replay_games(games: Iterator[Any]) -> tuple[list[dict[str, Any]], list[dict[str, Any]]]:
    """Replay one player's games in order. Return each game's rating change, and the monthly and all-time rows."""
    rating, moves = INITIAL_RATING, []
    months: dict[str, dict[str, Any]] = {}
    for game in games:
        has_stopped_early = (
            bool(game.in_company) or game.kind == "daily"
        ) and game.guesses < game.guess_limit
        puzzle = Puzzle(game.places, game.symbols, game.guess_limit, Mode(game.mode))
        rating_change = compute_rating_change(
            rating, len(moves), puzzle, Attempt(game.guesses + game.hints, game.cracked, has_stopped_early)
        )
        if rating_change is None:
            continue
        rating += rating_change
        moves.append({"game_id": game.game_id, "moved": rating_change})
        for period in (game.day[:7] if game.day else f"{game.closed_at:%Y-%m}", "all"):
            row = months.setdefault(period, {"period": period, "games": 0, "wins": 0})
            row |= {"rating": rating, "ranked": len(moves) >= PROVISIONAL_GAMES}
            row["games"] += 1
            row["wins"] += game.cracked
    return moves, list(months.values())


def downgrade() -> None:
    raise NotImplementedError("Migration 0017 cannot be reversed. Restore a backup instead.")
