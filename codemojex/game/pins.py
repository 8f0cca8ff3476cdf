"""Pins: symbols fixed in position, so that a guess needs to name only the remaining ones."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from codemojex.game.keyboards import Keyboard
from codemojex.game.parsing import MAX_CODE_POINTS, check_guess, split_graphemes
from codemojex.game.refusals import (
    BadPosition,
    Empty,
    NotOneSymbol,
    NotOnKeyboard,
    PinTaken,
    TooLong,
    WrongLengthWithPins,
)

# The pinned symbol at each position of a code, or None.
Slots = tuple[str | None, ...]


def no_pins(places: int) -> Slots:
    """Return ``places`` empty slots."""
    return (None,) * places


def with_hints(pins: Slots, hints: Iterable[tuple[str, int | None]]) -> Slots:
    """Return ``pins`` with each hint's symbol at its 1-based position, unless a pin has taken either."""
    slots = list(pins)
    for symbol, position in hints:
        if position is not None and slots[position - 1] is None and symbol not in slots:
            slots[position - 1] = symbol
    return tuple(slots)


def read_guess(text: str, pins: Sequence[str | None], keyboard: Keyboard) -> tuple[str, ...]:
    """Parse ``text`` and merge its symbols with ``pins``.

    Raises:
        TooLong: the text exceeds `MAX_CODE_POINTS`, and was not parsed.
        Empty, WrongLength, WrongLengthWithPins, Unknown, Repeated: see `merge`.
    """
    if len(text) > MAX_CODE_POINTS:
        raise TooLong(len(text), MAX_CODE_POINTS, keyboard.places)
    return merge(split_graphemes(text), pins, keyboard)


def merge(symbols: Sequence[str], pins: Sequence[str | None], keyboard: Keyboard) -> tuple[str, ...]:
    """Combine ``symbols`` and ``pins`` into a valid guess.

    ``symbols`` is either a full guess, in which the pins override their positions, or one symbol for each unpinned
    position, in order.

    Args:
        pins: one slot per position, or an empty sequence.

    Raises:
        WrongLengthWithPins: there are pins, and the number of symbols fits neither form.
        Empty, WrongLength, Unknown, Repeated: the merged guess is invalid. Positions refer to the merged guess.
    """
    if not any(pins):
        return check_guess(symbols, keyboard)
    free_count = sum(pin is None for pin in pins)
    if free_count and not symbols:
        raise Empty(keyboard.places)
    if len(symbols) == keyboard.places:
        guess = [symbol if pin is None else pin for symbol, pin in zip(symbols, pins, strict=True)]
    elif len(symbols) == free_count:
        typed_symbols = iter(symbols)
        guess = [next(typed_symbols) if pin is None else pin for pin in pins]
    else:
        raise WrongLengthWithPins(len(symbols), keyboard.places, free_count)
    return check_guess(guess, keyboard)


def with_pin(pins: Sequence[str | None], position: int, text: str, keyboard: Keyboard) -> Slots:
    """Return a copy of ``pins`` with the symbol in ``text`` pinned at ``position``, replacing any pin there.

    Raises:
        BadPosition: the position is out of range.
        NotOneSymbol: ``text`` does not contain exactly one symbol.
        NotOnKeyboard: the symbol is not on the keyboard.
        PinTaken: the symbol is already pinned to another position.
    """
    check_position(position, keyboard.places)
    graphemes = split_graphemes(text[:MAX_CODE_POINTS])
    if len(graphemes) != 1:
        raise NotOneSymbol(len(graphemes))
    [symbol] = graphemes
    if symbol not in keyboard.chars:
        raise NotOnKeyboard(symbol)
    if symbol in pins and pins.index(symbol) != position - 1:
        raise PinTaken(symbol, pins.index(symbol) + 1)
    return (*pins[: position - 1], symbol, *pins[position:])


def check_position(position: int, places: int) -> None:
    """Check that ``position`` is between 1 and ``places``.

    Raises:
        BadPosition: it is out of range.
    """
    if not 1 <= position <= places:
        raise BadPosition(position, places)
