"""Read a guess typed without emojis: as names, prefixes of names, or the symbols' letters or numbers.

Conversation must not become a guess, so each message is classified as a guess, as conversation, or as a complete guess
among other words, which the player must confirm. `parsing` and `pins` decide whether the guess is valid.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from typing import Final

import regex

from codemojex.game.folding import fold
from codemojex.game.parsing import MAX_CODE_POINTS, is_emoji, without_selectors
from codemojex.game.spelling import closest_match

_MAX_NAME_WORDS: Final = 3
"""The maximum number of words in an emoji's name."""
_MIN_PREFIX_LENGTH: Final = 3
"""The minimum length of a prefix that stands for a name."""
# A time of day is one token, which names no symbol. Otherwise "13:45" would be the keys 1, 3, 4 and 5.
_TIME_OF_DAY = r"(?<![0-9]:)[0-9]{1,2}(?::[0-9]{2}){1,2}(?!:?[0-9])"
_TOKEN_PATTERN = regex.compile(rf"[\p{{L}}\p{{M}}]+(?:['’]\p{{L}}+)*|{_TIME_OF_DAY}|[0-9]+|\X")
# With another separator, as in "13.45" or "13h45", a time of day may also be a run of keys.
_AMBIGUOUS_TIME_PATTERN = regex.compile(r"(?<![0-9])(?:[01]?[0-9]|2[0-3])[-.hH][0-5][0-9](?![0-9])")
_PHRASE_SIMILARITY: Final = 0.8
"""How much two words must resemble a two-word name to be read as a typo of it."""
# Matches list numbering such as "2.", either before a word or an emoji, or at the start of a guess typed as digits.
_NUMBERING_PATTERN = regex.compile(
    r"(?<![0-9]:?)[0-9]{1,2}[.):](?=\s*[^\s0-9.):])|^\W*[0-9]{1,2}[.):](?=\s[\s0-9,]+$)"
)
_PLURALS: Final = (("s", ""), ("es", ""), ("ies", "y"))
_KEYCAP_REMOVAL_TABLE = str.maketrans("", "", "\ufe0f\u20e3")


@dataclass(frozen=True, slots=True)
class Vocabulary:
    """The words that are recognized in guesses, from all languages, normalized by `normalize_name`.

    Attributes:
        names: maps each name to its emoji.
        fillers: words to ignore around a guess, as in "my guess is".
        synonyms: maps synonyms to emojis. A synonym overrides ``names`` if only its emoji is on the keyboard.
        ordinary_words: words that also spell a valid guess in key letters, such as "face". They may be conversation.
    """

    names: Mapping[str, str]
    fillers: frozenset[str] = frozenset()
    synonyms: Mapping[str, str] = field(default_factory=dict)
    ordinary_words: frozenset[str] = frozenset()


class TextKind(Enum):
    """The kind of a message: a guess, a possible guess that needs confirmation, or conversation."""

    GUESS = auto()
    POSSIBLE_GUESS = auto()
    CONVERSATION = auto()


@dataclass(frozen=True, slots=True)
class Reading:
    """A parsed message: whether it is a guess, and which symbols it names.

    Attributes:
        symbols: the symbols that it names, in order, including any that are not on the keyboard.
        unknown_words: the words that name no symbol.
        suggestion: the full guess that results from correcting those words as typos. The player must confirm it.
    """

    kind: TextKind
    symbols: tuple[str, ...] = ()
    unknown_words: tuple[str, ...] = ()
    suggestion: tuple[str, ...] = ()


def normalize_name(name: str) -> str:
    """Normalize a name for lookup, so that "hot_dog" and "Hot-Dog" both become "hot dog"."""
    return fold(name).replace("_", " ").replace("-", " ")


def read(text: str, keyboard: Sequence[str], lengths: Collection[int], vocabulary: Vocabulary) -> Reading:
    """Classify ``text`` and extract its symbols. Only the first `MAX_CODE_POINTS` characters are read.

    Args:
        keyboard: the emojis in display order.
        lengths: the valid lengths of a guess: the code's length, and the number of unpinned positions.
    """
    tokens = _tokenize(text[:MAX_CODE_POINTS])
    if any(len(token) > 1 for token in tokens):  # otherwise "a" and "i" are key letters, not fillers
        tokens = [token for token in tokens if normalize_name(token) not in vocabulary.fillers]
    reader = _Reader(
        keyboard,
        lengths,
        vocabulary,
        split_into_keys=len(tokens) == 1 or not regex.search(r"\s", text.strip()),
    )
    reader.read(tokens)
    reading = reader.classify(tokens)
    if (time := _AMBIGUOUS_TIME_PATTERN.search(text[:MAX_CODE_POINTS])) and tokens == _tokenize(time[0]):
        is_valid = not reading.unknown_words and reader.valid_guess(reading.symbols)
        return replace(reading, kind=TextKind.POSSIBLE_GUESS if is_valid else TextKind.CONVERSATION)
    if (
        reading.unknown_words
        and not (reading.kind is TextKind.POSSIBLE_GUESS and any(map(is_emoji, tokens)))
        and 1 < len(tokens) <= _MAX_NAME_WORDS * max(lengths)
    ):
        lenient_reader = _Reader(keyboard, lengths, vocabulary, split_into_keys=False, allow_typos=True)
        lenient_reader.read(tokens)
        if not lenient_reader.unknown_words and lenient_reader.valid_guess(lenient_reader.symbols) == tuple(
            lenient_reader.symbols
        ):
            return Reading(
                TextKind.GUESS, reading.symbols, reading.unknown_words, tuple(lenient_reader.symbols)
            )
    return reading


