"""Webhook delivery: retries, order within a chat, the secret token and allowed updates."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import AsyncIterator
from itertools import pairwise

import pytest
import telegram
from telegram.error import BadRequest, Conflict

from codemojex.local.telegram import LocalTelegram, Options, Person, WebhookRetries
from tests.local.telegram.conftest import Call, client
from tests.local.telegram.endpoint import Endpoint
from tests.support.waiting import until

pytestmark = pytest.mark.slow


@pytest.fixture
async def tg(request: pytest.FixtureRequest) -> AsyncIterator[LocalTelegram]:
    """A local Telegram with fast retries. The webhook timeout is 60 s unless the test parametrizes it."""
    retries = WebhookRetries(pause_s=0.02, longest_pause_s=0.05, timeout_s=getattr(request, "param", 60.0))
    async with LocalTelegram(options=Options(patience=retries)) as local:
        yield local


async def test_pending_and_new_updates_are_delivered_with_the_secret_token(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    await ada.send("before")

    assert await bot.set_webhook(endpoint.url, secret_token="s3cret_-A")
    await ada.send("after")

    assert await endpoint.wait_for_texts(2) == ["before", "after"]
    assert endpoint.secrets == ["s3cret_-A", "s3cret_-A"]
    await until(lambda: tg.pending() == [])
    assert [delivery.taken for delivery in tg.deliveries] == [True, True]


async def test_secret_token_header_is_omitted_if_no_secret_is_set(
    ada: Person, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    await bot.set_webhook(endpoint.url)
    await ada.send("x")
    await endpoint.wait_for_texts(1)
    assert endpoint.secrets == [None]


async def test_a_failed_delivery_is_retried_and_blocks_only_its_own_chat(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    bo = tg.person("Bo")
    endpoint.refusals["one"] = [500, 302, 404]
    await bot.set_webhook(endpoint.url)

    await ada.send("one")
    await ada.send("two")
    await bo.send("other chat")

    assert await endpoint.wait_for_texts(3) == ["other chat", "one", "two"]
    first = [delivery for delivery in tg.deliveries if delivery.update_id == 1]
    assert [delivery.status for delivery in first] == [500, 302, 404, 200]
    pauses = [(later.at - sooner.at).total_seconds() for sooner, later in pairwise(first)]
    assert all(pause >= least for pause, least in zip(pauses, (0.02, 0.04, 0.05), strict=True))
    info = await bot.get_webhook_info()
    assert info.last_error_message == "Wrong response from the webhook: 404 Not Found"
    assert info.last_error_date is not None


@pytest.mark.parametrize("tg", [0.3], indirect=True)
async def test_a_slow_webhook_response_times_out_and_is_retried(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    endpoint.gate = asyncio.Event()
    await bot.set_webhook(endpoint.url)

    await ada.send("slow")
    await until(lambda: tg.deliveries)
    endpoint.gate.set()
    await endpoint.wait_for_texts(1)

    assert (tg.deliveries[0].status, tg.deliveries[0].wrong) == (0, "Read timeout expired")
    await until(lambda: tg.pending() == [])


async def test_updates_stay_pending_until_the_webhook_is_reachable(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, endpoint: Endpoint, monkeypatch: pytest.MonkeyPatch
) -> None:
    def resolve_without_dns(host, *args, resolve=socket.getaddrinfo, **options):
        if host == "nobody.invalid":
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return resolve(host, *args, **options)

    monkeypatch.setattr(socket, "getaddrinfo", resolve_without_dns)
    await ada.send("one")
    for unreachable_url, expected_error in (
        ("http://127.0.0.1:9/nobody", "Connection refused"),
        ("http://nobody.invalid/", "Failed to resolve host: Name or service not known"),
    ):
        await bot.set_webhook(unreachable_url)
        # Count after set_webhook: until then, an attempt at the old URL may finish.
        attempts = len(tg.deliveries)
        await until(lambda before=attempts: len(tg.deliveries) > before)
        assert (await bot.get_webhook_info()).last_error_message == expected_error
    assert (await bot.get_webhook_info()).pending_update_count == 1

    await bot.set_webhook(endpoint.url)

    assert await endpoint.wait_for_texts(1) == ["one"]
    assert (await bot.get_webhook_info()).last_error_message is None


async def test_concurrent_deliveries_never_exceed_max_connections(
    tg: LocalTelegram, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    endpoint.gate = asyncio.Event()
    await bot.set_webhook(endpoint.url, max_connections=2)

    for number in range(6):
        await tg.person(f"P{number}").send("x")
    await until(lambda: endpoint.in_flight == 2)
    endpoint.gate.set()
    await endpoint.wait_for_texts(6)

    assert endpoint.max_in_flight == 2
    assert (await bot.get_webhook_info()).max_connections == 2


async def test_a_delivery_occupies_its_connection_for_the_whole_round_trip(endpoint: Endpoint) -> None:
    legs: asyncio.Queue[tuple[float, asyncio.Event]] = asyncio.Queue()

    async def travel(seconds: float) -> None:
        legs.put_nowait((seconds, arrived := asyncio.Event()))
        await arrived.wait()

    async with (
        LocalTelegram(options=Options(webhook_latency_s=0.2, sleep=travel)) as tg,
        client(tg) as bot,
        asyncio.timeout(60),
    ):
        await bot.set_webhook(endpoint.url, max_connections=1)
        for name in ("Ada", "Bo"):
            await tg.person(name).send("x")
        for accepted, pending in ((0, 2), (1, 2), (1, 1), (2, 1)):
            seconds, arrived = await legs.get()
            assert (seconds, len(endpoint.accepted), len(tg.pending())) == (0.1, accepted, pending)
            assert legs.empty()
            arrived.set()


async def test_only_allowed_update_kinds_are_delivered(
    ada: Person, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    await bot.set_webhook(endpoint.url, allowed_updates=["message"])

    message = await ada.send("one")
    await ada.edit(message, "edited")
    await ada.send("two")

    assert await endpoint.wait_for_texts(2) == ["one", "two"]
    assert len(endpoint.accepted) == 2


async def test_webhook_and_get_updates_are_mutually_exclusive(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    poll = asyncio.create_task(bot.get_updates(timeout=30))
    await until(lambda: tg.polling)

    await bot.set_webhook(endpoint.url)

    with pytest.raises(Conflict, match="terminated by setWebhook request"):
        await poll
    with pytest.raises(Conflict, match="can't use getUpdates method while webhook is active"):
        await bot.get_updates(timeout=0)


async def test_delete_webhook_leaves_undelivered_updates_for_get_updates(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    endpoint.refusals["one"] = [500] * 100
    await bot.set_webhook(endpoint.url)
    await ada.send("one")
    await until(lambda: tg.deliveries)

    await bot.delete_webhook()

    (update,) = await bot.get_updates(timeout=0)
    assert update.message is not None
    assert update.message.text == "one"
    info = await bot.get_webhook_info()
    assert (info.url, info.last_error_message) == ("", None)


async def test_set_webhook_can_drop_pending_updates(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    await ada.send("old")

    await bot.set_webhook(endpoint.url, drop_pending_updates=True)
    await ada.send("new")

    assert await endpoint.wait_for_texts(1) == ["new"]


async def test_the_webhook_outlives_a_restart_of_the_server(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    await bot.set_webhook(endpoint.url)
    await tg.stop()
    await ada.send("while away")
    await asyncio.sleep(0.05)
    assert endpoint.accepted == []

    await tg.start()

    assert await endpoint.wait_for_texts(1) == ["while away"]


async def test_an_update_without_a_chat_is_delivered(
    tg: LocalTelegram, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    await bot.set_webhook(endpoint.url)
    tg.inject({"brand_new": {"x": 1}}, {"brand_new": 2})
    await endpoint.wait_for_texts(2)
    assert [set(update) for update in endpoint.accepted] == [{"update_id", "brand_new"}] * 2


@pytest.mark.parametrize(
    ("params", "expected_error"),
    [
        ({"url": "ftp://x.org/"}, "invalid webhook URL"),
        ({"url": "http://"}, "invalid webhook URL"),
        ({"url": "http://x.org/", "secret_token": "no spaces"}, "unallowed characters"),
        ({"url": "http://x.org/", "secret_token": "x" * 257}, "unallowed characters"),
        ({"url": "http://x.org/", "max_connections": "0"}, "between 1 and 100"),
        ({"url": "http://x.org/", "certificate": "x"}, 'knows no parameter "certificate"'),
    ],
)
async def test_a_bad_webhook_is_refused(call: Call, params: dict[str, str], expected_error: str) -> None:
    status, body = await call("setWebhook", **params)
    assert status == 400
    assert expected_error in body["description"]


async def test_an_empty_url_removes_the_webhook(bot: telegram.Bot, endpoint: Endpoint) -> None:
    await bot.set_webhook(endpoint.url)
    await bot.set_webhook("")
    assert (await bot.get_webhook_info()).url == ""
    with pytest.raises(BadRequest):
        await bot.set_webhook("nonsense")


async def test_a_tap_overtakes_a_message_but_not_the_same_persons_tap(
    ada: Person, bot: telegram.Bot, endpoint: Endpoint
) -> None:
    endpoint.refusals = {"stuck": [500] * 100_000, "": [500]}  # a tap has no text
    await ada.send("stuck")
    keys = [[telegram.InlineKeyboardButton(data, callback_data=data) for data in "xy"]]
    board = await bot.send_message(ada.id, "board", reply_markup=telegram.InlineKeyboardMarkup(keys))
    await bot.set_webhook(endpoint.url)

    for data in "xy":
        await ada.press(board.message_id, data)

    await endpoint.wait_for_texts(2)
    assert [update["callback_query"]["data"] for update in endpoint.accepted] == ["x", "y"]
