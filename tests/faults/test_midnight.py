"""Kill the bot while it records a daily's results, with other players guessing."""

from __future__ import annotations

import pytest

from bench.midnight import night


@pytest.mark.timeout(300)
async def test_a_kill_during_the_ending_loses_and_doubles_nothing(at_length, empty_database_url):
    plan = night.Plan(players=10_000, rate=10, lead_s=10, kill=True)

    outcome = await night.run(empty_database_url, plan, print)

    assert outcome.during
    assert outcome.faults == []
