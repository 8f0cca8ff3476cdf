"""The webhook over real HTTP: authentication, validation, and a 200 response only after the commit."""

from __future__ import annotations

import asyncio
import json
import socket
from collections.abc import AsyncIterator

import httpx
import pytest
from structlog.testing import capture_logs
from telegram.error import InvalidToken

from codemojex.bot import webhook as webhooks
from codemojex.bot.polling import ALLOWED_UPDATES
from codemojex.bot.raw_updates import MAX_BYTES
from codemojex.bot.webhook import Webhook, WebhookAddress, load_or_create_secret
from codemojex.concurrency.batcher import Batcher
from codemojex.config.settings import WEBHOOK_SECRET_PATTERN, BadSettings
from codemojex.local.telegram import LocalTelegram
from codemojex.net.open_files import FileShares
from codemojex.store.errors import StoreDown
from tests.bot.webhooks import SECRET, FakeIntake, listening, post
from tests.support.clients import plain_http_bot
from tests.support.log_events import events
from tests.support.ports import free_port
from tests.support.waiting import until


@pytest.fixture(autouse=True)
def _shorten_delays(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(webhooks, "_INITIAL_BACKOFF_S", 0.02)


@pytest.fixture
async def telegram() -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram() as running:
        yield running


async def test_webhook_receives_pending_and_new_updates(telegram):
    # This message is sent before the webhook is running.
    ada, intake = telegram.person("Ada"), FakeIntake()
    await ada.send("before")

    async with listening(telegram, intake):
        await ada.send("after")
        await until(lambda: len(intake.taken) == 2, "both are committed")
        await until(lambda: not telegram.pending(), "both are acknowledged")

        assert sorted(telegram.world.updates.allowed) == sorted(ALLOWED_UPDATES)
        assert [delivery.status for delivery in telegram.deliveries] == [200, 200]


async def test_webhook_stays_registered_after_shutdown(telegram):
    async with listening(telegram, FakeIntake()) as address:
        await until(lambda: telegram.world.webhook_pusher.webhook is not None, "the webhook is set")

    assert telegram.world.webhook_pusher.webhook is not None
    assert telegram.world.webhook_pusher.webhook.url == address.url


@pytest.mark.slow
@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, 200),
        ({"Content_Type": "application/json; charset=utf-8"}, 200),
        ({"Content_Type": 'Application/JSON;charset="UTF-8"; x=y'}, 200),
        ({"Content_Type": "text/plain"}, 415),
        ({"Content_Type": ""}, 415),
        ({"X_Telegram_Bot_Api_Secret_Token": ""}, 401),
        ({"X_Telegram_Bot_Api_Secret_Token": "aSecretOfThisTesT"}, 403),
        ({"X_Telegram_Bot_Api_Secret_Token": SECRET + "x"}, 403),
    ],
    ids=str,
)
async def test_webhook_checks_the_secret_and_the_content_type(telegram, headers, status):
    intake = FakeIntake()
    async with listening(telegram, intake) as address:
        assert (await post(address, **headers)).status_code == status
    assert intake.taken == ([7] if status == 200 else [])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "status"),
    [
        (b"", 400),
        (b"{", 400),
        (b"[]", 400),
        (b'{"update_id": "7"}', 400),
        (b'{"update_id": 7, "message": ' + b"[" * 5_000 + b"]" * 5_000 + b"}", 400),
        (b'{"update_id": 7, "x": "' + b"a" * (MAX_BYTES - 25) + b'"}', 200),
        (b'{"update_id": 7, "x": "' + b"a" * MAX_BYTES + b'"}', 413),
    ],
    ids=lambda value: str(value) if isinstance(value, int) else repr(value[:24]),
)
async def test_webhook_rejects_invalid_and_oversized_bodies(telegram, body, status):
    intake = FakeIntake()
    async with listening(telegram, intake) as address:
        assert (await post(address, body)).status_code == status
    assert intake.taken == ([7] if status == 200 else [])


async def test_webhook_serves_only_post_on_its_own_path(telegram):
    async with listening(telegram, FakeIntake()) as address:
        assert (await post(address, path="/")).status_code == 404
        assert (await post(address, path="/hook/7")).status_code == 404
        async with httpx.AsyncClient(timeout=60, verify=False) as http:
            assert (await http.get(address.url)).status_code == 405


async def test_webhook_responds_only_after_the_commit(telegram):
    # Block the commit.
    intake = FakeIntake()
    intake.open.clear()
    async with listening(telegram, intake) as address:
        posting = asyncio.create_task(post(address))
        await until(lambda: intake.begun == 1, "the intake has it")

        assert not posting.done()
        intake.open.set()
        assert (await posting).status_code == 200


async def test_updates_that_arrive_during_a_commit_are_batched(telegram, monkeypatch):
    intake, asked = FakeIntake(), []
    ask = Batcher.submit

    async def spy(self, item):
        asked.append(item)
        return await ask(self, item)

    monkeypatch.setattr(Batcher, "submit", spy)
    intake.open.clear()
    async with listening(telegram, intake) as address:
        first = asyncio.create_task(post(address))
        await until(lambda: intake.begun == 1, "the first is being committed")

        bodies = [json.dumps({"update_id": n}).encode() for n in range(8, 28)]
        others = [asyncio.create_task(post(address, body)) for body in bodies]
        await until(lambda: len(asked) == 21, "the others are queued for the next batch")
        intake.open.set()
        answers = [await each for each in (first, *others)]

    assert {answer.status_code for answer in answers} == {200}
    assert intake.batches[0] == [7]
    assert len(intake.batches) <= 3
    assert sorted(intake.taken) == list(range(7, 28))


