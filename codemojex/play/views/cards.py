"""Read the data for a card: one player's view of a game in a private chat, or the shared view in a group."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from sqlalchemy import ColumnElement, Connection, FromClause, and_, bindparam, exists, func, select

from codemojex.game.pins import no_pins
from codemojex.play.aids.drafts import pinned
from codemojex.play.lifecycle import votes
from codemojex.play.lifecycle.votes import Vote
from codemojex.play.outbox.cards import Card
from codemojex.play.outbox.once import NO_TIPS
from codemojex.play.rooms.games import COLUMNS, GameView, as_view
from codemojex.play.rooms.rooms import RoomKind
from codemojex.play.views.boards import BoardRow, FeedLine, boards, guesses_on
from codemojex.store.predicates import is_crack
from codemojex.store.records import fetch
from codemojex.store.schema import (
    AnySelect,
    cards,
    drafts,
    games,
    guesses,
    hints,
    notices,
    pins,
    rooms,
    told_once,
    updates,
)
from codemojex.store.statements import listed

FAR = 3
"""The number of messages below a group's card that push it out of sight."""
_FAR_IN_PRIVATE = (
    2  # with a phone's keyboard open, only one message fits under the newest result and the keys
)


class CardView(NamedTuple):
    """What a card shows.

    Attributes:
        kind: of the room that the game is played in.
        player_id: whose card it is; None: everybody's in a group.
        guesses: those told so far, in the order of admission; in a group the newest, or an earlier page of them.
        used: how many its player has sent, told or not.
        players: how everybody stands, where several play together.
        draft, version, pins: the guess that its player puts together; a slot for each place, or nothing pinned.
        playing: the game takes guesses, and its player has one left.
        code: of the room that friends have joined, if it is played in one.
        day: of the puzzle that the game is, YYYY-MM-DD.
        vote: to give up; None where nobody wants to.
        page, pages: from 1. A group's first page has the newest guesses; a player's second has the More menu.
        far: so much was said below it that it is out of sight.
        topic: where it stands.
        learning: its player has guessed in no other game in private, and has not turned tips off.
        hints: how many its player has received.
        voted: its player has voted to give up this game in a room of friends.
        challenge: a friend's challenge led to this game.
        app_link: opens the game in the Mini App, if that is available.
    """

    game: GameView
    kind: RoomKind
    player_id: int | None = None
    guesses: Sequence[FeedLine] = ()
    used: int = 0
    players: Sequence[BoardRow] = ()
    draft: Sequence[str] = ()
    version: int = 0
    pins: Sequence[str | None] = ()
    playing: bool = True
    code: str | None = None
    day: str | None = None
    vote: Vote | None = None
    page: int = 1
    pages: int = 1
    far: bool = False
    topic: int = 0
    learning: bool = False
    hints: int = 0
    voted: bool = False
    challenge: bool = False
    app_link: str | None = None

    @property
    def shared(self) -> bool:
        """Everybody in a group sees this one."""
        return self.player_id is None


def card_views(tx: Connection, these: Collection[Card]) -> dict[int, CardView]:
    """What these cards show, by card; on those of groups the guesses are still missing.

    As many statements for a hundred as for one, as long as nobody has pins.
    """
    about = fetch(tx, _ABOUT, {"cards": [card.id for card in these]})
    games = {row.id: as_view(row) for row in about}
    own = guesses_on(tx, {row.card: games[row.id] for row in about if row.player_id is not None})
    together = {row.id for row in about if row.kind not in (RoomKind.PRIVATE, RoomKind.DAILY)}
    tables = boards(tx, [games[id] for id in together]) if together else {}
    votable = [row.id for row in about if row.id in together and row.player_id is None and games[row.id].open]
    wishes: Mapping[int, Vote] = votes.so_far(tx, votable) if votable else {}
    views = {}
    for row in about:
        game = games[row.id]
        views[row.card] = CardView(
            game=game,
            kind=RoomKind(row.kind),
            player_id=row.player_id,
            guesses=own.get(row.card, ()),
            used=row.used,
            players=tables[game.id].rows if game.id in tables else (),
            draft=tuple(row.symbols or ()),
            version=row.version or 0,
            pins=pinned(tx, game, row.player_id) if row.pins else no_pins(game.places),
            playing=game.open and not row.solved and row.used < game.guess_limit,
            code=row.code,
            day=row.day,
            vote=wishes.get(game.id),
            far=row.heard + row.said >= (FAR if row.player_id is None else _FAR_IN_PRIVATE),
            topic=row.topic,
            learning=row.learning,
            hints=row.hints,
            voted=row.voted,
            challenge=row.challenge,
        )
    return views


def is_learning(tx: Connection, player_id: int, game_id: int | None) -> bool:
    """Return `CardView.learning` for a player's current game, or for their next one if ``game_id`` is None."""
    return bool(tx.execute(_LEARNING, {"player": player_id, "game": game_id or 0}).scalar_one())


def _learning(game: ColumnElement[int], player: ColumnElement[int]) -> ColumnElement[bool]:
    before = exists().where(guesses.c.chat_id == player, guesses.c.game_id != game)
    skipped = exists().where(told_once.c.chat_id == player, told_once.c.subject == NO_TIPS)
    return ~before & ~skipped


def _about() -> AnySelect:
    """Of each card, the room of its game, how far its player is in that, and what lies below it."""
    game, player = cards.c.game_id, cards.c.player_id
    mine = guesses.c.game_id == game, guesses.c.player_id == player
    solved = exists().where(*mine, is_crack())
    pinning = exists().where(pins.c.game_id == game, pins.c.player_id == player)
    hinted = select(func.count()).where(hints.c.game_id == game, hints.c.player_id == player)
    beside = notices.c.message_id.is_not(None) & notices.c.guess_id.is_(None) & notices.c.card_id.is_(None)
    return (
        select(*COLUMNS, cards.c.id.label("card"), player, cards.c.topic)
        .add_columns(rooms.c.kind, rooms.c.code, rooms.c.day)
        .add_columns(drafts.c.symbols, drafts.c.version, solved.label("solved"), pinning.label("pins"))
        .add_columns(and_(player.is_not(None), _learning(game, player)).label("learning"))
        .add_columns(
            hinted.scalar_subquery().label("hints"), games.c.challenge_id.is_not(None).label("challenge")
        )
        .add_columns(select(func.count()).where(*mine).scalar_subquery().label("used"))
        .add_columns(_below(updates).label("heard"), _below(notices, beside).label("said"))
        .add_columns(and_(rooms.c.kind == RoomKind.LINK, votes.has_voted(game, player)).label("voted"))
        .select_from(cards)
        .join(games, games.c.id == game)
        .join(rooms, rooms.c.id == games.c.room_id)
        .outerjoin(drafts, (drafts.c.game_id == game) & (drafts.c.player_id == player))
        .where(listed(cards.c.id, "cards"))
    )


def _below(table: FromClause, *which: ColumnElement[bool]) -> ColumnElement[int]:
    """How many messages of a table lie below a card, as far as it matters."""
    row = table.c
    lower = row.chat_id == cards.c.chat_id, row.message_id > cards.c.message_id
    there = select(row.message_id).where(*lower, row.thread_id == cards.c.topic, *which)
    few = there.distinct().limit(FAR).correlate(cards).subquery()
    return select(func.count()).select_from(few).scalar_subquery()


_ABOUT = _about()
_LEARNING = select(_learning(bindparam("game"), bindparam("player")))
