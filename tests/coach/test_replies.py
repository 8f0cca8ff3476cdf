"""The coach's replies, computed without a database."""

from __future__ import annotations

from codemojex.coach.replies import compute_reply
from codemojex.game.modes import Mode
from codemojex.play.aids.coaching import OpenQuestion, Question, ScoredGuess


def test_a_game_gets_the_same_review_however_often_it_is_requested():
    guesses = [ScoredGuess("🍌🍎🍒🍍", 0, 0, 2), ScoredGuess("🍎🍌🍇🍓", 400, 4, 0)]
    request = OpenQuestion(Question(1, 101, is_help=False), Mode.PEGS, "🍎🍌🍇🍓🍒🍍", guesses)

    first, *others = (compute_reply(request, f"job-{number}").data for number in range(3))

    assert others == [first, first]
