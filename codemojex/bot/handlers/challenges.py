"""Challenge links."""

from __future__ import annotations

from codemojex.bot.deep_links import challenge_payload
from codemojex.bot.turn import Turn
from codemojex.game.refusals import GameRunning
from codemojex.play.actions import sharing


def accept_challenge(turn: Turn, code: str) -> None:
    """Start a friend's challenge, or offer to start it after the player's current game."""
    try:
        accepted = sharing.accept_challenge(turn.ctx, code)
    except GameRunning:
        turn.reply(turn.texts.challenge_waits(), turn.texts.challenge_again(challenge_payload(code)))
        return
    if accepted.left_room is not None:
        turn.reply(turn.texts.left(accepted.left_room))
    turn.reply(turn.texts.challenged(accepted.challenge))
