"""Steps that set up challenges, duels and friends' rooms on an `IntakeHarness`."""

from __future__ import annotations

import re

from tests.support.intake import SECRET, IntakeHarness


async def challenge_code(harness: IntakeHarness, player_id: int) -> str:
    """Share the solo game that a player has finished last, and return its challenge's code."""
    await harness.private(player_id, "/share")
    return _code_after("start=c_", await harness.last_reply(player_id))


async def room_code(harness: IntakeHarness, player_id: int) -> str:
    """Open a player's room, and return its code."""
    await harness.private(player_id, "/invite")
    return _code_after("start=r_", await harness.last_reply(player_id))


async def finish_duel(harness: IntakeHarness, challenger_id: int, friend_id: int) -> int:
    """Let two players crack the same code, and return the id of the friend's game."""
    await harness.private(challenger_id, "/new", SECRET)
    await harness.score()
    await harness.private(friend_id, f"/start c_{await challenge_code(harness, challenger_id)}")
    game = await harness.game(friend_id)
    await harness.private(friend_id, SECRET)
    await harness.score()
    return int(game.id)


def _code_after(prefix: str, text: str) -> str:
    match = re.search(rf"{prefix}(\w+)", text)
    assert match is not None, f"no {prefix} in {text!r}"
    return match[1]
