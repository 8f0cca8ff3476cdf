"""Read the words after `/daily` and the times of day that players type, in any language."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache
from typing import NamedTuple

from codemojex.game.calendar import read_clock
from codemojex.texts.language import Language, language, languages
from codemojex.texts.markup import plain

_DAY = 24 * 60
_LONGEST = 5  # words, as in "8 : 30 p. m."


class _Part(NamedTuple):
    """A part of the day: the hour that it stands for alone, and the hour in its middle."""

    default: int
    middle: int


_PARTS = {
    "morning": _Part(9, 6),
    "noon": _Part(12, 12),
    "afternoon": _Part(15, 14),
    "evening": _Part(19, 18),
    "night": _Part(22, 23),
    "midnight": _Part(0, 0),
}
_FILLER = "filler"
KEYWORDS = ("remind", "usual", "off", "clock", "zone", _FILLER, *_PARTS)


def keywords(words: Sequence[str]) -> list[str]:
    """Translate known words to their English keywords, and drop fillers such as "at"."""
    read = (_known().get(_fold(word), word.strip(",!")) for word in words)
    return [word for word in read if word and word != _FILLER]


def spelling(spoken: Language, keyword: str) -> str:
    """Return the usual way to type a keyword in a language."""
    return _spellings(spoken, keyword)[0]


def read_time(words: Sequence[str]) -> tuple[int, Sequence[str]] | None:
    """Return the minute of the day that `keywords` begin with, and the remaining words; None without a time."""
    for length in range(min(len(words), _LONGEST), 0, -1):
        if (minute := _minute(words[:length])) is not None:
            return minute, words[length:]
    return None


def _minute(words: Sequence[str]) -> int | None:
    *digits, last = words
    part = _PARTS.get(last)
    if part is None:
        return read_clock(" ".join(words))
    if not digits:
        return part.default * 60
    minute = read_clock(" ".join(digits))
    if minute is None or not 60 <= minute < 13 * 60:
        return minute
    from_middle = (minute - part.middle * 60) % _DAY
    return minute if min(from_middle, _DAY - from_middle) < _DAY // 4 else (minute + _DAY // 2) % _DAY


@cache
def _known() -> Mapping[str, str]:
    return {
        _fold(word): keyword
        for code in languages()
        for keyword in KEYWORDS
        for word in _spellings(language(code), keyword)
    }


def _spellings(spoken: Language, keyword: str) -> list[str]:
    return plain(spoken.say(f"daily-word-{keyword}")).split(", ")


def _fold(word: str) -> str:
    return word.lower().replace("ё", "е").replace("’", "'").strip(".,!")