@pytest.mark.slow
async def test_database_outage_returns_503_and_the_update_is_resent(telegram):
    ada, intake = telegram.person("Ada"), FakeIntake()
    intake.errors = [StoreDown("away")]

    with capture_logs() as logs:
        async with listening(telegram, intake):
            await ada.send("hello")
            await until(lambda: len(intake.taken) == 1, "the resent update is committed")

    assert [delivery.status for delivery in telegram.deliveries][:1] == [503]
    assert len(events(logs, "webhook.database_unavailable")) == 1


async def test_intake_error_returns_500_and_the_webhook_keeps_serving(telegram):
    intake = FakeIntake()
    intake.errors = [RuntimeError("a bug")]

    async with listening(telegram, intake) as address:
        assert (await post(address)).status_code == 500
        assert (await post(address)).status_code == 200


@pytest.mark.slow
async def test_shutdown_commits_and_answers_requests_in_flight(telegram):
    intake = FakeIntake()
    intake.open.clear()
    async with listening(telegram, intake) as address:
        posting = asyncio.create_task(post(address))
        await until(lambda: intake.begun == 1, "the intake has it")

        # The webhook stops while the commit is in flight.
        asyncio.get_running_loop().call_later(0.3, intake.open.set)

    assert (await posting).status_code == 200
    assert intake.taken == [7]


@pytest.mark.slow
@pytest.mark.parametrize("fault", [{"status": 500}, {"status": 429, "retry_after": 1}], ids=str)
async def test_webhook_registration_is_retried_after_telegram_errors(telegram, fault):
    telegram.fail_next("setWebhook", **fault)
    ada, intake = telegram.person("Ada"), FakeIntake()

    async with listening(telegram, intake):
        await ada.send("hello")

        await until(lambda: len(intake.taken) == 1, "the update is committed")


async def test_listen_address_in_use_raises_bad_settings(telegram):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        address = WebhookAddress("http://127.0.0.1/hook", "127.0.0.1", port, SECRET)

        with pytest.raises(BadSettings, match=rf"WEBHOOK_LISTEN: cannot listen on 127.0.0.1:{port}"):
            await Webhook(None, FakeIntake().handle, address).run()  # type: ignore[arg-type]


async def test_webhook_raises_for_an_invalid_token(telegram):
    port = free_port()
    bot = plain_http_bot("7000000009:wrong", f"{telegram.url}/bot")
    await bot.request.initialize()

    with pytest.raises(InvalidToken):
        await Webhook(
            bot, FakeIntake().handle, WebhookAddress("http://127.0.0.1/hook", "127.0.0.1", port, SECRET)
        ).run()
    await bot.request.shutdown()


def test_webhook_address_repr_hides_the_secret():
    assert SECRET not in repr(WebhookAddress("https://example.org/hook", "127.0.0.1", 8080, SECRET))


@pytest.mark.parametrize("contents", [b"", bytes(43), b"\xff\xfe", b"two words"])
def test_damaged_secret_file_is_replaced_with_a_valid_secret(tmp_path, contents):
    path = tmp_path / "webhook.secret"
    path.write_bytes(contents)

    secret = load_or_create_secret(path)

    assert WEBHOOK_SECRET_PATTERN.fullmatch(secret)
    assert load_or_create_secret(path) == secret


@pytest.mark.parametrize(("files", "connections"), [(1_024, 100), (256, 32)])
async def test_webhook_asks_for_as_many_connections_as_telegram_and_the_listener_allow(
    telegram: LocalTelegram, monkeypatch: pytest.MonkeyPatch, files: int, connections: int
) -> None:
    monkeypatch.setattr(webhooks, "file_shares", lambda: FileShares.of(files))
    async with listening(telegram, FakeIntake()):
        await until(lambda: _is_registered(telegram), "the webhook is registered")
        assert telegram.world.webhook_pusher.webhook.max_connections == connections


async def test_webhook_is_registered_again_only_if_its_connection_limit_was_changed(
    telegram: LocalTelegram,
) -> None:
    address = WebhookAddress("http://127.0.0.1:1/hook", "127.0.0.1", 1, SECRET)
    async with plain_http_bot(telegram.token, f"{telegram.url}/bot") as bot:
        webhook = Webhook(bot, FakeIntake().handle, address)
        webhook.is_set = True
        await bot.set_webhook(address.url, secret_token=SECRET)  # without a connection limit

        for _ in range(2):
            await webhook.compare(await bot.get_webhook_info())

    assert telegram.world.webhook_pusher.webhook.max_connections == 100
    assert telegram.responses["setWebhook", 200] == 2
    assert (webhook.is_set, webhook.last_error) == (True, "")


async def _is_registered(telegram: LocalTelegram) -> bool:
    return telegram.world.webhook_pusher.webhook is not None
