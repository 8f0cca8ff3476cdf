"""Review a player's guesses using only the feedback they were shown, never the secret.

A guess is valued by the information its feedback gives, in bits, and by its chance of being the secret. The best
alternative is sought in a random sample of possible and impossible codes. When very many codes are possible,
guesses are evaluated against a sample of them. The count of possible codes is always exact.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import reduce
from itertools import combinations
from math import log2
from operator import and_

from codemojex.game.candidates import (
    Answer,
    Candidates,
    Code,
    Dice,
    Pegs,
    Table,
    everything,
    matching,
    number_of,
    sums,
    table_of,
)

MOST = 99
"""The maximum of the skill and luck scores. The minimum is 0."""

_WEIGHED_AGAINST = 500  # the maximum number of possible codes that a guess is evaluated against
_POSSIBLE_TRIED, _OTHERS_TRIED = 100, 50


@dataclass(frozen=True, slots=True)
class Turn:
    """A guess and the feedback that it received."""

    guess: Code
    answer: Answer


@dataclass(frozen=True, slots=True)
class Verdict:
    """The coach's evaluation of one guess.

    Attributes:
        before, after: the number of possible codes before the guess and after its feedback.
        skill: the guess's value relative to the best guess found. None for a first guess, as all are equally good.
        luck: the chance of feedback that would have left more codes; 50 is average.
        best: a better guess, or None if none was found.
        ruled_out: the guessed symbols that were already known not to be in the code.
        misplaced: the guessed symbols, with their zero-based places, that were known not to be at those places.
        against: the index of the first earlier guess whose feedback rules out this guess as the code.
    """

    before: int
    after: int
    skill: int | None
    luck: int
    best: Code | None = None
    ruled_out: tuple[int, ...] = ()
    misplaced: tuple[tuple[int, int], ...] = ()
    against: int | None = None


def review(symbols: int, turns: Sequence[Turn], dice: Dice) -> list[Verdict]:
    """Evaluate each guess of a game by what the player could know at the time.

    Args:
        symbols: the number of symbols on the keyboard.
        turns: the guesses in order; at least one.
    """
    verdicts = []
    left = everything(symbols, len(turns[0].guess))
    for number, turn in enumerate(turns):
        after = left.after(turn.guess, turn.answer)
        verdicts.append(_judge(left, len(after), turn, turns[:number], dice))
        left = after
    return verdicts


def _judge(left: Candidates, after: int, turn: Turn, earlier: Sequence[Turn], dice: Dice) -> Verdict:
    drawn = left.sample(_WEIGHED_AGAINST, dice)
    table, told = table_of(drawn, left.symbols), type(turn.answer)
    luck = _luck(table, turn)
    if not earlier:
        return Verdict(len(left), after, None, luck)
    others = [tuple(dice.sample(range(left.symbols), left.places)) for _ in range(_OTHERS_TRIED)]
    tried = [*dice.sample(drawn, min(len(drawn), _POSSIBLE_TRIED)), *others]
    worth, best = max(((_worth(table, code, told), code) for code in tried), key=lambda each: each[0])
    own = _worth(table, turn.guess, told)
    out = tuple(symbol for symbol in turn.guess if left.number_of([symbol]) == 0)
    return Verdict(
        len(left),
        after,
        round(MOST * min(1.0, own / worth)),
        luck,
        best if worth > own else None,
        out,
        tuple(
            (symbol, place)
            for place, symbol in enumerate(turn.guess)
            if symbol not in out and left.is_at(symbol, place) is False
        ),
        next(
            (number for number, each in enumerate(earlier) if not _fits(turn.guess, each, left.symbols)), None
        ),
    )


def _worth(table: Table, guess: Code, told: type[Answer]) -> float:
    """Return the expected information of a guess in bits, plus its chance of being the code."""
    count = table.every.bit_count()
    sizes = [codes.bit_count() for codes in _by_answer(table, guess, told)]
    right = reduce(and_, (table.at[symbol][place] for place, symbol in enumerate(guess))).bit_count()
    return log2(count) - sum(size * log2(size) for size in sizes) / count + right / count


def _luck(table: Table, turn: Turn) -> int:
    """Return the chance of feedback that leaves more codes, scaled to `MOST`. Ties count half."""
    own = matching(table, table.every, turn.guess, turn.answer).bit_count()
    sizes = [codes.bit_count() for codes in _by_answer(table, turn.guess, type(turn.answer))]
    more = sum(size for size in sizes if size > own) + sum(size for size in sizes if size == own) / 2
    return round(MOST * more / table.every.bit_count())


def _by_answer(table: Table, guess: Code, told: type[Answer]) -> list[int]:
    """Partition the codes of a table by the feedback that they give to ``guess``."""
    sets = [table.every]
    for digits in sums(table, guess, told):
        for has in digits:
            sets = [part for codes in sets for part in (codes & has, codes & ~has) if part]
    return sets


def _fits(code: Code, turn: Turn, symbols: int) -> bool:
    """Return whether ``code`` is consistent with the feedback in ``turn``."""
    return matching(table_of([code], symbols), 1, turn.guess, turn.answer) == 1


@dataclass(frozen=True, slots=True)
class Counted:
    """The fact that exactly ``number`` of these symbols are in the code."""

    symbols: tuple[int, ...]
    number: int


@dataclass(frozen=True, slots=True)
class Placed:
    """The fact that a symbol is, or is not, at a zero-based place."""

    symbol: int
    place: int
    there: bool


Fact = Counted | Placed


def consequence(left: Candidates, before: Candidates, turns: Sequence[Turn], dice: Dice) -> Fact | None:
    """Return one fact that holds for every remaining code, or None if there is no simple one.

    Prefer a fact that no single result states outright, and then one that only became certain with the last result.

    Args:
        left: the possible codes after all ``turns``.
        before: the possible codes before the last turn.
    """
    best, rank = None, 4
    for fact in _facts(left, dice):
        known = 2 * any(_says(turn, fact) for turn in turns) + _holds(before, fact)
        if known < rank:
            best, rank = fact, known
        if not rank:
            break
    return best


def _facts(left: Candidates, dice: Dice) -> Iterator[Fact]:
    """Yield the facts that are certain, the most helpful first."""
    symbols, places = range(left.symbols), range(left.places)
    numbers = {symbol: left.number_of([symbol]) for symbol in symbols}
    inside = [symbol for symbol in symbols if numbers[symbol] == 1]
    for symbol in inside:
        yield from (Placed(symbol, place, True) for place in places if left.is_at(symbol, place))
    yield from (Counted((symbol,), 1) for symbol in inside)
    yield from (Counted((symbol,), 0) for symbol in symbols if numbers[symbol] == 0)
    yield from _groups(left, [symbol for symbol in symbols if numbers[symbol] is None], dice)
    for symbol in symbols:
        if numbers[symbol] != 0:
            yield from (
                Placed(symbol, place, False) for place in places if left.is_at(symbol, place) is False
            )


def _groups(left: Candidates, symbols: Sequence[int], dice: Dice) -> Iterator[Fact]:
    """Yield the pairs and triples of uncertain symbols for which the number in the code is certain."""
    some = table_of(left.sample(_WEIGHED_AGAINST, dice), left.symbols)
    for size in (2, 3):
        for group in combinations(symbols, size):
            # Check the sample first, because a fact that fails there needs no check against all codes.
            number = number_of(some, some.every, group)
            if number is not None and left.number_of(group) == number:
                yield Counted(group, number)


def _holds(left: Candidates, fact: Fact) -> bool:
    if isinstance(fact, Placed):
        return left.is_at(fact.symbol, fact.place) is fact.there
    return left.number_of(fact.symbols) == fact.number


def _says(turn: Turn, fact: Fact) -> bool:
    """Return whether one result states the fact outright, by marking none or all of the guessed symbols."""
    if not isinstance(turn.answer, Pegs):
        return False
    if isinstance(fact, Placed):
        return turn.answer.exact == 0 and turn.guess[fact.place] == fact.symbol
    hits = turn.answer.exact + turn.answer.misplaced
    return hits in (0, len(turn.guess)) and set(fact.symbols) <= set(turn.guess)
