"""During a queue outage, players are notified once that their guesses are saved."""

from __future__ import annotations

import json

import pytest

from codemojex.play.admission import enqueued
from codemojex.play.outbox import outage_notices
from codemojex.store import schema
from codemojex.texts import texts_in
from tests.play.makers import ADA, BO, GROUP, NEAR, mint, open_table
from tests.support.statements import rows

pytestmark = pytest.mark.slow


@pytest.fixture
async def table(store):
    """Ada's game, in which Bo may guess, too."""
    return await open_table(store, (ADA, BO))


async def notify_outage(table, seconds: float, limit: int = 10) -> list[int]:
    """Return the chats notified at this time. A guess counts as delayed after three seconds."""
    now, cutoff = table.at(seconds), table.at(seconds - 3)
    refs = await table.store.transact(lambda tx: outage_notices.notify_outage(tx, mint, now, cutoff, limit))
    return [ref.chat_id for ref in refs]


async def test_chat_with_a_delayed_guess_is_notified_once(table):
    await table.guess(seconds=1)

    notified = [await notify_outage(table, seconds) for seconds in (2, 5, 6, 60)]

    assert notified == [[], [ADA.id], [], []]


async def test_later_guesses_in_the_same_outage_cause_no_second_notice(table):
    await table.guess(seconds=1)
    await notify_outage(table, 5)

    await table.guess(NEAR[::-1], BO, seconds=6)

    assert await notify_outage(table, 20) == []


async def test_chat_is_notified_again_in_the_next_outage(table):
    # The first outage ends.
    first = await table.guess(seconds=1)
    await notify_outage(table, 5)
    await table.store.transact(lambda tx: enqueued.mark_enqueued(tx, [first.id], table.at(7)))
    assert await notify_outage(table, 20) == []

    await table.guess(NEAR[::-1], seconds=30)

    assert await notify_outage(table, 40) == [ADA.id]


async def test_scored_guess_causes_no_notice(table):
    await table.score(await table.guess(seconds=1), seconds=2)

    assert await notify_outage(table, 10) == []


async def test_chats_beyond_the_limit_are_notified_by_the_next_call(table):
    for n in range(3):
        await table.guess(f"{NEAR[n:]}{NEAR[:n]}", seconds=1, chat_id=GROUP + n)

    notified = [await notify_outage(table, 5, limit=2) for _ in range(3)]

    assert [len(chats) for chats in notified] == [2, 1, 0]
    assert sorted(notified[0] + notified[1]) == sorted(GROUP + n for n in range(3))


@pytest.mark.parametrize(
    ("language", "one", "more"),
    [
        ("en", "Your guess is saved", "Your guesses are saved"),
        ("ru", "Твоя попытка сохранена", "Твои попытки сохранены"),
    ],
)
async def test_notice_text_uses_the_right_plural_for_the_number_of_guesses(table, language, one, more):
    texts = texts_in(language)
    await table.guess(seconds=1)
    await table.guess(NEAR[::-1], seconds=1)

    await notify_outage(table, 5)

    [notice] = [row for row in await rows(table.store, schema.notices) if row.kind == "safe"]
    assert more in texts.notice("safe", json.loads(notice.data))
    assert one in texts.notice("safe", {"guesses": 1})
