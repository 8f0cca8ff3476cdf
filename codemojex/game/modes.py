"""Game modes."""

from __future__ import annotations

from enum import StrEnum


class Mode(StrEnum):
    """What a player is told after a guess."""

    PEGS = "pegs"  # how many are exactly right, how many are right but misplaced; the usual one
    CLASSIC = "classic"  # total, percent, best, rank
    BLIND = "blind"  # nothing until the end
