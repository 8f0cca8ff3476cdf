"""The one-line tips in a player's first game."""

from __future__ import annotations

from collections.abc import Sequence

from codemojex.game.tutorial import Lesson, Told, advice
from codemojex.texts.language import Language
from codemojex.texts.markup import Html


def guide(language: Language, keyboard: Sequence[str], places: int, answers: Sequence[Told]) -> Html | None:
    """What to do next and why; None where nothing is to be said any more.

    Args:
        keyboard: the emojis of the game, places: of its code.
        answers: those that the player was told so far, in their order.
    """
    if not answers:
        return language.say("guide-begin", places)
    said = advice(keyboard, answers)
    if said is None:
        return None
    last = answers[-1]
    match said.lesson:
        case Lesson.KEEP | Lesson.SWAP:
            return language.say(f"guide-{said.lesson}", last.exact)
        case Lesson.MOVE:
            return language.say("guide-move", last.misplaced)
        case Lesson.REST | Lesson.IN | Lesson.OUT:
            return language.say(f"guide-{said.lesson}", symbols=said.symbols)
        case Lesson.NONE | Lesson.ORDER:
            return language.say(f"guide-{said.lesson}")


def skip(language: Language) -> tuple[str, str]:
    """The button that ends it, as `menu` takes it."""
    return language.say("guide-skip"), "/skip"
