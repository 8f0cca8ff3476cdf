"""Compare two players' results on the same code."""

from __future__ import annotations

import math
from collections import Counter
from dataclasses import dataclass
from enum import StrEnum


class Outcome(StrEnum):
    """How a duel ended for one of its players."""

    WON = "won"
    LOST = "lost"
    DRAWN = "drawn"


@dataclass(frozen=True, slots=True)
class DuelResult:
    """One player's result."""

    cracked: bool
    guesses: int
    hints: int = 0

    @property
    def cost(self) -> float:
        """The guesses needed, with each hint counted as one. Infinite if the code was not cracked."""
        return self.guesses + self.hints if self.cracked else math.inf


def outcome(own_result: DuelResult, rival_result: DuelResult) -> Outcome:
    """Return the outcome for the player whose result is ``own_result``. The lower cost wins."""
    if own_result.cost == rival_result.cost:
        return Outcome.DRAWN
    return Outcome.WON if own_result.cost < rival_result.cost else Outcome.LOST


@dataclass(frozen=True, slots=True)
class DuelScore:
    """A player's running score over several duels."""

    won: int = 0
    lost: int = 0
    drawn: int = 0

    @classmethod
    def of(cls, outcomes: Counter[Outcome]) -> DuelScore:
        """Build a score from the counts of wins, losses and draws."""
        return cls(outcomes[Outcome.WON], outcomes[Outcome.LOST], outcomes[Outcome.DRAWN])

    @property
    def played(self) -> int:
        """The number of duels."""
        return self.won + self.lost + self.drawn

    def reversed(self) -> DuelScore:
        """Return the opponent's score."""
        return DuelScore(self.lost, self.won, self.drawn)
