"""Correct `points.unsettled_points` after version 0.2.0, which ignores that column, has scored or settled a daily.

Each function handles one batch, and is safe to run from several processes at once.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime
from typing import NamedTuple

from sqlalchemy import Connection, bindparam, exists, func, select

from codemojex.game.calendar import local_day
from codemojex.play.results import points as points_
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE, is_day, is_week, periods_of
from codemojex.play.results.points import BoardChanges
from codemojex.play.results.standings import standings_among
from codemojex.store.locks import lock_games
from codemojex.store.predicates import IS_OPEN
from codemojex.store.schema import (
    CURRENT_POINTS,
    HAS_UNSETTLED_POINTS,
    IS_ENDING,
    AnySelect,
    days,
    finishes,
    games,
    guesses,
    points,
    rooms,
    tallies,
)
from codemojex.store.statements import in_list

_MAX_OPEN_DAILIES = 7  # more than two are open only while the sweeper is down


class OpenDaily(NamedTuple):
    """A daily that has not been closed.

    Attributes:
        uncredited: the number of players who finished it under version 0.2.0, whether or not they have points by now.
    """

    game_id: int
    day: str
    uncredited: int


class FinisherPage(NamedTuple):
    """One page of `find_omitted_finishers`.

    Attributes:
        last_id: the last player id that was examined, or None on the last page.
    """

    player_ids: list[int]
    last_id: int | None


def open_dailies(tx: Connection) -> list[OpenDaily]:
    """Return the dailies that are open."""
    return [OpenDaily(*row) for row in tx.execute(_SELECT_OPEN_DAILIES)]


def find_omitted_finishers(tx: Connection, daily: OpenDaily, limit: int, after: int = 0) -> FinisherPage:
    """Examine the next ``limit`` players of a daily, and return those who finished it but have no points for it."""
    player_ids = list(tx.scalars(_SELECT_PLAYERS, {"game": daily.game_id, "after": after, "limit": limit}))
    omitted_ids = list(tx.scalars(_SELECT_OMITTED_FINISHERS, {"day": daily.day, "players": player_ids}))
    return FinisherPage(omitted_ids, player_ids[-1] if len(player_ids) == limit else None)


def add_finishers(tx: Connection, daily: OpenDaily, player_ids: Collection[int], now: datetime) -> None:
    """Add these finishers' points to the leaderboards, unless they are there already or the daily has been settled."""
    if not lock_games(tx, [daily.game_id], now)[daily.game_id].open:
        return
    # Locking a player's row in `days` keeps them from being forgotten before this transaction ends.
    query = _SELECT_OMITTED_FINISHERS.with_for_update(of=days, skip_locked=True)
    finisher_ids = list(tx.scalars(query, {"day": daily.day, "players": player_ids}))
    for standings in standings_among(tx, [daily.game_id], finisher_ids, ()).values():
        points_.add_unsettled(tx, {(daily.day, each.player_id): each.net for each in standings.players})


def any_settled_by_older_release(tx: Connection) -> bool:
    """Return whether version 0.2.0 has settled a recent daily. It does not set ``rooms.results_at``."""
    return tx.execute(_SELECT_SETTLED_BY_OLDER_RELEASE).first() is not None


def find_stale_periods(tx: Connection) -> list[str]:
    """Return the periods whose unsettled points belong to no open or ending daily. Pass each to `clear`.

    These are the days of settled dailies. A week or month is returned only if retention has deleted the rows of its
    days, which happens if version 0.2.0 runs alone for longer than the retention period.
    """
    periods = set(tx.scalars(_SELECT_UNSETTLED_PERIODS))
    unsettled_days = set(filter(is_day, periods))
    orphaned_periods = periods.difference([ALL_TIME], *map(periods_of, unsettled_days))
    open_days = set(tx.scalars(_SELECT_OPEN_DAYS, {"days": unsettled_days})) if unsettled_days else set()
    return sorted((unsettled_days - open_days) | orphaned_periods)


def clear(tx: Connection, period: str, tz: str, limit: int) -> int:
    """Remove the unsettled points of up to ``limit`` players in a stale period, and return how many players.

    Version 0.2.0 counts a daily for the day on which it is settled, so those results also move to the daily's own day.
    """
    rows = tx.execute(_LOCK_UNSETTLED_ROWS, {"period": period, "limit": limit}).all()
    changes = BoardChanges()
    for player_id, unsettled_points in rows:
        changes.add(_periods_to_clear(period), player_id, unsettled_points=-unsettled_points)
    params = {"day": period, "players": [row.player_id for row in rows]}
    for row in tx.execute(_SELECT_SETTLED_RESULTS, params):
        for day, sign in ((local_day(row.closed_at, tz), -1), (period, 1)):
            changes.add(
                periods_of(day), row.player_id, points=sign * row.points, wins=sign * row.won, games=sign
            )
    changes.write(tx)
    return len(rows)


