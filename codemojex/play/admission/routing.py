"""Decide which game a guess belongs to."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import datetime
from enum import Enum, auto

from sqlalchemy import Connection, exists, select

from codemojex.game.calendar import day_in_play
from codemojex.game.keyboards import Keyboard
from codemojex.play.admission.senders import SenderState, senders
from codemojex.play.daily import daily
from codemojex.play.rooms import members
from codemojex.play.rooms.rooms import Room
from codemojex.store.predicates import IS_OPEN, any_row
from codemojex.store.schema import games, guesses, rooms
from codemojex.store.statements import in_list


class GuessDestination(Enum):
    """The kinds of room that a guess can be routed to."""

    DAILY = auto()
    """The daily that the player has started. It takes guesses until they finish it or it closes."""
    FRIENDS = auto()
    """The friends' room that the player has joined, unless they have paused it or have not used it for a long time."""
    CHAT = auto()
    """The room of the chat that the guess was sent in."""


def destinations(sender: SenderState, at: datetime, tz: str, *, private: bool) -> list[GuessDestination]:
    """Return the possible destinations of a guess sent at the given time, in order of precedence."""
    candidates = []
    if private and sender.daily is not None and sender.daily == day_in_play(sender.daily, at, tz):
        candidates.append(GuessDestination.DAILY)
    if private and sender.is_in_room:
        candidates.append(GuessDestination.FRIENDS)
    candidates.append(GuessDestination.CHAT)
    return candidates


def find_room(
    tx: Connection, player_id: int, chat: Room, at: datetime, tz: str, sender: SenderState | None = None
) -> Room:
    """Return the room for the player's guess: their unfinished daily, their active friends' room, or else ``chat``.

    Args:
        chat: the room of the chat that the guess was sent in.
        sender: the player's `SenderState`, if it has already been read.

    Raises:
        DayOver: the guess is for a daily that closed before it arrived.
    """
    sender = sender or senders(tx, [player_id]).get(player_id, SenderState())
    for destination in destinations(sender, at, tz, private=chat.alone):
        room = None
        if destination is GuessDestination.DAILY:
            room = daily.in_progress(tx, player_id, day_in_play(sender.daily, at, tz))
        elif destination is GuessDestination.FRIENDS:
            room = members.active_room(tx, player_id, at)
        if room is not None:
            return room
    return chat


class Intent(Enum):
    """What emojis mean when they are sent to a group without addressing the bot."""

    CHATTER = auto()
    """None of the emojis is on the game's keyboard."""
    GUESS = auto()
    """The number of emojis equals the length of the code."""
    PARTIAL = auto()
    """The number of emojis differs from the length of the code. They are a guess only if the player has pinned symbols
    at some positions, and the emojis exactly fill the remaining positions.
    """


def classify_intent(symbols: Sequence[str], keyboard: Keyboard) -> Intent:
    """Decide whether emojis in a group are meant for its game."""
    if set(symbols).isdisjoint(keyboard.chars):
        return Intent.CHATTER
    return Intent.GUESS if len(symbols) == keyboard.places else Intent.PARTIAL


def was_guessed_by(tx: Connection, player_id: int, game_id: int, code: str) -> bool:
    """Return whether a player has made this guess in the game."""
    conditions = guesses.c.game_id == game_id, guesses.c.player_id == player_id, guesses.c.symbols == code
    return bool(tx.execute(select(exists().where(*conditions))).scalar_one())


def has_guessed(tx: Connection, player_id: int, game_id: int) -> bool:
    """Return whether a player has made any guess in the game."""
    conditions = guesses.c.game_id == game_id, guesses.c.player_id == player_id, guesses.c.number == 1
    return bool(tx.execute(select(exists().where(*conditions))).scalar_one())


def already_guessed(tx: Connection, codes: Collection[tuple[int, str]]) -> set[tuple[int, str]]:
    """Return those pairs of a game id and a code for which any player has guessed that code in that game."""
    if not codes:
        return set()
    query = select(guesses.c.game_id, guesses.c.symbols).where(
        in_list(guesses.c.game_id, "games"), in_list(guesses.c.symbols, "codes")
    )
    params = {"games": {game_id for game_id, _ in codes}, "codes": {code for _, code in codes}}
    return set(codes).intersection(map(tuple, tx.execute(query.distinct(), params)))


def admitted_code(tx: Connection, chat_id: int, message_id: int) -> str:
    """Return the guess that a message was admitted as, in any game; empty if it was not admitted."""
    is_message = (guesses.c.chat_id == chat_id) & (guesses.c.message_id == message_id)
    return tx.scalar(select(guesses.c.symbols).where(is_message)) or ""


def chats_with_open_game(tx: Connection, chat_ids: Collection[int]) -> set[int]:
    """Return those of these chats that have an open game, in any topic."""
    is_open = any_row(games.c.id, games.c.room_id == rooms.c.id, games.c.state == IS_OPEN)
    query = select(rooms.c.chat_id).where(in_list(rooms.c.chat_id, "chats"), is_open)
    return set(tx.scalars(query, {"chats": chat_ids}))
