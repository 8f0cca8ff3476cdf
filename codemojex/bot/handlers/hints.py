"""Help within a game: pins, hints and the coach."""

from __future__ import annotations

from telegram import Update

from codemojex.bot.filters import PRIVATE, Handler, command, parts, wordless
from codemojex.bot.handlers.coach import (
    coach,
)
from codemojex.bot.handlers.pins import _game, _show, pin, unpin
from codemojex.bot.turn import Turn
from codemojex.play.admission import hints
from codemojex.play.outbox import once
from codemojex.play.outbox.outbox import Draft
from codemojex.play.rooms import rooms


def hint(update: Update, turn: Turn) -> None:
    """Name a symbol of the secret, to the one who asks alone."""
    message, user = parts(update)
    game, player = _game(message, user, turn)
    private = message.chat_id == player.id
    if not private and not rooms.met_in_private(turn.tx, player.id):
        turn.reply(message, turn.texts.hint_needs_start(message.get_bot().username))
        return
    told = hints.ask(turn.tx, game, player, turn.now, turn.rules.dice)
    data = {"symbol": told.symbol, "number": told.number, "left": told.left}
    data |= {"mode": str(game.mode), "in_group": not private}
    turn.write(Draft(player.id, "hint", data, player_id=player.id, game_id=game.id))
    if not private:
        turn.reply(message, turn.texts.hint_in_private())


def skip(update: Update, turn: Turn) -> None:
    """Lead a newcomer by the hand no more."""
    message, user = parts(update)
    player = turn.player(user)
    once.first_time(turn.tx, player.id, once.NO_TIPS, turn.now)
    game = turn.running(turn.focus(message, player))
    if game is not None:
        _show(message, game, player, turn)
    if turn.pressed is None:
        turn.reply(message, turn.texts.skipped())


def handlers() -> list[Handler]:
    """Pins, hints and the coach."""
    return [
        command("pin", pin),
        command("unpin", unpin),
        command("skip", wordless(skip), PRIVATE),
        command("hint", wordless(hint)),
        command("coach", coach),
    ]
