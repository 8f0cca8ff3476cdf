"""``/pin`` and ``/unpin``."""

from __future__ import annotations

from telegram import Message, Update, User

from codemojex.bot.filters import parts
from codemojex.bot.handlers.games import redraw
from codemojex.bot.turn import Turn
from codemojex.game import words
from codemojex.game.refusals import (
    BadPosition,
)
from codemojex.play.admission import drafts
from codemojex.play.people.players import Player
from codemojex.play.rooms.games import GameView
from codemojex.texts.symbols import vocabulary


def pin(update: Update, turn: Turn) -> None:
    """Keep a symbol at a position in the guesses to come; without words, show what is kept."""
    message, user = parts(update)
    game, player = _game(message, user, turn)
    if not turn.args:
        slots = drafts.pinned(turn.tx, game, player.id)
    else:
        position, said = _position(turn.args[0], game), " ".join(turn.args[1:])
        symbol = words.symbol(said, game.keyboard.chars, vocabulary())
        slots = drafts.pin(turn.tx, game, player, position, symbol, turn.now)
    _show(message, game, player, turn)
    turn.reply(message, turn.texts.pinned(slots) if any(slots) else turn.texts.unpinned(slots))


def unpin(update: Update, turn: Turn) -> None:
    """Free a position, or all of them."""
    message, user = parts(update)
    game, player = _game(message, user, turn)
    position = None if not turn.args or turn.args[0].lower() == "all" else _position(turn.args[0], game)
    slots = drafts.unpin(turn.tx, game, player, position)
    _show(message, game, player, turn)
    turn.reply(message, turn.texts.unpinned(slots))


def _game(message: Message, user: User, turn: Turn) -> tuple[GameView, Player]:
    """The game that is on where this message was written, and its sender."""
    player = turn.player(user)
    return turn.playing(message, player), player


def _show(message: Message, game: GameView, player: Player, turn: Turn) -> None:
    """Bring the player's own buttons up to date; in a group there are none of their own."""
    if message.chat_id == player.id:
        redraw(game, player.id, turn)


def _position(word: str, game: GameView) -> int:
    if not (word.isascii() and word.isdigit() and len(word) <= 2):
        raise BadPosition(word, game.places)
    return int(word)
