"""Read the data for a group's daily post and its weekly contest: the players' results, never their guesses."""

from __future__ import annotations

from calendar import SUNDAY
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date, timedelta
from typing import NamedTuple

from sqlalchemy import Connection, bindparam, func, select

from codemojex.game.calendar import day_before
from codemojex.play.daily.contests import Entrant, entrants_of
from codemojex.play.daily.posts import MAX_IDLE_POSTS
from codemojex.play.outbox.cards import Card, CardKind
from codemojex.play.people.players import full_name
from codemojex.play.rooms.games import GameView
from codemojex.store.predicates import IS_CLOSED, any_row
from codemojex.store.schema import AnyRow, cards, contest_wins, contestants, contests, games, players, rooms


@dataclass(frozen=True, slots=True)
class DayResult:
    """The outcome of the previous day: the code, how many players finished it and cracked it, and who won."""

    code: str
    players: int
    cracked: int
    winners: Sequence[Entrant] = ()


class WeekRow(NamedTuple):
    """A member who has won days in a week. ``name`` is untrusted text."""

    player_id: int
    name: str
    days_won: int


@dataclass(frozen=True, slots=True)
class Week:
    """A contest's table up to the last day that was counted.

    Attributes:
        rows: most days first.
        is_over: that day was a Sunday.
        streak: the days in a row on which someone in the group finished the daily.
    """

    rows: Sequence[WeekRow] = ()
    is_over: bool = False
    streak: int = 0


@dataclass(frozen=True, slots=True)
class PostView:
    """The data that a daily post shows.

    Attributes:
        day: the day as YYYY-MM-DD.
        entrants: best first; those still playing come last.
        yesterday: None if the group had neither a post nor a result yesterday.
        week: like ``yesterday``, it is None until yesterday is counted, and again once this daily has closed.
        members: the number of players who have joined the contest.
        is_last: the daily posts pause after this one.
    """

    game: GameView
    day: str
    entrants: Sequence[Entrant] = ()
    yesterday: DayResult | None = None
    week: Week | None = None
    members: int = 0
    is_last: bool = False


def post_view(tx: Connection, card: Card, game: GameView, day: str) -> PostView:
    """Return the view of the post ``card`` for the daily ``game``."""
    params = {"chat": card.chat_id, "thread": card.thread_id}
    room = tx.execute(_SELECT_ROOM, params).one_or_none()
    if room is None:  # the group has just become a supergroup
        return PostView(game, day)
    entrants = entrants_of(tx, room.id, game.id, day)
    is_last = room.posted_day == day and room.idle_posts >= MAX_IDLE_POSTS and not entrants
    yesterday = week = None
    if game.open and room.open_day == day:
        week = _week(tx, room)
        daily = tx.execute(_SELECT_CLOSED_DAILY, {**params, "day": day_before(day)}).one_or_none()
        if daily is not None and (daily.was_posted or room.finished):
            rows = tx.execute(_SELECT_WINNERS, {"room": room.id, "day": day_before(day)})
            yesterday = DayResult(daily.secret, room.finished, room.cracked, [*map(Entrant.from_row, rows)])
    return PostView(game, day, entrants, yesterday, week, room.members, is_last)


def current_week(tx: Connection, chat_id: int, thread_id: int) -> Week | None:
    """Return the table of a group or topic; None if it has neither members nor a recent post."""
    room = tx.execute(_SELECT_ROOM, {"chat": chat_id, "thread": thread_id}).one_or_none()
    return None if room is None or room.open_day is None else _week(tx, room)


def _week(tx: Connection, room: AnyRow) -> Week:
    last_day = date.fromisoformat(day_before(room.open_day))
    monday = last_day - timedelta(days=last_day.weekday())
    rows = [
        WeekRow(row.id, full_name(row.first_name, row.last_name), row.days_won)
        for row in tx.execute(_SELECT_DAYS_WON, {"room": room.id, "monday": monday.isoformat()})
    ]
    return Week(rows, last_day.weekday() == SUNDAY, room.streak)


_MEMBER_COUNT = select(func.count()).where(contestants.c.room_id == rooms.c.id)
_SELECT_ROOM = (
    select(rooms.c.id, contests, _MEMBER_COUNT.label("members"))
    .outerjoin_from(rooms, contests)
    .where(rooms.c.chat_id == bindparam("chat"), rooms.c.thread_id == bindparam("thread"))
)
_WAS_POSTED = any_row(
    cards.c.id,
    cards.c.kind == CardKind.POST,
    cards.c.chat_id == bindparam("chat"),
    cards.c.thread_id == bindparam("thread"),
    cards.c.game_id == games.c.id,
)
_SELECT_CLOSED_DAILY = (
    select(games.c.secret, _WAS_POSTED.label("was_posted"))
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(rooms.c.day == bindparam("day"), games.c.state == IS_CLOSED)
)
_WINS = (
    select(*players.c["id", "first_name", "last_name"])
    .join_from(contest_wins, players)
    .where(contest_wins.c.room_id == bindparam("room"), players.c.banned_at.is_(None))
)
_SELECT_WINNERS = (
    _WINS.add_columns(contest_wins.c.guesses, contest_wins.c.hints)
    .where(contest_wins.c.day == bindparam("day"))
    .order_by(contest_wins.c.hints, players.c.first_name, players.c.id)
)
_JOINED_DAY = select(contestants.c.joined_day).where(
    contestants.c.room_id == contest_wins.c.room_id, contestants.c.player_id == contest_wins.c.player_id
)
_SELECT_DAYS_WON = (
    _WINS.add_columns(func.count().label("days_won"))
    .where(contest_wins.c.day >= bindparam("monday"), contest_wins.c.day >= _JOINED_DAY.scalar_subquery())
    .group_by(players.c.first_name, players.c.id)
    .order_by(func.count().desc(), players.c.first_name, players.c.id)
)
