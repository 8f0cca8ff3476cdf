"""Par, the number of guesses that a good game takes, and the level to suggest after a game."""

from __future__ import annotations

import math
from functools import cache
from itertools import pairwise

from codemojex.game.difficulty import GUESS_DISTRIBUTIONS
from codemojex.game.duels import DuelResult
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode

_HARDER_LEVELS = dict(pairwise(Level))
_EASIER_LEVELS = dict(pairwise(reversed(Level)))


@cache
def par_for(level: Level, mode: Mode) -> int | None:
    """Return the mean number of guesses in a simulated careful player's wins, rounded up.

    Returns:
        None if the mode has not been measured.
    """
    distributions = GUESS_DISTRIBUTIONS.get((level.places, level.size, mode))
    if distributions is None:
        return None
    wins = distributions[0][: level.guesses]
    return math.ceil(sum(guesses * count for guesses, count in enumerate(wins, 1)) / sum(wins))


def harder_level(level: Level, mode: Mode, result: DuelResult) -> Level | None:
    """Return the level above, if there is one and the game was won at or under par. A hint counts as a guess."""
    par = par_for(level, mode)
    return _HARDER_LEVELS.get(level) if par is not None and result.cost <= par else None


def easier_level(level: Level, result: DuelResult) -> Level | None:
    """Return the level below, if there is one and the game was played and lost."""
    return _EASIER_LEVELS.get(level) if result.guesses and not result.cracked else None
