"""Review a player's guesses using only the feedback and hints they were shown, never the secret.

A guess is valued by the information its feedback gives, in bits, and by its chance of being the secret. The best
alternative is sought in a random sample of possible and impossible codes. When very many codes remain,
guesses are evaluated against a sample of them. The count of possible codes is always exact.

Advice has a stricter measure, the number of guesses that it would save, so that sound play is left alone.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import reduce
from itertools import combinations
from math import log2
from operator import and_
from typing import NamedTuple

from codemojex.game.candidates import (
    Answer,
    Candidates,
    Code,
    Pegs,
    RandomSource,
    Table,
    Total,
    all_codes,
    build_table,
    count_symbols_in_code,
    feedback_digits,
    filter_by_answer,
)
from codemojex.game.scoring import EXACT_POINTS

MAX_SCORE = 99
"""The maximum of the skill and luck scores. The minimum is 0."""

_SAMPLE_SIZE = 500  # the maximum number of possible codes that a guess is evaluated against
_POSSIBLE_ALTERNATIVES, _RANDOM_ALTERNATIVES = 100, 50
_MIN_GAIN = 0.5  # the guesses that an alternative must save on average to be recommended
_MIN_PROBE_GAIN = (
    0.25  # the guesses that an impossible code must save over the best possible one to be preferred
)
_MAX_ENDGAME_CODES = 13  # as many as can differ in one symbol on the largest keyboard
_BITS_PER_GUESS = 2.6  # roughly what a sound guess reveals


@dataclass(frozen=True, slots=True)
class Hint:
    """A symbol that a hint showed to be in the code, and its zero-based place if the hint showed that too."""

    symbol: int
    place: int | None = None


@dataclass(frozen=True, slots=True)
class GuessResult:
    """A guess, the feedback that it received, and the hints that the player had when making it."""

    guess: Code
    answer: Answer
    hints: tuple[Hint, ...] = ()


@dataclass(frozen=True, slots=True)
class Advice:
    """A guess that is clearly better than the one that was made.

    Attributes:
        can_win: it could have been the code. Otherwise it is a probe, whose only use is to tell codes apart.
        leaves: the number of possible codes that it leaves on average, rounded.
    """

    guess: Code
    can_win: bool
    leaves: int


@dataclass(frozen=True, slots=True)
class GuessReview:
    """The coach's evaluation of one guess.

    Attributes:
        before, after: the number of possible codes before the guess and after its feedback, given the hints that
            the player had when making it.
        skill: the guess's value relative to the best guess found. None for a first guess without a hint, as all are
            equally good.
        luck: the chance that the feedback could have been worse, leaving more possible codes; 50 is average.
        best: a guess of higher value, however slightly, or None if none was found.
        ruled_out: the guessed symbols that were already known not to be in the code.
        misplaced: the guessed symbols, with their zero-based places, that were known not to be at those places.
        contradicts: the index of the first earlier guess whose feedback rules out this guess as the code.
        ignored_hint: the first hint that rules out this guess as the code.
        advice: the guess to recommend instead, or None if no guess offers a real gain.
    """

    before: int
    after: int
    skill: int | None
    luck: int
    best: Code | None = None
    ruled_out: tuple[int, ...] = ()
    misplaced: tuple[tuple[int, int], ...] = ()
    contradicts: int | None = None
    ignored_hint: Hint | None = None
    advice: Advice | None = None


def review(symbols: int, turns: Sequence[GuessResult], rng: RandomSource) -> list[GuessReview]:
    """Evaluate each guess of a game by what the player could know at the time.

    Args:
        symbols: the number of symbols on the keyboard.
        turns: the guesses in order; at least one.
    """
    reviews: list[GuessReview] = []
    candidates = all_codes(symbols, len(turns[0].guess))
    for number, turn in enumerate(turns):
        candidates = narrow_by_hints(candidates, turn.hints)
        next_candidates = candidates.after(turn.guess, turn.answer)
        guess_review = _review_guess(candidates, len(next_candidates), turn, turns[:number], rng)
        # Once only one code is left, it is recommended only once.
        is_repeat = bool(reviews) and reviews[-1].before == 1
        if guess_review.skill is not None and not is_repeat:
            guess_review = replace(guess_review, advice=_advise(candidates, turn, rng))
        reviews.append(guess_review)
        candidates = next_candidates
    return reviews


def _review_guess(
    candidates: Candidates,
    count_after: int,
    turn: GuessResult,
    earlier_turns: Sequence[GuessResult],
    rng: RandomSource,
) -> GuessReview:
    sample = candidates.sample(_SAMPLE_SIZE, rng)
    table, answer_type = build_table(sample, candidates.symbols), type(turn.answer)
    luck = _luck(table, turn)
    if not earlier_turns and not turn.hints:
        return GuessReview(len(candidates), count_after, None, luck)
    random_codes = _random_codes(candidates, rng)
    alternatives = [*rng.sample(sample, min(len(sample), _POSSIBLE_ALTERNATIVES)), *random_codes]
    best_value, best_guess = max(
        ((_guess_value(table, code, answer_type), code) for code in alternatives), key=lambda each: each[0]
    )
    value = _guess_value(table, turn.guess, answer_type)
    ruled_out = tuple(symbol for symbol in turn.guess if candidates.count_in_secret([symbol]) == 0)
    return GuessReview(
        len(candidates),
        count_after,
        round(MAX_SCORE * min(1.0, value / best_value)),
        luck,
        best_guess if best_value > value else None,
        ruled_out,
        tuple(
            (symbol, place)
            for place, symbol in enumerate(turn.guess)
            if symbol not in ruled_out and candidates.is_at(symbol, place) is False
        ),
        next(
            (
                number
                for number, each in enumerate(earlier_turns)
                if not _is_consistent(turn.guess, each, candidates.symbols)
            ),
            None,
        ),
        next((hint for hint in turn.hints if not _fits_hint(turn.guess, hint)), None),
    )


def _fits_hint(code: Code, hint: Hint) -> bool:
    return hint.symbol in code if hint.place is None else code[hint.place] == hint.symbol


def narrow_by_hints(candidates: Candidates, hints: Sequence[Hint]) -> Candidates:
    """Return the candidates that agree with all the hints."""
    for hint in hints:
        candidates = candidates.with_symbol(hint.symbol, hint.place)
    return candidates


class _Outlook(NamedTuple):
    """What a guess leads to on average: the guesses still needed after it, and the codes that it leaves."""

    guesses_needed: float
    codes_left: float
    guess: Code


class _Forecast:
    """Evaluates guesses against a sample of the possible codes."""

    def __init__(self, candidates: Candidates, answer_type: type[Answer], rng: RandomSource) -> None:
        self.sample = candidates.sample(_SAMPLE_SIZE, rng)
        self._table, self._answer_type = build_table(self.sample, candidates.symbols), answer_type
        self._scale = len(candidates) / len(self.sample)
        self._guesses_by_codes: dict[int, float] = {}
        self._partitions = [
            _partition_by_answer(self._table, code, answer_type)
            for code in (self.sample if len(self.sample) <= _MAX_ENDGAME_CODES else ())
        ]

    def outlook(self, guess: Code) -> _Outlook:
        """Return what ``guess`` leads to on average."""
        parts = _partition_by_answer(self._table, guess, self._answer_type)
        guess_count = sum(map(self._total_guesses, parts)) - _count_wins(self._table, guess)
        code_count = sum(codes.bit_count() ** 2 for codes in parts) * self._scale
        return _Outlook(guess_count / len(self.sample), code_count / len(self.sample), guess)

    def _total_guesses(self, codes: int) -> float:
        """Return the guesses needed to crack each of ``codes``, summed, if every guess is a possible code.

        An endgame is played out, because codes that differ in one symbol take far longer than their number suggests.
        """
        size = codes.bit_count()
        if not self._partitions:
            count = size * self._scale
            return size * max(2 - 1 / count, 1 + log2(count) / _BITS_PER_GUESS)
        if size <= 1:
            return size
        if codes not in self._guesses_by_codes:
            self._guesses_by_codes[codes] = size + min(
                sum(self._total_guesses(codes & part & ~(1 << index)) for part in parts)
                for index, parts in enumerate(self._partitions)
                if codes >> index & 1
            )
        return self._guesses_by_codes[codes]


def _advise(candidates: Candidates, turn: GuessResult, rng: RandomSource) -> Advice | None:
    """Return a guess that saves at least `_MIN_GAIN` guesses on average, preferring one that can win.

    A guess that turned out better than the alternative does on average gets no advice.
    """
    if is_cracked(turn):
        return None
    forecast = _Forecast(candidates, type(turn.answer), rng)
    target = forecast.outlook(turn.guess).guesses_needed - _MIN_GAIN
    count_after = len(candidates.after(turn.guess, turn.answer))
    possible_codes = rng.sample(forecast.sample, min(len(forecast.sample), _POSSIBLE_ALTERNATIVES))
    contender = min(map(forecast.outlook, possible_codes))
    if contender.guesses_needed <= target and count_after >= contender.codes_left:
        return Advice(contender.guess, True, round(contender.codes_left))
    if not _is_possible(candidates, turn.guess):
        return None  # it would be confusing to fault an impossible guess and then recommend another
    probe = min(map(forecast.outlook, _random_codes(candidates, rng)))
    is_worthwhile = probe.guesses_needed <= min(target, contender.guesses_needed - _MIN_PROBE_GAIN)
    if is_worthwhile and count_after > round(probe.codes_left):
        return Advice(probe.guess, _is_possible(candidates, probe.guess), round(probe.codes_left))
    return None


def _is_possible(candidates: Candidates, code: Code) -> bool:
    return len(candidates.after(code, _winning_pegs(code))) == 1


def is_cracked(turn: GuessResult) -> bool:
    """Return whether a guess was the code."""
    return turn.answer in (_winning_pegs(turn.guess), Total(EXACT_POINTS * len(turn.guess)))


def _winning_pegs(guess: Code) -> Pegs:
    return Pegs(len(guess), 0)


def _count_wins(table: Table, guess: Code) -> int:
    """Return 1 if ``guess`` is one of the table's codes, otherwise 0."""
    return reduce(and_, (table.at[symbol][place] for place, symbol in enumerate(guess))).bit_count()


