"""The small chart of how all players did in a daily."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping

from codemojex.texts.language import Language, rows
from codemojex.texts.markup import Html

_BAR_CELLS = 5
_MIN_PLAYERS = 5  # percentages of fewer players say nothing
_GUESS_RANGES = (range(1, 5), range(5, 7), range(7, 9), range(9, 11), range(11, 13))


def render_chart(language: Language, distribution: Mapping[int, int], own_guesses: int | None) -> Html:
    """Draw a bar for each range of guesses that has any players, and mark the reader's.

    Args:
        distribution: see `comparison.distribution`.
        own_guesses: the number that the reader needed; None if they did not crack the code.
    """
    player_count = sum(distribution.values())
    if player_count < _MIN_PLAYERS:
        return language.say("daily-first") if player_count <= 1 and own_guesses is not None else Html("")
    counts: Counter[range | None] = Counter()
    for guesses, players in distribution.items():
        counts[_range_of(guesses)] += players
    lines = [language.say("daily-chart", player_count)]
    for guess_range in (*_GUESS_RANGES, None):
        if counts[guess_range]:
            label = _label(language, guess_range, max(1, round(100 * counts[guess_range] / player_count)))
            if guess_range == _range_of(own_guesses or 0):
                label = language.say("daily-chart-you", label=label)
            lines.append(chart_row(counts[guess_range], max(counts.values()), label))
    return rows(*lines)


def chart_row(count: int, highest_count: int, label: str) -> Html:
    """Draw a bar and its label. The bar comes first, because labels of different widths would misalign it."""
    cells = math.ceil(_BAR_CELLS * count / highest_count)
    return Html(f"{'▰' * cells}{'▱' * (_BAR_CELLS - cells)} {label}")


def _range_of(guesses: int) -> range | None:
    """Return the range that a number of guesses is counted in; None for 0, which stands for not cracked."""
    return next((each for each in _GUESS_RANGES if guesses in each), _GUESS_RANGES[-1]) if guesses else None


def _label(language: Language, guess_range: range | None, percent: int) -> Html:
    if guess_range is None:
        return language.say("daily-chart-missed", percent=percent)
    return language.say("daily-chart-range", guess_range[-1], least=guess_range[0], percent=percent)
