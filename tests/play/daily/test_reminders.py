"""Reminders: whose time has come hears of it once, however many look, and never before results."""

from __future__ import annotations

import asyncio
from datetime import timedelta
from functools import partial

from codemojex.play.daily import reminders
from codemojex.play.outbox import outbox
from codemojex.play.outbox.outbox import Draft
from codemojex.play.people.players import seen
from codemojex.store import schema
from tests.play.makers import ADA, T0, Person, finish_days, mint, rows

EVENING = T0.replace(hour=20, second=1)
CROWD = [Person(8_600_000_000 + n, "Di") for n in range(12)]


async def _want(store, *people):
    """Have these people reminded at eight."""

    def want(tx):
        for person in people:
            seen(tx, person, T0)
            reminders.choose(tx, person.id, 20 * 60, T0, "UTC")

    await store.transact(want)


async def _remind(store, now=EVENING, limit=5):
    look = partial(reminders.remind, mint=mint, now=now, tz="UTC", limit=limit)
    return [ref.chat_id for ref in await store.transact(look)]


async def test_everybody_hears_of_it_once_however_many_look(store):
    # given
    await _want(store, *CROWD)
    assert await _remind(store, EVENING - timedelta(seconds=2)) == []

    # when
    told = []
    while found := await asyncio.gather(*(_remind(store) for _ in range(3))):
        told += [chat_id for each in found for chat_id in each]
        if not any(found):
            break

    # then
    assert sorted(told) == [person.id for person in CROWD]


async def test_nobody_is_reminded_while_results_wait(store):
    # given
    await _want(store, ADA)
    draft = Draft(ADA.id, "text", {"text": "a result"})

    # when
    before = await store.read(lambda tx: reminders.any_due(tx, EVENING))
    await store.transact(lambda tx: outbox.write_many(tx, mint, T0, [draft] * reminders.BUSY))

    # then
    assert before
    assert not await store.read(lambda tx: reminders.any_due(tx, EVENING))


async def test_a_reminder_that_may_have_arrived_is_not_sent_again(store):
    # given
    await _want(store, ADA)
    await _remind(store)

    # when
    [notice] = await store.read(lambda tx: outbox.waiting(tx, ADA.id, 9))
    [taken] = await store.transact(lambda tx: outbox.sending(tx, [notice], EVENING))

    # then
    assert (notice.spent, taken.spent) == (False, True)


async def test_the_usual_hour_follows_when_somebody_plays(store):
    # given: always at noon
    def choose(tx):
        seen(tx, ADA, T0)
        finish_days(tx, ADA.id, "2026-11-29", "2026-11-30")
        reminders.choose(tx, ADA.id, None, T0, "UTC")

    await store.transact(choose)

    # when
    told = await _remind(store, T0.replace(hour=13))

    # then
    assert told == [ADA.id]
    [row] = await rows(store, schema.reminders)
    assert row.due_at == T0.replace(hour=13) + timedelta(days=1)
