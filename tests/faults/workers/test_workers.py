"""Short rounds of real workers. `make faults` runs longer ones."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest

from tests.faults.lengths import SEED, WHOLE
from tests.faults.workers.rounds import Round, play
from tests.support import releases

ONE_ATTEMPT = Round(SEED, restarts=20, attempts=1, concurrency=4, lease_s=10, healthy=True)


async def test_worker_guarantees_hold_under_a_mixed_load(valkey_url: str, tmp_path: Path) -> None:
    plan = Round(SEED, restarts=10 if WHOLE else 2, attempts=2)

    report = await play(plan, valkey_url, tmp_path)

    assert not report.violations, f"{plan}; the journal and logs are in {tmp_path}"
    for exercised in (
        "crashes",
        "hooks",
        "jobs dead",
        "jobs in lanes",
        "jobs with keys",
        "parents",
        "runs failed",
    ):
        assert report.totals[exercised], exercised


async def test_graceful_restarts_dead_letter_no_job_that_did_not_start(
    valkey_url: str, tmp_path: Path
) -> None:
    plan = replace(ONE_ATTEMPT, restarts=20 if WHOLE else 3)

    report = await play(plan, valkey_url, tmp_path)

    print(dict(report.totals))
    assert not report.violations, f"{plan}; the journal and logs are in {tmp_path}"
    assert report.totals["graceful restarts"] == plan.restarts
    assert report.totals["jobs dead after a shutdown"] or not WHOLE


@pytest.mark.usefixtures("at_length")
@pytest.mark.parametrize("mixed", [False, True], ids=["alone", "beside the previous release"])
async def test_kills_and_outages_never_repeat_a_job_with_one_attempt(
    valkey_url: str, tmp_path: Path, mixed: bool
) -> None:
    if mixed:
        releases.require()
    plan = replace(ONE_ATTEMPT, lease_s=1.5, abrupt=True, mixed=mixed)

    report = await play(plan, valkey_url, tmp_path)

    print(dict(report.totals))
    assert not report.violations, f"{plan}; the journal and logs are in {tmp_path}"
    assert (report.totals["kills"], report.totals["outages"]) == (20, 10)
    assert report.totals["runs ended by a crash"]


@pytest.mark.usefixtures("at_length")
async def test_graceful_restarts_with_rerun_interrupted_leave_no_dead_job(
    valkey_url: str, tmp_path: Path
) -> None:
    plan = replace(ONE_ATTEMPT, rerun_interrupted=True)

    report = await play(plan, valkey_url, tmp_path)

    print(dict(report.totals))
    assert not report.violations, f"{plan}; the journal and logs are in {tmp_path}"
    assert report.totals["graceful restarts"] == plan.restarts
    assert report.totals["jobs completed"] == report.totals["jobs"]
    # The thread of a cancelled def task may reach its end before the process exits, but its job has been released.
    successes = Counter(
        run.id for run in report.history.runs if run.outcome == "done" and not run.was_cancelled
    )
    assert set(successes.values()) == {1} or report.totals["shutdowns that left jobs to expire"]
