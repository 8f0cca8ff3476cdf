"""The mode table and the masking of scores."""

from __future__ import annotations

import pytest

from codemojex.game.candidates import Pegs, Total
from codemojex.game.modes import EXACT, MARKS, MODES, POINTS, Feedback, Mode, ModeSpec, feedback
from codemojex.store import schema


def test_every_mode_has_a_spec_and_its_name_fits_the_database_column():
    assert set(MODES) == set(Mode)
    assert max(map(len, Mode)) <= schema.games.c.mode.type.length


@pytest.mark.parametrize(
    ("mode", "while_open", "when_over", "coach"),
    [
        (Mode.PEGS, Feedback(None, 4, 2), Feedback(560, 4, 2), Pegs),
        (Mode.CLASSIC, Feedback(560), Feedback(560), Total),
        (Mode.BLIND, Feedback(), Feedback(560), None),
    ],
)
def test_feedback_masks_the_fields_that_a_mode_hides(mode, while_open, when_over, coach):
    assert feedback(mode, 560, 4, 2) == while_open
    assert feedback(mode, 560, 4, 2, over=True) == when_over
    assert mode.spec.coach is coach


def test_a_mode_reveals_nothing_by_default():
    spec = ModeSpec(rank={"exact": 1}, final=EXACT)
    assert (spec.reveals, spec.live_ranking, spec.coach) == (frozenset(), False, None)


def test_ranking_that_depends_on_a_hidden_field_is_not_shown_during_the_game():
    assert not ModeSpec(reveals=MARKS, final=POINTS, rank={"points": 1}).live_ranking


@pytest.mark.parametrize(
    ("fields", "named"),
    [
        ({"reveals": MARKS | POINTS, "rank": {"points": 1}}, "reveals"),
        ({"reveals": MARKS, "rank": {"points": 1}}, "rank"),
        ({"reveals": MARKS, "rank": {}}, "rank"),
    ],
)
def test_mode_spec_rejects_rules_that_cannot_be_displayed(fields, named):
    with pytest.raises(ValueError, match=f"^{named} must"):
        ModeSpec(**fields)
