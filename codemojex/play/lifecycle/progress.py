"""The progress that an ending shows besides the game's result: the daily streak, and the level to play next."""

from __future__ import annotations

from collections.abc import Collection
from datetime import date, timedelta
from itertools import pairwise

from sqlalchemy import Connection, and_, bindparam, exists, or_, select

from codemojex.game.keyboards import Level
from codemojex.play.daily.streaks import as_run
from codemojex.play.results.periods import GLOBAL_SCOPE
from codemojex.play.results.unrated import UNRATED_SCOPE
from codemojex.play.rooms.games import EndReason
from codemojex.store.schema import days, games, sums
from codemojex.store.statements import in_list

_NEXT_LEVELS = dict(pairwise(Level))
# A streak survives one missed day, so an earlier finish cannot be the end of a current streak.
_MAX_STREAK_GAP = timedelta(days=2)


def load_streaks(tx: Connection, player_ids: Collection[int], today: str) -> dict[int, int]:
    """Return the current daily streaks by player id, in at most one statement. Players without one may be omitted."""
    day = date.fromisoformat(today)
    params = {"players": player_ids, "since": (day - _MAX_STREAK_GAP).isoformat()}
    rows = tx.execute(_SELECT_LATEST_DAYS, params) if player_ids else ()
    return {row.player_id: as_run(row).as_of(day) for row in rows}  # each player's latest day comes last


def load_next_levels(tx: Connection, solo_game_ids: Collection[int]) -> dict[int, Level]:
    """Return the level above each game that was its player's first solo win on its level, by game id.

    Challenges, rematches and games on the hardest level are omitted. This runs at most one statement.
    """
    rows = tx.execute(_SELECT_FIRST_WINS, {"games": solo_game_ids}) if solo_game_ids else ()
    return {row.id: _NEXT_LEVELS[row.level] for row in rows if row.level in _NEXT_LEVELS}


_SELECT_LATEST_DAYS = (
    select(days.c.player_id, days.c.day, days.c.streak, days.c.freeze)
    .where(in_list(days.c.player_id, "players"), days.c.day >= bindparam("since"))
    .order_by(days.c.player_id, days.c.day)
)
_earlier_game = games.alias("earlier")
_HAS_EARLIER_WIN = exists().where(
    _earlier_game.c.room_id == games.c.room_id,
    _earlier_game.c.id < games.c.id,
    _earlier_game.c.level == games.c.level,
    _earlier_game.c.closed_reason == EndReason.CRACKED,
    _earlier_game.c.challenge_id.is_(None),
    _earlier_game.c.rematch_of.is_(None),
)
# On any level but the first, the unrated sums hold only dailies, which are not solo games.
_HAS_DELETED_WIN = exists().where(
    or_(sums.c.scope == GLOBAL_SCOPE, and_(sums.c.scope == UNRATED_SCOPE, sums.c.level == Level.FIRST)),
    sums.c.player_id == games.c.winner_id,
    sums.c.level == games.c.level,
    sums.c.guesses > 0,
)
_SELECT_FIRST_WINS = select(games.c.id, games.c.level).where(
    in_list(games.c.id, "games"),
    games.c.closed_reason == EndReason.CRACKED,
    games.c.challenge_id.is_(None),
    games.c.rematch_of.is_(None),
    ~_HAS_EARLIER_WIN,
    ~_HAS_DELETED_WIN,
)
