"""Pins: symbols fixed in position, so that a guess needs to name only the remaining ones."""

from __future__ import annotations

from collections.abc import Sequence

from codemojex.game.keyboards import Keyboard
from codemojex.game.parsing import MAX_CODE_POINTS, check_guess, clusters
from codemojex.game.refusals import (
    BadPosition,
    Empty,
    NotFilling,
    NotOneSymbol,
    NotOnKeyboard,
    PinTaken,
    TooLong,
)

# What stands at each position of a code; None where there is no pin.
Slots = tuple[str | None, ...]


def no_pins(places: int) -> Slots:
    """Nothing at any of so many positions."""
    return (None,) * places


def read_guess(text: str, pins: Sequence[str | None], keyboard: Keyboard) -> tuple[str, ...]:
    """The guess that ``text`` makes with ``pins``; see `merge`.

    Raises:
        TooLong: over 256 code points; nothing else was looked at.
        Empty, NotSix, NotFilling, Unknown, Repeated: as they say.
    """
    if len(text) > MAX_CODE_POINTS:
        raise TooLong(len(text), MAX_CODE_POINTS, keyboard.places)
    return merge(clusters(text), pins, keyboard)


def merge(symbols: Sequence[str], pins: Sequence[str | None], keyboard: Keyboard) -> tuple[str, ...]:
    """A guess with every pin in its position.

    ``symbols`` are as many as a code has, of which those at pinned positions give way to the pins, or exactly as many
    as there are other positions, which they fill in their order.

    Args:
        pins: a slot for each position, or nothing at all.

    Raises:
        NotFilling: they are neither; without pins it is NotSix.
        Empty, NotSix, Unknown, Repeated: what they make is no guess; positions are those in it.
    """
    if not any(pins):
        return check_guess(symbols, keyboard)
    free = sum(pin is None for pin in pins)
    if free and not symbols:
        raise Empty(keyboard.places)
    if len(symbols) == keyboard.places:
        merged = [symbol if pin is None else pin for symbol, pin in zip(symbols, pins, strict=True)]
    elif len(symbols) == free:
        rest = iter(symbols)
        merged = [next(rest) if pin is None else pin for pin in pins]
    else:
        raise NotFilling(len(symbols), keyboard.places, free)
    return check_guess(merged, keyboard)


def placed(pins: Sequence[str | None], position: int, text: str, keyboard: Keyboard) -> Slots:
    """``pins`` with the one symbol that ``text`` holds at ``position``, in place of what was there.

    Raises:
        BadPosition: no code of this game has it.
        NotOneSymbol: ``text`` is not one symbol.
        NotOnKeyboard: it is none of the keyboard's.
        PinTaken: it is pinned to another position.
    """
    check_position(position, keyboard.places)
    found = clusters(text[:MAX_CODE_POINTS])
    if len(found) != 1:
        raise NotOneSymbol(len(found))
    [symbol] = found
    if symbol not in keyboard.chars:
        raise NotOnKeyboard(symbol)
    if symbol in pins and pins.index(symbol) != position - 1:
        raise PinTaken(symbol, pins.index(symbol) + 1)
    return (*pins[: position - 1], symbol, *pins[position:])


def check_position(position: int, places: int) -> None:
    """Refuse a position that no code of so many symbols has.

    Raises:
        BadPosition: positions begin with 1.
    """
    if not 1 <= position <= places:
        raise BadPosition(position, places)
