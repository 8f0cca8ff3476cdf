"""Check a draft against the results that a player can see. The secret is not an input, so a check cannot leak it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from codemojex.game.modes import Feedback
from codemojex.game.scoring import score

VisibleResult = tuple[Sequence[str], Feedback]
"""A guess, and as much of its score as the mode shows."""


class Contradiction(NamedTuple):
    """An earlier guess, its 0-based index, its result if the draft were the code, and the result that it has."""

    row: int
    guess: Sequence[str]
    would_score: Feedback
    seen: Feedback


class DraftCheck(NamedTuple):
    """The outcome of `check_draft`. ``contradiction`` is None if the draft fits every result.

    If the draft ``repeats`` a guess, the contradiction is with that guess.
    """

    contradiction: Contradiction | None
    repeats: bool = False


def check_draft(draft: Sequence[str], results: Sequence[VisibleResult]) -> DraftCheck | None:
    """Check a complete draft. Return None if no result is visible, as in blind mode."""
    if all(seen == Feedback() for _, seen in results):
        return None
    for row, result in enumerate(results):
        if list(result[0]) == list(draft) and (contradiction := find_contradiction(draft, [result])):
            return DraftCheck(contradiction._replace(row=row), repeats=True)
    return DraftCheck(find_contradiction(draft, results))


def find_contradiction(code: Sequence[str], results: Sequence[VisibleResult]) -> Contradiction | None:
    """Return the latest result that rules out ``code``, if any. On a board, that row is the nearest to the draft."""
    for row, (guess, seen) in reversed(list(enumerate(results))):
        result = score(code, guess)
        would_score = Feedback(
            None if seen.points is None else result.total,
            None if seen.exact is None else result.exact,
            None if seen.misplaced is None else result.misplaced,
        )
        if would_score != seen:
            return Contradiction(row, guess, would_score, seen)
    return None
