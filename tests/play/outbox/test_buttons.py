"""Callback data fits Telegram's limit, and is accepted only if it is well formed."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from codemojex.game.keyboards import Level, keyboard
from codemojex.play.outbox.buttons import MAX_CALLBACK_BYTES, ButtonAction, Tap, key_rows, read_tap, tap_data

TAPS = st.builds(
    Tap,
    st.integers(1, 2**63 - 1),
    st.one_of(st.integers(0, 17), st.sampled_from(ButtonAction)),
    st.one_of(st.none(), st.integers(0, 10_000)),
    st.booleans(),
).filter(lambda tap: isinstance(tap.key, int) or not tap.removes)


@pytest.mark.slow
@given(TAPS)
def test_tap_data_round_trips_and_fits_the_size_limit(tap: Tap) -> None:
    data = tap_data(tap)
    assert len(data.encode()) <= MAX_CALLBACK_BYTES
    assert read_tap(data) == tap


@pytest.mark.slow
@given(st.text())
def test_read_tap_never_raises_on_arbitrary_text(data: str) -> None:
    tap = read_tap(data)
    assert tap is None or tap_data(tap) == data or data.startswith("g:")


@pytest.mark.parametrize(
    "data",
    [
        None,
        "",
        "g:1:0",
        "g:0:0:0",
        "g:-1:0:0",
        "g:1:100:0",
        "g:1:submit:",
        "g:1:win:0",
        "g:1:0:0 ",
        "g:1:0:0\n",
        "g:١:0:0",
        f"g:{2**63}:0:0",
        "s:1:0:0",
    ],
)
def test_read_tap_returns_none_for_malformed_data(data: str | None) -> None:
    assert read_tap(data) is None


@pytest.mark.parametrize(
    ("level", "rows"), [(Level.EASY, [4, 4, 3]), (Level.FIRST, [6, 3]), (Level.EXPERT, [6, 6, 6, 3])]
)
def test_a_keyboard_has_equal_rows_of_at_most_six_symbols_and_the_actions_below(
    level: Level, rows: list[int]
) -> None:
    keys = keyboard(level=level)

    shown = key_rows(7, keys, None)["inline_keyboard"]

    assert [len(row) for row in shown] == rows
    symbols = [button["text"] for row in shown[:-1] for button in row]
    assert symbols == list(keys.chars)
    taps = [read_tap(button["callback_data"]) for button in shown[-1]]
    assert taps == [
        Tap(7, ButtonAction.DELETE, None),
        Tap(7, ButtonAction.CLEAR, None),
        Tap(7, ButtonAction.SUBMIT, None),
    ]


def test_tap_data_rejects_oversized_data() -> None:
    with pytest.raises(ValueError, match="64 bytes"):
        tap_data(Tap(10**70, 0, 0))
