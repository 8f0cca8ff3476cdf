"""The one-line tips on a board: those of a first game, the offer of a hint, and the check of a draft."""

from __future__ import annotations

from codemojex.game.consistency import DraftCheck
from codemojex.game.hints import should_offer_hint
from codemojex.game.modes import MARKS
from codemojex.game.tutorial import ScoredGuess, choose_advice
from codemojex.play.views.cards import CardView
from codemojex.texts.language import Language
from codemojex.texts.marks import format_counts
from codemojex.texts.markup import Html

CONTRADICTION_MARK = "🔎"
"""Marks both the row that a draft contradicts and the line that says why."""


def describe_check(language: Language, check: DraftCheck, *, by_number: bool = True) -> Html:
    """Say that a draft fits, or which guess it contradicts. A group's guesses have no numbers, so are spelled out."""
    if check.contradiction is None:
        return language.say("check-fits")
    row, guess, (points, exact, misplaced) = check.contradiction
    key = "check-contradicts" if by_number else "check-contradicts-symbols"
    result = str(points) if exact is None else format_counts(exact, misplaced)
    return Html(f"{CONTRADICTION_MARK} {language.say(key, row + 1, symbols=''.join(guess), result=result)}")


def tip(language: Language, view: CardView) -> Html | None:
    """Comment on a complete draft, or suggest the next move to a player who is new or stuck; otherwise return None."""
    game = view.game
    if not view.playing:
        return None
    if (check := view.draft_check) is not None:
        return describe_check(language, check)
    if not view.hints and should_offer_hint(view.results):
        return language.say("guide-stuck")
    if not view.learning:
        return None
    if not view.guesses:
        return language.say("guide-begin", game.places)
    if game.mode.spec.reveals != MARKS:
        return None
    answers = [ScoredGuess(guess.symbols, guess.exact or 0, guess.misplaced or 0) for guess in view.guesses]
    advice = choose_advice(game.keyboard.chars, answers)
    if advice is None:
        return None
    last_answer = answers[-1]
    counts = {"keep": last_answer.exact, "move": last_answer.misplaced, "replace": last_answer.absent}
    return language.say(
        f"guide-{advice.lesson}",
        symbols=advice.symbols,
        found=last_answer.exact + last_answer.misplaced,
        **counts,
    )
