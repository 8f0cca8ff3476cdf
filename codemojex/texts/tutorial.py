"""The one-line tips on a board: those of a first game, and the offer of a hint."""

from __future__ import annotations

from codemojex.game.hints import should_offer_hint
from codemojex.game.modes import MARKS, Feedback
from codemojex.game.tutorial import ScoredGuess, choose_advice
from codemojex.play.views.cards import CardView
from codemojex.texts.language import Language
from codemojex.texts.markup import Html


def tip(language: Language, view: CardView) -> Html | None:
    """Suggest the next move to a player who is new or stuck, or return None if there is nothing to suggest."""
    game = view.game
    if not view.playing:
        return None
    if not view.hints and should_offer_hint(
        [
            (guess.symbols, Feedback(points=guess.total, exact=guess.exact, misplaced=guess.misplaced))
            for guess in view.guesses
        ]
    ):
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
