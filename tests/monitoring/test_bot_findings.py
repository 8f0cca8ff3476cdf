"""What only a bot sees reaches the other processes through the database, for as long as that bot reports it."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest

from codemojex.miniapp.stats import MiniAppStats
from codemojex.monitoring.checks import bot_findings
from codemojex.monitoring.checks.bot_findings import BotFindings
from codemojex.telemetry.outcomes import Cause, Outcome
from tests.support.statements import sent_by

START = datetime(2026, 3, 1, tzinfo=UTC)


def at(minutes):
    return START + timedelta(minutes=minutes)


async def published(store, minutes):
    findings = await store.read(lambda tx: bot_findings.read(tx, at(minutes)))
    return [finding.seen for finding in findings.values()]


def bot_with_app(store, **failures_by_route):
    stats = MiniAppStats()
    for route, count in failures_by_route.items():
        for id in range(count):
            stats.record_outcome(route, Outcome(id, START, Cause(route, "")))
    return BotFindings(store, None, SimpleNamespace(stats=stats)), stats


@pytest.mark.parametrize(
    ("losses", "now", "is_reported"),
    [([0, 1], 1, False), ([0, 5, 10], 15, True), ([0, 5, 10], 16, False), ([0, 6, 11], 11, False)],
)
async def test_a_webhook_must_be_lost_three_times_in_ten_minutes(store, losses, now, is_reported):
    webhook = SimpleNamespace(webhook_changes=0)
    bot = BotFindings(store, webhook, None)
    for minutes in losses:
        webhook.webhook_changes += 1
        await bot.publish(at(minutes))
    await bot.publish(at(now))
    assert bool(await published(store, now)) == is_reported


async def test_the_worst_route_is_published_until_its_bot_stops(store):
    bot, _ = bot_with_app(store, stats=3, session=5, settings=4)
    await bot.publish(START)
    assert await published(store, 1) == ["5 of the last 5 people were not served: session"]
    assert await published(store, 2) == []


async def test_a_bot_that_recovers_withdraws_only_its_own_finding(store):
    (first, first_stats), (second, second_stats) = bot_with_app(store, a=3), bot_with_app(store, b=3)
    await first.publish(START)
    await second.publish(START)

    first_stats.outcomes.clear()
    await first.publish(START)
    assert await published(store, 0) == ["3 of the last 3 people were not served: b"]
    second_stats.outcomes.clear()
    await second.publish(START)
    assert await published(store, 0) == []

    with sent_by(store) as statements:
        await second.publish(START)
    assert statements == []
