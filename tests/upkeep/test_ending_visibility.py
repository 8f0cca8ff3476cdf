"""The operator can follow the ending of a large daily in the log and in `doctor`."""

from __future__ import annotations

from contextlib import aclosing

import pytest
from structlog.testing import capture_logs

from codemojex.cli.doctor.checks import run_checks
from codemojex.cli.doctor.findings import Level
from codemojex.config.settings import read_settings
from codemojex.play.lifecycle import daily_ending
from codemojex.store.engine import open_store
from codemojex.upkeep import pacing
from codemojex.upkeep.queries import broadcasts
from tests.play.dailies import (
    DAY,
    DUE,
    advance,
    advance_until_recorded,
    close,
    crack,
    crowded_daily,
    make_sweeper,
    record_results,
)
from tests.play.makers import ADA, BO, CY, puzzle

pytestmark = pytest.mark.slow


@pytest.fixture
async def half_ended(sqlite_url, monkeypatch):
    """A store with a large daily that has recorded one of its three results."""
    monkeypatch.setattr(daily_ending, "SMALL_DAILY_GUESSES", 0)
    monkeypatch.setattr(pacing, "PACES", dict.fromkeys(pacing.PACES, pacing.Pace(1, 0)))
    async with aclosing(open_store(sqlite_url)) as store:
        table = await puzzle(store)
        for person in (ADA, BO, CY):
            await crack(table, person)
        await close(store, table.game.id)
        await advance_until_recorded(store, table.game.id, 1)
        yield store


async def test_the_log_shows_that_an_ending_resumes_and_completes(half_ended):
    sweeper = make_sweeper(half_ended)

    with capture_logs() as logged:
        for _ in range(3):
            await sweeper.once()

    resumed, completed = (entry for entry in logged if entry["event_key"].startswith("daily."))
    assert resumed.items() >= {"event_key": "daily.ending", "day": DAY, "recorded": 1, "players": 3}.items()
    assert (completed["event_key"], completed["day"]) == ("daily.ended", DAY)


async def test_doctor_shows_the_progress_of_an_ending(half_ended, sqlite_url, tmp_path):
    async def notes():
        settings = read_settings(_env_file=None, codemojex_home=tmp_path, database_url=sqlite_url)
        findings = await run_checks(settings)
        return [each.seen for each in findings if (each.what, each.level) == ("daily", Level.NOTE)]

    [recording] = await notes()
    await record_results(half_ended)
    [announcing] = await notes()
    await advance(half_ended)

    assert DAY in recording
    assert "1 of 3" in recording
    assert "messages" in announcing
    assert await notes() == []


async def test_a_broadcast_waits_for_the_closing_messages(store, monkeypatch):
    monkeypatch.setattr(daily_ending, "SMALL_DAILY_GUESSES", 0)
    await close(store, await crowded_daily(store))
    await record_results(store, 100)
    await store.transact(lambda tx: broadcasts.begin(tx, {"en": "News"}, DUE))
    sweeper = make_sweeper(store)

    await sweeper.once()
    assert not await store.read(daily_ending.in_progress)
    assert (await store.read(broadcasts.latest)).queued == 0

    await sweeper.once()
    assert (await store.read(broadcasts.latest)).queued > 0
