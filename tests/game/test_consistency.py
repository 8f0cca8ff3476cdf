"""Which visible result a draft contradicts."""

from __future__ import annotations

import random

import pytest

from codemojex.game.consistency import Contradiction, DraftCheck, check_draft
from codemojex.game.keyboards import Level, keyboard
from codemojex.game.modes import Feedback, Mode, feedback


def visible_result(mode: Mode, code: list[str], guess: list[str]) -> Feedback:
    """Score a guess from the rules in the player's guide, without the game's own scoring."""
    offsets = [abs(code.index(symbol) - place) for place, symbol in enumerate(guess) if symbol in code]
    exact = offsets.count(0)
    return feedback(mode, sum(100 - 20 * offset for offset in offsets), exact, len(offsets) - exact)


def test_check_draft_returns_the_latest_contradicted_row_and_what_it_would_have_scored():
    results = [(guess, Feedback(exact=2, misplaced=2)) for guess in ("bacd", "abdc", "dcab", "acbd")]

    assert check_draft("abcd", results) == DraftCheck(
        Contradiction(2, "dcab", Feedback(exact=0, misplaced=4), Feedback(exact=2, misplaced=2))
    )
    assert check_draft("abcd", results[:2]) == DraftCheck(None)
    assert check_draft("abcd", []) is None


@pytest.mark.slow
@pytest.mark.parametrize("level", Level)
@pytest.mark.parametrize("mode", Mode)
def test_a_row_is_marked_exactly_when_the_draft_contradicts_a_visible_result(mode, level):
    rng, symbols = random.Random(f"{mode} {level}"), keyboard("fruit", level).chars
    outcomes = set()

    for _ in range(1_000):
        secret, draft, *guesses = (rng.sample(symbols, level.places) for _ in range(rng.randint(3, 8)))
        draft = rng.choice([draft, draft, secret, guesses[0], [secret[1], secret[0], *secret[2:]]])
        results = [(guess, visible_result(mode, secret, guess)) for guess in guesses]
        contradictions = [
            Contradiction(index, guess, would_score, seen)
            for index, (guess, seen) in enumerate(results)
            if (would_score := visible_result(mode, draft, guess)) != seen
        ]

        check = check_draft(draft, results)

        if mode is Mode.BLIND:
            assert (check, contradictions) == (None, [])
        elif repeated := [each for each in contradictions if each.guess == draft]:
            assert check == DraftCheck(repeated[0], repeats=True)
        else:
            assert check == DraftCheck(contradictions[-1] if contradictions else None)
        outcomes.add(bool(contradictions))

    assert outcomes == ({False} if mode is Mode.BLIND else {False, True})
