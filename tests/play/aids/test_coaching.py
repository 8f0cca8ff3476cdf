"""Questions to the coach are stored once, answered once, and contain only scored guesses."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.play.aids import coaching
from codemojex.play.aids.coaching import Question
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.rooms.games import EndReason
from emq import mint
from tests.play.makers import ADA, FAR, NEAR

pytestmark = pytest.mark.slow


async def _ask(table, **fields) -> str:
    """Ask a question as Ada, and return its job id."""
    question = Question(table.game.id, ADA.id, **{"is_help": True} | fields)
    await table.store.transact(lambda tx: coaching.ask(tx, question, mint, table.at(5)))
    [job] = await table.store.read(lambda tx: coaching.pending_jobs(tx, 10))
    return job.id


async def test_concurrent_workers_answer_a_question_once(table):
    job = await _ask(table)
    again = await _ask(table)
    answer = NewNotice(ADA.id, "coach_waits", {})

    written = await asyncio.gather(
        *(
            table.store.transact(lambda tx: coaching.answer(tx, job, answer, mint, table.at(6)))
            for _ in range(2)
        )
    )

    assert again == job
    assert sorted(map(len, written)) == [0, 1]
    assert await table.store.read(lambda tx: coaching.pending_jobs(tx, 10)) == []
    assert await table.store.read(lambda tx: coaching.find_question(tx, job)) is None


async def test_question_contains_only_scored_guesses(table):
    await table.score(await table.guess(NEAR))
    await table.guess(FAR)

    asked = await table.store.read(_question_reader(await _ask(table)))

    assert [(each.symbols, each.points) for each in asked.guesses] == [(NEAR, 560)]
    assert asked.question.is_help


async def test_coach_help_flag_survives_a_later_review_request(table):
    # Ask during the game, and again after it has ended.
    job = await _ask(table)
    answer = NewNotice(ADA.id, "coach_waits", {})
    await table.store.transact(lambda tx: coaching.answer(tx, job, answer, mint, table.at(6)))
    await table.settle(EndReason.GAVE_UP)
    other = await _ask(table, is_help=False)

    helped = await table.store.read(lambda tx: coaching.helped_players(tx, [table.game.id]))

    assert other != job
    assert helped == {(table.game.id, ADA.id)}


def _question_reader(job: str):
    """Return a function that reads a job's question."""
    return lambda tx: coaching.find_question(tx, job)