def symbols(
    text: str, keyboard: Sequence[str], lengths: Collection[int], vocabulary: Vocabulary
) -> tuple[str, ...] | None:
    """Return all symbols that ``text`` names, or None if it has other words.

    Use this for input that is known to be a guess and cannot be conversation.
    """
    reader = _Reader(keyboard, lengths, vocabulary, split_into_keys=True, allow_any_length=True)
    reader.read(_tokenize(text[:MAX_CODE_POINTS]))
    return None if reader.unknown_words else tuple(reader.symbols)


def parse_symbol(text: str, keyboard: Sequence[str], vocabulary: Vocabulary) -> str:
    """Return the one symbol that ``text`` names, allowing for typos; otherwise ``text`` itself."""
    reading = read(text, keyboard, (1,), vocabulary)
    if len(reading.symbols) == 1 and not reading.unknown_words:
        return reading.symbols[0]
    lenient_reader = _Reader(keyboard, (1,), vocabulary, split_into_keys=False, allow_typos=True)
    lenient_reader.read(_tokenize(text[:MAX_CODE_POINTS]))
    return (
        lenient_reader.symbols[0]
        if len(lenient_reader.symbols) == 1 and not lenient_reader.unknown_words
        else text
    )


def symbol_for_key(token: str, keyboard: Sequence[str]) -> str | None:
    """Return the symbol for a key letter (a, b, ...) or 1-based key number, or None if there is no such key."""
    if len(token) == 1 and token.isascii() and token.isalpha():
        index = ord(token.lower()) - ord("a")
    elif token.isascii() and token.isdigit() and len(token) <= 2:
        index = int(token) - 1
    else:
        return None
    return keyboard[index] if 0 <= index < len(keyboard) else None


def _tokenize(text: str) -> list[str]:
    """Split ``text`` into words, numbers and emojis, dropping everything else."""
    plain_text = _NUMBERING_PATTERN.sub(" ", text.translate(_KEYCAP_REMOVAL_TABLE).replace("_", " "))
    tokens = (
        token if token[0].isalnum() else without_selectors(token)
        for token in _TOKEN_PATTERN.findall(plain_text)
    )
    return [token for token in tokens if token and (token[0].isalnum() or is_emoji(token))]


