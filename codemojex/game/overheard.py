"""Distinguish a guess from conversation in a group message that does not address the bot."""

from __future__ import annotations

from itertools import groupby
from typing import Final, NamedTuple

import regex

from codemojex.game import words
from codemojex.game.keyboards import CODE_LENGTHS, Keyboard
from codemojex.game.parsing import MAX_CODE_POINTS, is_emoji, split_graphemes, strip_decorations
from codemojex.game.words import Vocabulary

MAX_WORDS: Final = 5
"""The maximum number of words that a message may contain besides its guess."""

_WORD_PATTERN = regex.compile(r"\p{L}[\p{L}\p{M}\p{N}_'’-]*")


class Overheard(NamedTuple):
    """The symbols of a possible guess, which `parsing` has yet to validate.

    Attributes:
        with_words: the message also contains words, so it may be a remark about an earlier guess.
    """

    symbols: tuple[str, ...]
    with_words: bool = False


def may_contain_guess(text: str, vocabulary: Vocabulary) -> bool:
    """Return whether ``text`` may be a guess in some game. Most conversation fails this test."""
    if len(text) > MAX_CODE_POINTS:
        return False
    return bool(_bare_emojis(text)) or len(_named_symbols(text, vocabulary)) >= min(CODE_LENGTHS)


def extract_group_guess(text: str, keyboard: Keyboard, vocabulary: Vocabulary) -> Overheard | None:
    """Extract the guess from a group message, or return None if the message is conversation.

    A guess is one of these:

    - a valid code as one contiguous run, next to a few words or emojis that are not on the keyboard;
    - emojis with nothing but punctuation and numbers around them;
    - a valid code written in full names. Letters, numbers and prefixes are too common in conversation.
    """
    if len(text) > MAX_CODE_POINTS:
        return None
    word_count = len(_WORD_PATTERN.findall(text))
    # Punctuation and list numbers may stand between the symbols of a code.
    tokens = [grapheme for grapheme in split_graphemes(text) if is_emoji(grapheme) or grapheme[0].isalpha()]
    runs = [
        tuple(run) for is_on_keyboard, run in groupby(tokens, keyboard.chars.__contains__) if is_on_keyboard
    ]
    if len(runs) == 1 and is_code(runs[0], keyboard) and word_count <= MAX_WORDS:
        return Overheard(runs[0], with_words=word_count > 0)
    if emojis := _bare_emojis(text):
        return Overheard(emojis)
    if len(_named_symbols(text, vocabulary)) != keyboard.places:
        return None
    reading = words.read(text, keyboard.chars, (keyboard.places,), vocabulary)
    return (
        Overheard(reading.symbols)
        if not reading.unknown_words and is_code(reading.symbols, keyboard)
        else None
    )


def extract_near_guess(text: str, keyboard: Keyboard) -> tuple[str, ...]:
    """Return the symbols of a group message that is plainly a guess, but one emoji short or long.

    Such a message has no words, and its symbols form one run with hardly any repeats. For any other message, return
    an empty tuple.
    """
    emojis = _bare_emojis(strip_decorations(text, keyboard))
    is_near_guess = (
        abs(len(emojis) - keyboard.places) == 1
        and len(set(emojis)) >= keyboard.places - 1
        and set(emojis) <= set(keyboard.chars)
    )
    return emojis if is_near_guess else ()


def _bare_emojis(text: str) -> tuple[str, ...]:
    """Return the emojis in ``text``, or an empty tuple if it contains any word."""
    return () if _WORD_PATTERN.search(text) else tuple(filter(is_emoji, split_graphemes(text)))


def _named_symbols(text: str, vocabulary: Vocabulary) -> tuple[str, ...]:
    """Return the emojis that a text contains or names in full. Prefixes, key letters and key numbers are ignored."""
    return words.read(text, (), CODE_LENGTHS, vocabulary).symbols


def is_code(symbols: tuple[str, ...], keyboard: Keyboard) -> bool:
    """Return whether the symbols are a complete, valid guess."""
    return len(symbols) == len(set(symbols) & set(keyboard.chars)) == keyboard.places
