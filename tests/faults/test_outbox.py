"""A short soak of the outbox on each database. `make soak KIND=outbox` runs a long one."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.faults.lengths import SEED
from tests.faults.outbox.outages import CRASH_FAILOVER, FLUSH
from tests.faults.outbox.soak import soak


@pytest.mark.usefixtures("at_length")
@pytest.mark.parametrize("database", ["sqlite", "postgres"])
def test_only_committed_jobs_run_despite_kills_outages_and_failovers(
    database: str, short_folder: Path
) -> None:
    report = soak(database, 60, SEED, short_folder)

    print(dict(report.totals))
    assert not report.violations, f"seed {SEED}; `make soak KIND=outbox` keeps the journal and logs"
    for exercised in (
        "transactions: aborted by an error",
        "transactions: rolled-back savepoint",
        "kills: before the commit",
        "kills: after the send",
        f"outages: {CRASH_FAILOVER}",
        f"outages: {FLUSH}",
        "runs under a rate",
        "cancellations that must hold",
    ):
        assert report.totals[exercised], exercised
    assert report.totals["runs that must not repeat"] > report.totals["runs"] / 10
