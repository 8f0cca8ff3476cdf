"""Read a finished game as a scorecard: the feedback for each guess, without any symbols."""

from __future__ import annotations

from dataclasses import dataclass

from sqlalchemy import Connection, bindparam, select

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.play.daily.puzzles import SharedDaily
from codemojex.play.results.periods import GROUP_ROOM_KINDS
from codemojex.play.rooms.challenges import FinishedGame
from codemojex.play.rooms.games import GameView
from codemojex.store.schema import guesses, rooms

MAX_ROWS = 14
"""The maximum number of guesses on a scorecard. A longer game shows only its last guesses."""


@dataclass(frozen=True, slots=True)
class Scorecard:
    """A result that is safe to show to players who do not know the code.

    Attributes:
        rows: the numbers of exact and misplaced symbols in the last `MAX_ROWS` guesses.
        used: the number of guesses.
        limit: the number allowed; None for a group's game, whose rows are the guesses of all its players.
        places: the length of the code.
        day, streak: set for a daily.
        game_id, level, mode: set for any other game.
        first: the player made their group's winning guess.
        is_past: it is the daily of an earlier day, which a friend can no longer play.
    """

    rows: tuple[tuple[int, int], ...]
    used: int
    limit: int | None
    places: int
    cracked: bool
    hints: int = 0
    day: str | None = None
    streak: int = 0
    game_id: int | None = None
    level: Level | None = None
    mode: Mode = Mode.PEGS
    first: bool = False
    is_past: bool = False


def daily_scorecard(daily: SharedDaily, *, is_past: bool = False) -> Scorecard:
    """Return the scorecard of a player's daily."""
    return Scorecard(
        rows=daily.guesses[-MAX_ROWS:],
        used=len(daily.guesses),
        limit=daily.limit,
        places=daily.places,
        cracked=daily.cracked,
        hints=daily.hints,
        day=daily.day,
        streak=daily.streak,
        is_past=is_past,
    )


def game_scorecard(tx: Connection, finished_game: FinishedGame, player_id: int) -> Scorecard:
    """Return the scorecard of a player's finished game. For a group game, it shows the whole group's guesses."""
    game = finished_game.game
    if tx.execute(_SELECT_ROOM_KIND, {"room": game.room_id}).scalar_one() in GROUP_ROOM_KINDS:
        return group_scorecard(tx, game, player_id, finished_game.hints)
    return Scorecard(
        rows=finished_game.guesses[-MAX_ROWS:],
        used=len(finished_game.guesses),
        limit=game.guess_limit,
        places=game.places,
        cracked=finished_game.cracked,
        hints=finished_game.hints,
        game_id=game.id,
        level=game.level,
        mode=game.mode,
    )


def group_scorecard(tx: Connection, game: GameView, player_id: int, hints: int = 0) -> Scorecard:
    """Return the scorecard of a group's closed game, for the member ``player_id`` to share."""
    latest_guesses = tx.execute(_SELECT_LATEST_GUESSES, {"game": game.id}).all()
    return Scorecard(
        rows=tuple((row.exact, row.misplaced) for row in reversed(latest_guesses)),
        used=latest_guesses[0].ordinal if latest_guesses else 0,
        limit=None,
        places=game.places,
        cracked=game.winner_id is not None,
        hints=hints,
        game_id=game.id,
        level=game.level,
        mode=game.mode,
        first=game.winner_id == player_id,
    )


_SELECT_ROOM_KIND = select(rooms.c.kind).where(rooms.c.id == bindparam("room"))
_SELECT_LATEST_GUESSES = (
    select(guesses.c.ordinal, guesses.c.exact, guesses.c.misplaced)
    .where(guesses.c.game_id == bindparam("game"), guesses.c.late.is_(False))
    .order_by(guesses.c.ordinal.desc())
    .limit(MAX_ROWS)
)
