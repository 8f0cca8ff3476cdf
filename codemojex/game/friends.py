"""Compare the daily results of a player and their friends."""

from __future__ import annotations

from collections.abc import Mapping
from enum import StrEnum

from codemojex.game.duels import DuelResult


class Progress(StrEnum):
    """How far a player has got in one daily. Lists show the players in this order."""

    CRACKED = "cracked"
    MISSED = "missed"
    PLAYING = "playing"
    NOT_STARTED = "not_started"

    @property
    def is_finished(self) -> bool:
        """Whether the player has a result."""
        return self in (Progress.CRACKED, Progress.MISSED)


def day_winners(results: Mapping[int, DuelResult]) -> set[int]:
    """Return the players who cracked the code in the fewest guesses, given each player's result by id.

    As in a duel, a hint counts as a guess. Tied players all win the day.
    """
    costs = {player_id: result.cost for player_id, result in results.items() if result.cracked}
    lowest_cost = min(costs.values(), default=None)
    return {player_id for player_id, cost in costs.items() if cost == lowest_cost}
