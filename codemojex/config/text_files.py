"""Decode text files as editors and shells save them."""

from __future__ import annotations

import re

_CONTROL_CHARACTERS = re.compile(r"[\x00-\x08\x0e-\x1f\x7f]")


def detect_encoding(data: bytes) -> str:
    """Return the widest encoding in which ``data`` starts with a byte order mark or an ASCII character."""
    for encoding in ("utf-32-le", "utf-32-be", "utf-16-le", "utf-16-be"):
        if re.match(r"[\ufeff\t-~]", data[:4].decode(encoding, "replace")):
            return encoding
    return "utf-8"


def decode_text(data: bytes) -> str | None:
    """Return UTF-8, UTF-16 or UTF-32 text with Unix line endings, or None for other data. The text is stripped."""
    try:
        text = data.decode(detect_encoding(data))
    except UnicodeDecodeError:
        return None
    # Joined files have several byte order marks, and Windows' `copy` appends an end-of-file mark.
    text = re.sub(r"\r+\n|\r", "\n", text.replace("\ufeff", "").removesuffix("\x1a"))
    return None if _CONTROL_CHARACTERS.search(text) else text.strip()
