"""Choose the spot that a hint reveals, from what the player knows and without the secret.

A hint is useful if two codes that fit everything the player knows have different symbols at its spot: whichever symbol
is revealed, one of the two is ruled out. The search for such codes runs in a transaction, so its work is bounded. It
applies the most telling results to all codes, takes a sample of the remaining codes, and checks that sample against
everything else. It can therefore miss a useful hint, but it never chooses a useless one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import lru_cache
from typing import Final, NamedTuple

from codemojex.game.candidates import (
    Answer,
    Candidates,
    Code,
    Pegs,
    RandomSource,
    Table,
    Total,
    all_codes,
    build_table,
    filter_by_answer,
)
from codemojex.game.keyboards import Keyboard
from codemojex.game.refusals import NoUsefulHint

MAX_CLUES: Final = 1_000
"""The most results that are checked. With more, no hint can be shown to be useful."""

_SAMPLE_SIZE: Final = 2_000
# At expert level, one pass over all codes takes about 6 ms for marks and 16 ms for points.
_MAX_PASSES: Final[Mapping[type[Answer], int]] = {Pegs: 14, Total: 6}


class Clue(NamedTuple):
    """A guess, as a string of emojis, and the result that the player saw."""

    guess: str
    answer: Answer


class RevealedSymbol(NamedTuple):
    """A symbol that a hint revealed, and its 1-based position. Hints from before version 0.3.0 have no position."""

    symbol: str
    position: int | None


class _Search(NamedTuple):
    """The position to reveal, if one was found, and whether the search covered every possible code."""

    position: int | None
    is_exhaustive: bool


def choose_position(
    keyboard: Keyboard,
    clues: Sequence[Clue],
    earlier_hints: Iterable[RevealedSymbol],
    make_rng: Callable[[int], RandomSource],
) -> int:
    """Return the 1-based position whose symbol the player is least sure of. Equal arguments give equal positions.

    Args:
        make_rng: returns the random source for a seed, as `random.Random` does.

    Raises:
        NoUsefulHint: the clues and hints prove the whole code, or the search found no position that they leave open.
    """
    if len(clues) > MAX_CLUES:
        raise NoUsefulHint(is_code_proven=False)
    search = _search(keyboard.chars, keyboard.places, frozenset(clues), tuple(earlier_hints), make_rng)
    if search.position is None:
        raise NoUsefulHint(is_code_proven=search.is_exhaustive)
    return search.position


@lru_cache(maxsize=32)  # a free hint can be requested again and again
def _search(
    chars: tuple[str, ...],
    places: int,
    clues: frozenset[Clue],
    earlier_hints: tuple[RevealedSymbol, ...],
    make_rng: Callable[[int], RandomSource],
) -> _Search:
    # High scores are the rarest, so they rule out the most codes.
    ordered_clues = sorted(clues, key=lambda clue: (clue.answer.expected_sums, clue.guess), reverse=True)
    turns = [(tuple(map(chars.index, clue.guess)), clue.answer) for clue in ordered_clues]
    candidates = _narrow(all_codes(len(chars), places), turns)
    codes = candidates.sample(_SAMPLE_SIZE, make_rng(0))
    if not codes:  # only corrupt scores can contradict each other
        return _Search(None, is_exhaustive=False)
    table = build_table(codes, len(chars))
    possible_codes = table.all_codes
    for symbol, position in earlier_hints:
        index = chars.index(symbol)
        possible_codes &= table.containing[index] if position is None else table.at[index][position - 1]
    for guess, answer in turns:
        possible_codes = filter_by_answer(table, possible_codes, guess, answer)
    return _Search(_least_certain_position(table, possible_codes), len(codes) == len(candidates))


def _narrow(candidates: Candidates, turns: Sequence[tuple[Code, Answer]]) -> Candidates:
    """Apply results until the candidates fit in a sample, or the limit on passes is reached."""
    for pass_count, (guess, answer) in enumerate(turns):
        if pass_count == _MAX_PASSES[type(answer)] or len(candidates) <= _SAMPLE_SIZE:
            break
        candidates = candidates.after(guess, answer)
    return candidates


def _least_certain_position(table: Table, codes: int) -> int | None:
    """Return the 1-based position whose likeliest symbol is in the fewest of ``codes``; None if they all agree."""
    top_counts = [
        max((codes & codes_with_symbol).bit_count() for codes_with_symbol in column)
        for column in zip(*table.at, strict=True)
    ]
    lowest_count = min(top_counts)
    return top_counts.index(lowest_count) + 1 if lowest_count < codes.bit_count() else None
