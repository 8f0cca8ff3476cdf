"""Read the data for a card: one player's view of a game in a private chat, or the shared view in a group."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from functools import partial
from typing import NamedTuple

from sqlalchemy import ColumnElement, Connection, FromClause, and_, exists, func, select

from codemojex.game.consistency import (
    Contradiction,
    DraftCheck,
    VisibleResult,
    check_draft,
    find_contradiction,
)
from codemojex.game.hints import RevealedSymbol
from codemojex.game.modes import Feedback
from codemojex.game.pins import Slots, no_pins, with_hints
from codemojex.play.aids.drafts import complete_draft, load_many_pins
from codemojex.play.aids.hints import hint_columns, hints_in_row
from codemojex.play.daily.streaks import load_daily_progress
from codemojex.play.friends.comparison import FriendToBeat, friends_to_beat
from codemojex.play.lifecycle import votes
from codemojex.play.lifecycle.votes import Vote
from codemojex.play.outbox.cards import Card
from codemojex.play.outbox.once import NO_TIPS_SUBJECT
from codemojex.play.people.preferences import checks_drafts
from codemojex.play.rooms.games import COLUMNS, GameView, as_view
from codemojex.play.rooms.rooms import RoomKind
from codemojex.play.views.boards import BoardRow, FeedLine, boards, guesses_by_card
from codemojex.store.pipelining import run_pipelined
from codemojex.store.predicates import any_row, is_crack
from codemojex.store.records import fetch
from codemojex.store.schema import (
    AnySelect,
    cards,
    drafts,
    games,
    guesses,
    notices,
    pins,
    players,
    rooms,
    told_once,
    updates,
)
from codemojex.store.statements import in_list

OFF_SCREEN_MESSAGE_COUNT = 3
"""A group's card counts as scrolled off screen once this many messages follow it."""
# With a phone's keyboard open, only one message fits below the card's newest result and its buttons.
_PRIVATE_OFF_SCREEN_MESSAGE_COUNT = 2


class CardView(NamedTuple):
    """The data that a card shows.

    Attributes:
        kind: the kind of the game's room.
        player_id: the card's owner; None for a group's shared card.
        guesses: the reported guesses in admission order; in a group, one page of them.
        used: the number of guesses that the player has made, including unreported ones.
        players: the rows of the board, in a game with several players.
        draft, version: the guess that the player is composing, and the version number of that draft.
        pins: the pinned symbol of each position, or None.
        playing: the game is open, and the player can still guess.
        code: the join code, in a friends' room.
        day: the day of a daily, as YYYY-MM-DD.
        vote: the votes to give up; None if there are none.
        page, pages: the current 1-based page, and the number of pages. Page 1 of a group's card has the newest guesses;
            page 2 of a player's card has the More menu.
        out_of_sight: later messages have pushed the card off screen.
        topic: the topic that the card is in.
        learning: this is the player's first game in their private chat, and they have not turned tips off.
        hints: the hints that the player has taken.
        voted: the player has voted to give up this game in a friends' room.
        challenge: the game was opened from a friend's challenge.
        checks_draft: the player has not turned off the check of their draft.
        app_link: a URL that opens the game in the Mini App; None if the app is unavailable.
        day_closes_at: when a daily stops taking guesses.
        streak, friend_to_beat: the streak that a daily extends and the best result among friends, while ``playing``.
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
    out_of_sight: bool = False
    topic: int = 0
    learning: bool = False
    hints: Sequence[RevealedSymbol] = ()
    voted: bool = False
    challenge: bool = False
    checks_draft: bool = True
    app_link: str | None = None
    day_closes_at: datetime | None = None
    streak: int = 0
    friend_to_beat: FriendToBeat | None = None

    @property
    def shared(self) -> bool:
        """Whether this is a group's shared card."""
        return self.player_id is None

    @property
    def fixed_slots(self) -> Slots:
        """The positions of the draft that pins and hints fill."""
        return with_hints(tuple(self.pins) or no_pins(self.game.places), self.hints)

    @property
    def results(self) -> list[VisibleResult]:
        """The guesses, each with the result that the card shows."""
        return [(line.symbols, Feedback(line.total, line.exact, line.misplaced)) for line in self.guesses]

    @property
    def draft_check(self) -> DraftCheck | None:
        """The check of a complete draft against `results`, if there is one to show."""
        draft = complete_draft(self.draft, self.fixed_slots) if self.playing and self.checks_draft else None
        return None if draft is None else check_draft(draft, self.results)

    @property
    def repeats_guess(self) -> bool:
        """Whether the draft is complete, and would be refused because the player has tried it."""
        draft = complete_draft(self.draft, self.fixed_slots)
        return any(list(line.symbols) == draft for line in self.guesses)

    @property
    def contradiction(self) -> Contradiction | None:
        """The row to mark: the one that rules out a complete draft, or else the last guess if that was typed."""
        if (check := self.draft_check) is not None:
            return check.contradiction
        if self.playing and self.checks_draft and self.guesses and self.guesses[-1].typed:
            return find_contradiction(self.guesses[-1].symbols, self.results[:-1])
        return None

    @property
    def shows_menu(self) -> bool:
        """Whether a player's card shows the More menu in place of the keys."""
        return not self.shared and self.playing and self.page > 1


