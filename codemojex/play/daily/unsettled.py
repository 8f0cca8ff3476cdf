"""Dailies that a player has finished, but for which they have no recorded result yet.

Results are recorded after the day ends. A player's own statistics include these games before then.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection, bindparam, select

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.play.results.standings import PlayerStanding, standings_among
from codemojex.store.predicates import IS_OPEN, any_row
from codemojex.store.schema import IS_ENDING, days, finishes, games, rooms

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
    rows = tx.execute(_SELECT_UNSETTLED_DAILIES, {"player": player_id}).all()
    standings = standings_among(tx, [row.id for row in rows], [player_id], ()) if rows else {}
    return [
        UnsettledDaily(row.id, row.day, Level(row.level), Mode(row.mode), row.guess_limit, row.at, place)
        for row in rows
        if row.id in standings and (place := standings[row.id].of(player_id)) is not None
    ]


_RECENT_DAYS = (
    select(days.c.day, days.c.finished_at)
    .where(days.c.player_id == bindparam("player"))
    .order_by(days.c.day.desc())
    .limit(_MAX_DAILIES)
    .subquery()
)
_HAS_RESULT = any_row(
    finishes.c.game_id, finishes.c.game_id == games.c.id, finishes.c.player_id == bindparam("player")
)
_SELECT_UNSETTLED_DAILIES = (
    select(games.c.id, games.c.level, games.c.mode, games.c.guess_limit)
    .add_columns(_RECENT_DAYS.c.day, _RECENT_DAYS.c.finished_at.label("at"))
    .join_from(_RECENT_DAYS, rooms, rooms.c.day == _RECENT_DAYS.c.day)
    .join(games, games.c.room_id == rooms.c.id)
    .where((games.c.state == IS_OPEN) | (IS_ENDING & ~_HAS_RESULT))
    .order_by(_RECENT_DAYS.c.day)
)
