"""The one-line tips on a board: those of a first game, the offer of a hint, and the check of a guess."""

from __future__ import annotations

from codemojex.game.consistency import Contradiction, DraftCheck
from codemojex.game.hints import should_offer_hint
from codemojex.game.modes import MARKS, Feedback
from codemojex.game.tutorial import ScoredGuess, choose_advice
from codemojex.play.views.cards import CardView
from codemojex.texts.language import Language, rows
from codemojex.texts.marks import CONTRADICTION, format_counts
from codemojex.texts.markup import Html


def describe_check(language: Language, check: DraftCheck, *, by_number: bool = True) -> Html:
    """Say that a draft fits, or which guess it contradicts. A group's guesses have no numbers, so are spelled out."""
    if check.contradiction is None:
        return language.say("check-fits")
    if not check.repeats:
        return _describe_contradiction(language, "check-draft", check.contradiction, by_number=by_number)
    key, seen = "check-tried" if by_number else "check-tried-group", check.contradiction.seen
    if seen.misplaced is None:
        return Html(f"{CONTRADICTION} {language.say(key)} {language.say('check-scored', seen=_score(seen))}")
    return _describe_contradiction(language, key, check.contradiction, by_number=by_number)


def _describe_contradiction(
    language: Language, conclusion_key: str, contradiction: Contradiction, *, by_number: bool = True
) -> Html:
    """State the conclusion, and then what the earlier result requires of the code."""
    row, guess, would_score, seen = contradiction
    if seen.exact is not None and seen.misplaced is not None:
        key = "check-marks" if by_number else "check-marks-symbols"
        values = {"advice": _advise(language, seen.exact, seen.misplaced, len(guess))}
    else:
        key = "check-score" if by_number else "check-score-symbols"
        values = {"result": _score(would_score), "seen": _score(seen)}
    reason = language.say(key, row + 1, symbols="".join(guess), **values)
    return Html(f"{CONTRADICTION} {language.say(conclusion_key)} {reason}")


def _advise(language: Language, keep: int, move: int, places: int) -> Html:
    """Say what to do with every emoji of a guess, so that no draft that follows the advice can get it again."""
    if keep and move:
        advice = language.say("check-keep-move", keep=keep, move=move)
        return advice if keep + move == places else language.say("check-then-drop", advice=advice)
    if keep:
        return language.say("check-keep", keep=keep)
    if move == places:
        return language.say("check-move-all")
    return language.say("check-move" if move else "check-none", move=move)


def _score(result: Feedback) -> Html:
    return Html(str(result.points) if result.exact is None else format_counts(result.exact, result.misplaced))


def tip(language: Language, view: CardView) -> Html | None:
    """Check a complete draft or a typed guess, or suggest a move to a new or stuck player; otherwise return None."""
    if not view.playing:
        return None
    if (check := view.draft_check) is not None:
        return describe_check(language, check)
    if view.repeats_guess:  # in blind mode, or with the check off
        return Html(f"🔁 {language.say('check-tried')}")
    offer = [language.say("guide-stuck")] if not view.hints and should_offer_hint(view.results) else []
    lesson, contradiction = _lesson(language, view), view.contradiction
    if contradiction is None:
        return offer[0] if offer else lesson
    if lesson is not None:  # it already says what to keep and move, and two such instructions would confuse
        return rows(Html(f"{CONTRADICTION} {language.say('check-brief', contradiction.row + 1)}"), lesson)
    return rows(_describe_contradiction(language, "check-typed", contradiction), *offer)


def _lesson(language: Language, view: CardView) -> Html | None:
    """Suggest the next move, at the start of a player's first game."""
    game = view.game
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
