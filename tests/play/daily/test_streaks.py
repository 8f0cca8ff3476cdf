"""Streaks count each consecutive day once, in any scoring order."""

from __future__ import annotations

import itertools
import random
from contextlib import aclosing
from datetime import timedelta

import pytest

from codemojex.audit import audit
from codemojex.play.admission.guesses import Guesses, Source
from codemojex.play.daily import daily, streaks
from codemojex.play.daily.streaks import Streak
from codemojex.play.lifecycle.scores import score
from codemojex.play.people.players import upsert_player
from codemojex.store import schema
from codemojex.store.engine import open_store
from tests.play.makers import ADA, NO_RATE_LIMIT, NONCE, T0, finish_days, mint
from tests.support.statements import rows

pytestmark = pytest.mark.slow

_message_ids = itertools.count(1)


@pytest.fixture
async def ada(store):
    return await store.transact(lambda tx: upsert_player(tx, ADA, T0))


async def _streak(store, today):
    return await store.read(lambda tx: streaks.load_streaks(tx, [ADA.id], today)[ADA.id])


async def _violations(store):
    report = await store.read(lambda tx: audit(tx, T0 + timedelta(days=9)))
    return {found.name for found in report.violations}


async def test_streak_is_the_same_in_any_recording_order(store, ada):
    # The fourth day is missed.
    days = ["2026-12-30", "2026-12-31", "2027-01-01", "2027-01-03", "2027-01-04"]

    for day in random.Random(3).sample(days * 2, 10):
        await store.transact(lambda tx, day=day: finish_days(tx, ADA.id, day))

    found = await rows(store, schema.days)
    assert [(row.day, row.streak) for row in found] == list(zip(days, range(1, 6), strict=True))
    assert {row.freeze for row in found} == {None, "2027-01-02"}
    assert "streak_wrong" not in await _violations(store)


async def test_streak_survives_one_missed_day_but_not_two(store, ada):
    await store.transact(lambda tx: finish_days(tx, ADA.id, "2026-12-01", "2026-12-02"))
    for today, days in (("2026-12-02", 2), ("2026-12-03", 2), ("2026-12-04", 2), ("2026-12-05", 0)):
        assert await _streak(store, today) == Streak(days, 2)


async def test_player_without_a_finished_daily_has_no_streak(store, ada):
    assert await _streak(store, "2026-12-01") == Streak(0, 0)


async def test_calendar_marks_days_as_finished_missed_frozen_or_open(store, ada):
    await store.transact(
        lambda tx: finish_days(
            tx, ADA.id, "2026-11-01", "2026-12-01", "2026-12-02", "2026-12-04", "2026-12-07"
        )
    )

    # November 1 is too old to appear.
    for today, marks in (("2026-12-07", "xx*x--x"), ("2026-12-08", "xx*x--xo"), ("2026-12-09", "xx*x--x*o")):
        assert await store.read(lambda tx, day=today: streaks.calendar(tx, ADA.id, day)) == marks


async def _crack(store, day):
    """Admit Ada's crack of the daily ``day`` days after `T0`, and return its id without scoring it."""
    at = T0 + timedelta(days=day)

    def admit(tx):
        player = upsert_player(tx, ADA, at)
        return player, daily.get_or_open(tx, at, "UTC", at, random.Random(1), NONCE, player)

    player, game = await store.transact(admit)
    [row] = await rows(store, schema.games, id=game.id)
    source = Source(ADA.id, next(_message_ids), at)
    receipt = await store.transact(
        lambda tx: Guesses(tx, at, mint, NO_RATE_LIMIT).submit(game, player, list(row.secret), source)
    )
    return receipt.id


async def _score(store, id):
    await store.transact(lambda tx: score(tx, [id], T0 + timedelta(days=9), mint, tz="UTC"))


@pytest.mark.parametrize("order", list(itertools.permutations(range(3))))
async def test_three_days_scored_in_any_order_make_a_streak_of_three(store, order):
    ids = [await _crack(store, day) for day in range(3)]

    for n in order:
        await _score(store, ids[n])

    assert await _streak(store, "2026-12-03") == Streak(3, 3)


async def test_late_score_fills_a_missed_day_and_refunds_the_streak_freeze(store):
    # Days 0, 1, 3 and 5 are played, and day 1 is scored last.
    ids = {day: await _crack(store, day) for day in (0, 1, 3, 5)}
    for day in (0, 3, 5):
        await _score(store, ids[day])
    before = await _streak(store, "2026-12-06")

    await _score(store, ids[1])

    assert (before, await _streak(store, "2026-12-06")) == (Streak(2, 2), Streak(2, 3))
    assert await _violations(store) == {"day_not_closed_in_time"}


async def test_the_current_streak_costs_no_more_with_a_long_history(sqlite_url):
    def steps_for(tx, day_count):
        tx.execute(schema.days.delete())
        past_days = [
            {"day": str(T0.date() - timedelta(days=n)), "streak": day_count - n} for n in range(day_count)
        ]
        tx.execute(schema.days.insert().values(player_id=ADA.id, guesses=3, finished_at=T0), past_days)
        steps, connection = [], tx.connection.driver_connection
        connection.set_progress_handler(lambda: steps.append(None), 1)
        progress = streaks.load_daily_progress(tx, [ADA.id], str(T0.date()))
        connection.set_progress_handler(None, 0)
        assert progress == {ADA.id: (day_count, True)}
        return len(steps)

    async with aclosing(open_store(sqlite_url)) as store:
        await store.transact(lambda tx: upsert_player(tx, ADA, T0))
        few, many = await store.transact(lambda tx: (steps_for(tx, 3), steps_for(tx, 300)))

    assert 0 < many <= few
