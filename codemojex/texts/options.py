"""Parse and name the options of `/new`. An option may be typed in any language, or as an unambiguous prefix."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from functools import lru_cache
from types import MappingProxyType

from codemojex.config.locales import DEFAULT
from codemojex.game.folding import fold
from codemojex.game.keyboards import THEMES, Level
from codemojex.game.modes import Mode
from codemojex.game.spelling import closest_match
from codemojex.texts.language import Language, language, languages, rows
from codemojex.texts.markup import Html, to_plain_text

Option = tuple[str, str]
"""A kind (``level``, ``mode`` or ``theme``) and a value."""

OPTIONS: Mapping[str, tuple[str, ...]] = MappingProxyType(
    {"level": tuple(Level), "mode": tuple(Mode), "theme": tuple(THEMES)}
)


def option(word: str) -> Option | None:
    """Return the option for a name or prefix in any language, or None if it is unknown or ambiguous."""
    return _options_by_prefix().get(fold(word))


def named_option(word: str) -> Option | None:
    """Like `option`, but only for a full name, because a prefix may be an ordinary word."""
    return _options_by_name().get(fold(word))


def closest_name(word: str) -> str | None:
    """Return the option name, in any language, that ``word`` is probably a misspelling of."""
    return closest_match(fold(word), {known_name: known_name for known_name in _options_by_name()})


def name(lang: Language, value: str) -> str:
    """Return an option's name in a language, as a player would type it."""
    return _names(lang, value)[0]


def option_names(lang: Language, kind: str) -> list[str]:
    """Return the names of all options of one kind."""
    return [name(lang, value) for value in OPTIONS[kind]]


def describe_levels(lang: Language) -> Html:
    """List the levels, one per line, each with its code length and keyboard size."""
    return rows(
        *(lang.say("level", name=name(lang, level), places=level.places, size=level.size) for level in Level)
    )


def describe_modes(lang: Language) -> Html:
    """List the modes, one per line, each with what it shows after a guess."""
    return rows(
        *(lang.say("mode-is", name=name(lang, mode), about=lang.say(f"mode-{mode}.about")) for mode in Mode)
    )


@lru_cache
def _options_by_name() -> Mapping[str, Option]:
    """Map every name in every language, and each option's own value, to its option. English takes precedence."""
    return {
        name: target for code in reversed(languages()) for name, target in _options_in(language(code)).items()
    }


@lru_cache
def _options_by_prefix() -> Mapping[str, Option]:
    """Map each name, and each prefix that fits only one option, to that option.

    A prefix that fits one option in English keeps that meaning, so a new language cannot break `/new cl`.
    """
    options_by_name = _options_by_name()
    english_prefixes = _unique_prefixes(_options_in(language(DEFAULT)))
    return {**_unique_prefixes(options_by_name), **english_prefixes, **options_by_name}


def _options_in(lang: Language) -> dict[str, Option]:
    return {
        fold(name): (kind, value)
        for kind, values in OPTIONS.items()
        for value in values
        for name in (value, *_names(lang, value))
    }


def _unique_prefixes(options_by_name: Mapping[str, Option]) -> dict[str, Option]:
    meanings: defaultdict[str, set[Option]] = defaultdict(set)
    for name, target in options_by_name.items():
        for length in range(1, len(name)):
            meanings[name[:length]].add(target)
    return {prefix: targets.pop() for prefix, targets in meanings.items() if len(targets) == 1}


def _names(lang: Language, value: str) -> list[str]:
    return _split_message(lang, f"option-{value}")


def _split_message(lang: Language, key: str) -> list[str]:
    return to_plain_text(lang.say(key)).split(", ")
