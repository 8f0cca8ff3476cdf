"""Read the words after `/daily` and the times of day that players type, in any language."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from functools import cache
from typing import NamedTuple

from codemojex.game.calendar import read_clock
from codemojex.game.folding import fold
from codemojex.texts import zones
from codemojex.texts.language import Language, language, languages
from codemojex.texts.markup import to_plain_text

_MINUTES_PER_DAY = 24 * 60
_MAX_TIME_WORDS = 5  # as in "8 : 30 p. m."
_MAX_PLACE_WORDS = 6  # as in "Rio de Janeiro time every day"
_MAX_ANSWER_LENGTH = 64
_MARKED_NUMBER = re.compile(
    r"[0-9][0-9\s]*[^0-9\s,]"
)  # unlike "8pm" or "13.45", bare numbers are likelier to be keys
_SPACED_MERIDIEM = re.compile(r"\b([ap])\.? m\b\.?", re.IGNORECASE)  # its "a" is a filler in some languages


class _DayPart(NamedTuple):
    """A part of the day, such as "evening".

    ``default_hour`` is used if the player gives no hour. ``middle_hour`` decides whether a given hour is a.m. or p.m.:
    the reading closer to it is chosen.
    """

    default_hour: int
    middle_hour: int


_DAY_PARTS = {
    "morning": _DayPart(9, 6),
    "noon": _DayPart(12, 12),
    "afternoon": _DayPart(15, 16),  # the Spanish "tarde" lasts until 9 p.m.
    "evening": _DayPart(19, 18),
    "night": _DayPart(22, 23),
    "midnight": _DayPart(0, 0),
}
_FILLER = "filler"
KEYWORDS = ("remind", "usual", "off", "clock", "zone", _FILLER, *_DAY_PARTS)


def translate_keywords(words: Sequence[str]) -> list[str]:
    """Translate known words to their English keywords, and drop fillers such as "at".

    A final place name is kept as typed, because "La Paz" and "Rio de Janeiro" contain fillers of some languages.
    """
    words = _SPACED_MERIDIEM.sub(r"\1m", " ".join(words)).split()
    keywords = [_keywords_by_spelling().get(_normalize(word), word.strip(",!")) for word in words]
    place = _final_place(words, keywords)
    keywords[place] = [word.strip(",!") for word in words[place]]
    return [word for word in keywords if word and word != _FILLER]


def _final_place(words: Sequence[str], keywords: Sequence[str]) -> slice:
    """Return the longest place name that only fillers follow, or an empty slice. The first word is never part of it."""
    for start in range(max(1, len(words) - _MAX_PLACE_WORDS), len(words)):
        for end in range(len(words), start, -1):
            if zones.find(" ".join(words[start:end])) is not None:
                return slice(start, end)
            if keywords[end - 1] != _FILLER:
                break
    return slice(0)


def spelling(lang: Language, keyword: str) -> str:
    """Return the usual way to type a keyword in a language."""
    return _spellings(lang, keyword)[0]


def read_time(words: Sequence[str]) -> tuple[int, Sequence[str]] | None:
    """Parse a leading time in `translate_keywords` output into the minute of the day and the other words, or None."""
    for length in range(min(len(words), _MAX_TIME_WORDS), 0, -1):
        if (minute := _parse_minute_of_day(words[:length])) is not None:
            return minute, words[length:]
    return None


class TypedTime(NamedTuple):
    """A minute of the day, and the time zone of the place that was typed beside it, if any."""

    minute: int
    zone: str | None


def find_time(text: str) -> TypedTime | None:
    """Return the time in a short message. Among other words than a place, only a time with a colon counts."""
    if len(text) > _MAX_ANSWER_LENGTH or not _MARKED_NUMBER.search(text):
        return None
    words = translate_keywords([word.rstrip("?") for word in text.split()])
    for start, word in enumerate(words):
        if (time := read_time(words[start:])) is None:
            continue
        minute, before, after = time[0], " ".join(words[:start]), " ".join(time[1])
        if ":" in word:
            return TypedTime(minute, zones.find(after) or zones.find(before))
        other_words = f"{before} {after}".strip()
        if (zone := zones.find(other_words)) is not None or not other_words:
            return TypedTime(minute, zone)
    return None


def _parse_minute_of_day(words: Sequence[str]) -> int | None:
    *digits, last_word = words
    part = _DAY_PARTS.get(last_word)
    if part is None:
        return read_clock(" ".join(words))
    if not digits:
        return part.default_hour * 60
    minute = read_clock(" ".join(digits))
    if minute is None or not 60 <= minute < 13 * 60:
        return minute
    minutes_from_middle = (minute - part.middle_hour * 60) % _MINUTES_PER_DAY
    return (
        minute
        if min(minutes_from_middle, _MINUTES_PER_DAY - minutes_from_middle) < _MINUTES_PER_DAY // 4
        else (minute + _MINUTES_PER_DAY // 2) % _MINUTES_PER_DAY
    )


@cache
def _keywords_by_spelling() -> Mapping[str, str]:
    return {
        _normalize(word): keyword
        for code in reversed(languages())  # English takes precedence
        for keyword in KEYWORDS
        for word in _spellings(language(code), keyword)
    }


def _spellings(lang: Language, keyword: str) -> list[str]:
    return to_plain_text(lang.say(f"daily-word-{keyword}")).split(", ")


def _normalize(word: str) -> str:
    return fold(word).strip(".,!¡")
