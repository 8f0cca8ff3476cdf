"""Dailies that a player has finished, but for which they have no recorded result yet.

Results are recorded after the day ends. A player's own statistics include these games before then.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection, func, literal_column, select

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.play.results.standings import PlayerStanding, standings_among
from codemojex.store.predicates import IS_OPEN, any_row
from codemojex.store.schema import IS_ENDING, days, finishes, games, players, rooms
from codemojex.store.statements import in_list

_MAX_DAILIES = 7  # more than two dailies are open only while the sweeper is down


@dataclass(frozen=True, slots=True)
class UnsettledDaily:
    """A daily that one player has finished, but whose results have not been written yet."""

    game_id: int
    day: str
    level: Level
    mode: Mode
    limit: int
    finished_at: datetime
    place: PlayerStanding


def of(tx: Connection, player_id: int) -> list[UnsettledDaily]:
    """Return a player's unsettled dailies, oldest first."""
    return of_players(tx, [player_id])[player_id]


def of_players(tx: Connection, player_ids: Collection[int]) -> dict[int, list[UnsettledDaily]]:
    """Return each player's unsettled dailies by their id, oldest first, in at most two statements."""
    rows = tx.execute(_SELECT_UNSETTLED_DAILIES, {"players": player_ids}).all()
    game_ids, finisher_ids = {row.id for row in rows}, {row.player_id for row in rows}
    standings = standings_among(tx, game_ids, finisher_ids, ()) if rows else {}
    dailies: dict[int, list[UnsettledDaily]] = {id: [] for id in player_ids}
    for row in rows:
        if row.id in standings and (place := standings[row.id].of(row.player_id)) is not None:
            dailies[row.player_id].append(
                UnsettledDaily(
                    row.id, row.day, Level(row.level), Mode(row.mode), row.guess_limit, row.at, place
                )
            )
    return dailies


_own_days = days.alias("own_days")
_OLDEST_RECENT_DAY = (
    select(_own_days.c.day)
    .where(_own_days.c.player_id == players.c.id)
    .order_by(_own_days.c.day.desc())
    .offset(literal_column(str(_MAX_DAILIES - 1)))
    .limit(literal_column("1"))
    .correlate(players)
    .scalar_subquery()
)
# OFFSET keeps the planner from merging this subquery into the joins below, which it could then start from the games.
_RECENT_DAYS = (
    select(days.c.player_id, days.c.day, days.c.finished_at)
    .join_from(
        players,
        days,
        (days.c.player_id == players.c.id) & (days.c.day >= func.coalesce(_OLDEST_RECENT_DAY, "")),
    )
    .where(in_list(players.c.id, "players"))
    .offset(0)
    .subquery()
)
_HAS_RESULT = any_row(
    finishes.c.game_id, finishes.c.game_id == games.c.id, finishes.c.player_id == _RECENT_DAYS.c.player_id
)
_SELECT_UNSETTLED_DAILIES = (
    select(games.c.id, games.c.level, games.c.mode, games.c.guess_limit)
    .add_columns(_RECENT_DAYS.c.player_id, _RECENT_DAYS.c.day, _RECENT_DAYS.c.finished_at.label("at"))
    .join_from(_RECENT_DAYS, rooms, rooms.c.day == _RECENT_DAYS.c.day)
    .join(games, games.c.room_id == rooms.c.id)
    .where((games.c.state == IS_OPEN) | (IS_ENDING & ~_HAS_RESULT))
    .order_by(_RECENT_DAYS.c.day)
)
