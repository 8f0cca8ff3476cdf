"""Marks, the counts of exact and misplaced symbols, as a picture and in words."""

from __future__ import annotations

from codemojex.texts.language import Language
from codemojex.texts.markup import Html


def pegs(exact: int, misplaced: int | None, places: int) -> str:
    """Draw one peg per position: exact, then misplaced, then the rest. The order reveals no positions."""
    return ("●" * exact + "○" * (misplaced or 0)).ljust(places, "·")


def in_words(language: Language, prefix: str, exact: int, misplaced: int | None, **fields: str) -> Html:
    """Return the catalog message ``PREFIX-pegs``, or ``PREFIX-exact`` if the mode hides ``misplaced``."""
    if misplaced is None:
        return language.say(f"{prefix}-exact", exact=exact, **fields)
    return language.say(f"{prefix}-pegs", exact=exact, misplaced=misplaced, **fields)
