"""Difficulty levels and their keyboards. A keyboard is the first 6, 8, 12 or 18 symbols of a theme in `themes`."""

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
    """A difficulty level. The members are ordered from easiest to hardest."""

    FIRST = "first"
    EASY = "easy"
    NORMAL = "normal"
    HARD = "hard"
    EXPERT = "expert"

    @property
    def places(self) -> int:
        """The number of symbols in a code."""
        return _LEVELS[self].places

    @property
    def size(self) -> int:
        """The number of symbols on the keyboard."""
        return _LEVELS[self].size

    @property
    def guesses(self) -> int:
        """The number of guesses per player. Groups use their own limit instead."""
        return _LEVELS[self].guesses


class _LevelSpec(NamedTuple):
    places: int
    size: int
    guesses: int


_LEVELS: Mapping[Level, _LevelSpec] = MappingProxyType(
    {
        Level.FIRST: _LevelSpec(places=4, size=6, guesses=10),
        Level.EASY: _LevelSpec(places=5, size=8, guesses=10),
        Level.NORMAL: _LevelSpec(places=6, size=8, guesses=12),
        Level.HARD: _LevelSpec(places=6, size=12, guesses=12),
        Level.EXPERT: _LevelSpec(places=6, size=18, guesses=14),
    }
)

CODE_LENGTHS = frozenset(level.places for level in Level)
"""The code lengths of all levels."""


@dataclass(frozen=True, slots=True)
class Symbol:
    """An emoji of one code point, with its name for screen readers and typed guesses."""

    char: str
    name: str


@dataclass(frozen=True, slots=True)
class Theme:
    """A set of eighteen related symbols, the most distinctive first."""

    name: str
    title: str
    symbols: tuple[Symbol, ...]


@dataclass(frozen=True)
class Keyboard:
    """The symbols of one game, in display order."""

    theme: str
    level: Level
    symbols: tuple[Symbol, ...]

    @cached_property
    def chars(self) -> tuple[str, ...]:
        """The emojis without their names, in display order."""
        return tuple(symbol.char for symbol in self.symbols)

    @property
    def places(self) -> int:
        """The number of symbols in a code."""
        return self.level.places


THEMES: Mapping[str, Theme] = MappingProxyType(
    {
        name: Theme(name, title, tuple(Symbol(*pair) for pair in pairs))
        for name, (title, pairs) in themes.THEMES.items()
    }
)


def keyboard(theme: str = DEFAULT_THEME, level: Level = Level.NORMAL) -> Keyboard:
    """Return the keyboard for a theme and level.

    Raises:
        BadOption: there is no such theme.
    """
    if theme not in THEMES:
        raise BadOption(theme)
    return Keyboard(theme, level, THEMES[theme].symbols[: level.size])


def is_valid_secret(secret: Sequence[str], level: Level, theme: str = DEFAULT_THEME) -> bool:
    """Return whether ``secret`` is a possible code for this level and theme."""
    return len(secret) == level.places and set(secret) <= set(keyboard(theme, level).chars)


def easiest_level_for(secret: Sequence[str], theme: str = DEFAULT_THEME) -> Level | None:
    """Return the easiest level at which ``secret`` is a possible code, or None if there is none."""
    return next((level for level in Level if is_valid_secret(secret, level, theme)), None)


@lru_cache(maxsize=1_024)
def restore_keyboard(theme: str, level: Level, chars: str) -> Keyboard:
    """Rebuild a game's keyboard from its stored emojis.

    A theme may change between releases, but a game keeps the symbols that it started with.
    """
    names = {symbol.char: symbol.name for known_theme in THEMES.values() for symbol in known_theme.symbols}
    return Keyboard(theme, level, tuple(Symbol(char, names.get(char, char)) for char in chars))
