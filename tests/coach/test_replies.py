"""The coach's replies, computed without a database."""

from __future__ import annotations

from codemojex.coach.replies import compute_reply
from codemojex.game.modes import Mode
from codemojex.play.aids.coaching import GivenHint, OpenQuestion, Question, ScoredGuess


def test_a_game_gets_the_same_review_however_often_it_is_requested():
    guesses = [ScoredGuess("🍌🍎🍒🍍", 0, 0, 2), ScoredGuess("🍎🍌🍇🍓", 400, 4, 0)]
    request = OpenQuestion(Question(1, 101), Mode.PEGS, "🍎🍌🍇🍓🍒🍍", guesses)

    first, *others = (compute_reply(request, f"job-{number}").data for number in range(3))

    assert others == [first, first]


def test_advice_keeps_a_hinted_emoji_in_its_spot():
    guesses = [ScoredGuess("🍌🍎🍒🍍", 0, 0, 2), ScoredGuess("🍌🍎🍍🍒", 0, 0, 2, hint_count=1)]
    question = Question(1, 101)
    request = OpenQuestion(question, Mode.PEGS, "🍎🍌🍇🍓🍒🍍", guesses, [GivenHint("🍇", 3)])

    _, second = compute_reply(request, "job").data["guesses"]

    assert second["advice"]["symbols"][2] == "🍇"
