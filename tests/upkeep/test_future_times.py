"""Work that was planned while the clock was ahead is rescheduled, and other work is left alone."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from codemojex.play.daily import reminders
from codemojex.play.lifecycle import schedules
from codemojex.play.lifecycle.schedules import ScheduleKind
from codemojex.play.outbox import outbox
from codemojex.play.people import preferences
from codemojex.store import schema
from codemojex.store.ranges import whole_range
from codemojex.upkeep.queries import future_times, sweep
from tests.play import makers
from tests.play.makers import ADA, GROUP, Table, group, mint
from tests.support.statements import rows

LEAP = timedelta(days=400)


@pytest.fixture
def now() -> datetime:
    return datetime.now(UTC)


async def plan_everything(store, at: datetime, monkeypatch) -> Table:
    """Create a timed game, a guess, a message, a reminder, a next round and a daily post at the given time."""
    monkeypatch.setattr(makers, "T0", at)
    table = await group(store, minutes=15)
    table.now = at
    await table.guess()

    def plan(tx):
        outbox.write(tx, mint, at, ADA.id, "text", {"text": "Hello"})
        reminders.choose(tx, ADA.id, 19 * 60, at, "UTC")
        schedules._schedule(tx, table.room.id, ScheduleKind.ROUND, at + schedules.ROUND_PAUSE)
        preferences.choose(tx, GROUP, preferences.GROUP_CHAT_SETTINGS["daily"], "09:00")
        schedules.plan_daily(tx, table.room, at, "UTC")

    await store.transact(plan)
    return table


async def reschedule(store, now: datetime) -> int:
    chats = whole_range(schema.notices.c.chat_id)
    return await store.transact(
        lambda tx: (
            future_times.reschedule(tx, now, "UTC", 10) + future_times.reschedule_notices(tx, chats, now)
        )
    )


async def test_work_scheduled_while_the_clock_was_ahead_is_rescheduled(store, now, monkeypatch):
    table = await plan_everything(store, now + LEAP, monkeypatch)

    assert [await reschedule(store, now) for _ in range(2)] == [6, 0]

    soon = now + timedelta(seconds=30)
    assert (await table.row()).closes_at == now + timedelta(minutes=15)
    assert len(await store.read(lambda tx: sweep.stuck_guesses(tx, soon, 10))) == 1
    assert ADA.id in await store.read(lambda tx: outbox.pending_chats(tx, 10, since=soon))
    assert await store.read(lambda tx: reminders.any_due(tx, soon))
    due_at = {row.kind: row.due_at for row in await rows(store, schema.schedules)}
    assert due_at[ScheduleKind.ROUND] == now
    assert due_at[ScheduleKind.DAILY].hour == 9
    assert now <= due_at[ScheduleKind.DAILY] <= now + timedelta(days=1)


@pytest.mark.parametrize("behind", [timedelta(0), LEAP], ids=["in time", "with an unconfirmed jump"])
async def test_work_scheduled_with_a_correct_clock_is_not_rescheduled(store, now, monkeypatch, behind):
    await plan_everything(store, now, monkeypatch)

    assert await reschedule(store, now - behind) == 0
