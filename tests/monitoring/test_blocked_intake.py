"""A bot that cannot commit updates is not ready, and reports the cause."""

import time

import pytest

from codemojex.bot import commit_watch, polling
from codemojex.bot.commit_watch import BLOCKED_THRESHOLD_S, FAILURE_EXPIRY_S, CommitWatch
from codemojex.bot.webhook import Webhook, WebhookAddress
from codemojex.concurrency.retry import Retry
from codemojex.monitoring.readiness import SILENCE_TIMEOUT_S, intake_readiness
from codemojex.store.errors import StoreDown
from tests.bot.webhooks import UPDATE, FakeIntake

DAMAGED = "The database is damaged"


def fail(watch, error):
    with pytest.raises(type(error)), watch.attempt():
        raise error


async def test_poller_reports_a_database_failure_and_recovers(monkeypatch):
    book = FakeIntake()
    book.errors.append(StoreDown(DAMAGED))
    poller = polling.Poller(None, book)
    poller.last_good_at = time.monotonic() - 2 * SILENCE_TIMEOUT_S
    states = []

    async def observe(*_):
        states.append(intake_readiness(poller, time.monotonic()))

    monkeypatch.setattr(commit_watch, "BLOCKED_THRESHOLD_S", 0)
    monkeypatch.setattr(Retry, "pause", observe)
    await poller._commit([UPDATE])

    (blocked,) = states
    assert (blocked.ready, blocked.state) == (False, "blocked")
    assert DAMAGED in blocked.reason
    assert intake_readiness(poller, time.monotonic()).ready


async def test_webhook_reports_a_database_failure_and_recovers(monkeypatch):
    monkeypatch.setattr(commit_watch, "BLOCKED_THRESHOLD_S", 0)
    book = FakeIntake()
    book.errors.append(StoreDown(DAMAGED))
    webhook = Webhook(None, book.handle, WebhookAddress("http://127.0.0.1/hook", "127.0.0.1", 0, "s"))
    webhook.is_set = True

    with pytest.raises(StoreDown):
        await webhook._commit([UPDATE])
    assert DAMAGED in intake_readiness(webhook, time.monotonic()).reason

    await webhook._commit([UPDATE])
    assert intake_readiness(webhook, time.monotonic()).ready


def test_only_persistent_and_recent_failures_are_reported():
    now = 0
    watch = CommitWatch(lambda: now)
    fail(watch, StoreDown(DAMAGED))
    now += BLOCKED_THRESHOLD_S
    assert not watch.problem(now)

    fail(watch, ValueError("a player's text"))
    assert watch.problem(now).endswith(": ValueError")

    now += FAILURE_EXPIRY_S + 1
    assert not watch.problem(now)
    fail(watch, StoreDown(DAMAGED))
    assert not watch.problem(now)


def test_hanging_commit_is_reported():
    watch = CommitWatch(lambda: 0)
    with watch.attempt():
        assert not watch.problem(1)
        assert "has not finished" in watch.problem(2 * FAILURE_EXPIRY_S)
