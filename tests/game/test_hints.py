"""The choice of a hint's position, checked against a plain search of all codes."""

from __future__ import annotations

import itertools
import random

import pytest

from codemojex.game import hints
from codemojex.game.candidates import Candidates, Pegs, Total
from codemojex.game.hints import MAX_CLUES, Clue, RevealedSymbol, choose_position, should_offer_hint
from codemojex.game.keyboards import Level, keyboard
from codemojex.game.modes import Mode, feedback
from codemojex.game.scoring import score

FIRST, EXPERT = keyboard(level=Level.FIRST), keyboard(level=Level.EXPERT)
CODES = list(map("".join, itertools.permutations(FIRST.chars, FIRST.places)))


def clue(answer_type, secret, guess):
    result = score(secret, guess)
    return Clue(guess, Pegs(result.exact, result.misplaced) if answer_type is Pegs else Total(result.total))


def random_games(answer_type):
    """Yield a secret, the clues and hints that a player has, and the codes that fit them."""
    rng = random.Random(1)
    for _ in range(50):
        secret, *guesses = rng.sample(CODES, rng.randint(1, 8))
        clues = [clue(answer_type, secret, guess) for guess in guesses]
        index = rng.randrange(FIRST.places)
        earlier_hints = rng.choice([[], *([RevealedSymbol(secret[index], at)] for at in (index + 1, None))])
        possible_codes = [
            code
            for code in CODES
            if all(symbol in (code if at is None else code[at - 1]) for symbol, at in earlier_hints)
            and all(clue(answer_type, code, each.guess) == each for each in clues)
        ]
        yield secret, clues, earlier_hints, possible_codes


def position_for(clues, earlier_hints):
    return choose_position(FIRST, clues, earlier_hints, clues[-1].guess if clues else None, random.Random)


@pytest.mark.slow
@pytest.mark.parametrize("answer_type", [Pegs, Total])
def test_a_hint_rules_out_a_possible_code_or_corrects_the_last_guess(answer_type):
    outcomes = set()

    for secret, clues, earlier_hints, possible_codes in random_games(answer_type):
        index = position_for(clues, earlier_hints) - 1
        revealed_indexes = {at - 1 for _, at in earlier_hints if at}
        assert index not in revealed_indexes
        if len(possible_codes) > 1:
            outcomes.add("rules out")
            assert any(code[index] != secret[index] for code in possible_codes)
        elif wrong_indexes := {n for n in range(4) if clues[-1].guess[n] != secret[n]} - revealed_indexes:
            outcomes.add("corrects")
            assert index in wrong_indexes

    assert outcomes == {"rules out", "corrects"}


@pytest.mark.slow
@pytest.mark.parametrize("answer_type", [Pegs, Total])
def test_a_search_that_reaches_its_limits_still_gives_a_new_position(monkeypatch, answer_type):
    monkeypatch.setattr(hints, "_SAMPLE_SIZE", 3)
    monkeypatch.setattr(hints, "_MAX_PASSES", {answer_type: 0})

    for _, clues, earlier_hints, _ in random_games(answer_type):
        assert position_for(clues, earlier_hints) in {1, 2, 3, 4} - {at for _, at in earlier_hints}


def test_a_hint_avoids_a_lock_unless_the_clues_refute_it_or_only_locked_positions_have_news():
    a, b, c, d, e, f = FIRST.chars

    def position(guesses, *locked):
        clues = [clue(Pegs, a + b + c + d, guess) for guess in guesses]
        return choose_position(FIRST, clues, [], guesses[-1] if guesses else None, random.Random, locked)

    assert position([]) == 1
    assert position([], a, None, None, None) == position([], f, None, None, None) == 2
    assert position([], a, b, c, d) == 1
    assert position([b + a + d + c], b, None, None, None) == 1  # no emoji of that guess was in its spot
    # Only the first two emojis can still be swapped, so the free positions are known and right in the last guess.
    guesses = [e + f + c + d, f + e + c + d, c + d + a + b, c + d + e + f, e + f + c + a, f + e + c + d]
    assert position(guesses, a, b, None, None) == 1


@pytest.mark.slow
def test_the_least_certain_position_is_chosen():
    for _, clues, earlier_hints, possible_codes in random_games(Pegs):
        if len(possible_codes) > 1:
            top_counts = [max(map(column.count, column)) for column in zip(*possible_codes, strict=True)]
            assert top_counts[position_for(clues, earlier_hints) - 1] == min(top_counts)


@pytest.mark.slow
@pytest.mark.parametrize(("answer_type", "max_passes"), [(Pegs, 14), (Total, 6)])
def test_many_repetitive_results_at_expert_level_take_few_passes(monkeypatch, answer_type, max_passes):
    secret, absent_symbols = "".join(EXPERT.chars[:6]), EXPERT.chars[6:12]
    clues = [clue(answer_type, secret, "".join(guess)) for guess in itertools.permutations(absent_symbols)]
    passes, after = [], Candidates.after
    monkeypatch.setattr(Candidates, "after", lambda *args: passes.append(args[1]) or after(*args))

    assert 1 <= choose_position(EXPERT, clues, [], None, random.Random) <= 6
    assert len(passes) == max_passes


@pytest.mark.parametrize(
    "clues",
    [[clue(Pegs, CODES[0], CODES[-1])] * (MAX_CLUES + 1), [Clue(CODES[0], Pegs(3, 1))]],
    ids=["too many results", "an impossible result"],
)
def test_a_hint_is_given_whatever_the_results(monkeypatch, clues):
    monkeypatch.setattr(hints, "_SAMPLE_SIZE", 100)

    assert position_for(clues, [RevealedSymbol(CODES[0][0], 1)]) in (2, 3, 4)


@pytest.mark.parametrize(
    ("mode", "answer_type"), [(Mode.PEGS, Pegs), (Mode.CLASSIC, Total), (Mode.BLIND, None)]
)
def test_the_hint_is_offered_once_after_the_third_guess_that_was_ruled_out(mode, answer_type):
    rng = random.Random(2)
    for _ in range(30):
        secret, *guesses = rng.sample(CODES, 10)
        scores = [score(secret, guess) for guess in guesses]
        seen = [feedback(mode, each.total, each.exact, each.misplaced) for each in scores]
        results = list(zip(guesses, seen, strict=True))
        ruled_out = [
            number
            for number, guess in enumerate(guesses, 1)
            if answer_type
            and any(
                clue(answer_type, guess, old) != clue(answer_type, secret, old)
                for old in guesses[: number - 1]
            )
        ]

        assert [number for number in range(10) if should_offer_hint(results[:number])] == ruled_out[2:3]
