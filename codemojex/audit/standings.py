"""Check players' game results and the season leaderboards.

A forgotten player has a negative id. Their results appear on no leaderboard.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from sqlalchemy import ColumnElement, case, exists, func, or_, select

from codemojex.audit.check import (
    Check,
    is_not_forgotten,
    is_overdue,
)
from codemojex.game.rating import INITIAL_RATING
from codemojex.game.scoring import HINT_COST
from codemojex.play.privacy.requests import RequestKind
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE, GROUP_ROOM_KINDS
from codemojex.play.results.standings import GUESS_VALUE
from codemojex.play.rooms.games import EndReason
from codemojex.store.predicates import IS_CLOSED, is_crack
from codemojex.store.schema import (
    IS_ENDING,
    AnySelect,
    finishes,
    games,
    guesses,
    hints,
    requests,
    rooms,
    seasons,
    sums,
)

_is_counted_guess = (
    (guesses.c.game_id == finishes.c.game_id)
    & (guesses.c.player_id == finishes.c.player_id)
    & guesses.c.late.is_(False)
)


def standings_checks() -> Iterator[Check]:
    """Yield the checks on results and leaderboards.

    A result and its leaderboards are updated in one transaction. Only a daily gets its results after it has closed.
    """
    yield Check(
        "finish_missing",
        "Every player who guessed in a closed game has a result.",
        _games_missing_results(),
    )
    yield Check(
        "finish_wrong",
        "A result matches its game's guesses, hints and winner.",
        select(finishes.c.game_id)
        .join(games, games.c.id == finishes.c.game_id)
        .where(_finish_differs())
        .distinct(),
    )
    yield Check(
        "season_not_the_sum",
        "All-time ratings, games and wins match the finished games, including deleted ones.",
        _all_time_players(_differs_from_finishes()),
    )
    yield Check(
        "season_missing",
        "Every rated game counts on the global leaderboard; a group game also counts on its group's leaderboard.",
        _players_missing_season_rows(),
    )
    yield Check(
        "season_not_its_parts",
        "A leaderboard's monthly values add up to its all-time values.",
        _players_with_month_mismatch(),
    )


def _games_missing_results() -> AnySelect:
    has_result = exists().where(
        finishes.c.game_id == guesses.c.game_id, finishes.c.player_id == guesses.c.player_id
    )
    # Dailies are ended one after another, so progress in any of them counts.
    any_daily = rooms.alias("any_daily")
    is_progressing = exists().where(any_daily.c.day > "", ~is_overdue(any_daily.c.results_at))
    is_being_recorded = games.c.room_id.in_(select(rooms.c.id).where(IS_ENDING, is_progressing))
    return (
        select(guesses.c.game_id)
        .join(games, games.c.id == guesses.c.game_id)
        .where(games.c.state == IS_CLOSED, ~is_being_recorded)
        .where(is_not_forgotten(guesses.c.player_id), guesses.c.late.is_(False), ~has_result)
        .distinct()
    )


def _finish_differs() -> ColumnElement[bool]:
    # Also accept results that older rules produced: 0 points for a game that was given up, and, in a pegs game, the
    # points that are stored with the guesses but not shown to players.
    is_given_up = (games.c.closed_reason == EndReason.GAVE_UP) & (finishes.c.points == 0)
    matches_hidden_points = finishes.c.points == _net_points(guesses.c.points)
    own_hints = hints.c.game_id == finishes.c.game_id, hints.c.player_id == finishes.c.player_id
    is_winner = func.coalesce(games.c.winner_id == finishes.c.player_id, False)
    differs_from_guesses = or_(
        (finishes.c.points != _net_points(GUESS_VALUE)) & ~is_given_up & ~matches_hidden_points,
        finishes.c.guesses != func.count(),
        finishes.c.cracked != (func.count().filter(is_crack()) > 0),
    )
    return or_(
        games.c.state != IS_CLOSED,
        select(differs_from_guesses).where(_is_counted_guess).correlate(finishes, games).scalar_subquery(),
        finishes.c.hints != select(func.count()).select_from(hints).where(*own_hints).scalar_subquery(),
        finishes.c.won != is_winner,
        (finishes.c.points > 0) != finishes.c.rank.is_not(None),
    )


def _net_points(value: ColumnElement[int]) -> ColumnElement[int]:
    """Return an aggregate over a player's guesses: the best value minus the cost of their hints, but at least 0."""
    net_points = func.coalesce(func.max(value), 0) - HINT_COST * finishes.c.hints
    return case((net_points > 0, net_points), else_=0)


