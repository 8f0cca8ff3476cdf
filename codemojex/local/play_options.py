"""Validate the options of `codemojex play` and convert them to a `GameSetup`."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from codemojex.config.settings import BadSettings
from codemojex.game.keyboards import (
    CODE_LENGTHS,
    DEFAULT_THEME,
    THEMES,
    Keyboard,
    Level,
    easiest_level_for,
    keyboard,
)
from codemojex.game.modes import DEFAULT_MODE, Mode
from codemojex.game.parsing import parse_guess, split_graphemes
from codemojex.game.refusals import GuessRefused
from codemojex.local.terminal import Letters, assign_letters
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.texts import Texts
from codemojex.texts.console import console
from codemojex.texts.symbols import vocabulary


@dataclass(frozen=True, slots=True)
class PlayOptions:
    """The unvalidated options of `codemojex play`. The secret may be given as emojis, letters or names.

    Attributes:
        level: the difficulty level. If empty, it is derived from the secret, or else from the player's current level.
    """

    secret: str = ""
    level: str = ""
    mode: str = DEFAULT_MODE.value
    theme: str = DEFAULT_THEME
    ephemeral: bool = False
    web: bool = False


@dataclass(frozen=True, slots=True)
class GameSetup:
    """The defaults for /new, the keyboard shown before the first game, and the fixed secret, if any."""

    defaults: RequestedOptions
    board: Keyboard
    secret: tuple[str, ...] | None


def read_options(options: PlayOptions) -> GameSetup:
    """Validate the options and return the game setup that they describe.

    Raises:
        BadSettings: an option has an invalid value. The message lists the valid ones.
    """
    if options.level:
        _check_choice("--keyboard", options.level, [level.value for level in Level])
    _check_choice("--mode", options.mode, [mode.value for mode in Mode])
    _check_choice("--theme", options.theme, list(THEMES))
    given_level = Level(options.level) if options.level else None
    defaults = RequestedOptions(given_level, Mode(options.mode), options.theme)
    if not options.secret:
        return GameSetup(defaults, keyboard(options.theme, given_level or Level.FIRST), None)
    board, secret = _parse_secret(options, given_level)
    return GameSetup(replace(defaults, level=board.level), board, secret)


def _parse_secret(options: PlayOptions, given_level: Level | None) -> tuple[Keyboard, tuple[str, ...]]:
    """Return the keyboard and the parsed secret. Without a level, use the smallest keyboard that fits the secret."""
    largest_keyboard = keyboard(options.theme, given_level or Level.EXPERT)
    letters = Letters(assign_letters(largest_keyboard.chars, console()), names=vocabulary().names)
    text = "".join(letters.symbols(options.secret) or [options.secret])
    symbols = split_graphemes(text)
    if given_level is None and len(symbols) not in CODE_LENGTHS:
        raise BadSettings(f"--secret: {Texts().bad_length(len(symbols))}")
    level = given_level or easiest_level_for(symbols, options.theme) or _largest_level(len(symbols))
    board = keyboard(options.theme, level)
    try:
        return board, parse_guess(text, board)
    except GuessRefused as refusal:
        raise BadSettings(f"--secret: {Texts().bad_secret(refusal, board)}") from None


def _largest_level(places: int) -> Level:
    """Return the level with the most symbols among those with codes of this length."""
    return max((level for level in Level if level.places == places), key=lambda level: level.size)


def _check_choice(option: str, value: str, choices: Sequence[str]) -> None:
    if value not in choices:
        raise BadSettings(f"{option} {value!r} is not known; it can be {', '.join(choices)}")
