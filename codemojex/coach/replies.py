"""Compute the coach's reply, as notice data, from one player's guesses, feedback and hints."""

from __future__ import annotations

import random
from collections.abc import Iterable, Sequence

from codemojex.game.candidates import Answer, Pegs, Total, all_codes
from codemojex.game.coaching import (
    Fact,
    GuessResult,
    GuessReview,
    Hint,
    PositionFact,
    deduce,
    is_cracked,
    narrow_by_hints,
    review,
)
from codemojex.play.aids.coaching import OpenQuestion, Question, ScoredGuess
from codemojex.play.outbox import kinds, payloads
from codemojex.play.outbox.new_notice import NewNotice


def compute_reply(request: OpenQuestion, seed: str) -> NewNotice:
    """Compute the reply to a coach request. This can take several seconds.

    Args:
        seed: the random seed for an in-game tip. A review is seeded from the guesses instead, so that the chat and
            the Mini App show the same review.
    """
    question = request.question
    turns = [_to_turn(request, guess) for guess in request.guesses]
    edits: payloads.Replacing = {} if question.edits is None else {"edits": question.edits}
    if not turns:
        return reply_to(question, kinds.COACH_WAITS, edits)
    if request.is_help:
        tip = _tip_data(request.symbols, turns, _to_hints(request), random.Random(seed))
        if request.group is not None:
            tip["group"] = request.group
        return reply_to(question, kinds.COACH_HELPS, payloads.CoachTip({**tip, **edits}))
    rng = random.Random("".join(guess.symbols for guess in request.guesses))
    review_data = _review_data(request.symbols, turns, rng, _to_hints(request))
    return reply_to(question, kinds.COACH_REVIEWS, payloads.CoachReview({**review_data, **edits}))


def reply_to(question: Question, kind: kinds.Kind[kinds.Payload], data: kinds.Payload) -> NewNotice:
    """Return a notice for the player who asked a question."""
    player_id = question.player_id
    return kind.to(
        player_id, data, thread_id=question.thread_id, player_id=player_id, game_id=question.game_id
    )


def _to_turn(request: OpenQuestion, guess: ScoredGuess) -> GuessResult:
    kind = request.mode.spec.coach
    if kind is None:
        raise ValueError(f"the coach is not available in {request.mode} mode")
    answer: Answer = Pegs(guess.exact, guess.misplaced) if kind is Pegs else Total(guess.points)
    code = tuple(request.symbols.index(symbol) for symbol in guess.symbols)
    return GuessResult(code, answer, _to_hints(request)[: guess.hint_count])


def _to_hints(request: OpenQuestion) -> tuple[Hint, ...]:
    return tuple(
        Hint(request.symbols.index(hint.symbol), None if hint.position is None else hint.position - 1)
        for hint in request.hints
    )


def _tip_data(
    symbols: str, turns: Sequence[GuessResult], hints: Sequence[Hint], rng: random.Random
) -> payloads.CoachTip:
    previous_codes = remaining_codes = all_codes(len(symbols), len(turns[0].guess))
    for turn in turns:
        previous_codes, remaining_codes = remaining_codes, remaining_codes.after(turn.guess, turn.answer)
    remaining_codes = narrow_by_hints(remaining_codes, hints)
    previous_codes = narrow_by_hints(previous_codes, turns[-1].hints)
    fact = deduce(remaining_codes, previous_codes, turns, rng, hints)
    return {"left": len(remaining_codes), "fact": None if fact is None else _fact_data(symbols, fact)}


def _fact_data(symbols: str, fact: Fact) -> payloads.PlaceFact | payloads.CountFact:
    if isinstance(fact, PositionFact):
        return {"symbol": symbols[fact.symbol], "place": fact.place + 1, "there": fact.is_there}
    return {"symbols": _to_symbols(symbols, fact.symbols), "number": fact.number}


def _review_data(
    symbols: str, turns: Sequence[GuessResult], rng: random.Random, hints: Sequence[Hint] = ()
) -> payloads.CoachReview:
    guesses, hint_count = [], 0
    for turn, verdict in zip(turns, review(len(symbols), turns, rng), strict=True):
        guess = _verdict_data(symbols, turn, verdict)
        if new_hints := turn.hints[hint_count:]:
            guess["hints"] = _hints_data(symbols, new_hints)
            hint_count = len(turn.hints)
        guesses.append(guess)
    if unused_hints := hints[hint_count:]:
        guesses[-1]["hints_after"] = _hints_data(symbols, unused_hints)
    return {"guesses": guesses}


def _hints_data(symbols: str, hints: Sequence[Hint]) -> list[payloads.ReviewedHint]:
    return [
        {"symbol": symbols[hint.symbol], "place": None if hint.place is None else hint.place + 1}
        for hint in hints
    ]


def _verdict_data(symbols: str, turn: GuessResult, verdict: GuessReview) -> payloads.ReviewedGuess:
    data: payloads.ReviewedGuess = {
        "symbols": _to_symbols(symbols, turn.guess),
        "before": verdict.before,
        "after": verdict.after,
        "skill": verdict.skill,
        "luck": verdict.luck,
        "cracked": is_cracked(turn),
        "best": None if verdict.best is None else _to_symbols(symbols, verdict.best),
        "out": _to_symbols(symbols, verdict.ruled_out),
        "misplaced": [[symbols[symbol], place + 1] for symbol, place in verdict.misplaced],
        "against": None if verdict.contradicts is None else verdict.contradicts + 1,
    }
    if verdict.ignored_hint is not None:
        data["against_hint"] = symbols[verdict.ignored_hint.symbol]
    if advice := verdict.advice:
        data["advice"] = {
            "symbols": _to_symbols(symbols, advice.guess),
            "can_win": advice.can_win,
            "leaves": advice.leaves,
        }
    return data


def _to_symbols(symbols: str, indexes: Iterable[int]) -> str:
    return "".join(symbols[index] for index in indexes)