class _Reader:
    """Collects the symbols and unknown words in the tokens of one text."""

    def __init__(
        self,
        keyboard: Sequence[str],
        lengths: Collection[int],
        vocabulary: Vocabulary,
        *,
        split_into_keys: bool,
        allow_any_length: bool = False,
        allow_typos: bool = False,
    ) -> None:
        self._keyboard, self._lengths, self._vocabulary = keyboard, lengths, vocabulary
        self._split_into_keys = split_into_keys  # read "abcd" as four key letters rather than as a word
        self._allow_any_length = (
            allow_any_length  # split a single word into keys whatever its length, as with "ab"
        )
        self._allow_typos = allow_typos  # read a misspelled word as the closest name
        self._names = {name: char for name, char in vocabulary.names.items() if char in keyboard}
        self.symbols: list[str] = []
        self.unknown_words: list[str] = []
        self._named_symbols: list[str] = []  # written as names or emojis, not as key letters or numbers
        self._name_count = 0
        self._unpaired_counts: Counter[tuple[str, bool]] = Counter()

    def read(self, tokens: Sequence[str]) -> None:
        index = 0
        while index < len(tokens):
            spelled_symbols = self._symbols_for_keys(tokens[index]) if self._split_into_keys else None
            if spelled_symbols and len(tokens) == 1 and self._is_key_sequence(spelled_symbols):
                self.symbols += spelled_symbols
                return
            char, length = self._name_at(tokens, index)
            if char is not None:
                self._name_count += 1
                self._add(char, as_emoji=False)
            elif is_emoji(tokens[index]):
                self._add(tokens[index], as_emoji=True)
            elif key_symbol := symbol_for_key(tokens[index], self._keyboard):
                self.symbols.append(key_symbol)
            elif spelled_symbols and (len(tokens) > 1 or self._allow_any_length):
                self.symbols += spelled_symbols
            else:
                self.unknown_words.append(tokens[index])
            index += length

    def _add(self, char: str, *, as_emoji: bool) -> None:
        """Append a symbol. One that is written both ways, as in "apple 🍎", counts once."""
        if self._unpaired_counts[char, not as_emoji]:
            self._unpaired_counts[char, not as_emoji] -= 1
        else:
            self._unpaired_counts[char, as_emoji] += 1
            self.symbols.append(char)
            self._named_symbols.append(char)

    def classify(self, tokens: Sequence[str]) -> Reading:
        """Classify the text from what `read` has collected."""
        emojis = [token for token in tokens if is_emoji(token)]
        # Among other words, a lone letter or number is more likely to be conversation than a key.
        symbols = self._named_symbols if self.unknown_words else self.symbols
        guess = self.valid_guess(symbols) or self.valid_guess(emojis)
        is_likely_guess = (
            bool(emojis) or self._name_count > 1 or self._is_near_valid_length(len(self.symbols))
        )
        kind = TextKind.CONVERSATION
        if self.unknown_words:
            is_mostly_names = (
                self._name_count > len(self.unknown_words)
                and self._name_count + len(self.unknown_words) in self._lengths
            )
            kind = TextKind.GUESS if is_mostly_names else kind
        elif is_likely_guess and not (
            len(tokens) == 1 and normalize_name(tokens[0]) in self._vocabulary.ordinary_words
        ):
            # An extra emoji beside a full guess, such as a smiley, makes it only a possible guess.
            kind = TextKind.GUESS if len(self.symbols) in self._lengths or not guess else kind
        if kind is TextKind.CONVERSATION and guess:
            return Reading(TextKind.POSSIBLE_GUESS, guess, tuple(self.unknown_words))
        return Reading(kind, tuple(self.symbols), tuple(self.unknown_words))

    def valid_guess(self, symbols: Sequence[str]) -> tuple[str, ...]:
        """Return the symbols that are on the keyboard if they form a valid guess, otherwise an empty tuple."""
        keyboard_symbols = tuple(char for char in symbols if char in self._keyboard)
        return (
            keyboard_symbols
            if len(keyboard_symbols) in self._lengths and len(set(keyboard_symbols)) == len(keyboard_symbols)
            else ()
        )

    def _lookup(self, name: str) -> str | None:
        """Return the emoji with this name, preferring one that is on the keyboard."""
        char, synonym_char = self._vocabulary.names.get(name), self._vocabulary.synonyms.get(name)
        return synonym_char if synonym_char in self._keyboard and char not in self._keyboard else char

    def _name_at(self, tokens: Sequence[str], start: int) -> tuple[str | None, int]:
        """Return the emoji named at index ``start``, or None, and the number of tokens consumed.

        The longest full name wins. Failing that, an unambiguous prefix is accepted.
        """
        if not tokens[start][0].isalpha():
            return None, 1
        for length in range(min(_MAX_NAME_WORDS, len(tokens) - start), 0, -1):
            words = normalize_name(" ".join(tokens[start : start + length]))
            singulars = [words.removesuffix(end) + stem for end, stem in _PLURALS if words.endswith(end)]
            char = next(filter(None, map(self._lookup, [words, *singulars])), None)
            if char is not None:
                return char, length
        if self._allow_typos and (char := self._misspelled_phrase(tokens[start : start + 2])):
            return char, 2
        prefix = normalize_name(tokens[start])
        if len(prefix) < _MIN_PREFIX_LENGTH:
            return None, 1
        matches = {char for name, char in self._names.items() if name.startswith(prefix)}
        if len(matches) == 1:
            return matches.pop(), 1
        return (closest_match(prefix, self._names) if self._allow_typos and not matches else None), 1

    def _misspelled_phrase(self, pair: Sequence[str]) -> str | None:
        """Return the emoji whose two-word name two tokens resemble, as "ice craem" does."""
        if len(pair) < 2 or not all(token.isalpha() for token in pair):
            return None
        phrases = {name: char for name, char in self._names.items() if " " in name}
        return closest_match(normalize_name(" ".join(pair)), phrases, _PHRASE_SIMILARITY)

    def _symbols_for_keys(self, token: str) -> list[str] | None:
        """Return the symbols for a run of key letters or digits, or None if a character is not a key."""
        key_symbols = [symbol_for_key(char, self._keyboard) for char in token]
        return None if None in key_symbols else [char for char in key_symbols if char is not None]

    def _is_key_sequence(self, symbols: Sequence[str]) -> bool:
        """Return whether a single word is meant as key letters or digits.

        A word of the wrong length qualifies only if it repeats no letter, which excludes words such as "hello".
        """
        return len(symbols) in self._lengths or (
            self._is_near_valid_length(len(symbols)) and len(set(symbols)) == len(symbols)
        )

    def _is_near_valid_length(self, count: int) -> bool:
        """Return whether ``count`` is within one of a valid length, which suggests that a guess was intended."""
        return count > 0 and any(abs(count - length) <= 1 for length in self._lengths)
