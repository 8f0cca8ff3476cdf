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
    bitsets = [
        [int(column.translate(_SYMBOL_MASKS[symbol]), 2) for column in columns] for symbol in range(symbols)
    ]
    return Table(bitsets, [_union(places) for places in bitsets], (1 << len(codes)) - 1)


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


def filter_by_answer(table: Table, candidates: int, guess: Code, answer: Answer) -> int:
    """Return the codes in ``candidates`` that would give ``answer`` to ``guess``."""
    for number, digits in zip(answer.expected_sums, feedback_digits(table, guess, type(answer)), strict=True):
        if not 0 <= number < 1 << len(digits):
            return 0
        for place, codes in enumerate(digits):
            codes_with_digit = candidates & codes
            candidates = codes_with_digit if number >> place & 1 else candidates ^ codes_with_digit
    return candidates


def count_symbols_in_code(table: Table, candidates: int, symbols: Sequence[int]) -> int | None:
    """Return how many of ``symbols`` each code in ``candidates`` contains, or None if the codes disagree."""
    number = 0
    for digit, codes in enumerate(_add_bitwise([[table.containing[symbol] for symbol in symbols]])):
        codes_with_digit = candidates & codes
        if codes_with_digit and codes_with_digit != candidates:
            return None
        number |= bool(codes_with_digit) << digit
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
            (first_symbol, filter_by_answer(tables[first_symbol], bitset, guess, answer))
            for first_symbol, bitset in self.parts
        )
        return Candidates(self.symbols, self.places, tuple(part for part in parts if part[1]))

    def with_symbol(self, symbol: int, place: int | None = None) -> Candidates:
        """Return the candidates that contain ``symbol``, at the zero-based ``place`` if one is given."""
        tables = _tables(self.symbols, self.places)
        parts = []
        for first_symbol, bitset in self.parts:
            table = tables[first_symbol]
            if codes := bitset & (table.containing[symbol] if place is None else table.at[symbol][place]):
                parts.append((first_symbol, codes))
        return Candidates(self.symbols, self.places, tuple(parts))

    def intersection(self, other: Candidates) -> Candidates:
        """Return the codes that are also in ``other``, which must use the same keyboard."""
        other_parts = dict(other.parts)
        parts = (
            (first_symbol, bitset & other_parts.get(first_symbol, 0)) for first_symbol, bitset in self.parts
        )
        return Candidates(self.symbols, self.places, tuple(part for part in parts if part[1]))

    def count_in_secret(self, symbols: Sequence[int]) -> int | None:
        """Return how many of ``symbols`` are in the secret, or None if that is not yet certain."""
        counts = {count_symbols_in_code(table, bitset, symbols) for table, bitset in self._tables()}
        return counts.pop() if len(counts) == 1 else None

    def is_at(self, symbol: int, place: int) -> bool | None:
        """Return whether ``symbol`` is at the zero-based ``place``, or None if that is not yet certain."""
        answers = set()
        for table, bitset in self._tables():
            codes_with_symbol = bitset & table.at[symbol][place]
            if codes_with_symbol and codes_with_symbol != bitset:
                return None
            answers.add(bool(codes_with_symbol))
        return answers.pop() if len(answers) == 1 else None

    def sample(self, limit: int, rng: RandomSource) -> list[Code]:
        """Return a uniform random sample of up to ``limit`` codes. If that covers all codes, they are in order."""
        count = len(self)
        # Each round drops a random half of the codes. Choose the number of rounds so that somewhat more than `limit`
        # codes are expected to remain.
        halvings = (count // (2 * limit + 6 * isqrt(limit) + 8)).bit_length()
        codes: list[Code] = []
        while len(codes) < min(limit, count):
            codes = [code for part in self._subsample(halvings, rng) for code in part]
        return codes if len(codes) <= limit else rng.sample(codes, limit)

    def _subsample(self, halvings: int, rng: RandomSource) -> Iterator[Iterator[Code]]:
        # Generating random bits is slow, so all rounds share one bit string and each starts at a random offset in it.
        offset = max((bitset.bit_length() for _, bitset in self.parts), default=0).bit_length()
        noise = rng.getrandbits(2 << offset) if halvings else 0
        for first_symbol, bitset in self.parts:
            for _ in range(halvings):
                bitset &= noise >> rng.getrandbits(offset)
            yield (
                _code_at(self.symbols, self.places, first_symbol, number)
                for number in _set_bit_indexes(bitset)
            )

    def _tables(self) -> Iterator[tuple[Table, int]]:
        tables = _tables(self.symbols, self.places)
        return ((tables[first_symbol], bitset) for first_symbol, bitset in self.parts)


@lru_cache
def all_codes(symbols: int, places: int) -> Candidates:
    """Return all codes of ``places`` distinct symbols on a keyboard of ``symbols``. ``places`` must be at least 2."""
    tables = _tables(symbols, places)
    return Candidates(
        symbols, places, tuple((first_symbol, table.all_codes) for first_symbol, table in enumerate(tables))
    )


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
    """Return the union of the bitsets. Empty ones are skipped, because even ``bits | 0`` copies ``bits``."""
    return reduce(or_, [bits for bits in sets if bits] or [0])


def _add_bitwise(columns: Iterable[Iterable[int]]) -> list[int]:
    """Add several numbers for all codes at once, and return the sum's binary digits as bitsets.

    Args:
        columns: one column per binary digit, lowest first. A column has a bitset for each number to be added: the
            codes for which that number has the digit set.
    """
    pending = [[bits for bits in column if bits] for column in columns]
    digits = []
    for place, column in enumerate(pending):
        while len(column) > 1:
            first, second = column.pop(), column.pop()
            total, carry = first ^ second, first & second
            if column:
                third = column.pop()
                total, carry = total ^ third, carry | total & third
            column.append(total)
            if carry:
                if place + 1 == len(pending):
                    pending.append([])
                pending[place + 1].append(carry)
        digits.append(column[0] if column else 0)
    return digits


@lru_cache
def _tables(symbols: int, places: int) -> list[Table]:
    """Return, for each symbol, the table of the codes that start with it."""
    suffix_table = _full_table(symbols - 1, places - 1)
    tables = []
    for first_symbol in range(symbols):
        bitsets = [[0, *row] for row in suffix_table.at]
        bitsets.insert(first_symbol, [suffix_table.all_codes] + [0] * (places - 1))
        containing = list(suffix_table.containing)
        containing.insert(first_symbol, suffix_table.all_codes)
        tables.append(Table(bitsets, containing, suffix_table.all_codes))
    return tables


def _full_table(symbols: int, places: int) -> Table:
    """Return the table of all codes of one size, in lexicographic order."""
    packed_rows, all_bits = _packed_table(symbols, places)
    bitsets = [[int.from_bytes(codes, "little") for codes in row] for row in packed_rows]
    return Table(bitsets, [_union(row) for row in bitsets], int.from_bytes(all_bits, "little"))


def _packed_table(symbols: int, places: int) -> tuple[list[list[bytes]], bytes]:
    """Return `Table.at` and `Table.all_codes` as bytes, for all codes of one size in lexicographic order.

    Each run of codes that differ only in their last symbol is padded to whole bytes, so runs can be concatenated.
    """
    numbers = range(symbols)
    if places == 1:
        size = _bit_length(symbols, 1) // 8
        last_place_rows = [[(1 << symbol).to_bytes(size, "little")] for symbol in numbers]
        return last_place_rows, ((1 << symbols) - 1).to_bytes(size, "little")
    suffix_rows, all_bits = _packed_table(symbols - 1, places - 1)
    no_bits = bytes(len(all_bits))

    def at_first_place(symbol: int) -> bytes:
        return b"".join(all_bits if symbol == first_symbol else no_bits for first_symbol in numbers)

    def at_later_place(symbol: int, place: int) -> bytes:
        # Removing the first symbol lowers the index of every later symbol by one.
        sets = (
            no_bits if symbol == first_symbol else suffix_rows[symbol - (symbol > first_symbol)][place]
            for first_symbol in numbers
        )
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


def _code_at(symbols: int, places: int, first_symbol: int, number: int) -> Code:
    """Return the code at bit ``number`` in the table of the codes that start with ``first_symbol``."""
    unused_symbols = list(range(symbols))
    code = [unused_symbols.pop(first_symbol)]
    for run_length in _run_lengths(symbols, places):
        index, number = divmod(number, run_length)
        code.append(unused_symbols.pop(index))
    return tuple(code)


@cache
def _run_lengths(symbols: int, places: int) -> tuple[int, ...]:
    """Return, for each place after the first, how many consecutive bits have the same symbols up to that place."""
    return (*(_bit_length(symbols - fixed, places - fixed) for fixed in range(2, places)), 1)


def _set_bit_indexes(bits: int) -> Iterator[int]:
    """Yield the indexes of the set bits, lowest first."""
    packed = bits.to_bytes((bits.bit_length() + 7) // 8, "little")
    is_nonzero = packed.translate(_NONZERO_TO_ONE)
    index = is_nonzero.find(1)
    while index >= 0:
        for bit in _SET_BITS[packed[index]]:
            yield 8 * index + bit
        index = is_nonzero.find(1, index + 1)


_NONZERO_TO_ONE = bytes(map(bool, range(256)))
_SET_BITS = [[bit for bit in range(8) if byte >> bit & 1] for byte in range(256)]
