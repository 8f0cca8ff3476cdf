"""The handler for ``/coach``."""

from __future__ import annotations

from codemojex.bot.commands import command
from codemojex.bot.turn import Turn
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions import coach
from codemojex.play.actions.coach import NeedsConsent, QuestionAccepted
from codemojex.play.actions.types import Touches
from codemojex.texts.buttons import menu
from codemojex.texts.markup import to_plain_text


@command("coach", touches=Touches.CHAT, order=80, cost=coach.ask.cost, after_guesses=True)
def ask_coach(turn: Turn) -> None:
    """Ask the coach for a tip or a review.

    The arguments ``yes`` and ``no`` answer the consent prompt. A number is the id of the game to review.
    """
    result: QuestionAccepted | NeedsConsent
    match turn.words:
        case ["no"]:
            turn.show(turn.texts.coach_declined())
            return
        case [number] if number.isascii() and number.isdigit() and len(number) < 19:
            result = coach.review(turn.ctx, int(number))
        case [] if turn.pressed is not None and turn.pressed_message is None:
            # This is the button under a finished game, so review that game even if another one has started.
            result = coach.review(turn.ctx)
        case [] | ["yes"]:
            has_agreed = bool(turn.args) and not turn.forwarded
            result = coach.ask(turn.ctx, agreed=has_agreed, replaces=turn.pressed_message)
        case _:
            raise UnknownArgument("/coach", turn.words[0], ("yes", "no"))
    if isinstance(result, NeedsConsent):
        yes_label, no_label = turn.texts.coach_buttons()
        turn.reply(
            turn.texts.coach_consent_prompt(result.game.level),
            menu([(yes_label, "/coach yes"), (no_label, "/coach no")]),
        )
    else:
        _acknowledge(turn, result)


def _acknowledge(turn: Turn, question: QuestionAccepted) -> None:
    """Say where the answer will arrive. A command typed in private is not acknowledged, as the answer follows."""
    texts = turn.texts
    text = texts.coach_thinking() if turn.private else texts.coach_in_private(reachable=question.reachable)
    if turn.pressed is not None:
        turn.toast(to_plain_text(text))
    elif not turn.private:
        turn.reply(text)
