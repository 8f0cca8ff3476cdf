"""Polling: acknowledgement after commit, retries, and failover between processes."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from unittest import mock

import aiohttp
import pytest
from structlog.testing import capture_logs
from telegram.error import InvalidToken, RetryAfter, TelegramError

import emq
from codemojex.bot import failover, polling
from codemojex.bot.failover import Handover
from codemojex.bot.polling import Poller, UpdateSource
from codemojex.bot.raw_updates import RawUpdate
from codemojex.concurrency.retry import Retry
from codemojex.local.telegram import LocalTelegram
from codemojex.net.bot_api import AiohttpRequest, describe_error, retry_delay_s
from codemojex.store.errors import StoreDown
from tests.outbound.harness import ManualClock
from tests.support.waiting import until


class FakeIntake:
    """A fake intake that records batches, and raises `StoreDown` for the next ``outages`` calls."""

    def __init__(self) -> None:
        self.batches: list[list[int]] = []
        self.outages = self.rereads = 0

    async def handle(self, batch: Sequence[RawUpdate]) -> int:
        if self.outages:
            self.outages -= 1
            raise StoreDown("away")
        self.batches.append([raw["update_id"] for raw in batch])
        return max(self.batches[-1]) + 1

    def reread(self) -> None:
        self.rereads += 1

    @property
    def update_ids(self) -> list[int]:
        return [update_id for batch in self.batches for update_id in batch]


@pytest.fixture(autouse=True)
def _shorten_delays(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {
        "_INITIAL_BACKOFF_S": 0.02,
        "_CONFLICT_RETRY_S": 0.05,
        "_LEADER_CHECK_INTERVAL_S": 0.02,
        "_HEARTBEAT_INTERVAL_S": 0.05,
    }.items():
        monkeypatch.setattr(polling, name, value)


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> ManualClock:
    """The pollers' clock. Until it advances, no poller becomes the leader and no standby period ends."""
    manual = ManualClock()
    manual.advance(1)  # a poller takes a start time of 0 for none
    monkeypatch.setattr(polling, "time", manual)
    # A stall of the test process must not expire the heartbeat of a live leader.
    monkeypatch.setattr(failover, "_HEARTBEAT_TTL_MS", 120_000)
    return manual


@pytest.fixture
async def telegram() -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram() as running:
        yield running


@asynccontextmanager
async def running_poller(
    telegram: LocalTelegram, intake: FakeIntake, token: str | None = None, handover: Handover | None = None
) -> AsyncIterator[Poller]:
    source = UpdateSource(telegram.url, token or telegram.token, poll_s=1)
    await source.open()
    poller = Poller(source, intake, handover)  # type: ignore[arg-type]
    task = asyncio.create_task(poller.run())
    try:
        yield poller
    finally:
        poller.stop()
        await asyncio.gather(task, return_exceptions=True)
        await source.close()


def _spy_on(monkeypatch: pytest.MonkeyPatch, owner: object, method: str) -> mock.AsyncMock:
    """Count the calls of an async method, which still runs."""
    spy = mock.AsyncMock(wraps=getattr(owner, method))
    monkeypatch.setattr(owner, method, spy)
    return spy


def _has_received(intake: FakeIntake, count: int) -> bool:
    return len(intake.update_ids) >= count


async def test_updates_arrive_in_order_and_are_acknowledged_after_the_commit(telegram):
    ada, intake = telegram.person("Ada"), FakeIntake()
    for n in range(250):
        await ada.send(f"message {n}")

    async with running_poller(telegram, intake):
        await until(lambda: _has_received(intake, 250), "every update is committed")

    assert intake.update_ids == sorted(intake.update_ids)
    assert len(set(intake.update_ids)) == 250
    assert telegram.pending() == []


async def test_failed_commit_is_retried_without_acknowledging_the_batch(telegram, monkeypatch):
    monkeypatch.setattr(polling, "database_backoff", lambda: Retry(0.01, 0.01))
    ada, intake = telegram.person("Ada"), FakeIntake()
    intake.outages = outages = 1_000_000
    await ada.send("hello")

    with capture_logs() as logs:
        async with running_poller(telegram, intake):
            await until(lambda: intake.outages <= outages - 3, "three tries have failed")
            assert len(telegram.pending()) == 1
            intake.outages = 0
            await until(lambda: _has_received(intake, 1), "the update is committed")

    assert len(intake.update_ids) == 1
    assert any(line["event_key"] == "polling.database_unavailable" for line in logs)


