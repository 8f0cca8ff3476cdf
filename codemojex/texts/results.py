"""The message that reports the result of a guess.

The mode decides what is shown: a blind result omits the points even if the notice contains them.
"""

from __future__ import annotations

from codemojex.game.modes import Mode, feedback
from codemojex.game.scoring import max_points
from codemojex.play.outbox import payloads
from codemojex.texts import marks
from codemojex.texts.language import Language, rows
from codemojex.texts.markup import Html

_BAR_CELLS = 10
_FEW_GUESSES_LEFT = 5  # with several players, the guesses left are shown only at or below this number
_SEPARATOR = " · "


def render_result(language: Language, data: payloads.GuessResult) -> Html:
    """Describe a scored guess: its feedback in words and as a bar, and the guesses that remain."""
    visible_feedback = feedback(
        Mode(data["mode"]), data.get("total"), data.get("exact"), data.get("misplaced")
    )
    if visible_feedback.exact is not None:
        return _marks_result(language, data, visible_feedback.exact, visible_feedback.misplaced)
    return (
        _blind_result(language, data)
        if visible_feedback.points is None
        else _points_result(language, data, visible_feedback.points)
    )


def render_late_result(language: Language, data: payloads.GuessResult) -> Html:
    """Describe a guess that was admitted after the winning one."""
    return language.say("result-late", symbols="".join(data["symbols"]))


def render_points_bar(total: int, places: int, cells: int = _BAR_CELLS) -> str:
    """Draw the points as a bar, which is full only for a correct guess."""
    filled_cells = total * cells // max_points(places)
    return "▰" * filled_cells + "▱" * (cells - filled_cells)


def _points_result(language: Language, data: payloads.GuessResult, total: int) -> Html:
    places = len(data["symbols"])
    maximum = max_points(places)
    values = {"total": total, "most": maximum, "percent": data["percent"]}
    parts = [language.say("result-classic", symbols="".join(data["symbols"]), **values)]
    if total < maximum and data["number"] > 1 and data["best"]:
        best_total = data["best"]
        is_new_best = data.get("new_best")  # absent from notices written by earlier releases
        parts.append(
            language.say("result-best-now") if is_new_best else language.say("result-best", best=best_total)
        )
    if data["rank"] and (data["of"] or 0) > 1:
        parts.append(language.say("rank", data["rank"], of=data["of"]))
    footer = [language.say("result-crack")] if total == maximum else _guesses_left(language, data)
    return _layout(parts, render_points_bar(total, places), footer)


def _marks_result(language: Language, data: payloads.GuessResult, exact: int, misplaced: int | None) -> Html:
    places = len(data["symbols"])
    text = marks.describe_marks(language, "result", exact, misplaced, symbols="".join(data["symbols"]))
    footer = [language.say("result-crack")] if exact == places else _guesses_left(language, data)
    return rows(text, *footer)


def _blind_result(language: Language, data: payloads.GuessResult) -> Html:
    text = language.say("result-blind", symbols="".join(data["symbols"]))
    return Html(_SEPARATOR.join([text, *_guesses_left(language, data)]))


def _guesses_left(language: Language, data: payloads.GuessResult) -> list[Html]:
    """Say how many guesses are left: always to a solo player, and otherwise only when few remain."""
    guesses_left = data["limit"] - data["number"]
    if guesses_left <= 0:
        return [language.say("result-none-left")]
    is_solo = (data["of"] or 0) <= 1
    return [language.say("result-left", guesses_left)] if is_solo or guesses_left <= _FEW_GUESSES_LEFT else []


def _layout(parts: list[Html], picture: str, footer: list[Html]) -> Html:
    # The bar gets its own line. If it were next to the number of guesses left, readers would take it for a picture of
    # that number.
    return Html("\n".join([_SEPARATOR.join(parts), picture, *([_SEPARATOR.join(footer)] if footer else [])]))
