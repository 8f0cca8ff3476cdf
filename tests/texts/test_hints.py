"""The message that gives a hint."""

from __future__ import annotations

import pytest

from codemojex.game.modes import Mode
from codemojex.texts import Texts, texts_in
from tests.support.wording import has_message


@pytest.mark.parametrize(
    ("mode", "in_group", "cost_key"),
    [
        (Mode.CLASSIC, False, "hint-cost"),
        (Mode.PEGS, False, "hint-cost-guess"),
        (Mode.PEGS, True, "hint-cost-board"),
    ],
)
def test_a_hint_names_its_symbol_spot_and_cost(mode: Mode, in_group: bool, cost_key: str) -> None:
    data = {"symbol": "🍌", "position": 2, "number": 1, "left": 1, "mode": str(mode), "in_group": in_group}

    text = Texts().notice("hint", data)

    assert has_message(text, "hint", symbol="🍌", name="banana", position=2)
    assert has_message(text, cost_key)
    assert has_message(text, "hint-left", n=1)
    assert ("60" in text) == (mode is Mode.CLASSIC)
    assert "(банан)" in texts_in("ru").notice("hint", data)


def test_a_hint_from_an_earlier_release_names_no_spot() -> None:
    text = Texts().notice("hint", {"symbol": "🍌", "number": 2, "left": 0})

    assert has_message(text, "hint-symbol", symbol="🍌")
    assert has_message(text, "hint-cost", cost=60)
    assert has_message(text, "hint-left", n=0)
