"""Check the points leaderboards and player totals against game results and against each other."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from sqlalchemy import ColumnElement, Table, and_, case, exists, func, or_, select

from codemojex.audit.check import Check, is_not_forgotten
from codemojex.audit.standings import is_being_forgotten
from codemojex.game.scoring import HINT_COST
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE, GROUP_ROOM_KINDS
from codemojex.play.results.standings import GUESS_VALUE
from codemojex.play.rooms.games import EndReason
from codemojex.store.deployment import HAS_DELETED_GAMES
from codemojex.store.schema import (
    CURRENT_POINTS,
    AnySelect,
    days,
    finishes,
    games,
    guesses,
    hints,
    points,
    rooms,
    totals,
)

_DAY_PATTERN = "____-__-__"
_RESULTS = finishes.join(games, games.c.id == finishes.c.game_id).join(rooms, rooms.c.id == games.c.room_id)
_EARNED_POINTS = case((games.c.closed_reason == EndReason.GAVE_UP, 0), else_=finishes.c.points)
_BOARD_AGGREGATES: dict[str, ColumnElement[Any]] = {
    "games": func.count(),
    "wins": func.count().filter(finishes.c.won),
    "points": func.coalesce(func.sum(_EARNED_POINTS), 0),
}
_TOTALS_AGGREGATES: dict[str, ColumnElement[Any]] = {
    **_BOARD_AGGREGATES,
    "cracks": func.count().filter(finishes.c.cracked),
    "guesses": func.coalesce(func.sum(finishes.c.guesses), 0),
    "best": func.coalesce(func.max(_EARNED_POINTS), 0),
}


def points_checks() -> Iterator[Check]:
    """Yield the checks on points and totals. Each query selects the ids of the affected players."""
    matches_global_board = _has_all_time_row(
        totals.c.player_id, GLOBAL_SCOPE, *(points.c[name] == totals.c[name] for name in _BOARD_AGGREGATES)
    )
    yield Check(
        "totals_wrong",
        "A player's totals match their games and their all-time points.",
        _players_where(totals, ~matches_global_board | _differs_from_results(totals, _TOTALS_AGGREGATES)),
    )
    is_in_scope = or_(points.c.scope == GLOBAL_SCOPE, rooms.c.chat_id == points.c.scope)
    yield Check(
        "points_wrong",
        "A player's all-time points on each leaderboard match their games.",
        _players_where(
            points,
            or_(
                (points.c.period == ALL_TIME) & _differs_from_results(points, _BOARD_AGGREGATES, is_in_scope),
                (points.c.unsettled_points != 0) & _has_wrong_unsettled_points(),
            ),
        ),
    )
    lacks_totals = ~exists().where(totals.c.player_id == finishes.c.player_id)
    lacks_group_row = rooms.c.kind.in_(GROUP_ROOM_KINDS) & ~_has_all_time_row(
        finishes.c.player_id, rooms.c.chat_id
    )
    yield Check(
        "points_missing",
        "Every result is in its player's totals and on its group's points leaderboard.",
        _players_where(finishes, lacks_totals | lacks_group_row).select_from(_RESULTS),
    )
    signed_points = case((points.c.period == ALL_TIME, CURRENT_POINTS), else_=-CURRENT_POINTS)
    yield Check(
        "points_months_wrong",
        "Monthly points add up to all-time points.",
        _players_where(points, (points.c.period == ALL_TIME) | points.c.period.like("____-__"))
        .group_by(points.c.scope, points.c.player_id)
        .having(_is_unexplained(func.sum(signed_points))),
    )


def _has_wrong_unsettled_points() -> ColumnElement[bool]:
    """Return SQL that is true if a row's unsettled points are not those of dailies that its player has finished.

    A day's row must match that day's daily, and the all-time row must be the sum of the days.
    """
    player_id = points.c.player_id
    daily = rooms.c.day == points.c.period, games.c.room_id == rooms.c.id
    best_value = select(func.max(GUESS_VALUE)).where(
        *daily, guesses.c.game_id == games.c.id, guesses.c.player_id == player_id
    )
    hint_count = select(func.count()).where(
        *daily, hints.c.game_id == games.c.id, hints.c.player_id == player_id
    )
    earned_points = best_value.scalar_subquery() - HINT_COST * hint_count.scalar_subquery()
    has_finished = exists().where(days.c.player_id == player_id, days.c.day == points.c.period)
    day_rows = points.alias("day_rows")
    sum_of_days = select(func.coalesce(func.sum(day_rows.c.unsettled_points), 0)).where(
        day_rows.c.player_id == player_id, day_rows.c.period.like(_DAY_PATTERN)
    )
    return or_(
        points.c.period.like(_DAY_PATTERN) & (~has_finished | (points.c.unsettled_points != earned_points)),
        (points.c.period == ALL_TIME)
        & _is_unexplained(points.c.unsettled_points - sum_of_days.scalar_subquery()),
    )


def _players_where(table: Table, *conditions: ColumnElement[bool]) -> AnySelect:
    player_id = table.c.player_id
    return (
        select(player_id)
        .where(is_not_forgotten(player_id), ~is_being_forgotten(player_id), *conditions)
        .distinct()
    )


def _has_all_time_row(
    player_id: ColumnElement[int], scope: ColumnElement[int] | int, *conditions: ColumnElement[bool]
) -> ColumnElement[bool]:
    return exists().where(
        points.c.scope == scope, points.c.period == ALL_TIME, points.c.player_id == player_id, *conditions
    )


def _differs_from_results(
    table: Table, expected: Mapping[str, ColumnElement[Any]], *conditions: ColumnElement[bool]
) -> ColumnElement[bool]:
    """Return SQL that is true if a row of ``table`` disagrees with the aggregates of its player's results."""
    return (
        select(or_(*(_is_unexplained(table.c[name] - value) for name, value in expected.items())))
        .select_from(_RESULTS)
        .where(finishes.c.player_id == table.c.player_id, *conditions)
        .correlate(table)
        .scalar_subquery()
    )


def _is_unexplained(surplus: ColumnElement[int]) -> ColumnElement[bool]:
    """Return SQL that is true if a stored total is too low, or is too high although no games have been deleted.

    ``surplus`` is the stored total minus the total recomputed from the remaining games.
    """
    return or_(surplus < 0, and_(surplus > 0, ~HAS_DELETED_GAMES))
