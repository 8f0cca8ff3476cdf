"""A round runs related updates in their order, and never interleaves them."""

from __future__ import annotations

import pytest

from codemojex.bot.rounds import Round, Stage

ADA, BO = frozenset([1]), frozenset([2])


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        (Stage.GUESSES, Stage.KEYS, Stage.KEYS),
        (Stage.KEYS, Stage.KEYS, Stage.KEYS),
        (Stage.KEYS, Stage.GUESSES, Stage.NEXT_ROUND),
        (Stage.KEYS, Stage.PIPELINED, Stage.NEXT_ROUND),
        (Stage.KEYS, Stage.ALONE, Stage.ALONE),
        (Stage.PIPELINED, Stage.PIPELINED, Stage.NEXT_ROUND),
        (Stage.PIPELINED, Stage.ALONE, Stage.ALONE),
        (Stage.ALONE, Stage.PIPELINED, Stage.ALONE),
        (Stage.ALONE, Stage.KEYS, Stage.NEXT_ROUND),
    ],
)
def test_an_update_follows_a_related_one_and_ignores_others(first, second, expected):
    this_round = Round()
    this_round.place(first, ADA, ADA)

    assert this_round.place(second, ADA, ADA) is expected
    assert this_round.place(second, BO, BO) is second
