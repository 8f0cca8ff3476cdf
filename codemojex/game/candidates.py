"""Count exactly the codes that are still possible after a series of guesses.

A set of codes is an integer with one bit per code, for up to 13 million codes. There is such a set for each symbol at
each place, so bitwise addition compares an answer with all codes at once. A NumPy array would take a byte per code.
Codes with different first symbols differ only in the names of the remaining symbols, so they share the sets of a code
that is one place shorter. That keeps the tables at about a fifth of their size.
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
"""Different symbols in order, each by its number on the keyboard, from 0."""

_T = TypeVar("_T")


class Dice(Protocol):
    """What draws a sample, like `random.Random`."""

    def getrandbits(self, k: int, /) -> int:
        """A number of ``k`` random bits."""
        ...

    def sample(self, population: Sequence[_T], k: int) -> list[_T]:
        """``k`` different members of ``population``."""
        ...


@dataclass(frozen=True, slots=True)
class Pegs:
    """What is told in pegs: how many symbols are in their place, and how many elsewhere."""

    exact: int
    misplaced: int

    @property
    def sums(self) -> tuple[int, ...]:
        """What `sums` gives for a code that answers so."""
        return self.exact, self.exact + self.misplaced


@dataclass(frozen=True, slots=True)
class Total:
    """What is told in classic: the points."""

    points: int

    @property
    def sums(self) -> tuple[int, ...]:
        """What `sums` gives for a code that answers so; below 0 where none can."""
        steps, rest = divmod(self.points, _STEP)
        return (-1 if rest else steps,)


Answer = Pegs | Total

_STEP = 20  # points come in steps of it


@dataclass(frozen=True, slots=True)
class Table:
    """Codes in some order and sets of them, in which the nth bit is the nth code.

    Attributes:
        at: by symbol and place, the codes that have it there.
        within: by symbol, the codes that have it.
        every: all of them.
    """

    at: Sequence[Sequence[int]]
    within: Sequence[int]
    every: int


def table_of(codes: Sequence[Code], symbols: int) -> Table:
    """Some codes of a keyboard with so many symbols, in their order."""
    columns = [bytes(column)[::-1] for column in zip(*codes, strict=True)]
    at = [[int(column.translate(_ONLY[symbol]), 2) for column in columns] for symbol in range(symbols)]
    return Table(at, [_any(places) for places in at], (1 << len(codes)) - 1)


# By symbol: its number becomes the digit 1, every other 0.
_ONLY = [bytes(b"01"[other == symbol] for other in range(256)) for symbol in range(64)]


def sums(table: Table, guess: Code, answer: type[Answer]) -> list[list[int]]:
    """What each code would answer to ``guess``: numbers whose binary digits, lowest first, are sets of codes."""
    if answer is Pegs:
        exact = [table.at[symbol][place] for place, symbol in enumerate(guess)]
        return [_sum([exact]), _sum([[table.within[symbol] for symbol in guess]])]
    columns = [
        [_any(table.at[symbol][there] for there in near) for symbol, near in zip(guess, places, strict=True)]
        for places in _earning(len(guess))
    ]
    return [_sum(columns)]


def matching(table: Table, among: int, guess: Code, answer: Answer) -> int:
    """Those of the codes ``among`` that would answer so."""
    for number, digits in zip(answer.sums, sums(table, guess, type(answer)), strict=True):
        if not 0 <= number < 1 << len(digits):
            return 0
        for place, codes in enumerate(digits):
            has = among & codes
            among = has if number >> place & 1 else among ^ has
    return among


def number_of(table: Table, among: int, symbols: Sequence[int]) -> int | None:
    """How many of these symbols each of the codes ``among`` has; None where some have more than others."""
    number = 0
    for digit, codes in enumerate(_sum([[table.within[symbol] for symbol in symbols]])):
        has = among & codes
        if has and has != among:
            return None
        number |= bool(has) << digit
    return number


@dataclass(frozen=True, slots=True)
class Candidates:
    """The codes that are still possible; `everything` begins with all.

    Attributes:
        symbols, places: on the keyboard, and in a code.
        parts: by first symbol, those of its codes that are left.
    """

    symbols: int
    places: int
    parts: tuple[tuple[int, int], ...]

    def __len__(self) -> int:
        """How many there are."""
        return sum(left.bit_count() for _, left in self.parts)

    def after(self, guess: Code, answer: Answer) -> Candidates:
        """Those that would have answered so to ``guess``."""
        tables = _tables(self.symbols, self.places)
        parts = ((first, matching(tables[first], left, guess, answer)) for first, left in self.parts)
        return Candidates(self.symbols, self.places, tuple(part for part in parts if part[1]))

    def both(self, other: Candidates) -> Candidates:
        """Those that are possible here and there, on the same keyboard."""
        there = dict(other.parts)
        parts = ((first, left & there.get(first, 0)) for first, left in self.parts)
        return Candidates(self.symbols, self.places, tuple(part for part in parts if part[1]))

    def number_of(self, symbols: Sequence[int]) -> int | None:
        """How many of these symbols are in the code; None where that is not certain."""
        found = {number_of(table, left, symbols) for table, left in self._tables()}
        return found.pop() if len(found) == 1 else None

    def is_at(self, symbol: int, place: int) -> bool | None:
        """Whether a symbol is at a place, from 0; None where that is not certain."""
        found = set()
        for table, left in self._tables():
            has = left & table.at[symbol][place]
            if has and has != left:
                return None
            found.add(bool(has))
        return found.pop() if len(found) == 1 else None

    def sample(self, most: int, dice: Dice) -> list[Code]:
        """``most`` of them, each as likely as the others; all, in order, where there are no more."""
        count = len(self)
        # Each round halves what is left, down to some more than are asked for.
        halvings = (count // (2 * most + 6 * isqrt(most) + 8)).bit_length()
        drawn: list[Code] = []
        while len(drawn) < min(most, count):
            drawn = [code for part in self._thinned(halvings, dice) for code in part]
        return drawn if len(drawn) <= most else dice.sample(drawn, most)

    def _thinned(self, halvings: int, dice: Dice) -> Iterator[Iterator[Code]]:
        # Random bits are dear: each round begins at another of the same.
        offset = max((left.bit_length() for _, left in self.parts), default=0).bit_length()
        noise = dice.getrandbits(2 << offset) if halvings else 0
        for first, left in self.parts:
            for _ in range(halvings):
                left &= noise >> dice.getrandbits(offset)
            yield (_code(self.symbols, self.places, first, number) for number in _ones(left))

    def _tables(self) -> Iterator[tuple[Table, int]]:
        tables = _tables(self.symbols, self.places)
        return ((tables[first], left) for first, left in self.parts)


@lru_cache
def everything(symbols: int, places: int) -> Candidates:
    """All codes of ``places`` different symbols, 2 at least, of a keyboard."""
    tables = _tables(symbols, places)
    return Candidates(symbols, places, tuple((first, table.every) for first, table in enumerate(tables)))


@lru_cache
def _earning(places: int) -> list[list[list[int]]]:
    """By binary digit, lowest first, and guessed place: the places of the code that earn steps with that digit."""
    steps = [[points(abs(place - there)) // _STEP for there in range(places)] for place in range(places)]
    return [[[there for there, n in enumerate(row) if n >> digit & 1] for row in steps] for digit in range(3)]


def _any(sets: Iterable[int]) -> int:
    """The codes that are in any of these sets."""
    return reduce(or_, sets, 0)


def _sum(columns: Iterable[Iterable[int]]) -> list[int]:
    """Add numbers up, for each code at once.

    Args:
        columns: by binary digit, lowest first, for each number the set of codes for which it has that digit.
    """
    waiting = [list(column) for column in columns]
    digits = []
    for place, column in enumerate(waiting):
        while len(column) > 1:
            one, other = column.pop(), column.pop()
            third = column.pop() if column else 0
            half = one ^ other
            column.append(half ^ third)
            carry = one & other | half & third
            if carry:
                if place + 1 == len(waiting):
                    waiting.append([])
                waiting[place + 1].append(carry)
        digits.append(column[0] if column else 0)
    return digits


@lru_cache
def _tables(symbols: int, places: int) -> list[Table]:
    """By first symbol, the codes that begin with it."""
    shorter = _shorter(symbols - 1, places - 1)
    tables = []
    for first in range(symbols):
        at = [[0, *row] for row in shorter.at]
        at.insert(first, [shorter.every] + [0] * (places - 1))
        within = list(shorter.within)
        within.insert(first, shorter.every)
        tables.append(Table(at, within, shorter.every))
    return tables


def _shorter(symbols: int, places: int) -> Table:
    """All codes of a size in their order."""
    packed, every = _packed(symbols, places)
    at = [[int.from_bytes(codes, "little") for codes in row] for row in packed]
    return Table(at, [_any(row) for row in at], int.from_bytes(every, "little"))


def _packed(symbols: int, places: int) -> tuple[list[list[bytes]], bytes]:
    """By symbol and place the codes that have it there, and all codes; sorted by first symbol, by second, and so on.

    Codes that differ in their last symbol alone have whole bytes to themselves, with some bits left over.
    """
    numbers = range(symbols)
    if places == 1:
        size = _size(symbols, 1) // 8
        last = [[(1 << symbol).to_bytes(size, "little")] for symbol in numbers]
        return last, ((1 << symbols) - 1).to_bytes(size, "little")
    shorter, every = _packed(symbols - 1, places - 1)
    none = bytes(len(every))

    def beginning(symbol: int) -> bytes:
        return b"".join(every if symbol == first else none for first in numbers)

    def behind(symbol: int, place: int) -> bytes:
        # Without the first symbol, those after it are numbered one lower.
        sets = (none if symbol == first else shorter[symbol - (symbol > first)][place] for first in numbers)
        return b"".join(sets)

    rows = [
        [beginning(symbol), *(behind(symbol, place) for place in range(places - 1))] for symbol in numbers
    ]
    return rows, every * symbols


@cache
def _size(symbols: int, places: int) -> int:
    """How many bits all codes of a size take."""
    return (symbols + 7) // 8 * 8 if places == 1 else symbols * _size(symbols - 1, places - 1)


def _code(symbols: int, places: int, first: int, number: int) -> Code:
    """The nth of the codes that begin with ``first``."""
    others = [symbol for symbol in range(symbols) if symbol != first]
    code = [first]
    for behind in reversed(range(places - 1)):
        nth, number = divmod(number, _size(len(others) - 1, behind)) if behind else (number, 0)
        code.append(others.pop(nth))
    return tuple(code)


def _ones(bits: int) -> Iterator[int]:
    """Where a number has its ones, lowest first."""
    written = f"{bits:b}"[::-1]
    place = written.find("1")
    while place >= 0:
        yield place
        place = written.find("1", place + 1)
