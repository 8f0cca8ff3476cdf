"""The handler for ``/privacy``."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import timedelta

from codemojex.bot.commands import command, only_in_private
from codemojex.bot.turn import Turn
from codemojex.play.actions import privacy
from codemojex.play.actions.types import RateLimitKind, RequestKind, Touches
from codemojex.texts.buttons import Menu, menu

_PROMPT_LIFETIME = timedelta(days=1)


def _cost(argument: str) -> Sequence[RateLimitKind]:
    return privacy.request.cost if argument in set(RequestKind) else [RateLimitKind.COMMAND]


@command(
    "privacy",
    touches=Touches.OTHERS,
    order=190,
    in_groups=only_in_private,
    cost=_cost,
    open_to_banned=privacy.request.open_to_banned,
    completions={"": (tuple(RequestKind),)},
)
def privacy_(turn: Turn) -> None:
    """Describe the data that is stored about the player, or export or delete it.

    ``export`` sends the data. ``forget`` asks for confirmation, and ``forget yes`` deletes the data.
    """
    match turn.words:
        case ["export"]:
            _request(turn, RequestKind.EXPORT)
        case ["forget", "yes"] if turn.forwarded or _is_prompt_outdated(turn):
            turn.reply(*_prompt(turn))
        case ["forget", "yes"]:
            _request(turn, RequestKind.FORGET, turn.texts.forgotten())
        case ["forget", "no"]:
            turn.show(_answer_keep(turn))
        case ["forget", *_]:
            turn.show(*_prompt(turn))
        case _:
            export_button = turn.texts.say("privacy-button-export"), "/privacy export"
            forget_button = turn.texts.say("privacy-button-forget"), "/privacy forget"
            turn.reply(turn.texts.privacy(), menu([export_button, forget_button]))


def _prompt(turn: Turn) -> Menu:
    forget_label, keep_label = turn.texts.privacy_buttons()
    return turn.texts.forget_prompt(), menu(
        [(forget_label, "/privacy forget yes"), (keep_label, "/privacy forget no")]
    )


def _answer_keep(turn: Turn) -> str:
    """Answer "Keep my data". That button stays in the chat if the player confirms the deletion elsewhere."""
    registered_at = privacy.registered_at(turn.ctx)
    if registered_at is None:
        return turn.texts.say("refused-forgotten")
    if privacy.is_being_deleted(turn.ctx):
        return turn.texts.request_started(RequestKind.FORGET)
    return turn.texts.forget_cancelled(is_new_account=turn.is_button_older_than(registered_at))


def _is_prompt_outdated(turn: Turn) -> bool:
    """Return whether the pressed prompt has expired, or was about an earlier account."""
    moments = turn.ctx.now - _PROMPT_LIFETIME, privacy.registered_at(turn.ctx)
    return any(moment is not None and turn.is_button_older_than(moment) for moment in moments)


def _request(turn: Turn, kind: RequestKind, confirmation: str = "") -> None:
    in_progress = privacy.request(turn.ctx, kind, confirmation)
    turn.show(
        turn.texts.request_started(kind)
        if in_progress is None
        else turn.texts.request_in_progress(in_progress.rows)
    )
