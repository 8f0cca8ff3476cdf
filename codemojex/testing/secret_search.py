"""Find a secret code in text, whether it is written as emojis, escape sequences or symbol names."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from functools import lru_cache
from itertools import chain

from codemojex.texts import language, symbols

_WORD = re.compile(r"\w+")
_BACKSLASHES = re.compile(r"\\+")
_UNICODE_ESCAPES = re.compile(r"(?:\\u[0-9a-fA-F]{4})+")
_BYTE_ESCAPES = re.compile(r"(?:\\x[0-9a-fA-F]{2})+")
# Separators that may appear between the symbols or names of a leaked sequence.
_SYMBOL_GAP_PATTERN, _NAME_GAP_PATTERN = r"[^\w\n]{0,4}", r"\W{1,8}"


@dataclass(frozen=True, slots=True)
class Leak:
    """Leaked information: its game (0 for initData), where it appeared, and what was found."""

    game_id: int
    where: str
    what: str


@lru_cache(maxsize=1024)
def pattern_of(code: str) -> re.Pattern[str]:
    """Return a pattern for a code's symbols in order, or their names in any language."""
    forms = [_SYMBOL_GAP_PATTERN.join(map(re.escape, code))]
    forms += [
        _NAME_GAP_PATTERN.join(rf"\b{re.escape(name)}\b" for name in names) for names in _names_of(code)
    ]
    return re.compile("|".join(forms), re.IGNORECASE)


def _names_of(code: str) -> list[list[str]]:
    """Return the names of a code's symbols, in a list for each language."""
    languages = [language.language(each) for each in language.languages()]
    return [[str(symbols.name(each, char)) for char in code] for each in languages]


class CodeSearch:
    """Finds which of many codes a text contains.

    A code's pattern is slow, so it is tried only on a text that has each symbol or a word of that symbol's name.
    """

    def __init__(self, codes: Iterable[str]) -> None:
        self._codes = set(codes)
        self._name_words = {
            char: re.compile("|".join(_WORD.findall(" ".join(chain(*_names_of(char))))), re.IGNORECASE)
            for char in set(chain(*self._codes))
        }
        self._symbols_by_word: dict[str, set[str]] = {}
        self._codes_by_text: dict[str, set[str]] = {}

    def codes_in(self, text: str) -> set[str]:
        """Return the codes whose `pattern_of` matches the text."""
        if text not in self._codes_by_text:
            mentioned = set(text).union(*map(self._symbols_named_by, _WORD.findall(text)))
            self._codes_by_text[text] = {
                code for code in self._codes if mentioned.issuperset(code) and pattern_of(code).search(text)
            }
        return self._codes_by_text[text]

    def _symbols_named_by(self, word: str) -> set[str]:
        if word not in self._symbols_by_word:
            self._symbols_by_word[word] = {
                char for char, words in self._name_words.items() if words.fullmatch(word)
            }
        return self._symbols_by_word[word]


def unescaped(text: str) -> str:
    """Decode JSON and Python escapes, however deeply nested."""
    if "\\" not in text:
        return text
    collapsed_text = _BACKSLASHES.sub(r"\\", text)
    decoded_text = _UNICODE_ESCAPES.sub(
        lambda match: _escapes_to_bytes(match[0], "\\u").decode("utf-16-be", "replace"), collapsed_text
    )
    return _BYTE_ESCAPES.sub(
        lambda match: _escapes_to_bytes(match[0], "\\x").decode("utf-8", "replace"), decoded_text
    )


def _escapes_to_bytes(escapes: str, prefix: str) -> bytes:
    return bytes.fromhex(escapes.replace(prefix, ""))
