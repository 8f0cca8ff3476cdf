"""When a worker's failures of one step form a streak, and when that ends."""

from __future__ import annotations

import pytest

import emq
from emq.worker import failing_steps

REFUSAL, OUTAGE = emq.ServerRefused("NOPERM", "no"), emq.NotSent("the server is down")


@pytest.mark.parametrize(
    ("events", "now", "began_at"),
    [
        ({0: OUTAGE, 59: OUTAGE}, 118, 0),
        ({0: OUTAGE}, 60, None),
        ({0: OUTAGE, 60: OUTAGE}, 60, 60),
        ({0: REFUSAL}, 89, 0),
        ({0: REFUSAL}, 90, None),
        ({0: REFUSAL, 600: REFUSAL}, 600, 0),
        ({0: REFUSAL, 1: "succeeded"}, 1, None),
        ({0: REFUSAL, 89: "succeeded_for_some", 100: REFUSAL}, 100, 0),
        ({0: REFUSAL, 90: "succeeded_for_some", 100: REFUSAL}, 100, 100),
    ],
)
def test_a_streak_lasts_while_its_step_keeps_failing(monkeypatch, events, now, began_at):
    steps = failing_steps.FailingSteps(lease_ms=30_000)
    for at, event in events.items():
        monkeypatch.setattr(failing_steps, "now", lambda at=at: at)
        if isinstance(event, str):
            getattr(steps, event)("settling")
        else:
            steps.failed("settling", event)
    monkeypatch.setattr(failing_steps, "now", lambda: now)

    assert [at for _, at, _ in steps.current()] == ([] if began_at is None else [began_at])