def card_views(tx: Connection, requested_cards: Collection[Card]) -> dict[int, CardView]:
    """Return the view of each card, by card id. Group cards are returned without their guesses.

    The number of SQL statements does not depend on the number of cards.
    """
    rows = fetch(tx, _SELECT_CARD_ROWS, {"cards": [card.id for card in requested_cards]})
    games = {row.id: as_view(row) for row in rows}
    own_games = {row.card: games[row.id] for row in rows if row.player_id is not None}
    shared_ids = {row.id for row in rows if row.kind not in (RoomKind.PRIVATE, RoomKind.DAILY)}
    own_guesses, boards_by_game = run_pipelined(
        tx,
        partial(guesses_by_card, tx, own_games),
        lambda: boards(tx, [games[id] for id in shared_ids]) if shared_ids else {},
    )
    open_group_game_ids = [
        row.id for row in rows if row.id in shared_ids and row.player_id is None and games[row.id].open
    ]
    vote_counts: Mapping[int, Vote] = (
        votes.count_votes(tx, open_group_game_ids) if open_group_game_ids else {}
    )
    pinned = load_many_pins(tx, [(games[row.id], row.player_id) for row in rows if row.pins])
    views = {}
    for row in rows:
        game = games[row.id]
        views[row.card] = CardView(
            game=game,
            kind=RoomKind(row.kind),
            player_id=row.player_id,
            guesses=own_guesses.get(row.card, ()),
            used=row.used,
            players=boards_by_game[game.id].rows if game.id in boards_by_game else (),
            draft=tuple(row.symbols or ()),
            version=row.version or 0,
            pins=pinned.get((game.id, row.player_id)) or no_pins(game.places),
            playing=game.is_playing(row.used, finished=row.solved),
            code=row.code,
            day=row.day,
            vote=vote_counts.get(game.id),
            out_of_sight=row.received + row.sent
            >= (OFF_SCREEN_MESSAGE_COUNT if row.player_id is None else _PRIVATE_OFF_SCREEN_MESSAGE_COUNT),
            topic=row.topic,
            learning=row.learning,
            hints=hints_in_row(row),
            voted=row.voted,
            challenge=row.challenge,
            checks_draft=checks_drafts(row.settings),
        )
    _add_daily_goals(tx, views)
    return views


def _add_daily_goals(tx: Connection, views: dict[int, CardView]) -> None:
    """Set the streak and the friend to beat in the views of unfinished dailies."""
    cards_by_day: defaultdict[str, dict[int, int]] = defaultdict(dict)
    for card_id, view in views.items():
        if view.day is not None and view.player_id is not None and view.playing:
            cards_by_day[view.day][view.player_id] = card_id
    for day, card_by_player in cards_by_day.items():
        progress, friends = run_pipelined(
            tx,
            partial(load_daily_progress, tx, card_by_player.keys(), day),
            partial(friends_to_beat, tx, card_by_player.keys(), day),
        )
        for player_id, card_id in card_by_player.items():
            views[card_id] = views[card_id]._replace(
                streak=progress[player_id].streak, friend_to_beat=friends.get(player_id)
            )


def is_learning_condition(game: ColumnElement[int], player: ColumnElement[int]) -> ColumnElement[bool]:
    """Return the SQL expression for `CardView.learning`."""
    has_played_before = any_row(guesses.c.chat_id, guesses.c.chat_id == player, guesses.c.game_id != game)
    has_skipped_tips = any_row(
        told_once.c.chat_id, told_once.c.chat_id == player, told_once.c.subject == NO_TIPS_SUBJECT
    )
    return ~has_played_before & ~has_skipped_tips


def _card_query() -> AnySelect:
    """Build the query for each card's game and room, its player's progress, and the messages below it."""
    game, player = cards.c.game_id, cards.c.player_id
    own_guesses = guesses.c.game_id == game, guesses.c.player_id == player
    is_solved = exists().where(*own_guesses, is_crack())
    has_pins = exists().where(pins.c.game_id == game, pins.c.player_id == player)
    is_standalone = (
        notices.c.message_id.is_not(None) & notices.c.guess_id.is_(None) & notices.c.card_id.is_(None)
    )
    return (
        select(*COLUMNS, cards.c.id.label("card"), player, cards.c.topic)
        .add_columns(rooms.c.kind, rooms.c.code, rooms.c.day)
        .add_columns(drafts.c.symbols, drafts.c.version, is_solved.label("solved"), has_pins.label("pins"))
        .add_columns(and_(player.is_not(None), is_learning_condition(game, player)).label("learning"))
        .add_columns(*hint_columns(game, player), games.c.challenge_id.is_not(None).label("challenge"))
        .add_columns(select(func.count()).where(*own_guesses).scalar_subquery().label("used"))
        .add_columns(
            _count_later_messages(updates).label("received"),
            _count_later_messages(notices, is_standalone).label("sent"),
        )
        .add_columns(and_(rooms.c.kind == RoomKind.LINK, votes.has_voted(game, player)).label("voted"))
        .add_columns(select(players.c.settings).where(players.c.id == player).label("settings"))
        .select_from(cards)
        .join(games, games.c.id == game)
        .join(rooms, rooms.c.id == games.c.room_id)
        .outerjoin(drafts, (drafts.c.game_id == game) & (drafts.c.player_id == player))
        .where(in_list(cards.c.id, "cards"))
    )


def _count_later_messages(table: FromClause, *conditions: ColumnElement[bool]) -> ColumnElement[int]:
    """Count the messages in ``table`` that come after a card, up to `OFF_SCREEN_MESSAGE_COUNT`."""
    row = table.c
    is_later_in_chat = row.chat_id == cards.c.chat_id, row.message_id > cards.c.message_id
    later_messages = select(row.message_id).where(
        *is_later_in_chat, row.thread_id == cards.c.topic, *conditions
    )
    limited_messages = later_messages.distinct().limit(OFF_SCREEN_MESSAGE_COUNT).correlate(cards).subquery()
    return select(func.count()).select_from(limited_messages).scalar_subquery()


_SELECT_CARD_ROWS = _card_query()
