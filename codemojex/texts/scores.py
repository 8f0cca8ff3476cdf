"""The one form in which a score is written: the guesses, and then any hints, as in "8 + 1 hint".

A hint counts as a guess, but the two are never added up, so that the number always matches the rows on the board.
"""

from __future__ import annotations

from codemojex.texts.language import Language
from codemojex.texts.markup import Html


def with_hints(language: Language, guesses: int | str, hints: int) -> Html:
    """Return a score such as "8" or "8 + 1 hint"."""
    return language.say("score-hints", hints, guesses=str(guesses)) if hints else Html(guesses)


def in_words(language: Language, guesses: int, hints: int) -> Html:
    """Return a score such as "8 guesses" or "8 guesses + 1 hint"."""
    return with_hints(language, language.say("score-guesses", guesses), hints)


def win_headline(language: Language, key: str, guesses: int, hints: int) -> Html:
    """Return the message ``key`` about a win in this many guesses, or one that also counts the hints."""
    if hints:
        return language.say(f"{key}-hinted", result=in_words(language, guesses, hints))
    return language.say(key, guesses)