async def test_stopping_during_a_database_outage_leaves_the_batch_at_telegram(telegram):
    ada, intake = telegram.person("Ada"), FakeIntake()
    intake.outages = outages = 1_000_000
    await ada.send("hello")

    async with running_poller(telegram, intake):
        await until(lambda: intake.outages < outages, "the first commit has failed")

    assert intake.update_ids == []
    assert len(telegram.pending()) == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    "fault",
    [
        {"status": 500, "times": 2},
        {"status": 502, "times": 2},
        {"status": 429, "retry_after": 1},
        {"status": 400, "description": "Bad Request: strange"},
    ],
    ids=str,
)
async def test_poller_retries_after_telegram_errors(telegram, fault):
    ada, intake = telegram.person("Ada"), FakeIntake()
    telegram.fail_next("getUpdates", **fault)
    await ada.send("hello")

    async with running_poller(telegram, intake):
        await until(lambda: _has_received(intake, 1), "the update is committed")


@pytest.mark.parametrize("status", [200, 404, 409])
async def test_poller_retries_after_an_html_response_from_a_proxy(telegram, status):
    # From Telegram itself, these statuses would mean success, a rejected token and another poller.
    ada, intake = telegram.person("Ada"), FakeIntake()
    telegram.intercept("<html>Try later</html>", "getUpdates", status=status, times=2)
    await ada.send("hello")

    async with running_poller(telegram, intake) as poller:
        await until(lambda: _has_received(intake, 1), "the update is committed")
        assert not poller.standby


async def test_updates_are_fetched_again_after_a_lost_response(telegram):
    ada, intake = telegram.person("Ada"), FakeIntake()
    telegram.lose_answer("getUpdates")
    await ada.send("hello")

    async with running_poller(telegram, intake):
        await until(lambda: _has_received(intake, 1), "the update is committed")


async def test_first_poll_returns_immediately_when_there_are_no_updates(telegram):
    # The long-poll timeout is longer than this test.
    source = UpdateSource(telegram.url, telegram.token, poll_s=100)
    await source.open()
    poller = Poller(source, FakeIntake())  # type: ignore[arg-type]

    task = asyncio.create_task(poller.run())

    await until(lambda: poller.last_good_at is not None, "the first poll is answered")
    poller.stop()
    await task
    await source.close()


async def test_poller_reports_its_last_error_until_a_poll_succeeds(telegram):
    telegram.fail_next("getUpdates", status=502, times=3)

    async with running_poller(telegram, FakeIntake()) as poller:
        await until(lambda: poller.last_error.startswith("NetworkError"), "the error is reported")
        await until(lambda: poller.last_error == "", "the error is cleared")
        assert poller.last_good_at is not None


async def test_poller_deletes_a_webhook_that_is_set_while_it_runs(telegram):
    ada, intake = telegram.person("Ada"), FakeIntake()
    async with running_poller(telegram, intake) as poller:
        await until(lambda: telegram.polling, "it polls")

        # The first attempt to delete the webhook fails.
        telegram.fail_next("deleteWebhook", status=502)
        with capture_logs() as logs:
            async with aiohttp.ClientSession() as outsider:
                await outsider.get(f"{telegram.url}/bot{telegram.token}/setWebhook?url=http://127.0.0.1:9/")
            await ada.send("hello")
            await until(lambda: _has_received(intake, 1), "the update is committed")

    # The conflict is not mistaken for another poller.
    assert not poller.standby
    assert {line["event_key"] for line in logs} == {
        "polling.webhook_conflict",
        "polling.recovered",
    }


class RepeatingSource:
    """A fake update source that ignores the offset and always returns the same update."""

    fetched = 0

    async def fetch(self, *_: object, **__: object) -> list[RawUpdate]:
        self.fetched += 1
        return [{"update_id": 7}]


@pytest.mark.slow
async def test_standby_poller_takes_over_when_the_leader_stops(telegram, valkey_url, clock):
    # The standby timer never fires, so only the handover signal can cause a takeover.
    ada, first, second = telegram.person("Ada"), FakeIntake(), FakeIntake()
    async with await emq.connect(valkey_url) as conn:
        handover = Handover(conn.command, 7)
        async with AsyncExitStack() as old:
            await old.enter_async_context(running_poller(telegram, first, handover=handover))
            await until(lambda: telegram.polling, "the first poller polls")
            clock.advance(polling._LEADER_AFTER_S)
            async with running_poller(telegram, second, handover=handover) as newcomer:
                await until(lambda: newcomer.standby, "the other stands by")

                await old.aclose()

                await ada.say(None, "hello")
                await until(lambda: _has_received(second, 1), "it has the message")
                assert not newcomer.standby


