"""Ask for a confirmation before a command takes a player out of a race."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager

from codemojex.bot.turn import Turn
from codemojex.game.refusals import LeavesRace

_CONFIRMATION = re.compile(r"\S+ yes ([1-9][0-9]{0,17})")


@contextmanager
def race_confirmation(turn: Turn, command: str) -> Iterator[int | None]:
    """Yield the id of the race that the player has agreed to leave, if any. Ask them if the block raises `LeavesRace`.

    Args:
        command: repeats the request, and has one argument. The prompt's button appends ``yes`` and the race's id.
    """
    match = None if turn.forwarded else _CONFIRMATION.fullmatch(" ".join(turn.words))
    try:
        yield None if match is None else int(match[1])
    except LeavesRace as refusal:
        turn.reply(*turn.texts.leave_race_prompt(refusal.game_id, f"{command} yes {refusal.game_id}"))
