"""Injected faults: the error that the client sees, and whether the request took effect."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from dataclasses import replace
from datetime import timedelta

import pytest
import telegram
from telegram.error import (
    BadRequest,
    ChatMigrated,
    Conflict,
    Forbidden,
    InvalidToken,
    NetworkError,
    RetryAfter,
    TimedOut,
)

from codemojex.local.telegram import Fault, LocalTelegram, Person
from tests.support.system_clock import advance_event_loop
from tests.support.timers import PATIENT_S
from tests.support.waiting import until


@pytest.fixture(autouse=True)
async def chat(ada: Person, monkeypatch: pytest.MonkeyPatch) -> int:
    monkeypatch.setenv("PTB_TIMEDELTA", "1")
    await ada.send("/start")
    return ada.id


@pytest.mark.slow
@pytest.mark.parametrize(
    ("status", "error"),
    [
        (400, BadRequest),
        (401, InvalidToken),
        (403, Forbidden),
        (409, Conflict),
        (429, RetryAfter),
        (500, NetworkError),
        (502, NetworkError),
    ],
)
async def test_fail_next_fails_only_the_given_number_of_requests(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, status: int, error: type[Exception]
) -> None:
    tg.fail_next("sendMessage", status=status, times=2)

    for _ in range(2):
        with pytest.raises(error):
            await bot.send_message(ada.id, "x")
    await bot.send_message(ada.id, "healed")

    assert [event.text for event in ada.inbox] == ["healed"]
    assert [request.status for request in tg.requests[1:]] == [status, status, 200]


async def test_fail_next_returns_retry_after_for_the_given_chat_only(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    bo = tg.person("Bo", known=True)
    tg.fail_next(chat_id=ada.id, status=429, retry_after=7)

    await bot.send_message(bo.id, "hello")
    with pytest.raises(RetryAfter) as caught:
        await bot.send_message(ada.id, "hello")

    assert caught.value.retry_after == timedelta(seconds=7)
    assert (len(bo.inbox), len(ada.inbox)) == (1, 0)


async def test_fail_next_can_report_a_chat_migration(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    tg.fail_next("sendMessage", migrate_to_chat_id=-1009000000002)
    with pytest.raises(ChatMigrated) as caught:
        await bot.send_message(ada.id, "x")
    assert caught.value.new_chat_id == -1009000000002


async def test_message_is_delivered_even_if_the_response_is_lost(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    tg.lose_answer("sendMessage")

    with pytest.raises(NetworkError):
        await bot.send_message(ada.id, "did it arrive?")

    assert [event.text for event in ada.inbox] == ["did it arrive?"]
    lost = tg.requests[-1]
    assert (lost.status, lost.fault) == (0, "lose")
    assert lost.reply is not None


async def test_message_stays_delivered_after_a_5xx_response(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    tg.fail_after_delivery("sendMessage")
    with pytest.raises(NetworkError):
        await bot.send_message(ada.id, "delivered")
    assert [event.text for event in ada.inbox] == ["delivered"]
    assert (tg.requests[-1].status, tg.requests[-1].fault) == (504, "fail_after")


async def time_out(bot: telegram.Bot, request: Awaitable[object], fault: Fault) -> None:
    """Check that a request times out, but only let it once the server has received it."""
    waiting = asyncio.ensure_future(request)
    await until(lambda: fault.hits)
    await bot.get_me()  # meanwhile, the first request starts to wait for its response
    advance_event_loop(PATIENT_S)
    with pytest.raises(TimedOut):
        await waiting


async def test_held_request_still_takes_effect_after_the_client_times_out(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    hold_ended = asyncio.Event()
    tg.world.options = replace(tg.world.options, sleep=lambda seconds: hold_ended.wait())
    fault = tg.hold(8, "sendMessage")
    await time_out(bot, bot.send_message(ada.id, "held", read_timeout=PATIENT_S), fault)
    await bot.get_me()
    assert ada.inbox == []
    hold_ended.set()
    await ada.heard("held")


async def test_a_dropped_request_has_no_effect(tg: LocalTelegram, ada: Person, bot: telegram.Bot) -> None:
    tg.drop_next("sendMessage")
    with pytest.raises(NetworkError):
        await bot.send_message(ada.id, "x")
    assert ada.inbox == []


async def test_updates_are_redelivered_after_a_lost_get_updates_response(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    tg.lose_answer("getUpdates")
    with pytest.raises(NetworkError):
        await bot.get_updates(timeout=0)
    assert len(await bot.get_updates(timeout=0)) == 1


async def test_hanging_poll_blocks_until_it_is_released(tg: LocalTelegram, bot: telegram.Bot) -> None:
    fault = tg.hang("getUpdates", times=2)

    await time_out(bot, bot.get_updates(timeout=0, read_timeout=PATIENT_S), fault)
    hanging = asyncio.create_task(bot.get_updates(timeout=0))
    await until(lambda: fault.hits >= 2)
    await bot.get_me()  # a later request is answered first
    assert not hanging.done()
    tg.release()

    with pytest.raises(NetworkError):
        await asyncio.wait_for(hanging, 60)
    assert len(await bot.get_updates(timeout=0)) == 1


async def test_a_delayed_request_completes_after_its_delay(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    tg.delay(0.2, "sendMessage")
    started = asyncio.get_running_loop().time()
    await bot.send_message(ada.id, "late")
    assert asyncio.get_running_loop().time() - started >= 0.2


async def test_stop_does_not_wait_for_hanging_or_delayed_requests(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    faults = [tg.hang("sendMessage"), tg.delay(60, "getMe")]
    calls = [
        asyncio.create_task(call)
        for call in (bot.send_message(ada.id, "x"), bot.get_me(), bot.get_updates(offset=10, timeout=30))
    ]
    await until(lambda: all(fault.hits for fault in faults))

    started = asyncio.get_running_loop().time()
    await tg.stop()

    assert asyncio.get_running_loop().time() - started < 20
    results = await asyncio.gather(*calls, return_exceptions=True)
    assert isinstance(results[0], NetworkError)
    assert ada.inbox == []
