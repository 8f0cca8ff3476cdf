"""``/privacy``."""

from __future__ import annotations

from telegram import Update, User

from codemojex.bot.filters import parts
from codemojex.bot.turn import Turn
from codemojex.play.privacy import requests
from codemojex.play.privacy.requests import Request, RequestKind
from codemojex.texts.buttons import menu
from codemojex.texts.markup import Html


def privacy(update: Update, turn: Turn) -> None:
    """Say what is stored; `export` hands it over, `forget` asks, `forget yes` forgets."""
    message, user = parts(update)
    match [word.lower() for word in turn.args]:
        case ["export"]:
            turn.show(message, _ask(user, RequestKind.EXPORT, turn))
        case ["forget", "yes"]:
            turn.show(message, _ask(user, RequestKind.FORGET, turn))
        case ["forget", "no"]:
            turn.show(message, turn.texts.privacy_kept())
        case ["forget", *_]:
            forget, keep = turn.texts.privacy_buttons()
            buttons = menu([(forget, "/privacy forget yes"), (keep, "/privacy forget no")])
            turn.show(message, turn.texts.privacy_ask(), buttons)
        case _:
            turn.reply(message, turn.texts.privacy())


def _ask(user: User, kind: RequestKind, turn: Turn) -> Html:
    """Have it done beside the game, however much there is; say so, or how far it is."""
    player = turn.player(user)
    answer = turn.texts.forgotten() if kind is RequestKind.FORGET else ""
    going_on = requests.ask(turn.tx, Request(player.id, kind, answer), turn.now)
    turn.effects.requests = True
    return turn.texts.requested(kind) if going_on is None else turn.texts.working_on_it(going_on.rows)
