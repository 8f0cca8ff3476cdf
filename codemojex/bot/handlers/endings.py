"""``/giveup`` and ``/verify``."""

from __future__ import annotations

from codemojex.bot.commands import AdminLookup, Menu, command
from codemojex.bot.filters import ANONYMOUS, ANYONE, PERSON
from codemojex.bot.turn import Turn
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions import endings
from codemojex.play.actions.endings import GiveUp
from codemojex.texts.buttons import menu


@command(
    "giveup",
    menu=Menu.EVERYWHERE,
    order=90,
    senders=PERSON | ANONYMOUS,
    players_only=True,
    admins=AdminLookup.ALWAYS,
)
def give_up(turn: Turn) -> None:
    """End the game, or vote to. Buttons add ``yes``, ``no``, or the id of the game being voted on."""
    confirmed, game_id = False, None
    match [] if turn.ctx.actor.person is None else turn.words:
        case ["no"]:
            turn.show(turn.texts.plays_on())
            return
        case ["yes"]:
            confirmed = True
        case [number] if number.isascii() and number.isdigit():
            game_id = int(number)
        case [_, *_]:
            raise UnknownArgument("/giveup", turn.args[0])
    result = endings.give_up(
        turn.ctx, confirmed=confirmed, game_id=game_id, replaces=turn.pressed_message, reply_to=turn.reply_to
    )
    if result is GiveUp.NEEDS_CONFIRMATION:
        yes, no = turn.texts.give_up_buttons()
        turn.show(turn.texts.give_up_ask(), menu([(yes, "/giveup yes"), (no, "/giveup no")]))
    elif result is GiveUp.ENDED and turn.pressed is not None:
        turn.show(turn.texts.given_up())


@command("verify", order=160, senders=ANYONE, takes_arguments=False)
def verify(turn: Turn) -> None:
    """Recompute the commitment of the last finished game, and explain how to check it by hand."""
    last = endings.last_game(turn.ctx)
    if last.game is None:
        turn.reply(turn.texts.nothing_to_verify(playing=last.playing))
    else:
        turn.reply(turn.texts.verify(last.game, playing=last.playing))
