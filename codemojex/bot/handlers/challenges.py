"""Handlers for challenge links and ``/rematch``."""

from __future__ import annotations

import re

from codemojex.bot.commands import Menu, command, only_in_private
from codemojex.bot.handlers.leaving import race_confirmation
from codemojex.bot.turn import Turn
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions import challenges, records
from codemojex.play.actions.challenges import (
    ChallengeAccepted,
    Entry,
    Postponed,
    RematchPending,
    RematchStarted,
)
from codemojex.play.actions.types import Touches
from codemojex.texts.deep_links import challenge_payload, game_payload

_GAME_ID = re.compile(r"[1-9][0-9]{0,17}")


def accept_challenge(turn: Turn, code: str) -> None:
    """Start a friend's challenge, or offer to start it after the player's current game."""
    retry_command = f"/start {challenge_payload(code)}"
    with race_confirmation(turn, retry_command) as race_id:
        _reply(turn, challenges.accept(turn.ctx, code, race_id), retry_command)


def play_rematch(turn: Turn, game_id: int) -> None:
    """Start a rematch against the opponent in a game, or offer to start it after the player's current game."""
    retry_command = f"/rematch {game_id}"
    with race_confirmation(turn, retry_command) as race_id:
        _reply(turn, challenges.rematch(turn.ctx, game_id, race_id), retry_command)


@command(
    "rematch",
    touches=Touches.OTHERS,
    aliases=["rivals"],
    menu=Menu.HIDDEN,
    in_groups=only_in_private,
    after_guesses=True,
)
def rematch(turn: Turn) -> None:
    """Start a rematch against the opponent in the given game. Without a game id, list the player's rivals."""
    match turn.args:
        case []:
            rivals = records.rivals(turn.ctx)
            turn.show(turn.texts.rivals(rivals), turn.texts.rivals_buttons(rivals))
        case [game_id] | [game_id, "yes", _] if _GAME_ID.fullmatch(game_id):
            play_rematch(turn, int(game_id))
        case _:
            raise UnknownArgument(turn.command, turn.args[-1])


def _reply(turn: Turn, result: Entry, retry_command: str) -> None:
    """Reply with the result. ``retry_command`` is the command to offer if another game must be finished first."""
    texts = turn.texts
    if not isinstance(result, RematchPending | Postponed) and result.left_room is not None:
        turn.reply(texts.leave_confirmation(result.left_room))
    match result:
        case ChallengeAccepted(challenge):
            app_button = texts.open_app_button(turn.ctx.rules.app_url, game_payload(challenge.game.id))
            turn.show(texts.challenged(challenge), app_button)
        case RematchStarted(rivalry):
            turn.show(texts.rematch_started(rivalry))
        case RematchPending(rivalry):
            turn.reply(texts.rematch_pending(rivalry), texts.step_buttons("play"))
        case Postponed(hidden_game_id):
            turn.show(
                texts.challenge_postponed(), texts.start_challenge_button(retry_command, hidden_game_id)
            )