def _random_codes(candidates: Candidates, rng: RandomSource) -> list[Code]:
    """Return random guesses, whether or not they can be the code."""
    return [
        tuple(rng.sample(range(candidates.symbols), candidates.places)) for _ in range(_RANDOM_ALTERNATIVES)
    ]


def _guess_value(table: Table, guess: Code, answer_type: type[Answer]) -> float:
    """Return the expected information of a guess in bits, plus its chance of being the code."""
    count = table.all_codes.bit_count()
    sizes = [codes.bit_count() for codes in _partition_by_answer(table, guess, answer_type)]
    return log2(count) - sum(size * log2(size) for size in sizes) / count + _count_wins(table, guess) / count


def _luck(table: Table, turn: GuessResult) -> int:
    """Return the chance that the feedback could have left more codes possible than it did, scaled to `MAX_SCORE`.

    Feedback that leaves equally many codes counts half.
    """
    actual_size = filter_by_answer(table, table.all_codes, turn.guess, turn.answer).bit_count()
    sizes = [codes.bit_count() for codes in _partition_by_answer(table, turn.guess, type(turn.answer))]
    unluckier_count = (
        sum(size for size in sizes if size > actual_size)
        + sum(size for size in sizes if size == actual_size) / 2
    )
    return round(MAX_SCORE * unluckier_count / table.all_codes.bit_count())


