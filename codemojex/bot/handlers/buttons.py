"""Taps on a game's card."""

from __future__ import annotations

from telegram import CallbackQuery, Update

from codemojex.bot.handlers import games as games_
from codemojex.bot.turn import Turn
from codemojex.play.admission import drafts
from codemojex.play.admission.guesses import Source
from codemojex.play.outbox import cards
from codemojex.play.outbox.buttons import Action, Tap, read_tap
from codemojex.play.people.players import Player
from codemojex.play.rooms import games, members, rooms
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.texts.markup import plain


def tapped(update: Update, turn: Turn) -> None:
    """A tap on a game's buttons; any other data is answered, and changes nothing."""
    query = update.callback_query
    if query is None:
        return
    tap = read_tap(query.data)
    game = None if tap is None else games.game(turn.tx, tap.game_id)
    if tap is None or game is None or query.message is None:
        turn.answer(query.id, plain(turn.texts.button_failed()))
        return
    room = rooms.room(turn.tx, game.room_id)
    if room is None or not _plays(room, query.message.chat.id, query.from_user.id, turn):
        turn.answer(query.id, plain(turn.texts.not_your_game()))
        return
    if tap.key is Action.PAGE:
        chat_id, page = query.message.chat.id, tap.version or 1
        turn.noted(*cards.turn_to(turn.tx, turn.rules.mint, turn.now, game.id, chat_id, page))
        return
    player = turn.player(query.from_user)
    if tap.key is Action.SUBMIT:
        _submit(query, tap, game, room, player, turn)
    else:
        _change(query, tap, game, player, turn)
    if query.message.chat.id == player.id:
        games_.redraw(game, player.id, turn)


def _plays(room: Room, chat_id: int, player_id: int, turn: Turn) -> bool:
    """Whether the buttons of a game in ``room`` belong into this chat, and are this person's to tap."""
    if room.chat_id is not None:
        return room.chat_id == chat_id
    if chat_id != player_id:
        return False
    if room.kind is RoomKind.DAILY:
        return True
    joined = members.joined(turn.tx, player_id)
    return joined is not None and joined.id == room.id


def _change(query: CallbackQuery, tap: Tap, game: GameView, player: Player, turn: Turn) -> None:
    """Add a symbol to the draft, or take some away; the answer shows the draft."""
    key = tap.key if isinstance(tap.key, int) else tap.key.value
    draft = drafts.tap(turn.tx, game, player, key, tap.version, turn.now)  # type: ignore[arg-type]
    slots = drafts.pinned(turn.tx, game, player.id)
    turn.answer(query.id, turn.texts.toast(draft.symbols, slots))


def _submit(query: CallbackQuery, tap: Tap, game: GameView, room: Room, player: Player, turn: Turn) -> None:
    """Admit the draft as a guess; the buttons it was made with are old from now on."""
    guess, draft = drafts.ready(turn.tx, game, player, tap.version, turn.now)
    chat_id = player.id if room.chat_id is None else room.chat_id
    source = Source(
        chat_id=chat_id,
        message_id=draft.message_id,
        thread_id=turn.topic_in(chat_id) or room.thread_id,
        at=turn.now,
        update_id=turn.update_id,
    )
    turn.submit(game, player, guess, source)
    drafts.bump(turn.tx, draft)
    turn.answer(query.id, turn.texts.guess_accepted(guess))
