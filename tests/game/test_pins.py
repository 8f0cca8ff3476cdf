"""Setting pins, and merging them with the symbols that a player sends."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from codemojex.game.keyboards import Level, keyboard
from codemojex.game.parsing import check_guess
from codemojex.game.pins import merge, no_pins, read_guess, with_pin
from codemojex.game.refusals import (
    BadPosition,
    Empty,
    GuessRefused,
    NotOneSymbol,
    NotOnKeyboard,
    PinTaken,
    Repeated,
    TooLong,
    Unknown,
    WrongLength,
    WrongLengthWithPins,
)

KEYS = keyboard(level=Level.HARD)
A, B, C, D, E, F, G, H = KEYS.chars[:8]
NO_PINS = no_pins(KEYS.places)
TWO_PINS = (None, B, None, None, E, None)  # pins at 2 and 5


@pytest.mark.slow
def test_merge_returns_the_symbols_unchanged_without_pins():
    assert merge([A, B, C, D, E, F], NO_PINS, KEYS) == (A, B, C, D, E, F)
    assert merge([A, B, C, D, E, F], (), KEYS) == (A, B, C, D, E, F)


def test_merge_fills_the_unpinned_positions_in_order():
    assert merge([A, C, D, F], TWO_PINS, KEYS) == (A, B, C, D, E, F)


def test_merge_overrides_the_pinned_positions_of_a_full_guess():
    assert merge([A, G, C, D, H, F], TWO_PINS, KEYS) == (A, B, C, D, E, F)


def test_merge_does_not_validate_symbols_that_pins_override():
    assert merge([A, "🚀", C, D, "🚀", F], TWO_PINS, KEYS) == (A, B, C, D, E, F)


@pytest.mark.parametrize("count", [1, 2, 3, 5, 7, 12])
def test_merge_refuses_any_other_length_and_reports_the_free_positions(count):
    with pytest.raises(WrongLengthWithPins) as refusal:
        merge(KEYS.chars[:count], TWO_PINS, KEYS)
    assert (refusal.value.count, refusal.value.free) == (count, 4)
    assert isinstance(refusal.value, WrongLength)


def test_merge_reports_errors_at_positions_in_the_merged_guess():
    with pytest.raises(Repeated) as twice:
        merge([A, C, B, F], TWO_PINS, KEYS)
    assert (twice.value.first, twice.value.position, twice.value.symbol) == (2, 4, B)
    with pytest.raises(Unknown) as unknown:
        merge([A, C, "🚀", F], TWO_PINS, KEYS)
    assert unknown.value.position == 4


def test_merge_accepts_no_symbols_only_if_every_position_is_pinned():
    assert merge([], (A, B, C, D, E, F), KEYS) == (A, B, C, D, E, F)
    with pytest.raises(Empty):
        merge([], TWO_PINS, KEYS)


def test_read_guess_parses_text_and_merges_the_pins():
    assert read_guess(f" {A}\ufe0f {C} {D}{F}", TWO_PINS, KEYS) == (A, B, C, D, E, F)
    with pytest.raises(TooLong):
        read_guess(A * 257, TWO_PINS, KEYS)


def test_pinning_sets_a_position_and_replaces_its_previous_pin():
    assert with_pin(NO_PINS, 3, f" {A} ", KEYS) == (None, None, A, None, None, None)
    assert with_pin(TWO_PINS, 2, C, KEYS) == (None, C, None, None, E, None)
    assert with_pin(TWO_PINS, 2, B, KEYS) == TWO_PINS
    assert with_pin(TWO_PINS, 6, F, KEYS) == (None, B, None, None, E, F)


@pytest.mark.parametrize("position", [-1, 0, 7, 99])
def test_pinning_refuses_a_position_outside_the_code(position):
    with pytest.raises(BadPosition) as refusal:
        with_pin(NO_PINS, position, A, KEYS)
    assert (refusal.value.position, refusal.value.places) == (str(position), 6)


def test_pins_follow_the_code_length_of_the_level():
    first = keyboard(level=Level.FIRST)
    assert merge([A, C, D], (None, B, None, None), first) == (A, B, C, D)
    with pytest.raises(WrongLengthWithPins) as other:
        merge([A, C, D, E, F], (None, B, None, None), first)
    assert (other.value.count, other.value.places, other.value.free) == (5, 4, 3)
    with pytest.raises(BadPosition):
        with_pin(no_pins(4), 5, A, first)


@pytest.mark.parametrize(("text", "count"), [("", 0), (" \u200b", 0), (A + B, 2), ("x" * 300, 256)])
def test_pinning_requires_exactly_one_symbol(text, count):
    with pytest.raises(NotOneSymbol) as refusal:
        with_pin(NO_PINS, 1, text, KEYS)
    assert refusal.value.count == count


@pytest.mark.parametrize("symbol", ["🚀", "x", "🥕"])
def test_pinning_refuses_a_symbol_that_is_not_on_the_keyboard(symbol):
    with pytest.raises(NotOnKeyboard) as refusal:
        with_pin(NO_PINS, 1, symbol, KEYS)
    assert refusal.value.shown == symbol


def test_pinning_refuses_a_symbol_that_is_pinned_elsewhere():
    with pytest.raises(PinTaken) as refusal:
        with_pin(TWO_PINS, 1, E, KEYS)
    assert (refusal.value.symbol, refusal.value.position) == (E, 5)


_SLOTS = st.permutations(KEYS.chars).flatmap(
    lambda chars: st.tuples(*(st.sampled_from([None, char]) for char in chars[:6]))
)


@pytest.mark.slow
@given(pins=_SLOTS, symbols=st.lists(st.sampled_from((*KEYS.chars, "🚀")), max_size=8))
def test_merge_returns_a_valid_guess_with_every_pin_or_raises_a_refusal(pins, symbols):
    try:
        six = merge(symbols, pins, KEYS)
    except GuessRefused:
        return
    assert check_guess(six, KEYS) == six
    assert all(pin in (None, symbol) for pin, symbol in zip(pins, six, strict=True))
    free = [symbol for pin, symbol in zip(pins, six, strict=True) if pin is None]
    assert free == [s for s, pin in zip(symbols, pins, strict=False) if pin is None] or free == symbols
