"""Translate typed letters and symbol names into emojis, so that the game can be played without an emoji keyboard."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from string import ascii_lowercase
from types import MappingProxyType

from codemojex.game.words import TextKind, Vocabulary, normalize_name, read, symbols
from codemojex.texts.console import ConsoleTexts, console

Key = tuple[str, str, str]
"""A symbol's (letter, emoji, name)."""
Keyboard = Sequence[Key] | Callable[[], Sequence[Key]]
Slots = Sequence[str | None]
"""The symbol pinned to each place of a guess, or None for an unpinned place."""

_WORD_PATTERN = re.compile("[A-Za-z]{3,8}")
_COMMAND_WITH_SYMBOLS = re.compile(
    r"(/(?:guess|pin)(?:@\w+)?(?:\s+\d(?=\s))?\s+)(\S.*)", re.IGNORECASE | re.DOTALL
)


def unpinned() -> Slots:
    """Return the pins of a default-length guess in which no place is pinned."""
    return (None,) * 6


def assign_letters(chars: Sequence[str], words: ConsoleTexts) -> list[Key]:
    """Return a keyboard's symbols with their letters, a to z, and their names in the language of ``words``."""
    return [(letter, char, words.symbol(char)) for letter, char in zip(ascii_lowercase, chars, strict=False)]


class Letters:
    """Translates letters and names into symbols of the current keyboard, which a new game may change.

    Args:
        keyboard: (letter, emoji, name) of each symbol, or a callable that returns the current list.
        pins: returns the symbol currently pinned to each place of a guess.
        names: emojis by lowercase name. The names in ``keyboard`` are also accepted.
        words: returns the terminal's texts in the current language.
    """

    def __init__(
        self,
        keyboard: Keyboard,
        pins: Callable[[], Slots] = unpinned,
        names: Mapping[str, str] = MappingProxyType({}),
        words: Callable[[], ConsoleTexts] = console,
    ) -> None:
        self._keyboard = keyboard
        self._pins = pins
        self._names = {normalize_name(name): char for name, char in names.items()}
        self._chars = frozenset(names.values())
        self.words = words

    def current_keys(self) -> Sequence[Key]:
        """Return the keys of the current keyboard."""
        return self._keyboard() if callable(self._keyboard) else self._keyboard

    def pins(self) -> list[str | None]:
        """Return the symbol pinned to each place."""
        return list(self._pins())

    def places(self) -> int:
        """Return the number of symbols in a guess."""
        return len(self._pins())

    def unpinned_count(self) -> int:
        """Return the number of unpinned places."""
        return self.pins().count(None)

    def is_symbol(self, text: str) -> bool:
        """Return whether the text is one of the game's emojis."""
        return text in self._chars or any(text == char for _, char, _ in self.current_keys())

    def symbols(self, text: str) -> list[str] | None:
        """Return the symbols that a text of letters, names and emojis stands for, or None if it has anything else.

        Digits are not accepted, because the terminal uses numbers to press buttons.
        """
        if any(char.isdigit() for char in text):
            return None
        parsed_symbols = symbols(text, self._current_emojis(), self._guess_lengths(), self._vocabulary())
        return None if parsed_symbols is None else list(parsed_symbols)

    def translate(self, text: str) -> str:
        """Return the text to send for a typed line.

        In a guess or a pin, letters and names become emojis. Any other text is unchanged.
        """
        command = _COMMAND_WITH_SYMBOLS.fullmatch(text)
        if command is not None:
            parsed_symbols = self.symbols(command[2])
            return command[1] + "".join(parsed_symbols) if parsed_symbols else text
        parsed_symbols = None if text.startswith("/") else self.symbols(text)
        return (
            "".join(parsed_symbols)
            if parsed_symbols and self._is_near_guess_length(len(parsed_symbols))
            else text
        )

    def explain_typo(self, text: str) -> str | None:
        """Return an error text if the line looks like a mistyped guess, or else None.

        A line looks like a guess if it has three to eight letters, most of them on the keyboard, or several words, most
        of them symbol names. A line of valid letters with about the right length is not reported: it is sent as emojis,
        and the bot explains the mistake better.
        """
        parts = text.split()
        word = "".join(parts) if all(len(part) == 1 for part in parts) else text.strip()
        valid_letters = {letter for letter, _, _ in self.current_keys()}
        unknown_letters = [letter for letter in word.lower() if letter not in valid_letters]
        if not _WORD_PATTERN.fullmatch(word):
            return self._explain_unknown_name(text)
        if 2 * len(unknown_letters) >= len(word):
            return None
        unpinned_count, places = self.unpinned_count(), self.places()
        if not unknown_letters:
            return (
                None
                if self._is_near_guess_length(len(word))
                else self.words().wrong_length(word, unpinned_count, places)
            )
        has_valid_length = len(word) in (places, unpinned_count)
        return self.words().unknown_letters(
            list(dict.fromkeys(unknown_letters)),
            self.letter_range(),
            None if has_valid_length else unpinned_count,
            places,
        )

    def letter_range(self) -> str:
        """Return the range of letters in use, like ``a-l``."""
        letters = [letter for letter, _, _ in self.current_keys()]
        return f"{letters[0]}-{letters[-1]}" if letters else ""

    def example(self) -> str:
        """Return an example guess in letters."""
        return "".join(letter for letter, _, _ in self.current_keys()[: self.places()])

    def _guess_lengths(self) -> tuple[int, int]:
        return self.places(), self.unpinned_count()

    def _current_emojis(self) -> list[str]:
        return [char for _, char, _ in self.current_keys()]

    def _vocabulary(self) -> Vocabulary:
        return Vocabulary(
            {**self._names, **{normalize_name(name): char for _, char, name in self.current_keys()}}
        )

    def _explain_unknown_name(self, text: str) -> str | None:
        reading = read(text, self._current_emojis(), self._guess_lengths(), self._vocabulary())
        is_name_list = reading.kind is TextKind.GUESS and not reading.suggestion and not text.startswith("/")
        return (
            self.words().unknown_names(reading.unknown_words)
            if is_name_list and reading.unknown_words
            else None
        )

    def _is_near_guess_length(self, symbol_count: int) -> bool:
        """Return whether ``symbol_count`` is within 1 of a guess's length, counted with or without the pinned places.

        Typed text of any other length is treated as ordinary words and not as a guess.
        """
        return (
            symbol_count > 0
            and min(abs(symbol_count - length) for length in (self.places(), self.unpinned_count())) <= 1
        )
