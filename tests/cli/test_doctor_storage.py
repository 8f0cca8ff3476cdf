"""What `codemojex doctor` reports about database size and growth."""

from __future__ import annotations

from datetime import timedelta

from codemojex.cli.doctor.storage import size_finding, storage_findings
from codemojex.config.settings import read_settings
from tests.play.makers import FAR, NEAR, T0


async def test_growth_counts_only_recent_guesses(table):
    await table.guess(NEAR)
    await table.guess(FAR, seconds=timedelta(days=20).total_seconds())
    settings = read_settings(_env_file=None)

    size, _ = await table.store.read(lambda tx: storage_findings(tx, settings, T0 + timedelta(days=40)))

    assert size.seen.endswith("MB; guesses: 2, of which 1 in the last 30 days")


def test_growth_in_bytes_is_the_database_size_times_the_share_of_recent_guesses():
    assert size_finding(80_000_000, stored=40_000, recent=10_000).seen.endswith("(about 20.0 MB of growth)")