def _partition_by_answer(table: Table, guess: Code, answer_type: type[Answer]) -> list[int]:
    """Partition the codes of a table by the feedback that they give to ``guess``."""
    sets = [table.all_codes]
    for digits in feedback_digits(table, guess, answer_type):
        for codes_with_digit in digits:
            sets = [
                part
                for codes in sets
                for part in (codes & codes_with_digit, codes & ~codes_with_digit)
                if part
            ]
    return sets


def _is_consistent(code: Code, turn: GuessResult, symbols: int) -> bool:
    """Return whether ``code`` is consistent with the feedback in ``turn``."""
    return filter_by_answer(build_table([code], symbols), 1, turn.guess, turn.answer) == 1


@dataclass(frozen=True, slots=True)
class CountFact:
    """The fact that exactly ``number`` of these symbols are in the code."""

    symbols: tuple[int, ...]
    number: int


@dataclass(frozen=True, slots=True)
class PositionFact:
    """The fact that a symbol is, or is not, at a zero-based place."""

    symbol: int
    place: int
    is_there: bool


Fact = CountFact | PositionFact


def deduce(
    candidates: Candidates,
    earlier_candidates: Candidates,
    turns: Sequence[GuessResult],
    rng: RandomSource,
    hints: Sequence[Hint] = (),
) -> Fact | None:
    """Return one fact that holds for every remaining code, or None if there is no simple one.

    Prefer a fact that no single result states outright, and then one that only became certain with the last result.

    Args:
        candidates: the possible codes after all ``turns`` and ``hints``.
        earlier_candidates: the possible codes before the last turn.
        hints: the player's hints. A fact that follows from them alone is never returned.
    """
    best_fact, best_obviousness = None, 4
    hinted_codes = narrow_by_hints(all_codes(candidates.symbols, candidates.places), hints)
    for fact in _certain_facts(candidates, rng):
        if hints and _is_certain(hinted_codes, fact):
            continue
        obviousness = 2 * any(_is_stated_by(turn, fact) for turn in turns) + _is_certain(
            earlier_candidates, fact
        )
        if obviousness < best_obviousness:
            best_fact, best_obviousness = fact, obviousness
        if not best_obviousness:
            break
    return best_fact


