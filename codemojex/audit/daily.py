"""Check the finished days and result counts that are recorded for daily puzzles."""

from __future__ import annotations

from collections.abc import Iterator

from sqlalchemy import ColumnElement, case, exists, func, or_, select

from codemojex.audit.check import (
    SINCE_DAY,
    Check,
    is_day_retained,
)
from codemojex.play.privacy.requests import RequestKind
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.predicates import is_crack
from codemojex.store.schema import (
    days,
    games,
    guesses,
    players,
    requests,
    rooms,
    tallies,
)

_has_cracked = func.count().filter(is_crack()) > 0
# Select the puzzles in a subquery, or SQLite would start by scanning all guesses.
_puzzles = select(games.c.id).join(rooms, rooms.c.id == games.c.room_id).where(rooms.c.day >= SINCE_DAY)
# The players who finished each daily, derived from their guesses.
_finishers = (
    select(guesses.c.player_id, rooms.c.day, func.min(guesses.c.admitted_at).label("began_at"))
    .add_columns(case((_has_cracked, func.count()), else_=0).label("guesses"))
    .join(games, games.c.id == guesses.c.game_id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(guesses.c.game_id.in_(_puzzles), rooms.c.kind == RoomKind.DAILY)
    .group_by(guesses.c.player_id, rooms.c.day, games.c.guess_limit)
    .having(func.count(guesses.c.points) == func.count())
    .having(or_(_has_cracked, func.count() >= games.c.guess_limit))
    .subquery()
)


def daily_checks() -> Iterator[Check]:
    """Yield the daily puzzle checks.

    They need no grace period, because a finished day is recorded in the same transaction as its last score.

    A forgotten player has no finished days, even after their guesses are restored. While a player is being forgotten,
    their guesses are removed first.
    """
    same_player_and_day = (days.c.player_id == _finishers.c.player_id) & (days.c.day == _finishers.c.day)
    yield Check(
        "finished_day_missing",
        "Every finished daily puzzle counts toward the player's streak.",
        select(_finishers.c.player_id)
        .join(players, players.c.id == _finishers.c.player_id)
        .where(players.c.id > 0, players.c.created_at <= _finishers.c.began_at)
        .where(~exists().where(same_player_and_day, days.c.guesses == _finishers.c.guesses)),
    )
    has_forget_request = exists().where(
        requests.c.player_id == days.c.player_id, requests.c.kind == RequestKind.FORGET
    )
    yield Check(
        "day_not_finished",
        "A day counts toward a streak only if its puzzle was finished.",
        select(days.c.player_id).where(
            days.c.day >= SINCE_DAY,
            ~exists().where(same_player_and_day),
            ~has_forget_request,
            is_day_retained(days.c.day),
        ),
    )
    yield Check(
        "tally_wrong",
        "A daily puzzle's statistics match its guesses.",
        select(rooms.c.id).where(
            rooms.c.day >= SINCE_DAY,
            is_day_retained(rooms.c.day),
            or_(
                _tally_sum(tallies.c.players) != _finisher_aggregate(func.count()),
                _tally_sum(tallies.c.players * tallies.c.guesses)
                != _finisher_aggregate(func.coalesce(func.sum(_finishers.c.guesses), 0)),
            ),
        ),
    )


def _tally_sum(expression: ColumnElement[int]) -> ColumnElement[int]:
    """Return SQL that sums an expression over the `tallies` rows for the outer query's daily room."""
    return (
        select(func.coalesce(func.sum(expression), 0)).where(tallies.c.day == rooms.c.day).scalar_subquery()
    )


def _finisher_aggregate(expression: ColumnElement[int]) -> ColumnElement[int]:
    """Return SQL for an aggregate over the players who finished a room's daily."""
    return select(expression).select_from(_finishers).where(_finishers.c.day == rooms.c.day).scalar_subquery()
