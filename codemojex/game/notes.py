"""A player's private notes on a game: symbols crossed out, and symbols locked to a position.

Notes are only a memory aid. They do not restrict or change the player's guesses.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from codemojex.game.keyboards import Keyboard
from codemojex.game.refusals import BadPosition, NotOnKeyboard, PinTaken


@dataclass(frozen=True, slots=True)
class Notes:
    """One player's notes. ``locked`` has a symbol or None for each position."""

    crossed_out: tuple[str, ...] = ()
    locked: tuple[str | None, ...] = ()


def check_notes(notes: Notes, keyboard: Keyboard) -> Notes:
    """Return ``notes`` without duplicate crossed-out symbols, and with an entry in ``locked`` for every position.

    Raises:
        BadPosition: ``locked`` is longer than the code.
        NotOnKeyboard: a symbol is not on the keyboard.
        PinTaken: a symbol is locked to two positions.
    """
    if len(notes.locked) > keyboard.places:
        raise BadPosition(len(notes.locked), keyboard.places)
    for symbol in (*notes.crossed_out, *notes.locked):
        if symbol is not None and symbol not in keyboard.chars:
            raise NotOnKeyboard(symbol)
    for index, symbol in enumerate(notes.locked):
        if symbol is not None and (first_index := notes.locked.index(symbol)) < index:
            raise PinTaken(symbol, first_index + 1)
    padding = (None,) * (keyboard.places - len(notes.locked))
    return Notes(tuple(dict.fromkeys(notes.crossed_out)), notes.locked + padding)


def merge_notes(stored: Notes, edited: Notes, symbols: Collection[str]) -> Notes:
    """Return the notes of ``edited`` about ``symbols``, and those of ``stored`` about the other symbols.

    If both lock a symbol to one position, ``edited`` wins. Each must have an entry in ``locked`` for every position.
    """
    kept = (symbol for symbol in stored.crossed_out if symbol not in symbols)
    added = (symbol for symbol in edited.crossed_out if symbol in symbols)
    locked = (
        new if new in symbols else None if old in symbols else old
        for old, new in zip(stored.locked, edited.locked, strict=True)
    )
    return Notes((*kept, *added), tuple(locked))
