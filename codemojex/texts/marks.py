"""Format a guess's marks (its counts of exact and misplaced symbols) as emojis or as words.

The two marks differ in shape as well as in colour, so they can be told apart without colour vision.
"""

from __future__ import annotations

import re

from codemojex.texts.language import Language
from codemojex.texts.markup import Html

EXACT = "🟢"
MISPLACED = "🔶"
ABSENT = "⚪"
CONTRADICTION = "🔎"  # on both the contradicted row and the line that explains it
ROW_POINTER_PATTERN = re.compile(f" ← .+ {CONTRADICTION}$", re.MULTILINE)
"""Matches what `point_at_row` adds to a row."""


def format_counts(exact: int, misplaced: int | None) -> str:
    """Return a result as in ``🟢2 🔶1``, without ``misplaced`` if the mode hides it.

    Use this format next to a guess. A row with one mark per symbol would wrongly suggest that each mark refers to
    the symbol in that position.
    """
    return f"{EXACT}{exact}" if misplaced is None else f"{EXACT}{exact} {MISPLACED}{misplaced}"


def format_grid_row(exact: int, misplaced: int, places: int) -> str:
    """Return a row of a shared result, as in ``🟢🔶🔶⚪⚪``. The marks are sorted, so they reveal no position."""
    return EXACT * exact + MISPLACED * misplaced + ABSENT * (places - exact - misplaced)


def point_at_row(language: Language, line: Html, row: int) -> Html:
    """Add the pointer to a contradicted row, with the number by which the check refers to it."""
    return Html(f"{line} ← {language.say('check-row', row + 1)} {CONTRADICTION}")


def describe_marks(language: Language, prefix: str, exact: int, misplaced: int | None, **fields: str) -> Html:
    """Return the catalog message ``PREFIX-pegs``, or ``PREFIX-exact`` if the mode hides ``misplaced``."""
    if misplaced is None:
        return language.say(f"{prefix}-exact", exact=exact, **fields)
    return language.say(f"{prefix}-pegs", exact=exact, misplaced=misplaced, **fields)
