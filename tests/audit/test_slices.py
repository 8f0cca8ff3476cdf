"""An audit in many small transactions reports what one snapshot does, and is not misled by concurrent play."""

from __future__ import annotations

from datetime import timedelta

import pytest
from sqlalchemy import delete, func, select, update

from bench.population import Population, populate
from codemojex.audit import audit, audit_store, daily
from codemojex.play.outbox import outbox
from codemojex.play.privacy import forget
from codemojex.store import ranges
from codemojex.store.schema import finishes, guesses, notices, tallies, totals
from tests.play.makers import ADA, BO, CY, FAR, NEAR, SECRET, T0, mint, puzzle

pytestmark = pytest.mark.slow


@pytest.mark.thorough
@pytest.mark.sampled(1)
@pytest.mark.parametrize("since", [None, T0 - timedelta(days=400)], ids=["full", "incremental"])
async def test_slices_report_the_same_as_one_snapshot(store, monkeypatch, since):
    await populate(store, Population(30, daily_share=0.5, yesterday_share=0.9, now=T0))

    def corrupt(tx):
        by_size = select(finishes.c.game_id).group_by(finishes.c.game_id).order_by(func.count().desc())
        tx.execute(update(finishes).where(finishes.c.game_id == tx.scalar(by_size)).values(hints=9))
        tx.execute(update(guesses).values(points=1))
        tx.execute(update(totals).values(games=99))
        tx.execute(update(notices).values(sends=3))
        tx.execute(delete(tallies))

    await store.transact(corrupt)
    expected = await store.read(lambda tx: audit(tx, T0))
    monkeypatch.setattr(ranges, "RANGE_SIZE", 40)  # fewer than the guesses in yesterday's daily

    report = await audit_store(store, T0, since=since)

    assert (report.counts, report.violations) == (expected.counts, expected.violations)
    counts = {violation.name: violation.count for violation in report.violations}
    assert (counts["finish_wrong"], counts["tally_wrong"], counts["totals_wrong"]) == (1, 2, 30)
    assert counts["scored_wrongly"] == report.counts["scored"]


@pytest.mark.parametrize("is_forgotten", [False, True], ids=["finishing", "forgetting"])
async def test_play_during_the_count_of_a_daily_causes_no_violation(store, monkeypatch, is_forgotten):
    day = await puzzle(store)
    await day.score(*await day.admit((NEAR, ADA), (FAR, BO), (FAR, CY), (SECRET, CY)))
    monkeypatch.setattr(ranges, "RANGE_SIZE", 1)
    seats_of_game = daily.seats_of_game

    async def seats_with_play_after_the_first(read, game_id):
        has_played = False
        async for seats in seats_of_game(read, game_id):
            yield seats
            if has_played:
                continue
            has_played = True
            await day.score(*await day.admit((SECRET, ADA), (SECRET, BO)))
            if is_forgotten:  # the guesses move to a pseudonym, in a slice that has been counted
                for person in (BO, CY):
                    player = day.people[person.id]
                    await store.transact(
                        lambda tx, p=player: forget.forget(tx, p, "mark", T0, mint, tz="UTC")
                    )

    monkeypatch.setattr(daily, "seats_of_game", seats_with_play_after_the_first)

    report = await audit_store(store, T0 + timedelta(minutes=1))

    assert report.violations == []
    assert await store.read(lambda tx: tx.scalar(select(func.sum(tallies.c.players)))) == 3


async def test_a_send_during_a_long_audit_is_not_dated_in_the_future(store, monkeypatch):
    started_at, elapsed = T0 - timedelta(minutes=20), iter([0.0])
    await store.transact(lambda tx: outbox.write(tx, mint, T0, ADA.id, "text", {"text": "Hello"}))
    await store.transact(lambda tx: tx.execute(update(notices).values(sending_at=T0)))
    monkeypatch.setattr("codemojex.audit.monotonic", lambda: next(elapsed, 20 * 60.0))

    assert (await audit_store(store, started_at)).violations == []
