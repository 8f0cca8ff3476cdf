"""The message that reports the result of a guess.

The mode decides what is shown: a blind result omits the points even if the notice contains them.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from codemojex.game.modes import Mode
from codemojex.game.scoring import crack
from codemojex.texts.language import Language
from codemojex.texts.markup import Html

_CELLS = 10
_FEW = 5  # guesses left that are worth a word in company
_DOT = " · "


def result(language: Language, data: Mapping[str, Any]) -> Html:
    """One scored guess: what it earned, the same as a picture, and what is left to do."""
    return _SAID[Mode(data["mode"])](language, data)


def late(language: Language, data: Mapping[str, Any]) -> Html:
    """A guess that was admitted after the crack."""
    return language.say("result-late", symbols="".join(data["symbols"]))


def bar(total: int, places: int, cells: int = _CELLS) -> str:
    """Points as a picture; full only for a crack."""
    full = total * cells // crack(places)
    return "▰" * full + "▱" * (cells - full)


def pegs(exact: int, misplaced: int, places: int) -> str:
    """A peg for each place: in place, elsewhere, not in the code. Their order says nothing of the positions."""
    return "●" * exact + "○" * misplaced + "·" * (places - exact - misplaced)


def _classic(language: Language, data: Mapping[str, Any]) -> Html:
    total, places = data["total"], len(data["symbols"])
    most = crack(places)
    earned = {"total": total, "most": most, "percent": data["percent"]}
    said = [language.say("result-classic", symbols="".join(data["symbols"]), **earned)]
    if total < most and data["number"] > 1 and data["best"]:
        best = data["best"]
        new = data.get("new_best")  # a notice of an earlier version has no such field
        said.append(language.say("result-best-now") if new else language.say("result-best", best=best))
    if data["rank"] and data["of"] > 1:
        said.append(language.say("rank", data["rank"], of=data["of"]))
    below = [language.say("result-crack")] if total == most else _left(language, data)
    return _told(said, bar(total, places), below)


def _pegs(language: Language, data: Mapping[str, Any]) -> Html:
    exact, misplaced, places = data["exact"], data["misplaced"], len(data["symbols"])
    said = language.say("result-pegs", symbols="".join(data["symbols"]), exact=exact, misplaced=misplaced)
    below = [language.say("result-crack")] if exact == places else _left(language, data)
    return _told([said], pegs(exact, misplaced, places), below)


def _blind(language: Language, data: Mapping[str, Any]) -> Html:
    said = language.say("result-blind", symbols="".join(data["symbols"]))
    return Html(_DOT.join([said, *_left(language, data)]))


_SAID = {Mode.CLASSIC: _classic, Mode.PEGS: _pegs, Mode.BLIND: _blind}


def _left(language: Language, data: Mapping[str, Any]) -> list[Html]:
    """How many guesses are left, to who plays alone; in company only when they run short."""
    left = data["limit"] - data["number"]
    if left <= 0:
        return [language.say("result-none-left")]
    alone = (data["of"] or 0) <= 1
    return [language.say("result-left", left)] if alone or left <= _FEW else []


def _told(said: list[Html], picture: str, below: list[Html]) -> Html:
    # The picture stands alone: beside the guesses that are left it would be taken for them.
    return Html("\n".join([_DOT.join(said), picture, *([_DOT.join(below)] if below else [])]))
