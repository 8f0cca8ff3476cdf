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
    answers = [ScoredGuess(each.symbols, each.exact or 0, each.misplaced or 0) for each in view.guesses]
    found = choose_advice(game.keyboard.chars, answers)
    if found is None:
        return None
    last = answers[-1]
    counts = {"keep": last.exact, "move": last.misplaced, "replace": last.absent}
    return language.say(
        f"guide-{found.lesson}", symbols=found.symbols, found=last.exact + last.misplaced, **counts
    )
