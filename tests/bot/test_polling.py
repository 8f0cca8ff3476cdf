"""Polling: acknowledgement after commit, retries, and failover between processes."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager

import aiohttp
import pytest
from structlog.testing import capture_logs
from telegram.error import InvalidToken, RetryAfter, TelegramError

import emq
from codemojex.bot import polling
from codemojex.bot.failover import Handover
from codemojex.bot.polling import Poller, UpdateSource
from codemojex.bot.raw_updates import RawUpdate
from codemojex.concurrency.retry import Retry
from codemojex.local.telegram import LocalTelegram
from codemojex.net.bot_api import Calls, pause_s, trouble
from codemojex.store.errors import StoreDown
from tests.system.deployment import until


class Book:
    """A fake intake that records batches, and raises `StoreDown` for the next ``outages`` calls."""

    def __init__(self) -> None:
        self.batches: list[list[int]] = []
        self.outages = self.reread_times = 0

    async def handle(self, batch: Sequence[RawUpdate]) -> int:
        if self.outages:
            self.outages -= 1
            raise StoreDown("away")
        self.batches.append([raw["update_id"] for raw in batch])
        return max(self.batches[-1]) + 1

    def reread(self) -> None:
        self.reread_times += 1

    @property
    def taken(self) -> list[int]:
        return [update_id for batch in self.batches for update_id in batch]


@pytest.fixture(autouse=True)
def _hurry(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {
        "_FIRST_WAIT_S": 0.02,
        "_LEADER_AFTER_S": 0.8,
        "_INSIST_S": 0.05,
        "_STANDBY_S": (1.0, 1.4),
    }.items():
        monkeypatch.setattr(polling, name, value)


@pytest.fixture
async def telegram() -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram() as running:
        yield running


@asynccontextmanager
async def polled(
    telegram: LocalTelegram, book: Book, token: str | None = None, handover: Handover | None = None
) -> AsyncIterator[Poller]:
    source = UpdateSource(telegram.url, token or telegram.token, poll_s=1)
    await source.open()
    poller = Poller(source, book, handover)  # type: ignore[arg-type]
    task = asyncio.create_task(poller.run())
    try:
        yield poller
    finally:
        poller.stop()
        await asyncio.gather(task, return_exceptions=True)
        await source.close()


async def _taken(book: Book, count: int) -> bool:
    return len(book.taken) >= count


async def test_updates_arrive_in_order_and_are_confirmed_once_they_are_committed(telegram):
    ada, book = telegram.person("Ada"), Book()
    for n in range(250):
        await ada.send(f"message {n}")

    async with polled(telegram, book):
        await until(lambda: _taken(book, 250), "every update is taken")

    assert book.taken == sorted(book.taken)
    assert len(set(book.taken)) == 250
    assert telegram.pending() == []


async def test_a_batch_that_could_not_be_committed_is_confirmed_to_nobody_and_tried_again(telegram):
    ada, book = telegram.person("Ada"), Book()
    book.outages = 3
    await ada.send("hello")

    with capture_logs() as said:
        async with polled(telegram, book):
            await until(lambda: _true(book.outages < 3), "the first try has failed")
            assert len(telegram.pending()) == 1
            await until(lambda: _taken(book, 1), "the update is taken after all")

    assert len(book.taken) == 1
    assert any(line["event_key"] == "polling.database_unavailable" for line in said)


async def test_stopping_during_a_database_outage_leaves_the_batch_at_telegram(telegram):
    ada, book = telegram.person("Ada"), Book()
    book.outages = outages = 1_000_000
    await ada.send("hello")

    async with polled(telegram, book):
        await until(lambda: _true(book.outages < outages), "the first commit has failed")

    assert book.taken == []
    assert len(telegram.pending()) == 1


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
async def test_trouble_at_telegram_is_waited_out(telegram, fault):
    ada, book = telegram.person("Ada"), Book()
    telegram.fail_next("getUpdates", **fault)
    await ada.send("hello")

    async with polled(telegram, book):
        await until(lambda: _taken(book, 1), "the update is taken after all")


@pytest.mark.parametrize("status", [200, 404, 409])
async def test_a_proxy_that_answers_in_telegrams_place_is_waited_out(telegram, status):
    # From Telegram itself, these statuses would mean success, a rejected token and another poller.
    ada, book = telegram.person("Ada"), Book()
    telegram.intercept("<html>Try later</html>", "getUpdates", status=status, times=2)
    await ada.send("hello")

    async with polled(telegram, book) as poller:
        await until(lambda: _taken(book, 1), "the update is taken after all")
        assert not poller.standby


async def test_an_answer_that_was_lost_comes_again(telegram):
    ada, book = telegram.person("Ada"), Book()
    telegram.lose_answer("getUpdates")
    await ada.send("hello")

    async with polled(telegram, book):
        await until(lambda: _taken(book, 1), "the update is taken after all")


async def test_a_bot_to_which_nobody_writes_knows_at_once_that_it_polls(telegram):
    # The long-poll timeout is longer than this test.
    source = UpdateSource(telegram.url, telegram.token, poll_s=100)
    await source.open()
    poller = Poller(source, Book())  # type: ignore[arg-type]

    task = asyncio.create_task(poller.run())

    await until(lambda: _true(poller.last_good_at is not None), "the first poll is answered")
    poller.stop()
    await task
    await source.close()


async def test_a_poll_that_fails_says_why_until_one_is_answered(telegram):
    telegram.fail_next("getUpdates", status=502, times=3)

    async with polled(telegram, Book()) as poller:
        await until(lambda: _true(poller.trouble.startswith("NetworkError")), "the trouble is told")
        await until(lambda: _true(poller.trouble == ""), "the trouble is over")
        assert poller.last_good_at is not None


async def test_a_webhook_that_somebody_sets_meanwhile_is_taken_away_again(telegram):
    ada, book = telegram.person("Ada"), Book()
    async with polled(telegram, book) as poller:
        await until(lambda: _true(telegram.polling), "it polls")

        # The first attempt to delete the webhook fails.
        telegram.fail_next("deleteWebhook", status=502)
        with capture_logs() as said:
            async with aiohttp.ClientSession() as outsider:
                await outsider.get(f"{telegram.url}/bot{telegram.token}/setWebhook?url=http://127.0.0.1:9/")
            await ada.send("hello")
            await until(lambda: _taken(book, 1), "the update is taken after all")

    # The conflict is not mistaken for another poller.
    assert not poller.standby
    assert {line["event_key"] for line in said} == {
        "polling.webhook_conflict",
        "polling.recovered",
    }


class Deaf:
    """A fake update source that ignores the offset and always returns the same update."""

    fetched = 0

    async def fetch(self, *_: object, **__: object) -> list[RawUpdate]:
        self.fetched += 1
        return [{"update_id": 7}]


async def test_who_stands_by_polls_as_soon_as_the_other_leaves(telegram, valkey_url, monkeypatch):
    # The standby timer never fires, so only the handover signal can cause a takeover.
    monkeypatch.setattr(polling, "_STANDBY_S", (1_000.0, 1_000.0))
    monkeypatch.setattr(polling, "_LOOK_S", 0.02)
    ada, first, second = telegram.person("Ada"), Book(), Book()
    async with await emq.connect(valkey_url) as conn:
        handover = Handover(conn.command, 7)
        async with AsyncExitStack() as old:
            office = await old.enter_async_context(polled(telegram, first, handover=handover))
            await until(lambda: _true(office._is_leader()), "the first is in office")
            async with polled(telegram, second, handover=handover) as newcomer:
                await until(lambda: _true(newcomer.standby), "the other stands by")

                await old.aclose()

                await ada.say(None, "hello")
                await until(lambda: _taken(second, 1), "it has the message")
                assert not newcomer.standby


async def test_who_stands_by_polls_soon_after_the_other_was_killed(telegram, valkey_url, monkeypatch):
    # The standby timer never fires, so only an expired heartbeat can cause a takeover.
    for name, value in {
        "_STANDBY_S": (1_000.0, 1_000.0),
        "_LOOK_S": 0.02,
        "_BEAT_S": 0.05,
    }.items():
        monkeypatch.setattr(polling, name, value)
    monkeypatch.setattr("codemojex.bot.failover._SILENT_MS", 500)
    ada, first, second = telegram.person("Ada"), Book(), Book()
    async with await emq.connect(valkey_url) as conn:
        source = UpdateSource(telegram.url, telegram.token, poll_s=1)
        await source.open()
        office = Poller(source, first, Handover(conn.command, 8))  # type: ignore[arg-type]
        working = asyncio.create_task(office.run())
        await until(lambda: _true(office._is_leader()), "the first is in office")
        async with polled(telegram, second, handover=Handover(conn.command, 8)) as newcomer:
            await until(lambda: _true(newcomer.standby), "the other stands by")
            await asyncio.sleep(1)
            assert newcomer.standby

            # Cancelling stops the heartbeat without a handover signal, as a kill does.
            working.cancel()
            await asyncio.gather(working, return_exceptions=True)

            await ada.say(None, "hello")
            await until(lambda: _taken(second, 1), "it has the message")
            assert second.reread_times >= 1
        await source.close()


async def test_updates_that_come_again_after_they_were_confirmed_are_asked_for_ever_less_often(monkeypatch):
    # Record the pauses instead of sleeping.
    pauses: list[float] = []
    source = Deaf()
    poller = Poller(source, Book())  # type: ignore[arg-type]

    async def rest(_: asyncio.Event, seconds: float) -> None:
        pauses.append(seconds)
        if len(pauses) == 9:
            poller.stop()

    monkeypatch.setattr(polling, "rest", rest)

    with capture_logs() as said:
        await asyncio.wait_for(poller.run(), 60)

    assert source.fetched <= len(pauses) + 2
    assert pauses[-1] > 10 * pauses[0]
    assert [line["times"] for line in said] == [1, 2, 4, 8]


@pytest.mark.parametrize(
    "answer",
    [b'{"ok": true, "result": {}}', b'{"ok": true, "result": [1]}', b'{"ok": true, "result": null}'],
    ids=str,
)
async def test_an_answer_that_is_no_list_of_updates_is_trouble_like_any_other(answer, monkeypatch, caplog):
    async def answered(*_: object, **__: object) -> tuple[int, bytes]:
        return 200, answer

    monkeypatch.setattr(Calls, "do_request", answered)

    with pytest.raises(TelegramError):
        await UpdateSource("http://127.0.0.1:9", "1:a").fetch(None)
    assert not caplog.records


def test_a_flood_wait_of_a_day_is_said_and_looked_at_again_in_between():
    day = RetryAfter(86_400)
    assert pause_s(day, Retry(0.5, 15.0)) == 300
    assert trouble(day) == "Telegram asks to wait 86400 s"


async def test_a_token_that_is_refused_ends_the_polling(telegram):
    source = UpdateSource(telegram.url, "7000000009:wrong", poll_s=1)
    await source.open()

    with pytest.raises(InvalidToken):
        await Poller(source, Book()).run()  # type: ignore[arg-type]
    await source.close()


async def test_of_two_one_polls_and_the_other_stands_by_until_it_leaves(telegram, monkeypatch):
    # Both start at once. The intervals leave the leader time to poll again after a conflict.
    monkeypatch.setattr(polling, "_LEADER_AFTER_S", 2.0)
    monkeypatch.setattr(polling, "_STANDBY_S", (2.2, 2.8))
    ada, first, second = telegram.person("Ada"), Book(), Book()
    async with polled(telegram, first) as one, polled(telegram, second) as other:
        await until(lambda: _true(one.standby != other.standby), "one of them stands by")
        office, waits = (one, other) if other.standby else (other, one)
        await asyncio.sleep(polling._LEADER_AFTER_S)

        # The standby process polls occasionally during this wait.
        with capture_logs() as said:
            await asyncio.sleep(6)
            await ada.send("hello")
            await until(lambda: _true(len(first.taken + second.taken) >= 1), "somebody takes the update")

            # The roles have not changed, and nothing was logged.
            assert (office.standby, waits.standby) == (False, True)
            assert said == []

            # The leader stops.
            office.stop()
            await until(lambda: _true(not waits.standby), "the one that waited takes over")
            await ada.send("hello again")
            await until(lambda: _true(len(set(first.taken + second.taken)) >= 2), "it takes the update")
        assert [line["event_key"] for line in said] == ["polling.takeover"]


async def _true(value: bool) -> bool:
    return value
