"""Handlers for ``/pin`` and ``/unpin``."""

from __future__ import annotations

from codemojex.bot.commands import Menu, command
from codemojex.bot.turn import Turn
from codemojex.play.actions import pins
from codemojex.play.actions.types import Touches


@command("pin", touches=Touches.CHAT, menu=Menu.ADVANCED, order=50)
def pin(turn: Turn) -> None:
    """Pin a symbol to a position. Without arguments, show the pins."""
    if turn.args:
        slots = pins.pin(turn.ctx, turn.args[0], " ".join(turn.args[1:]), turn.vocabulary)
    else:
        slots = pins.show(turn.ctx)
    turn.reply(turn.texts.pinned(slots))


@command("unpin", touches=Touches.CHAT, menu=Menu.ADVANCED, order=60)
def unpin(turn: Turn) -> None:
    """Unpin one position, or all of them."""
    position = None if not turn.args or turn.words[0] == "all" else turn.args[0]
    turn.reply(turn.texts.unpinned(pins.unpin(turn.ctx, position)))