def _certain_facts(candidates: Candidates, rng: RandomSource) -> Iterator[Fact]:
    """Yield the facts that are certain, the most helpful first."""
    symbols, places = range(candidates.symbols), range(candidates.places)
    counts = {symbol: candidates.count_in_secret([symbol]) for symbol in symbols}
    present_symbols = [symbol for symbol in symbols if counts[symbol] == 1]
    for symbol in present_symbols:
        yield from (PositionFact(symbol, place, True) for place in places if candidates.is_at(symbol, place))
    yield from (CountFact((symbol,), 1) for symbol in present_symbols)
    yield from (CountFact((symbol,), 0) for symbol in symbols if counts[symbol] == 0)
    yield from _group_facts(candidates, [symbol for symbol in symbols if counts[symbol] is None], rng)
    for symbol in symbols:
        if counts[symbol] != 0:
            yield from (
                PositionFact(symbol, place, False)
                for place in places
                if candidates.is_at(symbol, place) is False
            )


def _group_facts(candidates: Candidates, symbols: Sequence[int], rng: RandomSource) -> Iterator[Fact]:
    """Yield facts of the form "exactly n of these are in the code" for pairs and triples of undecided symbols."""
    sample = build_table(candidates.sample(_SAMPLE_SIZE, rng), candidates.symbols)
    for size in (2, 3):
        for group in combinations(symbols, size):
            # Check the sample first, because a fact that fails there needs no check against all codes.
            number = count_symbols_in_code(sample, sample.all_codes, group)
            if number is not None and candidates.count_in_secret(group) == number:
                yield CountFact(group, number)


def _is_certain(candidates: Candidates, fact: Fact) -> bool:
    if isinstance(fact, PositionFact):
        return candidates.is_at(fact.symbol, fact.place) is fact.is_there
    return candidates.count_in_secret(fact.symbols) == fact.number


def _is_stated_by(turn: GuessResult, fact: Fact) -> bool:
    """Return whether one result states the fact outright, by marking none or all of the guessed symbols."""
    if not isinstance(turn.answer, Pegs):
        return False
    if isinstance(fact, PositionFact):
        return turn.answer.exact == 0 and turn.guess[fact.place] == fact.symbol
    hits = turn.answer.exact + turn.answer.misplaced
    return hits in (0, len(turn.guess)) and set(fact.symbols) <= set(turn.guess)
