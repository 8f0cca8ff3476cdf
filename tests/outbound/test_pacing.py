"""The timing of draft edits, in a model of a player who taps six buttons in Telegram Desktop."""

from __future__ import annotations

import math
import random
from collections.abc import Sequence
from itertools import accumulate

import pytest

from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.pacing import edit_delay_s

GUESSES, TAPS = 4_000, 6
PRESS_S = 0.1  # how long a button is down
SHORTEST_GAP_S = 0.25


def loses_a_tap(gaps: Sequence[float], latency_s: float, budgets: Budgets) -> bool:
    """Return whether an edit appears while a button is down. ``gaps`` are the times between the releases."""
    taps = list(accumulate(gaps, initial=0.0))
    due_times = [tap + edit_delay_s(gap, budgets) for tap, gap in zip(taps, [None, *gaps], strict=True)]
    edits = [due + latency_s for due, next_tap in zip(due_times, taps[1:], strict=False) if due <= next_tap]
    return any(tap - PRESS_S <= edit <= tap for tap in taps for edit in edits)


def lost_share(median_gap_s: float, latency_s: float, budgets: Budgets) -> float:
    """Return the share of guesses that lose a tap, if the gaps are log-normal."""
    rng, mu = random.Random(1), math.log(median_gap_s - SHORTEST_GAP_S)
    guesses = (
        [SHORTEST_GAP_S + rng.lognormvariate(mu, 0.6) for _ in range(TAPS - 1)] for _ in range(GUESSES)
    )
    return sum(loses_a_tap(gaps, latency_s, budgets) for gaps in guesses) / GUESSES


@pytest.mark.parametrize(
    ("gap_s", "delay_s"), [(None, 1.5), (0.0, 1.5), (1.2, 1.5), (1.21, 0.0), (60.0, 0.0)]
)
def test_only_a_slow_tap_is_shown_at_once(gap_s: float | None, delay_s: float) -> None:
    assert edit_delay_s(gap_s, Budgets()) == delay_s


@pytest.mark.slow
@pytest.mark.parametrize("latency_s", [0.2, 0.4])
@pytest.mark.parametrize("median_gap_s", [0.5, 0.8, 1.5, 3.0])
def test_few_guesses_lose_a_tap_at_any_pace(median_gap_s: float, latency_s: float) -> None:
    assert lost_share(median_gap_s, latency_s, Budgets()) <= 0.12


@pytest.mark.slow
def test_neither_half_of_the_rule_is_enough() -> None:
    always_at_once, always_after_a_pause = Budgets(draft_interval_s=0.0), Budgets(draft_interval_s=math.inf)

    assert lost_share(0.8, 0.4, always_at_once) > 0.12
    assert lost_share(1.5, 0.2, always_after_a_pause) > 0.12
