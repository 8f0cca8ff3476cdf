"""The one-line tips in a player's first game."""

from __future__ import annotations

from codemojex.game.modes import MARKS
from codemojex.game.tutorial import ScoredGuess, choose_advice
from codemojex.play.views.cards import CardView
from codemojex.texts.language import Language
from codemojex.texts.markup import Html


def tip(language: Language, view: CardView) -> Html | None:
    """Suggest the next move to a new player, or return None if there is nothing more to teach."""
    game = view.game
    if not view.learning or not view.playing:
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
