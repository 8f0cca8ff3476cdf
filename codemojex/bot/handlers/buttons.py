"""Handle a card's Hint and page buttons.

A draft's keys are in `bot.key_taps`, and a button that carries a command goes to that command's handler.
"""

from __future__ import annotations

from codemojex.bot.filters import CallbackQueryHandler, Handler
from codemojex.bot.turn import Turn
from codemojex.game.refusals import NoSuchGame
from codemojex.play.actions import hints, keyboard
from codemojex.play.actions.types import Key, read_tap


def handle_tap(turn: Turn) -> None:
    """Give a hint or turn a page. The callback data is untrusted input."""
    query = turn.update.callback_query
    tap = None if query is None or query.message is None else read_tap(query.data)
    if tap is None or tap.is_draft_key:  # a draft's key gets here only if its update is malformed
        raise NoSuchGame
    if tap.key is Key.PAGE:
        keyboard.turn_page(turn.ctx, tap.game_id, tap.version or 1)
    else:
        hints.tap(turn.ctx, tap.game_id, tap.version)


def handlers() -> list[Handler]:
    """Return the handler for all remaining callback queries."""
    return [CallbackQueryHandler(handle_tap)]
