"""The choice of a hint's position, checked against a plain search of all codes."""

from __future__ import annotations

import itertools
import random

import pytest

from codemojex.game import hints
from codemojex.game.candidates import Candidates, Pegs, Total
from codemojex.game.hints import MAX_CLUES, Clue, RevealedSymbol, choose_position
from codemojex.game.keyboards import Level, keyboard
from codemojex.game.refusals import NoUsefulHint
from codemojex.game.scoring import score

FIRST, EXPERT = keyboard(level=Level.FIRST), keyboard(level=Level.EXPERT)
CODES = list(map("".join, itertools.permutations(FIRST.chars, FIRST.places)))


@pytest.fixture(autouse=True)
def _empty_cache():
    yield
    hints._search.cache_clear()


def clue(answer_type, secret, guess):
    result = score(secret, guess)
    return Clue(guess, Pegs(result.exact, result.misplaced) if answer_type is Pegs else Total(result.total))


def random_games(answer_type):
    """Yield a secret, the clues and hints that a player has, and the codes that fit them."""
    rng = random.Random(1)
    for _ in range(50):
        secret, *guesses = rng.sample(CODES, rng.randint(1, 6))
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


@pytest.mark.parametrize("answer_type", [Pegs, Total])
@pytest.mark.parametrize("is_limited", [False, True])
def test_a_hint_rules_out_a_possible_code_or_is_refused(monkeypatch, answer_type, is_limited):
    if is_limited:
        monkeypatch.setattr(hints, "_SAMPLE_SIZE", 12)
        monkeypatch.setattr(hints, "_MAX_PASSES", {answer_type: 1})
    outcomes = set()

    for secret, clues, earlier_hints, possible_codes in random_games(answer_type):
        try:
            index = choose_position(FIRST, clues, earlier_hints, random.Random) - 1
        except NoUsefulHint as refusal:
            outcomes.add("proven" if refusal.is_code_proven else "not found")
            is_code_proven = refusal.is_code_proven
        else:
            outcomes.add("hint")
            is_code_proven = False
            assert any(code[index] != secret[index] for code in possible_codes)
        assert not is_code_proven or possible_codes == [secret]

    assert outcomes == {"hint", "proven", *(["not found"] if is_limited else [])}


def test_the_least_certain_position_is_chosen():
    for _, clues, earlier_hints, possible_codes in random_games(Pegs):
        if len(possible_codes) > 1:
            top_counts = [max(map(column.count, column)) for column in zip(*possible_codes, strict=True)]
            assert top_counts[choose_position(FIRST, clues, earlier_hints, random.Random) - 1] == min(
                top_counts
            )


@pytest.mark.parametrize(("answer_type", "max_passes"), [(Pegs, 14), (Total, 6)])
def test_many_repetitive_results_at_expert_level_take_few_passes(monkeypatch, answer_type, max_passes):
    secret, absent_symbols = "".join(EXPERT.chars[:6]), EXPERT.chars[6:12]
    clues = [clue(answer_type, secret, "".join(guess)) for guess in itertools.permutations(absent_symbols)]
    passes, after = [], Candidates.after
    monkeypatch.setattr(Candidates, "after", lambda *args: passes.append(args[1]) or after(*args))

    assert 1 <= choose_position(EXPERT, clues, [], random.Random) <= 6
    assert len(passes) == max_passes


def test_no_hint_is_given_if_there_are_too_many_results_to_check():
    with pytest.raises(NoUsefulHint) as refusal:
        choose_position(FIRST, [clue(Pegs, CODES[0], CODES[-1])] * (MAX_CLUES + 1), [], random.Random)

    assert not refusal.value.is_code_proven
