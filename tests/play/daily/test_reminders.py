"""Reminders are sent once when they are due, at the player's local time, and at bulk priority."""

from __future__ import annotations

import asyncio
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest

from codemojex.game.calendar import at_minute, minute_of_day
from codemojex.game.streaks import Run
from codemojex.play.daily import reminders, streaks
from codemojex.play.daily.streaks import Finish
from codemojex.play.outbox import outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.priority import Priority
from codemojex.play.people.players import upsert_player
from codemojex.store import schema
from tests.play.makers import ADA, T0, Person, finish_days, mint
from tests.support.statements import rows

pytestmark = pytest.mark.slow

EVENING = T0.replace(hour=20, second=1)
CROWD = [Person(8_600_000_000 + n, "Di") for n in range(12)]


async def _subscribe(store, *people):
    """Turn on these people's reminders for 20:00."""

    def subscribe(tx):
        for person in people:
            upsert_player(tx, person, T0)
            reminders.choose(tx, person.id, 20 * 60, T0, "UTC")

    await store.transact(subscribe)


async def _remind(store, now=EVENING, limit=5):
    remind = partial(reminders.remind, mint=mint, now=now, tz="UTC", limit=limit)
    return [ref.chat_id for ref in await store.transact(remind)]


async def test_concurrent_sweeps_remind_each_player_once(store):
    await _subscribe(store, *CROWD)
    assert await _remind(store, EVENING - timedelta(seconds=2)) == []

    reminded_ids = []
    while found := await asyncio.gather(*(_remind(store) for _ in range(3))):
        reminded_ids += [chat_id for each in found for chat_id in each]
        if not any(found):
            break

    assert sorted(reminded_ids) == [person.id for person in CROWD]


@pytest.mark.parametrize(("priority", "due"), [(Priority.REPLY, True), (Priority.BULK, False)])
async def test_only_a_backlog_of_bulk_messages_postpones_reminders(store, priority, due):
    await _subscribe(store, ADA)
    backlog = [NewNotice(ADA.id, "text", {"text": "pending"}, priority=priority)] * outbox.MAX_PENDING_BULK

    await store.transact(lambda tx: outbox.write_many(tx, mint, T0, backlog))

    assert await store.read(lambda tx: reminders.any_due(tx, EVENING)) is due


async def test_a_reminder_that_may_have_arrived_is_not_sent_again(store):
    await _subscribe(store, ADA)
    await _remind(store)

    [notice] = await store.read(lambda tx: outbox.pending_notices(tx, ADA.id, 9))
    [taken] = await store.transact(lambda tx: outbox.claim(tx, [notice], EVENING))

    assert (notice.exhausted, taken.exhausted) == (False, True)


async def test_default_reminder_time_follows_when_the_player_usually_plays(store):
    # Ada always finishes at noon.
    def choose(tx):
        upsert_player(tx, ADA, T0)
        finish_days(tx, ADA.id, "2026-11-29", "2026-11-30")
        reminders.choose(tx, ADA.id, None, T0, "UTC")

    await store.transact(choose)

    reminded_ids = await _remind(store, T0.replace(hour=13))

    assert reminded_ids == [ADA.id]
    [row] = await rows(store, schema.reminders)
    assert row.due_at == T0.replace(hour=13) + timedelta(days=1)


async def _subscribe_in_zone(store, zone, now):
    def subscribe(tx):
        upsert_player(tx, ADA, now)
        reminders.choose(tx, ADA.id, 20 * 60, now, "UTC")
        reminders.set_zone(tx, ADA.id, zone, now, "UTC")

    await store.transact(subscribe)


async def _due(store):
    [row] = await rows(store, schema.reminders)
    return row.due_at


@pytest.mark.parametrize(
    ("zone", "eve"),
    [("Europe/Berlin", "2026-10-24"), ("Europe/Berlin", "2026-03-28"), ("America/New_York", "2026-10-31")],
)
async def test_a_reminder_keeps_its_local_time_when_the_clocks_change(store, zone, eve):
    await _subscribe_in_zone(store, zone, at_minute(eve, 12 * 60, zone))
    for _ in range(3):
        due = await _due(store)
        assert minute_of_day(due, zone) == 20 * 60
        assert await _remind(store, due) == [ADA.id]


@pytest.mark.parametrize(
    ("zone", "played_hours_before", "reminded"),
    [
        pytest.param("America/New_York", 10, False, id="this morning, before the next puzzle came out"),
        pytest.param("America/New_York", 23, True, id="yesterday evening"),
        pytest.param("Asia/Tokyo", 12, False, id="at breakfast, in yesterday's puzzle"),
        pytest.param("Europe/Berlin", 19.5, True, id="last night after midnight"),
        pytest.param("Europe/Berlin", 2, False, id="in the open puzzle"),
    ],
)
async def test_a_player_who_has_played_during_their_own_day_is_not_reminded(
    store, zone, played_hours_before, reminded
):
    await _subscribe_in_zone(store, zone, at_minute("2026-12-02", 12 * 60, zone))
    due = await _due(store)
    at = due - timedelta(hours=played_hours_before)
    await store.transact(lambda tx: streaks.record(tx, [Finish(ADA.id, 4, at, Run(at.date(), 1))]))

    assert bool(await _remind(store, due)) is reminded
    assert await _due(store) == due + timedelta(days=1)


async def test_an_offset_stored_by_an_earlier_release_keeps_working(store):
    # 20:00 in a zone that is five hours behind.
    due = datetime(2026, 12, 2, 1, tzinfo=UTC)

    def stored(tx):
        upsert_player(tx, ADA, T0)
        tx.execute(schema.reminders.insert().values(player_id=ADA.id, minute=60, ahead=-300, due_at=due))

    await store.transact(stored)

    chosen = await store.read(lambda tx: reminders.load_reminder(tx, ADA.id, due, "UTC"))

    assert chosen == reminders.Reminder(due, False, 20 * 60, "UTC-05:00", zone_known=True)
    assert await _remind(store, due) == [ADA.id]
    assert await _due(store) == due + timedelta(days=1)
