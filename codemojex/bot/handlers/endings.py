"""Handlers for ``/giveup`` and ``/verify``."""

from __future__ import annotations

from codemojex.bot.commands import AdminLookup, Menu, command
from codemojex.bot.filters import ANONYMOUS, ANYONE, PERSON
from codemojex.bot.handlers.games import is_button_older_than_game
from codemojex.bot.turn import Turn
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions import endings
from codemojex.play.actions.endings import GiveUp
from codemojex.play.actions.types import Touches
from codemojex.texts.buttons import menu


@command(
    "giveup",
    touches=Touches.OTHERS,
    order=90,
    senders=PERSON | ANONYMOUS,
    admins=AdminLookup.ALWAYS,
    after_guesses=True,
)
def give_up(turn: Turn) -> None:
    """Give up, or vote to give up. Buttons pass ``yes``, ``no``, the game id, or ``yes`` and the game id."""
    is_confirmed, game_id = False, None
    match [] if turn.ctx.actor.person is None else turn.words:
        case ["no"]:
            turn.show(turn.texts.give_up_cancelled())
            return
        case ["yes"]:
            is_confirmed = not is_button_older_than_game(turn)
        case [number] if number.isascii() and number.isdigit():
            game_id = int(number)
        case ["yes", number] if number.isascii() and number.isdigit():
            is_confirmed, game_id = True, int(number)
        case [_, *_]:
            raise UnknownArgument("/giveup", turn.args[0])
    result = endings.give_up(
        turn.ctx,
        confirmed=is_confirmed and not turn.forwarded,
        game_id=game_id,
        replaces=turn.pressed_message,
        reply_to=turn.reply_to,
    )
    if result is GiveUp.NEEDS_CONFIRMATION:
        yes_label, no_label = turn.texts.give_up_buttons()
        confirm_command = "/giveup yes" if game_id is None else f"/giveup yes {game_id}"
        # Editing an outdated prompt into the same text would not renew its date.
        send_prompt = turn.reply if turn.words == ["yes"] else turn.show
        send_prompt(
            turn.texts.give_up_prompt(), menu([(yes_label, confirm_command), (no_label, "/giveup no")])
        )
    elif result is GiveUp.ENDED and turn.pressed is not None:
        turn.show(turn.texts.given_up())


@command(
    "verify",
    touches=Touches.CHAT,
    menu=Menu.ADVANCED,
    order=160,
    senders=ANYONE,
    takes_arguments=False,
    after_guesses=True,
)
def verify(turn: Turn) -> None:
    """Prove that the last finished game's code never changed, and show the open game's commitment."""
    last_game = endings.last_game(turn.ctx)
    turn.reply(turn.texts.verify(last_game.game, last_game.running_game))
