"""Reduce typed words to a form in which the usual ways of typing them are equal."""

from __future__ import annotations

import unicodedata

_LATIN_LETTERS_WITH_ACCENTS = map(chr, (*range(0xC0, 0x250), *range(0x1E00, 0x1F00)))
_COMBINING_ACCENTS = map(chr, range(0x300, 0x370))
# Other scripts keep their marks: "й" is a letter of its own, whereas "ё" is commonly typed as "е".
_FOLDING_TABLE = str.maketrans(
    {letter: unicodedata.normalize("NFD", letter)[0] for letter in _LATIN_LETTERS_WITH_ACCENTS}
    | dict.fromkeys(_COMBINING_ACCENTS, "")
    | {"ё": "е", "’": "'"}
)


def fold(text: str) -> str:
    """Return ``text`` in lower case and without accents, so that "Maçã", "maça" and "maca" are equal."""
    return text.lower().translate(_FOLDING_TABLE)
