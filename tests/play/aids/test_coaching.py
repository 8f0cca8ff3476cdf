"""Questions to the coach are stored once, answered once, and contain only scored guesses."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.play.aids import coaching
from codemojex.play.aids.coaching import Question
from codemojex.play.outbox import kinds
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.rooms.games import EndReason
from emq import mint
from tests.play.makers import ADA, FAR, NEAR, SECRET

pytestmark = pytest.mark.slow

FACT = {"symbols": "🍎", "number": 1}


async def _ask(table) -> str:
    """Ask a question as Ada, and return its job id."""
    question = Question(table.game.id, ADA.id)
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
    assert asked.is_help


async def _answer(table, job: str, answer: NewNotice) -> None:
    await table.store.transact(lambda tx: coaching.answer(tx, job, answer, mint, table.at(6)))


async def _was_helped(table) -> bool:
    return await table.store.read(lambda tx: coaching.was_helped(tx, table.game.id, ADA.id))


def _tip(table, fact=FACT) -> NewNotice:
    return kinds.COACH_HELPS.to(ADA.id, {"left": 9, "fact": fact}, player_id=ADA.id, game_id=table.game.id)


async def test_help_is_recorded_with_the_first_tip_and_outlasts_later_answers(table):
    without_tip = [
        NewNotice(ADA.id, "coach_waits", {}),
        NewNotice(ADA.id, "coach_fails", {}),
        _tip(table, None),
    ]
    for answer in without_tip:
        await _answer(table, await _ask(table), answer)
        assert not await _was_helped(table), answer.kind

    for answer in (_tip(table), *without_tip):
        await _answer(table, await _ask(table), answer)
        assert await _was_helped(table), answer.kind

    await table.settle(EndReason.GAVE_UP)
    await _ask(table)
    assert await _was_helped(table)


async def test_a_tip_that_comes_after_the_game_has_ended_is_no_help(table):
    job = await _ask(table)
    await table.guess(SECRET)
    await table.settle(EndReason.CRACKED)

    await _answer(table, job, _tip(table))

    assert not await _was_helped(table)


def _question_reader(job: str):
    """Return a function that reads a job's question."""
    return lambda tx: coaching.find_question(tx, job)
