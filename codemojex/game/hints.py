"""Choose the spot that a hint reveals and when to offer one, from what the player knows and without the secret.

The search for the codes that fit runs in a transaction, so its work is bounded. It applies the most telling results to
all codes, takes a sample of the remaining codes, and checks that sample against everything else.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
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
from codemojex.game.consistency import VisibleResult, find_contradiction
from codemojex.game.keyboards import Keyboard

MAX_CLUES: Final = 1_000
"""The most results that are checked."""

_CONTRADICTIONS_BEFORE_OFFER: Final = 3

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


def choose_position(
    keyboard: Keyboard,
    clues: Sequence[Clue],
    earlier_hints: Sequence[RevealedSymbol],
    last_guess: str | None,
    make_rng: Callable[[int], RandomSource],
    locked: Sequence[str | None] = (),
) -> int:
    """Return a 1-based position that no earlier hint has revealed. Equal arguments give equal positions.

    While several codes fit the clues, it is the position whose symbol is least certain. When only one fits, it is a
    position that ``last_guess`` has wrong, because few players can work out that code.
    A position that the player has locked is avoided, unless the clues refute the lock or no other position has news.

    Args:
        make_rng: returns the random source for a seed, as `random.Random` does.
        locked: the symbol that the player has locked or pinned at each position, or None.
    """
    table, codes = _possible_codes(keyboard, clues[:MAX_CLUES], earlier_hints, make_rng(0))
    revealed_positions = {hint.position for hint in earlier_hints}

    def preference(position: int) -> tuple[bool, bool, int, bool]:
        counts = (
            {
                symbol: (codes & places[position - 1]).bit_count()
                for symbol, places in zip(keyboard.chars, table.at, strict=True)
            }
            if codes
            else {}
        )
        lock = locked[position - 1] if locked else None
        is_locked = lock is not None and counts.get(lock) != 0
        is_right = bool(last_guess and counts.get(last_guess[position - 1]))
        top_count = max(counts.values(), default=0)
        is_known = top_count == codes.bit_count() and (is_right or is_locked)
        return is_known, is_locked, top_count, is_right

    return min((n for n in range(1, keyboard.places + 1) if n not in revealed_positions), key=preference)


def should_offer_hint(results: Sequence[VisibleResult]) -> bool:
    """Return whether the last guess is the third that the player's earlier results had ruled out.

    This is true after at most one guess of a game, so the offer is made once.

    Args:
        results: the player's guesses in order, each with the result that they saw.
    """
    ruled_out_count = 0
    for index, (guess, _) in enumerate(results):
        ruled_out_count += find_contradiction(guess, results[:index]) is not None
        if ruled_out_count == _CONTRADICTIONS_BEFORE_OFFER:
            return index == len(results) - 1
    return False


def _possible_codes(
    keyboard: Keyboard, clues: Iterable[Clue], hints: Iterable[RevealedSymbol], rng: RandomSource
) -> tuple[Table, int]:
    """Return a sample of codes, and the set of those in it that fit. The set is empty if the sample missed them all."""
    chars = keyboard.chars
    # High scores are the rarest, so they rule out the most codes.
    ordered_clues = sorted(set(clues), key=lambda clue: (clue.answer.expected_sums, clue.guess), reverse=True)
    turns = [(tuple(map(chars.index, clue.guess)), clue.answer) for clue in ordered_clues]
    sample = _narrow(all_codes(len(chars), keyboard.places), turns).sample(_SAMPLE_SIZE, rng)
    table = build_table(sample, len(chars))
    if not sample:  # only corrupt scores can contradict each other
        return table, 0
    codes = table.all_codes
    for symbol, position in hints:
        index = chars.index(symbol)
        codes &= table.containing[index] if position is None else table.at[index][position - 1]
    for guess, answer in turns:
        codes = filter_by_answer(table, codes, guess, answer)
    return table, codes


def _narrow(candidates: Candidates, turns: Sequence[tuple[Code, Answer]]) -> Candidates:
    """Apply results until the candidates fit in a sample, or the limit on passes is reached."""
    for pass_count, (guess, answer) in enumerate(turns):
        if pass_count == _MAX_PASSES[type(answer)] or len(candidates) <= _SAMPLE_SIZE:
            break
        candidates = candidates.after(guess, answer)
    return candidates
