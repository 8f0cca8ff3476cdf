"""Levels, and their keyboards: a theme's first 6, 8, 12 or 18 symbols. The themes themselves are in ``themes``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from functools import cached_property, lru_cache
from types import MappingProxyType
from typing import NamedTuple

from codemojex.game import themes
from codemojex.game.refusals import BadOption

DEFAULT_THEME = "fruit"


class Level(StrEnum):
    """How hard a game is, the easiest first."""

    FIRST = "first"
    EASY = "easy"
    NORMAL = "normal"
    HARD = "hard"
    EXPERT = "expert"

    @property
    def places(self) -> int:
        """Symbols of a code, and of a guess."""
        return _LEVELS[self].places

    @property
    def size(self) -> int:
        """Symbols on the keyboard."""
        return _LEVELS[self].size

    @property
    def guesses(self) -> int:
        """Guesses each, wherever the level decides: groups have a limit of their own."""
        return _LEVELS[self].guesses


class _Measures(NamedTuple):
    places: int
    size: int
    guesses: int


_LEVELS: Mapping[Level, _Measures] = MappingProxyType(
    {
        Level.FIRST: _Measures(places=4, size=6, guesses=10),
        Level.EASY: _Measures(places=5, size=8, guesses=10),
        Level.NORMAL: _Measures(places=6, size=8, guesses=12),
        Level.HARD: _Measures(places=6, size=12, guesses=12),
        Level.EXPERT: _Measures(places=6, size=18, guesses=14),
    }
)

LENGTHS = frozenset(level.places for level in Level)
"""How many symbols a code may have."""


@dataclass(frozen=True, slots=True)
class Symbol:
    """One emoji, a single code point, and its name for screen readers and for people who type."""

    char: str
    name: str


@dataclass(frozen=True, slots=True)
class Theme:
    """Eighteen symbols that belong together, the most distinct first."""

    name: str
    title: str
    symbols: tuple[Symbol, ...]


@dataclass(frozen=True)
class Keyboard:
    """The symbols of one game, in the order in which they are shown."""

    theme: str
    level: Level
    symbols: tuple[Symbol, ...]

    @cached_property
    def chars(self) -> tuple[str, ...]:
        """The emojis alone, in order."""
        return tuple(symbol.char for symbol in self.symbols)

    @property
    def places(self) -> int:
        """Symbols of a code, and of a guess."""
        return self.level.places


THEMES: Mapping[str, Theme] = MappingProxyType(
    {
        name: Theme(name, title, tuple(Symbol(*pair) for pair in pairs))
        for name, (title, pairs) in themes.THEMES.items()
    }
)


def keyboard(theme: str = DEFAULT_THEME, level: Level = Level.NORMAL) -> Keyboard:
    """The keyboard of a theme at a level.

    Raises:
        BadOption: there is no such theme.
    """
    if theme not in THEMES:
        raise BadOption(theme)
    return Keyboard(theme, level, THEMES[theme].symbols[: level.size])


def fits(secret: Sequence[str], level: Level, theme: str = DEFAULT_THEME) -> bool:
    """Whether a game of this level and theme may have such a secret."""
    return len(secret) == level.places and set(secret) <= set(keyboard(theme, level).chars)


def level_of(secret: Sequence[str], theme: str = DEFAULT_THEME) -> Level | None:
    """The easiest level that may have such a secret; None where none may."""
    return next((level for level in Level if fits(secret, level, theme)), None)


@lru_cache(maxsize=1_024)
def keyboard_of(theme: str, level: Level, chars: str) -> Keyboard:
    """The keyboard a running game was opened with, from its stored emojis.

    A theme may change between two versions of the program; a game keeps the symbols it started with.
    """
    names = {symbol.char: symbol.name for known in THEMES.values() for symbol in known.symbols}
    return Keyboard(theme, level, tuple(Symbol(char, names.get(char, char)) for char in chars))
