"""Convert between integers and text without a `ValueError`.

`str.isdigit` accepts characters that `int` rejects, such as ``²``. Both `int` and `repr` reject over 4,300 digits.
"""

from __future__ import annotations

MAX_DIGITS = 20
"""The default limit on the digits in a number. It is enough for any 64-bit integer."""


def read_number(text: str | bytes | None, max_digits: int = MAX_DIGITS) -> int | None:
    """Parse ``text`` as an integer of up to ``max_digits`` ASCII digits. Return ``None`` for any other text."""
    return int(text) if text and len(text) <= max_digits and text.isascii() and text.isdigit() else None


def short_repr(value: object) -> str:
    """Return a short ``repr`` of ``value`` for an error message. Unlike ``repr``, this accepts huge integers."""
    if isinstance(value, int) and abs(value) >= 10**MAX_DIGITS:
        return f"an integer of over {MAX_DIGITS} digits"
    return f"{value!r:.60}"