@pytest.mark.slow
async def test_standby_poller_takes_over_when_the_leaders_heartbeat_expires(
    telegram, valkey_url, clock, monkeypatch
):
    # The standby timer never fires, so only an expired heartbeat can cause a takeover.
    ada, first, second = telegram.person("Ada"), FakeIntake(), FakeIntake()
    async with await emq.connect(valkey_url) as conn:
        source = UpdateSource(telegram.url, telegram.token, poll_s=1)
        await source.open()
        sender, watcher = Handover(conn.command, 8), Handover(conn.command, 8)
        leader = Poller(source, first, sender)  # type: ignore[arg-type]
        working = asyncio.create_task(leader.run())
        await until(lambda: telegram.polling, "the first poller polls")
        clock.advance(polling._LEADER_AFTER_S)
        async with running_poller(telegram, second, handover=watcher) as newcomer:
            await until(lambda: newcomer.standby, "the other stands by")
            renewals = _spy_on(monkeypatch, sender, "send_heartbeat")
            checks = _spy_on(monkeypatch, watcher, "heartbeat_expired")
            await until(
                lambda: min(renewals.await_count, checks.await_count) >= 5,
                "the heartbeat is renewed and checked several times",
            )
            assert newcomer.standby

            # Cancelling stops the heartbeat without a handover signal, as a kill does.
            working.cancel()
            await asyncio.gather(working, return_exceptions=True)
            # Make its last heartbeat a short one.
            monkeypatch.setattr(failover, "_HEARTBEAT_TTL_MS", 50)
            await sender.send_heartbeat()

            await ada.say(None, "hello")
            await until(lambda: _has_received(second, 1), "it has the message")
            assert second.rereads >= 1
        await source.close()


async def test_poller_backs_off_when_the_offset_does_not_advance(monkeypatch):
    # Record the pauses instead of sleeping.
    pauses: list[float] = []
    source = RepeatingSource()
    poller = Poller(source, FakeIntake())  # type: ignore[arg-type]

    async def rest(seconds: float) -> None:
        pauses.append(seconds)
        if len(pauses) == 9:
            poller.stop()

    monkeypatch.setattr(poller, "_sleep", rest)

    with capture_logs() as logs:
        await asyncio.wait_for(poller.run(), 60)

    assert source.fetched <= len(pauses) + 2
    assert pauses[-1] > 10 * pauses[0]
    assert [line["times"] for line in logs] == [1, 2, 4, 8]


@pytest.mark.parametrize(
    "answer",
    [b'{"ok": true, "result": {}}', b'{"ok": true, "result": [1]}', b'{"ok": true, "result": null}'],
    ids=str,
)
async def test_fetch_raises_telegram_error_if_the_result_is_not_a_list_of_updates(
    answer, monkeypatch, caplog
):
    async def answered(*_: object, **__: object) -> tuple[int, bytes]:
        return 200, answer

    monkeypatch.setattr(AiohttpRequest, "do_request", answered)

    with pytest.raises(TelegramError):
        await UpdateSource("http://127.0.0.1:9", "1:a").fetch(None)
    assert not caplog.records


def test_long_flood_wait_is_reported_and_capped_at_five_minutes():
    day = RetryAfter(86_400)
    assert retry_delay_s(day, Retry(0.5, 15.0)) == 300
    assert describe_error(day) == "Telegram asks to wait 86400 s"


async def test_poller_raises_for_an_invalid_token(telegram):
    source = UpdateSource(telegram.url, "7000000009:wrong", poll_s=1)
    await source.open()

    with pytest.raises(InvalidToken):
        await Poller(source, FakeIntake()).run()  # type: ignore[arg-type]
    await source.close()


@pytest.mark.slow
async def test_one_of_two_pollers_stays_on_standby_until_the_leader_stops(telegram, clock, monkeypatch):
    # Both start at once.
    ada, first, second = telegram.person("Ada"), FakeIntake(), FakeIntake()
    async with running_poller(telegram, first) as one, running_poller(telegram, second) as other:
        await until(lambda: one.standby != other.standby, "one of them stands by")
        leader, follower = (one, other) if other.standby else (other, one)
        clock.advance(polling._LEADER_AFTER_S)
        assert leader._is_leader()

        # The standby process polls occasionally, and stands by again after each conflict.
        standbys = _spy_on(monkeypatch, follower, "_stand_by")
        with capture_logs() as logs:
            for conflicts in (1, 2):
                clock.advance(max(polling._STANDBY_RANGE_S))
                await until(lambda: standbys.await_count, "it loses a conflict", holds=conflicts.__eq__)
            await ada.send("hello")
            await until(
                lambda: len(first.update_ids + second.update_ids) >= 1, "one poller commits the update"
            )

            # The roles have not changed, and nothing was logged.
            assert (leader.standby, follower.standby) == (False, True)
            assert (leader.is_listening, follower.is_listening) == (True, False)
            assert logs == []

            # The leader stops.
            leader.stop()
            await until(lambda: clock.advance(1) or not follower.standby, "the standby poller takes over")
            await ada.send("hello again")
            await until(
                lambda: len(set(first.update_ids + second.update_ids)) >= 2,
                "the new leader commits the update",
            )
        assert [line["event_key"] for line in logs] == ["polling.takeover"]
