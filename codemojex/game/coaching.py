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
"""The highest skill and luck; both begin at 0."""

_WEIGHED_AGAINST = 500  # possible codes
_POSSIBLE_TRIED, _OTHERS_TRIED = 100, 50


@dataclass(frozen=True, slots=True)
class Turn:
    """A guess, and what was told after it."""

    guess: Code
    answer: Answer


@dataclass(frozen=True, slots=True)
class Verdict:
    """What a guess was worth.

    Attributes:
        before, after: how many codes were possible before it and after its answer.
        skill: what it was worth of what the best was; None of a first guess, since each tells as much as any other.
        luck: how many of the answers that might have come, by their chances, would have left more codes; 50 is usual.
        best: a guess that was worth more; None where none was found.
        ruled_out: symbols of the guess that were in no possible code.
        misplaced: symbols of it, with their places from 0, that could not be there, though perhaps elsewhere.
        against: the first earlier guess, from 0, whose answer says that this could not be the code.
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
    """Judge every guess of a game by what its player could know at that time.

    Args:
        symbols: on the keyboard.
        turns: one at least, in order.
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
    """The bits that its answer tells, and the chance that it is the code."""
    count = table.every.bit_count()
    sizes = [codes.bit_count() for codes in _by_answer(table, guess, told)]
    right = reduce(and_, (table.at[symbol][place] for place, symbol in enumerate(guess))).bit_count()
    return log2(count) - sum(size * log2(size) for size in sizes) / count + right / count


def _luck(table: Table, turn: Turn) -> int:
    """How much of the chances the answers have that would have left more; those that leave as many count half."""
    own = matching(table, table.every, turn.guess, turn.answer).bit_count()
    sizes = [codes.bit_count() for codes in _by_answer(table, turn.guess, type(turn.answer))]
    more = sum(size for size in sizes if size > own) + sum(size for size in sizes if size == own) / 2
    return round(MOST * more / table.every.bit_count())


def _by_answer(table: Table, guess: Code, told: type[Answer]) -> list[int]:
    """The codes of a table in as many sets as there are answers to a guess."""
    sets = [table.every]
    for digits in sums(table, guess, told):
        for has in digits:
            sets = [part for codes in sets for part in (codes & has, codes & ~has) if part]
    return sets


def _fits(code: Code, turn: Turn, symbols: int) -> bool:
    """Whether a code would have given the answer of a turn."""
    return matching(table_of([code], symbols), 1, turn.guess, turn.answer) == 1


@dataclass(frozen=True, slots=True)
class Counted:
    """So many of these symbols are in the code."""

    symbols: tuple[int, ...]
    number: int


@dataclass(frozen=True, slots=True)
class Placed:
    """A symbol is at a place, from 0; or it is not."""

    symbol: int
    place: int
    there: bool


Fact = Counted | Placed


def consequence(left: Candidates, before: Candidates, turns: Sequence[Turn], dice: Dice) -> Fact | None:
    """One thing that is true of every code that is left.

    Rather one that no answer says by itself, and rather one that was not certain before the last answer.

    Args:
        left, before: what is possible after all of ``turns``, and without the last one.

    Returns:
        None where nothing as simple follows.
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
    """What is certain, the most helpful first."""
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
    """Of which two or three symbols it is certain how many are in the code, though of none alone."""
    some = table_of(left.sample(_WEIGHED_AGAINST, dice), left.symbols)
    for size in (2, 3):
        for group in combinations(symbols, size):
            # What is not even true of some codes needs no look at all of them.
            number = number_of(some, some.every, group)
            if number is not None and left.number_of(group) == number:
                yield Counted(group, number)


def _holds(left: Candidates, fact: Fact) -> bool:
    if isinstance(fact, Placed):
        return left.is_at(fact.symbol, fact.place) is fact.there
    return left.number_of(fact.symbols) == fact.number


def _says(turn: Turn, fact: Fact) -> bool:
    """Whether an answer says as much by itself: nothing, or everything, of a guess was right."""
    if not isinstance(turn.answer, Pegs):
        return False
    if isinstance(fact, Placed):
        return turn.answer.exact == 0 and turn.guess[fact.place] == fact.symbol
    hits = turn.answer.exact + turn.answer.misplaced
    return hits in (0, len(turn.guess)) and set(fact.symbols) <= set(turn.guess)
