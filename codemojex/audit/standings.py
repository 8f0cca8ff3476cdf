"""Check players' game results and the season leaderboards.

A forgotten player has a negative id. Their results appear on no leaderboard.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from sqlalchemy import ColumnElement, case, exists, func, or_, select

from codemojex.audit.check import (
    Check,
    games_where,
)
from codemojex.game.rating import START
from codemojex.game.scoring import HINT_COST
from codemojex.play.privacy.requests import RequestKind
from codemojex.play.results.periods import EVER, EVERYBODY, SHARED
from codemojex.play.results.standings import WORTH
from codemojex.play.rooms.games import EndReason
from codemojex.store.predicates import IS_CLOSED, is_crack
from codemojex.store.schema import (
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

_counted = (
    (guesses.c.game_id == finishes.c.game_id)
    & (guesses.c.player_id == finishes.c.player_id)
    & guesses.c.late.is_(False)
)


def gathering() -> Iterator[Check]:
    """A finish is written with the game's end, and added to the boards with it: nothing here takes time."""
    yield Check(
        "finish_missing",
        "Every player who guessed in a closed game has a result.",
        _without_a_finish(),
    )
    yield Check(
        "finish_wrong",
        "A result matches its game's guesses, hints and winner.",
        select(finishes.c.game_id).join(games, games.c.id == finishes.c.game_id).where(_differs()).distinct(),
    )
    yield Check(
        "season_not_the_sum",
        "All-time ratings, games and wins match the finished games, including deleted ones.",
        _seasons(or_(*(seasons.c[name] != _gathered(name) + _folded(name) for name in _SUMMED))),
    )
    yield Check(
        "season_missing",
        "Every rated game counts on the global leaderboard; a group game also counts on its group's leaderboard.",
        _without_a_season(),
    )
    yield Check(
        "season_not_its_parts",
        "A leaderboard's monthly values add up to its all-time values.",
        _apart(),
    )


def _without_a_finish() -> AnySelect:
    finished = exists().where(
        finishes.c.game_id == guesses.c.game_id, finishes.c.player_id == guesses.c.player_id
    )
    theirs = exists().where(
        guesses.c.game_id == games.c.id, guesses.c.player_id > 0, guesses.c.late.is_(False), ~finished
    )
    return games_where(games.c.state == IS_CLOSED, theirs)


def _differs() -> ColumnElement[bool]:
    number = select(func.count()).select_from(guesses).where(_counted).scalar_subquery()
    # What ended by older rules keeps what it brought: a game given up, and one of pegs, where hidden points counted.
    given_up = (games.c.closed_reason == EndReason.GAVE_UP) & (finishes.c.points == 0)
    hidden = finishes.c.points == _brings(guesses.c.points)
    asked = hints.c.game_id == finishes.c.game_id, hints.c.player_id == finishes.c.player_id
    won = func.coalesce(games.c.winner_id == finishes.c.player_id, False)
    return or_(
        games.c.state != IS_CLOSED,
        (finishes.c.points != _brings(WORTH)) & ~given_up & ~hidden,
        finishes.c.guesses != number,
        finishes.c.hints != select(func.count()).select_from(hints).where(*asked).scalar_subquery(),
        finishes.c.won != won,
        finishes.c.cracked != exists().where(_counted, is_crack()),
        (finishes.c.points > 0) != finishes.c.rank.is_not(None),
    )


def _brings(worth: ColumnElement[int]) -> ColumnElement[int]:
    """The best of what a player's guesses are worth, hints paid."""
    best = select(func.coalesce(func.max(worth), 0)).where(_counted).scalar_subquery()
    paid = best - HINT_COST * finishes.c.hints
    return case((paid > 0, paid), else_=0)


def _seasons(broken: ColumnElement[bool]) -> AnySelect:
    """Ids of players with a broken row on a board of all time."""
    query = select(seasons.c.player_id).where(seasons.c.period == EVER, broken)
    return query.where(~is_leaving(seasons.c.player_id)).distinct()


def is_leaving(player_id: ColumnElement[int]) -> ColumnElement[bool]:
    """They are being forgotten, game by game."""
    return exists().where(requests.c.player_id == player_id, requests.c.kind == RequestKind.FORGET)


def _gathered(name: str) -> Any:
    """What the finishes that count on a row of `seasons` come to."""
    among_all = seasons.c.scope == EVERYBODY
    first = case((among_all, finishes.c.cracked), else_=finishes.c.won)
    value: ColumnElement[Any] = {
        "rating": case((among_all, START + func.coalesce(func.sum(finishes.c.moved), 0))),
        "games": func.count(),
        "wins": func.coalesce(func.sum(case((first, 1), else_=0)), 0),
    }[name]
    return (
        select(value)
        .select_from(finishes)
        .join(games, games.c.id == finishes.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(finishes.c.player_id == seasons.c.player_id)
        .where(or_(among_all & finishes.c.moved.is_not(None), seasons.c.scope == _group()))
        .correlate(seasons)
        .scalar_subquery()
    )


# What a row of `seasons` has, and the same in `sums`.
_SUMMED = {"rating": "moved", "games": "games", "wins": "wins"}


def _folded(name: str) -> Any:
    """What the games that are gone have come to on a row of `seasons`."""
    theirs = sums.c.scope == seasons.c.scope, sums.c.player_id == seasons.c.player_id
    return select(func.coalesce(func.sum(sums.c[_SUMMED[name]]), 0)).where(*theirs).scalar_subquery()


def _group() -> ColumnElement[Any]:
    """The group whose board a game counts on; null where there is none."""
    return case((rooms.c.kind.in_(SHARED), rooms.c.chat_id))


def _without_a_season() -> AnySelect:
    """Ids of players with a finish that no board has."""

    def on_board(scope: Any) -> ColumnElement[bool]:
        return exists().where(
            seasons.c.scope == scope,
            seasons.c.period == EVER,
            seasons.c.player_id == finishes.c.player_id,
        )

    query = (
        select(finishes.c.player_id)
        .join(games, games.c.id == finishes.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(finishes.c.player_id > 0, ~is_leaving(finishes.c.player_id))
        .where(
            or_(
                finishes.c.moved.is_not(None) & ~on_board(EVERYBODY),
                _group().is_not(None) & ~on_board(_group()),
            )
        )
    )
    return query.distinct()


def _apart() -> AnySelect:
    """Ids of players whose games of all time are not those of their months on some board.

    One pass over the boards: asked of each row by itself, a planner may walk the board for every player on it.
    """
    parts = case((seasons.c.period == EVER, -seasons.c.games), else_=seasons.c.games)
    query = select(seasons.c.player_id).group_by(seasons.c.scope, seasons.c.player_id)
    return query.having(func.sum(parts) != 0).distinct()
