"""Check that an ending has left every result exactly once, against totals that were read before it."""

from __future__ import annotations

from typing import NamedTuple

from sqlalchemy import Connection, func, select

from bench.population import FIRST_PLAYER_ID
from codemojex.play.outbox import kinds
from codemojex.play.results.periods import GLOBAL_SCOPE
from codemojex.store.schema import AnySelect, finishes, games, guesses, notices, points, rooms


class Daily(NamedTuple):
    """A daily before its ending.

    Attributes:
        counted_games: the games on its day's leaderboard, which do not include the daily yet.
    """

    game_id: int
    day: str
    players: int
    counted_games: int


def read_daily(tx: Connection, day: str) -> Daily:
    """Return the open daily of ``day``."""
    query = select(games.c.id).join(rooms, rooms.c.id == games.c.room_id).where(rooms.c.day == day)
    game_id = tx.execute(query).scalar_one()
    players = _value(
        tx, select(func.count(guesses.c.player_id.distinct())).where(guesses.c.game_id == game_id)
    )
    return Daily(game_id, day, players, _generated_games(tx, day))


def find_faults(tx: Connection, daily: Daily) -> list[str]:
    """Describe each way in which a result was lost or counted twice. The audit checks the values themselves."""
    results = select().select_from(finishes).where(finishes.c.game_id == daily.game_id)
    ranked_count = _value(tx, results.add_columns(func.count(finishes.c.rank)))
    endings = select().where(notices.c.game_id == daily.game_id, notices.c.kind == kinds.ENDED.name)
    repeated_count = func.count(notices.c.chat_id) - func.count(notices.c.chat_id.distinct())
    unsettled = select(func.count()).where(points.c.unsettled_points > 0)
    comparisons = {
        "results": (_value(tx, results.add_columns(func.count())), daily.players),
        "distinct ranks": (
            _value(tx, results.add_columns(func.count(finishes.c.rank.distinct()))),
            ranked_count,
        ),
        "last rank": (_value(tx, results.add_columns(func.max(finishes.c.rank))), ranked_count),
        "games on the leaderboard": (_generated_games(tx, daily.day), daily.counted_games + daily.players),
        "rows with unsettled points": (_value(tx, unsettled.where(_IS_GENERATED)), 0),
        "repeated endings": (_value(tx, endings.add_columns(repeated_count)), 0),
    }
    return [
        f"{name}: {found:,} instead of {expected:,}"
        for name, (found, expected) in comparisons.items()
        if found != expected
    ]


def _generated_games(tx: Connection, day: str) -> int:
    query = select(func.sum(points.c.games)).where(points.c.scope == GLOBAL_SCOPE, points.c.period == day)
    return _value(tx, query.where(_IS_GENERATED))


def _value(tx: Connection, query: AnySelect) -> int:
    return int(tx.scalar(query) or 0)


_IS_GENERATED = points.c.player_id >= FIRST_PLAYER_ID  # the live players have lower ids
