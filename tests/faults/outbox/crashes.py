"""The steps at which a process kills itself. `fleet` gives each process one step, and a time from which it applies."""

from __future__ import annotations

import os
import signal
import time

from tests.faults.outbox import journal

STEP_VARIABLE = "EMQ_TEST_CRASH_STEP"
TIME_VARIABLE = "EMQ_TEST_CRASH_FROM"

PRODUCER_STEPS = ("before the insert", "before the commit", "after the commit", "before the wake")

WORKER_STEPS = (
    "after taking rows",
    "after the send",
    "before the record's commit",
    "inside a job",
    "after a check",
    "while restoring",
    "before the deletion's commit",
    "after the deletion's commit",
)


def reach(step: str) -> None:
    """Kill this process if it is to die at this step."""
    assert step in PRODUCER_STEPS + WORKER_STEPS, step
    if step == os.environ[STEP_VARIABLE] and time.time() >= float(os.environ[TIME_VARIABLE]):
        journal.Journal(os.environ[journal.VARIABLE]).record("crash", step=step)
        os.kill(os.getpid(), signal.SIGKILL)
