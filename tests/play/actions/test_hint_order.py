"""The coach's review knows which hints came before each guess, also if one transaction stored them all."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

import pytest

from codemojex.play.actions import coach, games, guesses, hints
from codemojex.play.actions.guesses import TypedText
from codemojex.play.aids import coaching
from codemojex.play.context import Context
from codemojex.play.lifecycle import votes
from emq import mint
from tests.play.actions.front_end import ADA, HARD
from tests.play.makers import T0, WRONG


async def hints_before_each_guess(runner, moves: str, *, step: timedelta) -> list[int]:
    """Make a guess for each "g" and take a hint for each "h". Each move's clock is ``step`` ahead of the last one's."""
    game = (await runner.run(ADA, games.start, HARD)).game

    def play(session):
        for number, move in enumerate(moves, 1):
            with Context(replace(session, now=T0 + number * step), ADA) as ctx:
                if move == "h":
                    hints.ask(ctx)
                else:
                    guesses.submit(ctx, TypedText(WRONG[number], message_id=number))
        votes.end(session.tx, game.id, T0, mint, "UTC")

    await runner.transact(play, await runner.load_gate())
    await runner.run(ADA, coach.review, game.id)
    [job] = await runner.store.read(lambda tx: coaching.pending_jobs(tx, 10))
    question = await runner.store.read(lambda tx: coaching.find_question(tx, job.id))
    return [guess.hint_count for guess in question.guesses]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("moves", "expected"),
    [("gghghg", [0, 0, 1, 2]), ("gh", [0]), ("hg", [1]), ("ghhgg", [0, 2, 2]), ("hggh", [1, 1])],
)
@pytest.mark.parametrize("step", [timedelta(0), timedelta(seconds=1)], ids=["at once", "apart"])
async def test_a_guess_follows_exactly_the_hints_that_were_taken_before_it(runner, moves, expected, step):
    assert await hints_before_each_guess(runner, moves, step=step) == expected


@pytest.mark.slow
async def test_a_hint_follows_a_guess_of_a_process_whose_clock_is_ahead(runner):
    assert await hints_before_each_guess(runner, "gh", step=timedelta(seconds=-1)) == [0]
