"""Guess which known word a misspelled one was meant to be."""

from __future__ import annotations

from collections.abc import Mapping
from difflib import get_close_matches
from typing import TypeVar

Meaning = TypeVar("Meaning")

_MIN_LENGTH, _MAX_LENGTH = 3, 32


def closest_match(word: str, meanings: Mapping[str, Meaning], similarity: float = 0.65) -> Meaning | None:
    """Return the value of the key in ``meanings`` closest to ``word``, or None if no key is similar enough.

    The result is only a guess: offer it to the player instead of acting on it.

    Args:
        similarity: the minimum similarity ratio. The default accepts a three-letter word with two letters swapped.
    """
    if word in meanings:
        return meanings[word]
    if not _MIN_LENGTH <= len(word) <= _MAX_LENGTH:
        return None
    matches = get_close_matches(word, meanings, n=1, cutoff=similarity)
    return meanings[matches[0]] if matches else None
