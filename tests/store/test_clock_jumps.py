"""`SharedClock` when the system clock jumps: within a process, across processes and across restarts."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta

import pytest
from structlog.testing import capture_logs

from codemojex.play.admission import updates
from codemojex.store import schema
from codemojex.store.clock import SharedClock
from codemojex.store.engine import Store, open_store
from tests.support.statements import rows
from tests.support.system_clock import SystemClock
from tests.support.waiting import until

pytestmark = pytest.mark.slow

MINUTE, HOUR, MONTH, LEAP = timedelta(minutes=1), timedelta(hours=1), timedelta(days=30), timedelta(days=400)
both_ways = pytest.mark.parametrize("jump", [LEAP, -2 * HOUR], ids=["forward", "back"])


@pytest.fixture
async def system(own_database_url: str, monkeypatch: pytest.MonkeyPatch) -> SystemClock:
    return await SystemClock.install(own_database_url, monkeypatch)


@pytest.fixture
async def store(system: SystemClock, own_database_url: str) -> AsyncIterator[Store]:
    opened = open_store(own_database_url)
    yield opened
    await opened.aclose()


@pytest.fixture
async def clock(store: Store) -> SharedClock:
    """The clock of a running process."""
    running = await SharedClock.resume(store)
    await running.sync()
    return running


def ahead(clock: SharedClock) -> timedelta:
    """Return how far a clock is ahead of the real time, in whole minutes."""
    return round((clock() - datetime.now(UTC)) / MINUTE) * MINUTE


@both_ways
async def test_a_jump_is_accepted_once_it_has_lasted_an_hour(system, clock, jump):
    with capture_logs() as logs:
        await system.step(jump)
        await clock.sync()
        await system.elapse(55 * MINUTE)
        await clock.sync()
        assert ahead(clock) == 55 * MINUTE

        await system.elapse(5 * MINUTE)
        await clock.sync()

    assert ahead(clock) == jump + HOUR
    events = [(line["event_key"], line["log_level"]) for line in logs if line["event_key"] != "clock.skew"]
    assert events == [("clock.jumped", "warning"), ("clock.jump_accepted", "warning")]


async def test_second_jump_must_also_last_an_hour_to_be_accepted(system, clock):
    for _ in range(2):
        await system.step(LEAP)
        await clock.sync()
        await system.elapse(40 * MINUTE)
        await clock.sync()

    assert ahead(clock) == 80 * MINUTE


async def test_small_clock_step_is_accepted_immediately(system, clock):
    await system.step(timedelta(seconds=55))
    await clock.sync()

    assert ahead(clock) == MINUTE


async def test_waking_from_suspend_is_not_a_jump(system, clock):
    await system.elapse(MONTH)
    await clock.sync()

    assert ahead(clock) == MONTH


@pytest.mark.parametrize(
    ("jump", "dated", "accepted"),
    [
        (MONTH, MONTH - 20 * HOUR, True),  # a message from the backlog
        (MONTH, 0 * HOUR, False),
        (MONTH, LEAP, False),
        (-HOUR, -HOUR, True),
        (-HOUR, -50 * MINUTE, False),  # an old message says nothing about the present
    ],
)
async def test_only_a_message_date_that_matches_the_new_time_confirms_a_jump(
    system, clock, jump, dated, accepted
):
    await system.step(jump)
    await clock.sync()

    clock.confirm(datetime.now(UTC) + dated)

    assert ahead(clock) == (jump if accepted else timedelta(0))


@both_ways
async def test_a_jump_that_one_process_accepts_reaches_the_others(system, store, clock, jump):
    worker = await SharedClock.resume(store)
    await system.step(jump)
    for each in (clock, worker, clock, worker):
        await each.sync()
    assert ahead(clock) == ahead(worker) == timedelta(0)

    clock.confirm(system.now())
    await clock.sync()
    await worker.sync()

    assert ahead(worker) == jump


@both_ways
async def test_a_process_that_starts_during_a_jump_keeps_the_recorded_time(system, store, clock, jump):
    await system.step(jump)

    started = await SharedClock.resume(store)
    await started.sync()

    assert ahead(started) == timedelta(0)


async def test_a_bot_that_was_off_for_a_month_recovers_without_any_message(system, store, clock):
    await system.elapse(MONTH)
    started = await SharedClock.resume(store)

    await system.elapse(HOUR)
    await started.sync()

    assert ahead(started) == MONTH + HOUR


async def test_restart_within_a_day_trusts_the_system_time(system, store, clock):
    await system.elapse(23 * HOUR)

    assert ahead(await SharedClock.resume(store)) == 23 * HOUR


async def test_update_timestamps_from_an_earlier_release_count_as_the_last_known_time(system, store, clock):
    await system.elapse(MONTH)
    await store.transact(lambda tx: updates.record(tx, updates.UpdateKey(1, "message"), "done", system.now()))

    assert ahead(await SharedClock.resume(store)) == MONTH


async def test_running_clock_records_the_time_in_the_database(store):
    async def recorded() -> bool:
        return any(row.written_at for row in await rows(store, schema.deployment))

    clock = await SharedClock.resume(store)
    running = asyncio.create_task(clock.run())
    await until(recorded, "the time is recorded")
    clock.stop()
    await running

    [row] = await rows(store, schema.deployment)
    assert abs(row.written_at - clock()) < HOUR
