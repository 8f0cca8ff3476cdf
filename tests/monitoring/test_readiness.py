"""The readiness of each part, and the reason that an operator sees when it is not ready."""

from __future__ import annotations

import sys
from dataclasses import dataclass

import pytest

from codemojex.bot.commit_watch import CommitWatch
from codemojex.bot.polling import Poller
from codemojex.bot.webhook import Webhook, WebhookAddress
from codemojex.monitoring import readiness
from codemojex.monitoring.readiness import (
    PartState,
    intake_readiness,
    notifier_readiness,
    worker_readiness,
)
from emq.monitoring.stats import WorkerStats
from tests.monitoring.coverage import run_all

NOW = 1_000.0
HEALTHY = PartState("queue", True, "answers", "", NOW - 1)


def poller(last_good_at: float | None, trouble: str = "", *, standby: bool = False) -> Poller:
    result = Poller(None, None)  # type: ignore[arg-type]  # it does not run
    result.last_good_at, result.last_error, result.standby = last_good_at, trouble, standby
    return result


@dataclass(frozen=True)
class Case:
    poller: Poller
    ready: bool
    state: str
    reason: str


@pytest.mark.parametrize(
    "case",
    [
        Case(poller(NOW - 30), True, "polling", ""),
        Case(poller(NOW - 30, "NetworkError"), True, "polling", "NetworkError"),
        Case(poller(None), False, "starting", "has not answered yet"),
        Case(poller(None, "TimedOut"), False, "starting", "TimedOut"),
        Case(poller(NOW - 61, "NetworkError"), False, "silent", "for 61 s (NetworkError)"),
        Case(poller(NOW - 1, standby=True), False, "standing by", "takes over"),
        Case(poller(None, standby=True), False, "standing by", "another process"),
    ],
    ids=lambda case: f"{case.state} {case.reason}",
)
def test_poller_is_ready_while_telegram_responds_and_it_is_not_on_standby(case):
    state = intake_readiness(case.poller, NOW)

    assert (state.name, state.ready, state.state) == ("updates", case.ready, case.state)
    assert case.reason in state.reason
    assert bool(case.reason) == bool(state.reason)


def test_webhook_is_ready_once_telegram_has_accepted_it():
    webhook = Webhook(None, None, WebhookAddress("https://example.org/x", "127.0.0.1", 0, "s"))  # type: ignore[arg-type]

    assert intake_readiness(webhook, NOW).state == "starting"
    webhook.last_error = "bad webhook: port"
    assert "bad webhook: port" in intake_readiness(webhook, NOW).reason
    webhook.is_set, webhook.last_error = True, ""
    assert intake_readiness(webhook, NOW) == PartState("updates", True, "webhook set")
    webhook.last_error = "Connection refused"
    unreached = intake_readiness(webhook, NOW)
    assert (unreached.ready, unreached.state) == (False, "unreached")
    assert "Connection refused" in unreached.reason
    webhook.checked_at, webhook.last_error = NOW - 61, ""
    assert (intake_readiness(webhook, NOW).ready, intake_readiness(webhook, NOW).state) == (False, "silent")


@pytest.mark.parametrize(
    ("stats", "ready", "state"),
    [
        (WorkerStats(), False, "starting"),
        (WorkerStats(claimed_at=NOW - 1), True, "claims"),
        (WorkerStats(claimed_at=NOW - 1, held=100), True, "claims"),
        (WorkerStats(claimed_at=NOW - 20, held=100), False, "busy"),
        (WorkerStats(claimed_at=NOW - 20), False, "silent"),
    ],
)
def test_a_worker_is_ready_while_its_claims_are_answered(stats, ready, state):
    found = worker_readiness([WorkerStats(claimed_at=NOW), stats], NOW)
    assert (found.ready, found.state) == (ready, state)
    assert bool(found.reason) is not ready


def test_notifier_is_not_ready_after_a_minute_of_failed_sends():
    assert (
        notifier_readiness(0.0).ready,
        notifier_readiness(59.0).ready,
        notifier_readiness(61.0).ready,
    ) == (True, True, False)
    assert "61 s" in notifier_readiness(61.0).reason


def test_as_dict_includes_the_time_of_the_last_success():
    good = PartState("database", True, "answers", "", NOW - 1.5).as_dict(NOW)
    never = PartState("database", False, "does not answer", "away").as_dict(NOW)

    assert good["last_good_s"] == 1.5
    assert good["last_good_at"].endswith("+00:00")
    assert never == {
        "ready": False,
        "state": "does not answer",
        "reason": "away",
        "last_good_at": None,
        "last_good_s": None,
    }
    assert not readiness.ready([HEALTHY, PartState("database", False, "does not answer", "away")])
    assert readiness.ready([HEALTHY])


def test_poller_stuck_in_a_commit_is_not_reported_as_a_telegram_failure():
    stuck = poller(NOW - 131)
    stuck.commits = CommitWatch(lambda: NOW - 131)

    with stuck.commits.attempt():
        state = intake_readiness(stuck, NOW)

    assert (state.ready, state.state) == (False, "blocked")
    assert "Telegram" not in state.reason


@pytest.mark.parametrize(("streams", "state"), [(9, "serving"), (10, "full")])
def test_mini_app_at_capacity_reports_full_and_stays_ready(streams, state):
    found = readiness.miniapp_readiness(streams, capacity=10)
    assert (found.ready, found.state, bool(found.reason)) == (True, state, state == "full")


def test_every_readiness_state_is_covered(uncovered_lines):
    uncovered = uncovered_lines(readiness, readiness.PartState)
    assert uncovered
    assert run_all(sys.modules[__name__]) == ["test_every_readiness_state_is_covered"]
    assert uncovered == set(), "lines of codemojex/monitoring/readiness.py"
