"""Kill the bot while it records a daily's results, with other players guessing."""

from __future__ import annotations

import pytest

from bench.databases import POSTGRES, SQLITE, empty_database
from bench.midnight import night
from tests.faults import places


@pytest.mark.timeout(300)
@pytest.mark.parametrize(("database", "kind"), [("sqlite", SQLITE), ("postgres", POSTGRES)])
async def test_a_kill_during_the_ending_loses_and_doubles_nothing(at_length, database, kind):
    places.available(database)
    plan = night.Plan(players=10_000, rate=10, lead_s=10, kill=True)

    with empty_database(kind) as url:
        outcome = await night.run(url, plan, print)

    assert outcome.during
    assert outcome.faults == []
