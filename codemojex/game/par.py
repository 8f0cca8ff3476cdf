"""Par: the number of guesses that a good game takes."""

from __future__ import annotations

import math
from functools import cache

from codemojex.game.difficulty import GUESS_DISTRIBUTIONS
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode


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
