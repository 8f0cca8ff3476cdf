"""Letters and names for symbols, so that the game can be played without an emoji keyboard."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from string import ascii_lowercase
from types import MappingProxyType

from codemojex.game.words import Sense, Vocabulary, plainly, read, symbols
from codemojex.texts.console import ConsoleTexts, console

Key = tuple[str, str, str]
"""(letter, emoji, name) of one symbol."""
Keyboard = Sequence[Key] | Callable[[], Sequence[Key]]
Slots = Sequence[str | None]
"""The symbol pinned to each place of a guess, or None for an unpinned place."""

_WORD = re.compile("[A-Za-z]{3,8}")
_TAKES_SYMBOLS = re.compile(r"(/(?:guess|pin)(?:@\w+)?(?:\s+\d(?=\s))?\s+)(\S.*)", re.IGNORECASE | re.DOTALL)


def unpinned() -> Slots:
    """Return empty slots for the default code length."""
    return (None,) * 6


def lettered(chars: Sequence[str], words: ConsoleTexts) -> list[Key]:
    """Return a keyboard's symbols with their letters, a to z, and their names in the language of ``words``."""
    return [(letter, char, words.symbol(char)) for letter, char in zip(ascii_lowercase, chars, strict=False)]


class Letters:
    """Translates letters and names into symbols of the current keyboard, which a new game may change.

    Args:
        keyboard: (letter, emoji, name) of each symbol, or a callable giving the current ones.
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
        self._names = {plainly(name): char for name, char in names.items()}
        self._chars = frozenset(names.values())
        self.words = words

    def row(self) -> Sequence[Key]:
        """Return the keys of the current keyboard."""
        return self._keyboard() if callable(self._keyboard) else self._keyboard

    def pins(self) -> list[str | None]:
        """Return the symbol pinned to each place."""
        return list(self._pins())

    def places(self) -> int:
        """Return the number of symbols in a guess."""
        return len(self._pins())

    def free(self) -> int:
        """Return the number of unpinned places."""
        return self.pins().count(None)

    def is_symbol(self, text: str) -> bool:
        """Return whether the text is one of the game's emojis."""
        return text in self._chars or any(text == char for _, char, _ in self.row())

    def symbols(self, text: str) -> list[str] | None:
        """Return the symbols that a text of letters, names and emojis stands for, or None if it has anything else.

        Digits are not accepted, because the terminal uses numbers to press buttons.
        """
        if any(char.isdigit() for char in text):
            return None
        found = symbols(text, self._chars_now(), self._needs(), self._vocabulary())
        return None if found is None else list(found)

    def translate(self, text: str) -> str:
        """Return the text to send for a typed line.

        In a guess or a pin, letters and names become emojis. Any other text is unchanged.
        """
        command = _TAKES_SYMBOLS.fullmatch(text)
        if command is not None:
            found = self.symbols(command[2])
            return command[1] + "".join(found) if found else text
        found = None if text.startswith("/") else self.symbols(text)
        return "".join(found) if found and self._is_near(len(found)) else text

    def slip(self, text: str) -> str | None:
        """Return an error text if the line looks like a mistyped guess, or else None.

        A line looks like a guess if it has three to eight letters, most of them on the keyboard, or several words, most
        of them symbol names. A line of valid letters with about the right length is not reported: it is sent as emojis,
        and the bot explains the mistake better.
        """
        parts = text.split()
        word = "".join(parts) if all(len(part) == 1 for part in parts) else text.strip()
        on_keyboard = {letter for letter, _, _ in self.row()}
        strange = [letter for letter in word.lower() if letter not in on_keyboard]
        if not _WORD.fullmatch(word):
            return self._strange_name(text)
        if 2 * len(strange) >= len(word):
            return None
        free, places = self.free(), self.places()
        if not strange:
            return None if self._is_near(len(word)) else self.words().wrong_length(word, free, places)
        fits = len(word) in (places, free)
        return self.words().strange(list(dict.fromkeys(strange)), self.span(), None if fits else free, places)

    def span(self) -> str:
        """Return the range of letters in use, like ``a-l``."""
        letters = [letter for letter, _, _ in self.row()]
        return f"{letters[0]}-{letters[-1]}" if letters else ""

    def example(self) -> str:
        """Return an example guess in letters."""
        return "".join(letter for letter, _, _ in self.row()[: self.places()])

    def _needs(self) -> tuple[int, int]:
        return self.places(), self.free()

    def _chars_now(self) -> list[str]:
        return [char for _, char, _ in self.row()]

    def _vocabulary(self) -> Vocabulary:
        return Vocabulary({**self._names, **{plainly(name): char for _, char, name in self.row()}})

    def _strange_name(self, text: str) -> str | None:
        said = read(text, self._chars_now(), self._needs(), self._vocabulary())
        listed = said.sense is Sense.GUESS and not said.suggestion and not text.startswith("/")
        return self.words().no_name(said.strange) if listed and said.strange else None

    def _is_near(self, symbols: int) -> bool:
        """Return whether the length is within one of a guess. Text of any other length is treated as a word."""
        return symbols > 0 and min(abs(symbols - wanted) for wanted in (self.places(), self.free())) <= 1
