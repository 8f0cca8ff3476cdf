"""What `codemojex doctor` reports about database size and growth."""

from __future__ import annotations

from datetime import timedelta

from codemojex.cli.doctor.storage import size_finding
from codemojex.upkeep.daily_check import inspection
from tests.play.makers import FAR, NEAR, T0


async def test_growth_counts_only_recent_guesses(table):
    await table.guess(NEAR)
    await table.guess(FAR, seconds=timedelta(days=20).total_seconds())

    await inspection.count_guesses(table.store, T0 + timedelta(days=40))

    size = size_finding(0, await table.store.read(inspection.known_guess_counts))
    assert size.seen.endswith(": 2, of which 1 in the last 30 days")


def test_growth_in_bytes_is_the_database_size_times_the_share_of_recent_guesses():
    assert size_finding(80_000_000, [40_000, 10_000]).seen.endswith("(about 20.0 MB of growth)")
