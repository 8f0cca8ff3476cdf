"""Handlers for ``/hint`` and ``/skip``."""

from __future__ import annotations

from codemojex.bot.commands import Menu, command
from codemojex.bot.filters import PRIVATE
from codemojex.bot.turn import Turn
from codemojex.play.actions import hints
from codemojex.play.actions.types import Touches


@command("hint", touches=Touches.CHAT, order=70, takes_arguments=False, after_guesses=True)
def hint(turn: Turn) -> None:
    """Ask for a hint, which is always sent in private."""
    if hints.ask(turn.ctx) is None:
        turn.reply(turn.texts.hint_needs_start(turn.bot.username))
    elif not turn.private:
        turn.reply(turn.texts.hint_in_private())


@command("skip", touches=Touches.PLAYER, menu=Menu.HIDDEN, senders=PRIVATE, takes_arguments=False)
def skip(turn: Turn) -> None:
    """Turn off the tips for newcomers."""
    turn.register_for_preference()
    hints.skip_tips(turn.ctx)
    if turn.pressed is None:
        turn.reply(turn.texts.tips_skipped())
