"""Parse a message into the symbols of a guess.

Whitespace, commas, invisible characters, variation selectors and stray joiners are dropped, because real
keyboards send them. Anything that forms a different emoji (a skin tone, a joined emoji, the letters of a flag)
is kept, and that symbol is reported as unknown, with its position.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import regex

from codemojex.game.keyboards import Keyboard
from codemojex.game.refusals import (
    Empty,
    NotSix,
    Repeated,
    TooLong,
    Unknown,
)

MAX_CODE_POINTS: Final = 256

_SHOWN_CODE_POINTS: Final = 8
_JOINER: Final = "\u200d"
# What Unicode says is not seen, white space, and what people put between the items of a list.
_DROPPED = regex.compile(
    r"(?V1)[[\p{Default_Ignorable_Code_Point}--[\u200d\ufe0e\ufe0f\U000e0020-\U000e007f]]\s\x1c-\x1f,;/|·•،、，；]+"
)
_CLUSTER = regex.compile(r"\X")
_SELECTORS = str.maketrans("", "", "\ufe0e\ufe0f")
_EMOJI = regex.compile(r"\p{Emoji_Presentation}|\p{Extended_Pictographic}|\p{Regional_Indicator}")


def clusters(text: str) -> list[str]:
    """The symbols of ``text`` as a reader counts them, without what cannot be seen. Linear in its length."""
    found = map(without_selectors, _CLUSTER.findall(_DROPPED.sub("", text)))
    return [cluster for cluster in found if cluster]


def parse_guess(text: str, keyboard: Keyboard) -> tuple[str, ...]:
    """The symbols that ``text`` names, as many as a code has, each one of ``keyboard``'s.

    Raises:
        TooLong: over 256 code points; nothing else was looked at.
        Empty, NotSix, Unknown, Repeated: as they say.
    """
    if len(text) > MAX_CODE_POINTS:
        raise TooLong(len(text), MAX_CODE_POINTS, keyboard.places)
    return check_guess(clusters(text), keyboard)


def check_guess(symbols: Sequence[str], keyboard: Keyboard) -> tuple[str, ...]:
    """``symbols`` as they are, when they are distinct ones of ``keyboard`` and as many as a code has.

    Raises:
        Empty, NotSix, Unknown, Repeated: the first that holds, in this order.
    """
    if not symbols:
        raise Empty(keyboard.places)
    if len(symbols) != keyboard.places:
        raise NotSix(len(symbols), keyboard.places)
    known = set(keyboard.chars)
    unknown = [(i, _shown(symbol)) for i, symbol in enumerate(symbols, 1) if symbol not in known]
    if unknown:
        raise Unknown(tuple(unknown))
    first: dict[str, int] = {}
    for position, symbol in enumerate(symbols, 1):
        if symbol in first:
            raise Repeated(position, first[symbol], symbol)
        first[symbol] = position
    return tuple(symbols)


def looks_like_guess(text: str) -> bool:
    """True when ``text`` is nothing but emojis, however many: somebody meant a guess, good or bad."""
    return bool(emojis(text))


def emojis(text: str) -> list[str]:
    """The symbols of ``text`` when it is nothing but emojis, else none."""
    found = clusters(text[:MAX_CODE_POINTS])
    return found if all(map(is_emoji, found)) else []


def is_emoji(cluster: str) -> bool:
    """Whether one symbol, as `clusters` gives them, is an emoji."""
    return _EMOJI.match(cluster) is not None


def without_selectors(cluster: str) -> str:
    """One symbol as it stands on a keyboard: what says how an emoji is drawn makes no other of it."""
    return cluster.translate(_SELECTORS).removesuffix(_JOINER)


def _shown(symbol: str) -> str:
    """What an unknown symbol looks like in an answer; a tower of marks is cut."""
    return symbol if len(symbol) <= _SHOWN_CODE_POINTS else symbol[:_SHOWN_CODE_POINTS] + "…"