def _periods_to_clear(period: str) -> tuple[str, ...]:
    if is_day(period):
        return periods_of(period)
    return (period,) if is_week(period) else (period, ALL_TIME)


_IS_GLOBAL = points.c.scope == GLOBAL_SCOPE
_RECENT_ROOMS = (
    select(rooms.c.id, rooms.c.day, rooms.c.results_at)
    .where(rooms.c.day > "")
    .order_by(rooms.c.day.desc())
    .limit(_MAX_OPEN_DAILIES)
    .subquery()
)
_UNCREDITED_COUNT = select(func.coalesce(func.sum(tallies.c.players - tallies.c.credited), 0)).where(
    tallies.c.day == _RECENT_ROOMS.c.day
)
# With a join instead of this subquery, PostgreSQL might read every open game.
_OPEN_GAME_ID = (
    select(games.c.id)
    .where(games.c.room_id == _RECENT_ROOMS.c.id, games.c.state == IS_OPEN)
    .scalar_subquery()
)
_SELECT_OPEN_DAILIES = select(_OPEN_GAME_ID, _RECENT_ROOMS.c.day, _UNCREDITED_COUNT.scalar_subquery()).where(
    _OPEN_GAME_ID.is_not(None)
)
_SELECT_SETTLED_BY_OLDER_RELEASE = select(_RECENT_ROOMS.c.id).where(
    _RECENT_ROOMS.c.results_at.is_(None), _OPEN_GAME_ID.is_(None)
)
_SELECT_OPEN_DAYS = select(rooms.c.day).where(
    in_list(rooms.c.day, "days"),
    exists().where(games.c.room_id == rooms.c.id, (games.c.state == IS_OPEN) | IS_ENDING),
)
_SELECT_PLAYERS = (
    select(guesses.c.player_id)
    .distinct()
    .where(guesses.c.game_id == bindparam("game"), guesses.c.player_id > bindparam("after"))
    .order_by(guesses.c.player_id)
    .limit(bindparam("limit"))
)
_UNSETTLED_POINTS_OF_DAY = select(points.c.unsettled_points).where(
    _IS_GLOBAL, points.c.period == days.c.day, points.c.player_id == days.c.player_id
)
_SELECT_OMITTED_FINISHERS = select(days.c.player_id).where(
    in_list(days.c.player_id, "players"),
    days.c.day == bindparam("day"),
    func.coalesce(_UNSETTLED_POINTS_OF_DAY.scalar_subquery(), 0) == 0,
)
_LOCK_UNSETTLED_ROWS = (
    select(points.c.player_id, points.c.unsettled_points)
    .where(_IS_GLOBAL, points.c.period == bindparam("period"), HAS_UNSETTLED_POINTS)
    .order_by(CURRENT_POINTS.desc(), points.c.player_id)
    .limit(bindparam("limit"))
    .with_for_update(skip_locked=True)
)
_DAILY_GAME_ID = (
    select(games.c.id).join(rooms, rooms.c.id == games.c.room_id).where(rooms.c.day == bindparam("day"))
)
_SELECT_SETTLED_RESULTS = select(
    finishes.c.player_id, finishes.c.closed_at, finishes.c.points, finishes.c.won
).where(
    finishes.c.game_id == _DAILY_GAME_ID.scalar_subquery(),
    in_list(finishes.c.player_id, "players"),
    finishes.c.counted,
)


def _select_unsettled_periods() -> AnySelect:
    """Build the query for the periods that have unsettled points. It makes one index lookup per period."""
    first_period = select(points.c.period).where(_IS_GLOBAL, HAS_UNSETTLED_POINTS)
    first_period = first_period.order_by(points.c.period, CURRENT_POINTS.desc()).limit(1)
    periods = select(first_period.scalar_subquery().label("period")).cte("periods", recursive=True)
    next_period = first_period.where(points.c.period > periods.c.period).correlate(periods)
    periods = periods.union_all(select(next_period.scalar_subquery()).where(periods.c.period.is_not(None)))
    return select(periods.c.period).where(periods.c.period.is_not(None))


_SELECT_UNSETTLED_PERIODS = _select_unsettled_periods()
