"""Check the points leaderboards and player totals against game results and against each other."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from sqlalchemy import ColumnElement, Table, and_, case, exists, func, or_, select

from codemojex.audit.check import Check
from codemojex.audit.standings import is_being_forgotten
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE, GROUP_ROOM_KINDS
from codemojex.play.rooms.games import EndReason
from codemojex.store.deployment import HAS_DELETED_GAMES
from codemojex.store.schema import AnySelect, finishes, games, points, rooms, totals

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
            points, points.c.period == ALL_TIME, _differs_from_results(points, _BOARD_AGGREGATES, is_in_scope)
        ),
    )
    lacks_totals = ~exists().where(totals.c.player_id == finishes.c.player_id)
    lacks_group_row = rooms.c.kind.in_(GROUP_ROOM_KINDS) & ~_has_all_time_row(
        finishes.c.player_id, rooms.c.chat_id
    )
    yield Check(
        "points_missing",
        "Every counted result is in its player's totals and on its group's points leaderboard.",
        _players_where(finishes, finishes.c.counted, lacks_totals | lacks_group_row).select_from(_RESULTS),
    )
    signed_points = case((points.c.period == ALL_TIME, points.c.points), else_=-points.c.points)
    yield Check(
        "points_months_wrong",
        "Monthly points add up to all-time points.",
        _players_where(points, (points.c.period == ALL_TIME) | points.c.period.like("____-__"))
        .group_by(points.c.scope, points.c.player_id)
        .having(_is_unexplained(func.sum(signed_points))),
    )


def _players_where(table: Table, *conditions: ColumnElement[bool]) -> AnySelect:
    player_id = table.c.player_id
    return select(player_id).where(player_id > 0, ~is_being_forgotten(player_id), *conditions).distinct()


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
        .where(finishes.c.player_id == table.c.player_id, finishes.c.counted, *conditions)
        .correlate(table)
        .scalar_subquery()
    )


def _is_unexplained(surplus: ColumnElement[int]) -> ColumnElement[bool]:
    """Return SQL that is true if a stored total is too low, or is too high although no games have been deleted.

    ``surplus`` is the stored total minus the total recomputed from the remaining games.
    """
    return or_(surplus < 0, and_(surplus > 0, ~HAS_DELETED_GAMES))
