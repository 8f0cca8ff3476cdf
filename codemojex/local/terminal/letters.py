"""Letters and names for symbols, so that a keyboard without emojis can play."""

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
"""What is pinned to each place of a guess; None where nothing is."""

_WORD = re.compile("[A-Za-z]{3,8}")
_TAKES_SYMBOLS = re.compile(r"(/(?:guess|pin)(?:@\w+)?(?:\s+\d(?=\s))?\s+)(\S.*)", re.IGNORECASE | re.DOTALL)


def unpinned() -> Slots:
    """The places that most codes have, with nothing in them."""
    return (None,) * 6


def lettered(chars: Sequence[str], words: ConsoleTexts) -> list[Key]:
    """The symbols of a keyboard with their letters, a to z, and their names in the language of ``words``."""
    return [(letter, char, words.symbol(char)) for letter, char in zip(ascii_lowercase, chars, strict=False)]


class Letters:
    """Reads letters and names as the symbols of the keyboard as it is now (a new game may change it).

    Args:
        keyboard: (letter, emoji, name) of each symbol, or a callable giving the current ones.
        pins: gives the places of a guess, with what is pinned there now.
        names: every name of an emoji, in lower case, with its emoji; those of the keyboard count as well.
        words: gives the terminal's words, in the language of the moment.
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
        """The symbols as they stand now."""
        return self._keyboard() if callable(self._keyboard) else self._keyboard

    def pins(self) -> list[str | None]:
        """What is pinned to each place."""
        return list(self._pins())

    def places(self) -> int:
        """How many symbols a guess has."""
        return len(self._pins())

    def free(self) -> int:
        """How many places are not pinned."""
        return self.pins().count(None)

    def is_symbol(self, text: str) -> bool:
        """Whether a text is one of the emojis that games are played with."""
        return text in self._chars or any(text == char for _, char, _ in self.row())

    def symbols(self, text: str) -> list[str] | None:
        """The symbols a text of letters, names and emojis stands for; None when it holds anything else.

        Numbers press buttons here.
        """
        if any(char.isdigit() for char in text):
            return None
        found = symbols(text, self._chars_now(), self._needs(), self._vocabulary())
        return None if found is None else list(found)

    def translate(self, text: str) -> str:
        """What to send for a typed line: letters and names become emojis where they are a guess or a pin.

        Everything else stays as it is.
        """
        command = _TAKES_SYMBOLS.fullmatch(text)
        if command is not None:
            found = self.symbols(command[2])
            return command[1] + "".join(found) if found else text
        found = None if text.startswith("/") else self.symbols(text)
        return "".join(found) if found and self._is_near(len(found)) else text

    def slip(self, text: str) -> str | None:
        """What is wrong with a word that was likely meant as a guess; None when it was not, or looks right.

        Likely: three to eight letters, most of them on the keyboard; or several words, most of them names. What is
        about as many letters of the keyboard as a guess has goes to the bot as emojis, which knows better what is
        wrong with it.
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
        """The letters in use, like ``a-l``."""
        letters = [letter for letter, _, _ in self.row()]
        return f"{letters[0]}-{letters[-1]}" if letters else ""

    def example(self) -> str:
        """As many letters as a guess has, as one would type them."""
        return "".join(letter for letter, _, _ in self.row()[: self.places()])

    # -- inside --------------------------------------------------------------------------------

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
        """One too few or too many is a slip worth the bot's explanation; other lengths are words."""
        return symbols > 0 and min(abs(symbols - wanted) for wanted in (self.places(), self.free())) <= 1
