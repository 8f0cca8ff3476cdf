"""Compute the coach's reply, as notice data, from one player's guesses and feedback."""

from __future__ import annotations

import random
from collections.abc import Iterable, Sequence
from typing import Any

from codemojex.game.candidates import Answer, Pegs, Total, everything
from codemojex.game.coaching import Fact, Placed, Turn, Verdict, consequence, review
from codemojex.game.scoring import IN_PLACE
from codemojex.play.aids.coaching import OpenQuestion, Told
from codemojex.play.outbox.outbox import Draft


def answered(asked: OpenQuestion, seed: str) -> Draft:
    """Compute the reply to a coach request. This can take several seconds.

    Args:
        seed: makes help repeatable. A review depends only on the game, so the chat and the Mini App agree on it.
    """
    question = asked.question
    turns = [_turn(asked, told) for told in asked.told]
    if not turns:
        kind, data = "coach_waits", {}
    elif question.helps:
        kind, data = "coach_helps", _help(asked.symbols, turns, random.Random(seed))
    else:
        dice = random.Random("".join(told.symbols for told in asked.told))
        kind, data = "coach_reviews", _review(asked.symbols, turns, dice)
    if question.edits is not None:
        data["edits"] = question.edits
    return Draft(
        question.player_id,
        kind,
        data,
        thread_id=question.thread_id,
        player_id=question.player_id,
        game_id=question.game_id,
    )


def _turn(asked: OpenQuestion, told: Told) -> Turn:
    kind = asked.mode.spec.coach
    if kind is None:
        raise ValueError(f"the coach is not available in {asked.mode} mode")
    answer: Answer = Pegs(told.exact, told.misplaced) if kind is Pegs else Total(told.points)
    return Turn(tuple(asked.symbols.index(symbol) for symbol in told.symbols), answer)


def _help(symbols: str, turns: Sequence[Turn], dice: random.Random) -> dict[str, Any]:
    before = left = everything(len(symbols), len(turns[0].guess))
    for turn in turns:
        before, left = left, left.after(turn.guess, turn.answer)
    fact = consequence(left, before, turns, dice)
    return {"left": len(left), "fact": None if fact is None else _fact(symbols, fact)}


def _fact(symbols: str, fact: Fact) -> dict[str, Any]:
    if isinstance(fact, Placed):
        return {"symbol": symbols[fact.symbol], "place": fact.place + 1, "there": fact.there}
    return {"symbols": _written(symbols, fact.symbols), "number": fact.number}


def _review(symbols: str, turns: Sequence[Turn], dice: random.Random) -> dict[str, Any]:
    verdicts = review(len(symbols), turns, dice)
    return {"guesses": [_verdict(symbols, *each) for each in zip(turns, verdicts, strict=True)]}


def _verdict(symbols: str, turn: Turn, verdict: Verdict) -> dict[str, Any]:
    return {
        "symbols": _written(symbols, turn.guess),
        "before": verdict.before,
        "after": verdict.after,
        "skill": verdict.skill,
        "luck": verdict.luck,
        "cracked": turn.answer == _cracking(turn),
        "best": None if verdict.best is None else _written(symbols, verdict.best),
        "out": _written(symbols, verdict.ruled_out),
        "misplaced": [[symbols[symbol], place + 1] for symbol, place in verdict.misplaced],
        "against": None if verdict.against is None else verdict.against + 1,
    }


def _cracking(turn: Turn) -> Answer:
    """Return the feedback that a correct guess receives."""
    places = len(turn.guess)
    return Pegs(places, 0) if isinstance(turn.answer, Pegs) else Total(IN_PLACE * places)


def _written(symbols: str, numbers: Iterable[int]) -> str:
    return "".join(symbols[number] for number in numbers)
