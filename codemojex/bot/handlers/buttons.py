"""Handle taps on the buttons of a game's card. Buttons that carry a command go to that command's handler instead."""

from __future__ import annotations

from collections.abc import Mapping

from codemojex.bot.filters import CallbackQueryHandler, Handler
from codemojex.bot.turn import Turn
from codemojex.game.refusals import NoSuchGame
from codemojex.play.actions import hints, keyboard
from codemojex.play.actions.types import DraftKey, Key, Remove, Tap, read_tap

_DRAFT_EDIT_KEYS: Mapping[Key, DraftKey] = {Key.DELETE: "del", Key.CLEAR: "clear", Key.LAST: "last"}


def handle_tap(turn: Turn) -> None:
    """Edit or submit the player's draft, give a hint or turn a page. The callback data is untrusted input."""
    query = turn.update.callback_query
    tap = None if query is None or query.message is None else read_tap(query.data)
    if tap is None:
        raise NoSuchGame
    if tap.key is Key.PAGE:
        keyboard.turn_page(turn.ctx, tap.game_id, tap.version or 1)
    elif tap.key is Key.HINT:
        hints.ask(turn.ctx, tap.game_id)
    elif tap.key is Key.SUBMIT:
        submission = keyboard.submit_draft(turn.ctx, tap.game_id, tap.version, turn.update.update_id)
        turn.toast(turn.texts.guess_accepted(submission.symbols))
    else:
        draft = keyboard.edit_draft(turn.ctx, tap.game_id, _draft_key(tap), tap.version)
        turn.toast(turn.texts.toast(draft.symbols, draft.pins, draft.check, copied=tap.key is Key.LAST))


def _draft_key(tap: Tap) -> DraftKey:
    if isinstance(tap.key, int):
        return Remove(tap.key) if tap.removes else tap.key
    return _DRAFT_EDIT_KEYS[tap.key]


def handlers() -> list[Handler]:
    """Return the handler for all remaining callback queries."""
    return [CallbackQueryHandler(handle_tap)]
