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
    """Somebody who plays the puzzle from a post.

    Attributes:
        name: as Telegram tells it, uncut; escape it.
        guesses: that it took; 0: every one was used in vain; None: they are at it.
    """

    player_id: int
    name: str
    guesses: int | None
    hints: int = 0


@dataclass(frozen=True, slots=True)
class DayResult:
    """How the post of the day before went: its code, how many have played, and how many have cracked it."""

    code: str
    players: int
    cracked: int


@dataclass(frozen=True, slots=True)
class PostView:
    """What a post shows.

    Attributes:
        day: YYYY-MM-DD.
        entrants: whoever took the fewest guesses first, and those last who are at it.
        yesterday: None where there was no post, or its day is not quite over.
    """

    game: GameView
    day: str
    entrants: Sequence[Entrant] = ()
    yesterday: DayResult | None = None


def post_view(tx: Connection, card: Card, game: GameView, day: str) -> PostView:
    """What the post ``card`` of the puzzle ``game`` shows."""
    found = [
        Entrant(row.id, full_name(row.first_name, row.last_name), row.guesses, row.hints)
        for row in tx.execute(_ENTRANTS, {"card": card.id, "game": game.id, "day": day})
    ]
    before = {"chat": card.chat_id, "thread": card.thread_id, "day": day_before(day)}
    row = tx.execute(_BEFORE, before).one_or_none() if game.open else None
    yesterday = None if row is None else DayResult(row.secret, row.players, row.cracked)
    return PostView(game, day, sorted(found, key=_place), yesterday)


def _place(entrant: Entrant) -> tuple[bool, bool]:
    """Those who have cracked it, then those who have not; the query has them in the order of their guesses."""
    return entrant.guesses is None, entrant.guesses == 0


_hints = select(func.count()).where(hints.c.game_id == bindparam("game"), hints.c.player_id == players.c.id)
_ENTRANTS = (
    select(players.c.id, players.c.first_name, players.c.last_name, days.c.guesses)
    .add_columns(_hints.scalar_subquery().label("hints"))
    .join(entrants, entrants.c.player_id == players.c.id)
    .outerjoin(days, and_(days.c.player_id == players.c.id, days.c.day == bindparam("day")))
    .where(entrants.c.card_id == bindparam("card"))
    .order_by(days.c.guesses, days.c.finished_at, entrants.c.entered_at, players.c.id)
)
_BEFORE = (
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
