"""The guessing strategy of the Mini App's simulated players, tuned so that games last as long as real ones."""

from __future__ import annotations

import random
from collections.abc import Sequence
from functools import cache
from itertools import permutations
from string import ascii_lowercase

from codemojex.game.scoring import score

RANDOM_GUESS_SHARE = 0.25
"""The fraction of guesses that ignore earlier results. At this value, a `normal` game takes about eight guesses."""

Marks = tuple[int, int]
"""The numbers of exact and misplaced symbols in a guess."""


class _Position:
    """A node of the solver's decision tree, holding the codes that are consistent with the results so far.

    All players share one tree, so choosing a guess is just a lookup. A code is a string of letters, in which "a" stands
    for the game's first key, "b" for the second, and so on.
    """

    def __init__(self, codes: list[str]) -> None:
        self.guess = codes[0]
        self._codes = codes
        self._children: dict[Marks, _Position] = {}

    def after(self, marks: Marks) -> _Position:
        """Return the position that follows if ``self.guess`` receives these marks."""
        if not self._children:
            groups: dict[Marks, list[str]] = {}
            for code in self._codes:
                result = score(code, self.guess)
                groups.setdefault((result.exact, result.misplaced), []).append(code)
            self._children = {key: _Position(codes) for key, codes in groups.items()}
            self._codes = []
        return self._children[marks]


@cache
def _initial_position(keys: int, places: int) -> _Position:
    codes = ["".join(code) for code in permutations(ascii_lowercase[:keys], places)]
    random.Random(0).shuffle(codes)
    return _Position(codes)


class Solver:
    """Plays one game in `pegs` mode. It enumerates every code, so it is practical only up to the `normal` level."""

    def __init__(self, keys: Sequence[str], places: int, rng: random.Random) -> None:
        self._keys, self._places, self._rng = keys, places, rng
        self._position = _initial_position(len(keys), places)
        self._results: dict[tuple[str, ...], Marks] = {}

    def choose(self) -> tuple[str, ...]:
        """Return a guess that has no result yet."""
        if self._rng.random() < RANDOM_GUESS_SHARE:
            random_guess = tuple(self._rng.sample(self._keys, self._places))
            if random_guess not in self._results:
                return random_guess
        while (consistent_guess := self._consistent_guess()) in self._results:
            self._position = self._position.after(self._results[consistent_guess])
        return consistent_guess

    def learn(self, guess: tuple[str, ...], marks: Marks) -> None:
        """Record the result of a guess."""
        self._results[guess] = marks

    def _consistent_guess(self) -> tuple[str, ...]:
        return tuple(self._keys[ascii_lowercase.index(letter)] for letter in self._position.guess)
