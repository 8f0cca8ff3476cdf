"""Find a secret code in text, whether it is written as emojis, escape sequences or symbol names."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import lru_cache

from codemojex.texts import language, symbols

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
    languages = [language.language(each) for each in language.languages()]
    names_per_language = [[str(symbols.name(each, char)) for char in code] for each in languages]
    forms = [_SYMBOL_GAP_PATTERN.join(map(re.escape, code))]
    forms += [
        _NAME_GAP_PATTERN.join(rf"\b{re.escape(name)}\b" for name in names) for names in names_per_language
    ]
    return re.compile("|".join(forms), re.IGNORECASE)


def unescaped(text: str) -> str:
    """Decode JSON and Python escapes, however deeply nested."""
    collapsed_text = _BACKSLASHES.sub(r"\\", text)
    decoded_text = _UNICODE_ESCAPES.sub(
        lambda match: _escapes_to_bytes(match[0], "\\u").decode("utf-16-be", "replace"), collapsed_text
    )
    return _BYTE_ESCAPES.sub(
        lambda match: _escapes_to_bytes(match[0], "\\x").decode("utf-8", "replace"), decoded_text
    )


def _escapes_to_bytes(escapes: str, prefix: str) -> bytes:
    return bytes.fromhex(escapes.replace(prefix, ""))
