"""Read the data for a group's daily post: the players who finished, never their guesses."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from sqlalchemy import Connection, and_, bindparam, func, select

from codemojex.game.calendar import day_before
from codemojex.play.outbox.cards import Card, CardKind
from codemojex.play.people.players import full_name
from codemojex.play.rooms.games import GameView
from codemojex.store.predicates import IS_CLOSED
from codemojex.store.schema import (
    cards,
    days,
    entrants,
    games,
    hints,
    players,
    rooms,
)


@dataclass(frozen=True, slots=True)
class Entrant:
    """A player who started the daily from a group's post.

    Attributes:
        name: the full name. It is untrusted text and must be escaped.
        guesses: the number of guesses needed to crack the code; 0 if they failed; None if they are still playing.
    """

    player_id: int
    name: str
    guesses: int | None
    hints: int = 0


@dataclass(frozen=True, slots=True)
class DayResult:
    """The outcome of the previous day's post: the code, and how many players finished it and cracked it."""

    code: str
    players: int
    cracked: int


@dataclass(frozen=True, slots=True)
class PostView:
    """The data that a daily post shows.

    Attributes:
        day: the day as YYYY-MM-DD.
        entrants: fewest guesses first; those still playing come last.
        yesterday: None if there was no post yesterday, or its daily is still open.
    """

    game: GameView
    day: str
    entrants: Sequence[Entrant] = ()
    yesterday: DayResult | None = None


def post_view(tx: Connection, card: Card, game: GameView, day: str) -> PostView:
    """Return the view of the post ``card`` for the daily ``game``."""
    entrant_list = [
        Entrant(row.id, full_name(row.first_name, row.last_name), row.guesses, row.hints)
        for row in tx.execute(_SELECT_ENTRANTS, {"card": card.id, "game": game.id, "day": day})
    ]
    params = {"chat": card.chat_id, "thread": card.thread_id, "day": day_before(day)}
    row = tx.execute(_SELECT_YESTERDAY_RESULT, params).one_or_none() if game.open else None
    yesterday = None if row is None else DayResult(row.secret, row.players, row.cracked)
    return PostView(game, day, sorted(entrant_list, key=_sort_key), yesterday)


def _sort_key(entrant: Entrant) -> tuple[bool, bool]:
    """Sort players who cracked the code first, then those who failed. The query already orders them by guesses."""
    return entrant.guesses is None, entrant.guesses == 0


_hint_count = select(func.count()).where(
    hints.c.game_id == bindparam("game"), hints.c.player_id == players.c.id
)
_SELECT_ENTRANTS = (
    select(players.c.id, players.c.first_name, players.c.last_name, days.c.guesses)
    .add_columns(_hint_count.scalar_subquery().label("hints"))
    .join(entrants, entrants.c.player_id == players.c.id)
    .outerjoin(days, and_(days.c.player_id == players.c.id, days.c.day == bindparam("day")))
    .where(entrants.c.card_id == bindparam("card"))
    .order_by(days.c.guesses, days.c.finished_at, entrants.c.entered_at, players.c.id)
)
_SELECT_YESTERDAY_RESULT = (
    select(games.c.secret, func.count(days.c.player_id).label("players"))
    .add_columns(func.count(days.c.player_id).filter(days.c.guesses > 0).label("cracked"))
    .join(rooms, rooms.c.id == games.c.room_id)
    .join(cards, cards.c.game_id == games.c.id)
    .outerjoin(entrants, entrants.c.card_id == cards.c.id)
    .outerjoin(days, and_(days.c.player_id == entrants.c.player_id, days.c.day == rooms.c.day))
    .where(cards.c.kind == CardKind.POST, cards.c.chat_id == bindparam("chat"))
    .where(cards.c.thread_id == bindparam("thread"), rooms.c.day == bindparam("day"))
    .where(games.c.state == IS_CLOSED)
    .group_by(games.c.id)
)
