"""Convert between integers and text without a `ValueError`.

`str.isdigit` accepts characters that `int` rejects, such as ``²``. Both `int` and `repr` reject over 4,300 digits.
"""

from __future__ import annotations

MAX_DIGITS = 20
"""Enough for any 64-bit integer."""


def read_number(text: str | bytes | None, max_digits: int = MAX_DIGITS) -> int | None:
    """Return the number that ``text`` spells in up to ``max_digits`` ASCII digits, or None for any other text."""
    return int(text) if text and len(text) <= max_digits and text.isascii() and text.isdigit() else None


def quoted(value: object) -> str:
    """Return a short ``repr`` for an error message about a value that may be an integer of any size."""
    if isinstance(value, int) and abs(value) >= 10**MAX_DIGITS:
        return f"an integer of over {MAX_DIGITS} digits"
    return f"{value!r:.60}"
