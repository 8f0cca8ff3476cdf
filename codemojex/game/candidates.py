"""Count exactly the codes that are still possible after a series of guesses.

A set of codes is an integer with one bit per code, for up to 13 million codes. There is such a set for each symbol at
each place, so a few bitwise additions compute the feedback to a guess for all codes together. A NumPy array would take
a byte per code. Codes with different first symbols differ only in the names of the remaining symbols, so they share the
sets of a code that is one place shorter. That keeps the tables at about a fifth of their size.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache, lru_cache, reduce
from math import isqrt
from operator import or_
from typing import Protocol, TypeVar

from codemojex.game.scoring import points

Code = tuple[int, ...]
"""A sequence of distinct symbols, each given by its index on the keyboard."""

_T = TypeVar("_T")


class RandomSource(Protocol):
    """The part of `random.Random` that sampling needs."""

    def getrandbits(self, k: int, /) -> int:
        """Return an integer with ``k`` random bits."""
        ...

    def sample(self, population: Sequence[_T], k: int) -> list[_T]:
        """Return ``k`` distinct members of ``population``."""
        ...


@dataclass(frozen=True, slots=True)
class Pegs:
    """The feedback in pegs mode: the counts of exact and misplaced symbols."""

    exact: int
    misplaced: int

    @property
    def expected_sums(self) -> tuple[int, ...]:
        """The values that `feedback_digits` computes for a code that gives this feedback."""
        return self.exact, self.exact + self.misplaced


@dataclass(frozen=True, slots=True)
class Total:
    """The feedback in classic mode: the total points."""

    points: int

    @property
    def expected_sums(self) -> tuple[int, ...]:
        """The values that `feedback_digits` computes for a code that gives this feedback; negative if no code can."""
        steps, remainder = divmod(self.points, _POINTS_STEP)
        return (-1 if remainder else steps,)


Answer = Pegs | Total

_POINTS_STEP = 20  # every total is a multiple of this


@dataclass(frozen=True, slots=True)
class Table:
    """Bitsets over a list of codes, in which bit n stands for the nth code.

    Attributes:
        at: ``at[symbol][place]`` is the set of codes that have the symbol at that place.
        containing: ``containing[symbol]`` is the set of codes that contain the symbol.
        all_codes: the set of all the codes.
    """

    at: Sequence[Sequence[int]]
    containing: Sequence[int]
    all_codes: int


def build_table(codes: Sequence[Code], symbols: int) -> Table:
    """Build the table for ``codes``, given the number of symbols on the keyboard."""
    columns = [bytes(column)[::-1] for column in zip(*codes, strict=True)]
    at = [
        [int(column.translate(_SYMBOL_MASKS[symbol]), 2) for column in columns] for symbol in range(symbols)
    ]
    return Table(at, [_union(places) for places in at], (1 << len(codes)) - 1)


# One `bytes.translate` table per symbol, which maps that symbol to the digit 1 and all others to 0.
_SYMBOL_MASKS = [bytes(b"01"[other == symbol] for other in range(256)) for symbol in range(64)]


def feedback_digits(table: Table, guess: Code, answer: type[Answer]) -> list[list[int]]:
    """Compute the feedback to ``guess`` for all codes at once.

    Each resulting number is a list of bitsets, lowest digit first: the codes for which that binary digit is 1.
    """
    if answer is Pegs:
        exact = [table.at[symbol][place] for place, symbol in enumerate(guess)]
        return [_add_bitwise([exact]), _add_bitwise([[table.containing[symbol] for symbol in guess]])]
    columns = [
        [
            _union(table.at[symbol][secret_place] for secret_place in secret_places)
            for symbol, secret_places in zip(guess, places, strict=True)
        ]
        for places in _scoring_places(len(guess))
    ]
    return [_add_bitwise(columns)]


def filter_by_answer(table: Table, among: int, guess: Code, answer: Answer) -> int:
    """Return the codes in ``among`` that would give ``answer`` to ``guess``."""
    for number, digits in zip(answer.expected_sums, feedback_digits(table, guess, type(answer)), strict=True):
        if not 0 <= number < 1 << len(digits):
            return 0
        for place, codes in enumerate(digits):
            with_digit = among & codes
            among = with_digit if number >> place & 1 else among ^ with_digit
    return among


def count_symbols_in_code(table: Table, among: int, symbols: Sequence[int]) -> int | None:
    """Return how many of ``symbols`` each code in ``among`` contains, or None if the codes disagree."""
    number = 0
    for digit, codes in enumerate(_add_bitwise([[table.containing[symbol] for symbol in symbols]])):
        with_digit = among & codes
        if with_digit and with_digit != among:
            return None
        number |= bool(with_digit) << digit
    return number


@dataclass(frozen=True, slots=True)
class Candidates:
    """The set of codes that are still possible. Start with `all_codes` and narrow it with `after`.

    Attributes:
        symbols: the number of symbols on the keyboard.
        places: the length of a code.
        parts: pairs of a first symbol and the bitset of the remaining codes that start with it.
    """

    symbols: int
    places: int
    parts: tuple[tuple[int, int], ...]

    def __len__(self) -> int:
        """Return the number of possible codes."""
        return sum(bitset.bit_count() for _, bitset in self.parts)

    def after(self, guess: Code, answer: Answer) -> Candidates:
        """Return the candidates that would give ``answer`` to ``guess``."""
        tables = _tables(self.symbols, self.places)
        parts = (
            (first, filter_by_answer(tables[first], bitset, guess, answer)) for first, bitset in self.parts
        )
        return Candidates(self.symbols, self.places, tuple(part for part in parts if part[1]))

    def intersection(self, other: Candidates) -> Candidates:
        """Return the codes that are also in ``other``, which must use the same keyboard."""
        other_parts = dict(other.parts)
        parts = ((first, bitset & other_parts.get(first, 0)) for first, bitset in self.parts)
        return Candidates(self.symbols, self.places, tuple(part for part in parts if part[1]))

    def count_in_secret(self, symbols: Sequence[int]) -> int | None:
        """Return how many of ``symbols`` are in the secret, or None if that is not yet certain."""
        found = {count_symbols_in_code(table, bitset, symbols) for table, bitset in self._tables()}
        return found.pop() if len(found) == 1 else None

    def is_at(self, symbol: int, place: int) -> bool | None:
        """Return whether ``symbol`` is at the zero-based ``place``, or None if that is not yet certain."""
        found = set()
        for table, bitset in self._tables():
            with_symbol = bitset & table.at[symbol][place]
            if with_symbol and with_symbol != bitset:
                return None
            found.add(bool(with_symbol))
        return found.pop() if len(found) == 1 else None

    def sample(self, limit: int, rng: RandomSource) -> list[Code]:
        """Return a uniform random sample of up to ``limit`` codes. If that covers all codes, they are in order."""
        count = len(self)
        # Each round drops a random half of the codes. Choose the number of rounds so that somewhat more than `limit`
        # codes are expected to remain.
        halvings = (count // (2 * limit + 6 * isqrt(limit) + 8)).bit_length()
        drawn: list[Code] = []
        while len(drawn) < min(limit, count):
            drawn = [code for part in self._subsample(halvings, rng) for code in part]
        return drawn if len(drawn) <= limit else rng.sample(drawn, limit)

    def _subsample(self, halvings: int, rng: RandomSource) -> Iterator[Iterator[Code]]:
        # Generating random bits is slow, so all rounds share one bit string and each starts at a random offset in it.
        offset = max((bitset.bit_length() for _, bitset in self.parts), default=0).bit_length()
        noise = rng.getrandbits(2 << offset) if halvings else 0
        for first, bitset in self.parts:
            for _ in range(halvings):
                bitset &= noise >> rng.getrandbits(offset)
            yield (_code_at(self.symbols, self.places, first, number) for number in _set_bit_indexes(bitset))

    def _tables(self) -> Iterator[tuple[Table, int]]:
        tables = _tables(self.symbols, self.places)
        return ((tables[first], bitset) for first, bitset in self.parts)


@lru_cache
def all_codes(symbols: int, places: int) -> Candidates:
    """Return all codes of ``places`` distinct symbols on a keyboard of ``symbols``. ``places`` must be at least 2."""
    tables = _tables(symbols, places)
    return Candidates(symbols, places, tuple((first, table.all_codes) for first, table in enumerate(tables)))


@lru_cache
def _scoring_places(places: int) -> list[list[list[int]]]:
    """Return a lookup table of the points that a guessed symbol earns, split into binary digits.

    ``result[digit][place]`` lists the places in the secret for which a symbol guessed at ``place`` earns points that
    have this binary digit set.

    Points are counted in units of `_POINTS_STEP`, and the lowest digit comes first.
    """
    steps = [
        [points(abs(place - secret_place)) // _POINTS_STEP for secret_place in range(places)]
        for place in range(places)
    ]
    return [
        [[secret_place for secret_place, n in enumerate(row) if n >> digit & 1] for row in steps]
        for digit in range(3)
    ]


def _union(sets: Iterable[int]) -> int:
    """Return the union of the bitsets."""
    return reduce(or_, sets, 0)


def _add_bitwise(columns: Iterable[Iterable[int]]) -> list[int]:
    """Add several numbers for all codes at once, and return the sum's binary digits as bitsets.

    Args:
        columns: one column per binary digit, lowest first. A column has a bitset for each number to be added: the
            codes for which that number has the digit set.
    """
    pending = [list(column) for column in columns]
    digits = []
    for place, column in enumerate(pending):
        while len(column) > 1:
            one, other = column.pop(), column.pop()
            third = column.pop() if column else 0
            half = one ^ other
            column.append(half ^ third)
            carry = one & other | half & third
            if carry:
                if place + 1 == len(pending):
                    pending.append([])
                pending[place + 1].append(carry)
        digits.append(column[0] if column else 0)
    return digits


@lru_cache
def _tables(symbols: int, places: int) -> list[Table]:
    """Return, for each symbol, the table of the codes that start with it."""
    shorter = _full_table(symbols - 1, places - 1)
    tables = []
    for first in range(symbols):
        at = [[0, *row] for row in shorter.at]
        at.insert(first, [shorter.all_codes] + [0] * (places - 1))
        containing = list(shorter.containing)
        containing.insert(first, shorter.all_codes)
        tables.append(Table(at, containing, shorter.all_codes))
    return tables


def _full_table(symbols: int, places: int) -> Table:
    """Return the table of all codes of one size, in lexicographic order."""
    packed, all_bits = _packed_table(symbols, places)
    at = [[int.from_bytes(codes, "little") for codes in row] for row in packed]
    return Table(at, [_union(row) for row in at], int.from_bytes(all_bits, "little"))


def _packed_table(symbols: int, places: int) -> tuple[list[list[bytes]], bytes]:
    """Return `Table.at` and `Table.all_codes` as bytes, for all codes of one size in lexicographic order.

    Each run of codes that differ only in their last symbol is padded to whole bytes, so runs can be concatenated.
    """
    numbers = range(symbols)
    if places == 1:
        size = _bit_length(symbols, 1) // 8
        last = [[(1 << symbol).to_bytes(size, "little")] for symbol in numbers]
        return last, ((1 << symbols) - 1).to_bytes(size, "little")
    shorter, all_bits = _packed_table(symbols - 1, places - 1)
    empty = bytes(len(all_bits))

    def at_first_place(symbol: int) -> bytes:
        return b"".join(all_bits if symbol == first else empty for first in numbers)

    def at_later_place(symbol: int, place: int) -> bytes:
        # Removing the first symbol lowers the index of every later symbol by one.
        sets = (empty if symbol == first else shorter[symbol - (symbol > first)][place] for first in numbers)
        return b"".join(sets)

    rows = [
        [at_first_place(symbol), *(at_later_place(symbol, place) for place in range(places - 1))]
        for symbol in numbers
    ]
    return rows, all_bits * symbols


@cache
def _bit_length(symbols: int, places: int) -> int:
    """Return the number of bits, including padding, in a bitset of all codes of one size."""
    return (symbols + 7) // 8 * 8 if places == 1 else symbols * _bit_length(symbols - 1, places - 1)


def _code_at(symbols: int, places: int, first: int, number: int) -> Code:
    """Return the code at bit ``number`` in the table of the codes that start with ``first``."""
    others = [symbol for symbol in range(symbols) if symbol != first]
    code = [first]
    for remaining in reversed(range(places - 1)):
        nth, number = divmod(number, _bit_length(len(others) - 1, remaining)) if remaining else (number, 0)
        code.append(others.pop(nth))
    return tuple(code)


def _set_bit_indexes(bits: int) -> Iterator[int]:
    """Yield the indexes of the set bits, lowest first."""
    binary = f"{bits:b}"[::-1]
    index = binary.find("1")
    while index >= 0:
        yield index
        index = binary.find("1", index + 1)