def _all_time_players(condition: ColumnElement[bool]) -> AnySelect:
    """Select the ids of players whose all-time leaderboard row matches a condition."""
    # The concatenation keeps PostgreSQL from scanning the whole leaderboard's index for each slice.
    query = select(seasons.c.player_id).where(seasons.c.period + "" == ALL_TIME, condition)
    return query.where(~is_being_forgotten(seasons.c.player_id)).distinct()


def is_being_forgotten(player_id: ColumnElement[int]) -> ColumnElement[bool]:
    """Return SQL that is true while a player's data is being deleted, which proceeds game by game."""
    return exists().where(requests.c.player_id == player_id, requests.c.kind == RequestKind.FORGET)


def _differs_from_finishes() -> ColumnElement[bool]:
    """Return SQL that is true if a row of `seasons` differs from the sum of its player's results and deleted games."""
    is_global = seasons.c.scope == GLOBAL_SCOPE
    is_win = case((is_global, finishes.c.cracked), else_=finishes.c.won)
    values: dict[str, ColumnElement[Any]] = {
        "rating": case((is_global, INITIAL_RATING + func.coalesce(func.sum(finishes.c.moved), 0))),
        "games": func.count(),
        "wins": func.coalesce(func.sum(case((is_win, 1), else_=0)), 0),
    }
    differences = (
        seasons.c[name] != value + _deleted_games_contribution(name) for name, value in values.items()
    )
    return (
        select(or_(*differences))
        .select_from(finishes)
        .join(games, games.c.id == finishes.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(finishes.c.player_id == seasons.c.player_id)
        .where(or_(is_global & finishes.c.moved.is_not(None), seasons.c.scope == _group_scope()))
        .correlate(seasons)
        .scalar_subquery()
    )


# Maps each summed column of `seasons` to its counterpart in `sums`.
_SUMS_COLUMN_BY_SEASON_COLUMN = {"rating": "moved", "games": "games", "wins": "wins"}


def _deleted_games_contribution(name: str) -> Any:
    """Return SQL for the amount that deleted games contribute to a column of `seasons`."""
    same_row = sums.c.scope == seasons.c.scope, sums.c.player_id == seasons.c.player_id
    return (
        select(func.coalesce(func.sum(sums.c[_SUMS_COLUMN_BY_SEASON_COLUMN[name]]), 0))
        .where(*same_row)
        .correlate(seasons)
        .scalar_subquery()
    )


def _group_scope() -> ColumnElement[Any]:
    """Return SQL for the chat id of the group whose leaderboard counts a game, or null if there is none."""
    return case((rooms.c.kind.in_(GROUP_ROOM_KINDS), rooms.c.chat_id))


def _players_missing_season_rows() -> AnySelect:
    """Select the ids of players who have a game result but no row on the leaderboard that should count it."""

    def is_on_board(scope: Any) -> ColumnElement[bool]:
        return exists().where(
            seasons.c.scope == scope,
            seasons.c.period == ALL_TIME,
            seasons.c.player_id == finishes.c.player_id,
        )

    query = (
        select(finishes.c.player_id)
        .join(games, games.c.id == finishes.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(is_not_forgotten(finishes.c.player_id), ~is_being_forgotten(finishes.c.player_id))
        .where(
            or_(
                finishes.c.moved.is_not(None) & ~is_on_board(GLOBAL_SCOPE),
                _group_scope().is_not(None) & ~is_on_board(_group_scope()),
            )
        )
    )
    return query.distinct()


def _players_with_month_mismatch() -> AnySelect:
    """Select the ids of players whose monthly game counts do not add up to their all-time count.

    The query uses a single GROUP BY, because a correlated subquery might scan the leaderboard once per player.
    """
    signed_games = case((seasons.c.period == ALL_TIME, -seasons.c.games), else_=seasons.c.games)
    query = select(seasons.c.player_id).group_by(seasons.c.scope, seasons.c.player_id)
    return query.having(func.sum(signed_games) != 0).distinct()
