"""``/giveup`` and ``/verify``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from telegram import Message, Update, User

from codemojex.bot.filters import parts
from codemojex.bot.turn import Turn, thread_of
from codemojex.game.refusals import (
    NothingToGiveUp,
    UnknownArgument,
)
from codemojex.play.lifecycle import votes
from codemojex.play.lifecycle.settlement import SettledGame
from codemojex.play.lifecycle.votes import Vote
from codemojex.play.outbox import cards
from codemojex.play.outbox.buttons import Removal
from codemojex.play.outbox.outbox import Draft
from codemojex.play.people.players import Player
from codemojex.play.rooms import games, members
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.play.views import stats
from codemojex.texts.buttons import menu


def give_up(update: Update, turn: Turn) -> None:
    """End the game alone, once that is sure, or vote for it where several play."""
    message, user = parts(update)
    sure, asked = _is_sure(turn.args)
    if sure is False:
        turn.show(message, turn.texts.plays_on())
        return
    player = turn.player(user)
    room = turn.focus(message, player)
    game = turn.running(room)
    if asked is not None and (game is None or game.id != asked):
        raise NothingToGiveUp
    if room.alone and not sure and game is not None and game.takes_guesses(turn.now):
        ends, goes_on = turn.texts.give_up_buttons()
        buttons = menu([(ends, "/giveup yes"), (goes_on, "/giveup no")])
        turn.show(message, turn.texts.give_up_ask(), buttons)
        return
    admin = room.chat_id is not None and turn.is_admin(message.chat, user.id)
    said = votes.give_up(turn.tx, room, player, turn.now, turn.rules.mint, admin=admin, tz=turn.rules.tz)
    if isinstance(said, SettledGame):
        if turn.pressed is not None:
            turn.show(message, turn.texts.given_up())
        turn.noted(*said.notices)
        return
    if game is not None:
        _tell_vote(message, room, game, said, player, turn)


def _tell_vote(message: Message, room: Room, game: GameView, vote: Vote, player: Player, turn: Turn) -> None:
    """Say who wants to give up, with a button to join in; where that was pressed, the count changes in place."""
    data: dict[str, Any] = {"votes": vote.votes, "needed": vote.needed, "game": game.id}
    data |= {"name": player.name, "player_id": player.id}
    here = data if turn.pressed is None else data | {"edits": turn.pressed.message_id}
    own, thread = message.chat_id, thread_of(message)
    kept = None if turn.pressed is None else (own, turn.pressed.message_id)
    # What it said before is not so any more.
    turn.effects.answers += [Removal(*old) for old in votes.asked(turn.tx, game.id) if old != kept]
    link = room.kind is RoomKind.LINK
    chats = members.chats_of(turn.tx, room.id) if link else [own]
    answers = None if link or turn.pressed is not None else message.message_id
    turn.write(
        *(
            Draft(
                chat,
                "vote",
                here if chat == own else data,
                thread_id=0 if link else thread,
                player_id=player.id,
                game_id=game.id,
                reply_to=answers,
            )
            for chat in chats
        )
    )
    if not link:
        turn.noted(*cards.refresh_games(turn.tx, turn.rules.mint, turn.now, [game.id]))


def _is_sure(words: Sequence[str]) -> tuple[bool | None, int | None]:
    """What stands behind `/giveup`: yes, no, or nothing; and the game that a button means, which may be over.

    Raises:
        UnknownArgument: something else.
    """
    match [word.lower() for word in words]:
        case []:
            return None, None
        case ["yes" | "no" as word]:
            return word == "yes", None
        case [word] if word.isascii() and word.isdigit():
            return None, int(word)
    raise UnknownArgument("/giveup", words[0])


def give_up_unseen(update: Update, turn: Turn) -> None:
    """An anonymous admin ends the game of their group, if nobody plays it."""
    message, _ = parts(update)
    room = turn.room(message.chat, thread_of(message))
    said = votes.give_up(turn.tx, room, None, turn.now, turn.rules.mint, admin=True, tz=turn.rules.tz)
    if isinstance(said, SettledGame):
        turn.noted(*said.notices)


def verify(update: Update, turn: Turn) -> None:
    """Recompute the commitment of the last finished game, and say how to do so by hand."""
    message, user = parts(update)
    room = turn.room(message.chat, thread_of(message))
    view, playing = _last(message, user, room, turn)
    said = (
        turn.texts.verify(view, playing=playing)
        if view is not None
        else turn.texts.nothing_to_verify(playing=playing)
    )
    turn.reply(message, said)


def _last(message: Message, user: User, room: Room, turn: Turn) -> tuple[GameView | None, bool]:
    """The game that ended last, of this room or of those the person plays in; whether another is on."""
    if room.kind is not RoomKind.PRIVATE:
        return games.latest(turn.tx, room), turn.running(room) is not None
    joined = members.joined(turn.tx, user.id)
    rooms = [room] if joined is None else [room, joined]
    playing = [turn.running(each) for each in rooms]
    return stats.last_ended(turn.tx, user.id, [each.id for each in rooms]), any(playing)
