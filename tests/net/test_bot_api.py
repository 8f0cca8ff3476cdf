"""The Bot API transport sends each request once, classifies failures, and never reveals the token."""

from __future__ import annotations

import asyncio
import contextlib
import socket
from collections.abc import AsyncIterator

import pytest
import structlog
from telegram import Bot
from telegram.error import BadRequest, InvalidToken, NetworkError, RetryAfter, TimedOut

from codemojex.local.telegram import Fault, FaultKind, LocalTelegram
from codemojex.net import bot_api
from codemojex.net.bot_api import NOT_SENT_ERRORS, AiohttpRequest, NotTelegram
from codemojex.process import bot
from tests.support.log_events import events
from tests.support.waiting import until

TOKEN = "7000000001:systemTestTokenOfNoBotInTheWorld00"


@pytest.fixture
async def telegram():
    async with LocalTelegram(TOKEN) as running:
        yield running


@contextlib.asynccontextmanager
async def bot_at(url: str, token: str = TOKEN, **options: float) -> AsyncIterator[Bot]:
    bot = Bot(
        token, base_url=f"{url}/bot", request=AiohttpRequest(**options), get_updates_request=AiohttpRequest()
    )
    try:
        await bot.initialize()
        yield bot
    finally:
        await bot.shutdown()


async def test_transport_sends_texts_and_files(telegram):
    ada = telegram.person("Ada", known=True)

    async with bot_at(telegram.url) as bot:
        await bot.send_message(ada.id, "<b>🍎 & +%20</b>", parse_mode="HTML")
        await bot.send_document(ada.id, b"{}", filename="ada.json", caption="all of it")

    text, file = ada.messages
    assert (text.text, text.entities[0]["type"]) == ("🍎 & +%20", "bold")
    assert file.text == "all of it"
    assert (telegram.document(file).name, telegram.document(file).content) == ("ada.json", b"{}")


async def test_api_errors_raise_the_librarys_exceptions(telegram):
    async with bot_at(telegram.url) as bot:
        with pytest.raises(BadRequest, match="Chat not found"):
            await bot.send_message(1, "hello")
    with pytest.raises(InvalidToken):
        async with bot_at(telegram.url, "7000000002:anotherTokenOfNoBotInTheWorld0000"):
            pass


@pytest.mark.parametrize(
    ("description", "seconds"),
    [
        ("Bad Request: too Many Requests: retry after 15", 15),
        ("Too Many Requests: retry after 8", 8),
        ("Too Many Requests: retry after 0", 1),
    ],
)
async def test_a_flood_wait_with_status_400_is_a_flood_wait(telegram, description, seconds):
    ada = telegram.person("Ada", known=True)
    async with bot_at(telegram.url) as bot:
        telegram.fail_next(status=400, description=description, times=2)

        with pytest.raises(RetryAfter) as upload:
            await bot.send_photo(ada.id, b"picture")
        with pytest.raises(RetryAfter) as plain_request:
            await bot.request.post(f"{bot.base_url}/deleteMessage")

    assert bot_api.wait_s(upload.value) == bot_api.wait_s(plain_request.value) == seconds


@pytest.mark.parametrize(
    "description",
    [
        "Bad Request: invalid URL: too many requests: retry after 900",
        "Bad Request: too many requests: retry after 900 is not a valid URL",
    ],
)
async def test_an_error_that_only_quotes_a_flood_wait_is_a_bad_request(telegram, description):
    async with bot_at(telegram.url) as bot:
        telegram.fail_next(status=400, description=description)

        with pytest.raises(BadRequest):
            await bot.send_message(1, "hello")


@pytest.mark.parametrize("status", [401, 404])
@pytest.mark.parametrize("method", ["getUpdates", "getMe", "deleteWebhook"])
async def test_one_refusal_of_a_valid_token_is_a_network_error(telegram, method, status):
    async with bot_at(telegram.url) as bot:
        telegram.fail_next(method, status=status)

        with pytest.raises(NetworkError, match=f"HTTP {status}"):
            await bot.request.post(f"{bot.base_url}/{method}")


async def test_a_token_that_worked_is_given_up_only_after_every_check(telegram, monkeypatch):
    monkeypatch.setattr("codemojex.net.bot_api._TOKEN_CHECK_DELAYS_S", (0, 0, 0))
    async with bot_at(telegram.url) as bot:
        telegram.fail_next(status=401, times=3)
        with pytest.raises(NetworkError):
            await bot.get_webhook_info()

        telegram.fail_next(status=401, times=4)
        with pytest.raises(InvalidToken):
            await bot.get_webhook_info()


async def test_request_is_not_resent_after_a_lost_connection(telegram):
    # Telegram accepts the second message, then closes the connection without responding.
    ada = telegram.person("Ada", known=True)
    async with bot_at(telegram.url) as bot:
        await bot.send_message(ada.id, "first")
        telegram.faults.add(Fault(FaultKind.LOSE, method="sendMessage"))

        with pytest.raises(NetworkError) as cut:
            await bot.send_message(ada.id, "second")

    assert not isinstance(cut.value.__cause__, NOT_SENT_ERRORS)
    assert [message.text for message in ada.messages] == ["first", "second"]


async def test_missing_response_raises_timed_out(telegram):
    telegram.faults.add(Fault(FaultKind.HANG, method="getMe"))
    with pytest.raises(TimedOut) as late:
        async with bot_at(telegram.url, read_s=0.2):
            pass
    assert not isinstance(late.value.__cause__, NOT_SENT_ERRORS)


async def test_name_lookup_timeout_counts_as_not_sent(monkeypatch):
    async def hang(*_, **__):
        await asyncio.Event().wait()

    monkeypatch.setattr("aiohttp.TCPConnector._resolve_host", hang)

    with pytest.raises(TimedOut) as raised:
        async with asyncio.timeout(30), bot_at("http://localhost", connect_s=0.01):
            pass

    assert isinstance(raised.value.__cause__, NOT_SENT_ERRORS)


async def test_refused_connection_counts_as_not_sent_and_hides_the_token():
    # Find a port on which nothing listens.
    server = await asyncio.start_server(lambda *_: None, "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    server.close()
    await server.wait_closed()

    with pytest.raises(NetworkError) as refused:
        async with bot_at(f"http://127.0.0.1:{port}"):
            pass

    assert isinstance(refused.value.__cause__, NOT_SENT_ERRORS)
    assert TOKEN not in f"{refused.value} {refused.value.__cause__}"
    assert bot_api.describe_error(refused.value) == f"NetworkError: Connection refused at 127.0.0.1:{port}"


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (NetworkError("Bad Gateway"), "NetworkError: Bad Gateway"),
        (InvalidToken(f"The token `{TOKEN}` was rejected by the server."), "InvalidToken"),
        (TimeoutError(), "TimeoutError"),
        (BadRequest("x" * 999), f"BadRequest: {'x' * 200}"),
    ],
)
def test_error_description_has_the_type_and_cause_but_no_token(error, expected):
    assert bot_api.describe_error(error) == expected


async def test_dns_and_tls_failures_have_distinct_messages(telegram, monkeypatch):
    def unknown_name(*_, **__):
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")

    monkeypatch.setattr(socket, "getaddrinfo", unknown_name)  # a real lookup can time out instead
    messages = []
    for url in ("http://no.such.host.invalid", telegram.url.replace("http:", "https:")):
        with pytest.raises(NetworkError) as failed:
            async with bot_at(url):
                pass
        messages.append(str(failed.value))
    assert messages[0].endswith("at no.such.host.invalid")
    assert messages[1].startswith("TLS: ")
    assert TOKEN not in "".join(messages)


async def test_unreachable_telegram_at_startup_is_logged_less_and_less_often(monkeypatch):
    # The twentieth attempt succeeds.
    tries = []

    class UnreachableBot:
        async def initialize(self):
            tries.append(1)
            if len(tries) < 20:
                raise NetworkError("Connection refused at 127.0.0.1:1")

    monkeypatch.setattr(bot, "_INITIAL_BACKOFF_S", 0.0)
    monkeypatch.setattr(bot, "_MAX_BACKOFF_S", 0.0)

    with structlog.testing.capture_logs() as lines:
        await bot._initialize_with_retry(UnreachableBot())

    assert [line["tries"] for line in events(lines, "startup.telegram_unreachable")] == [1, 2, 4, 8, 16]
    assert lines[0]["error"] == "NetworkError: Connection refused at 127.0.0.1:1"
    assert lines[-1]["event_key"] == "startup.telegram_reached"


@pytest.mark.parametrize(
    ("status", "body"),
    [
        (200, "<html>Log in</html>"),
        (200, ""),
        (200, '{"ok": false, "error_code": 400, "description": "odd"}'),
        (403, "<html>Forbidden</html>"),
        (404, "<html>Not Found</html>"),
        (409, '{"error": "conflict"}'),
        (502, "[" * 50_000),
    ],
)
async def test_response_in_an_unexpected_format_raises_not_telegram_error(telegram, status, body):
    async with bot_at(telegram.url) as bot:
        telegram.intercept(body, status=status)

        with pytest.raises(NotTelegram, match=f"HTTP {status} from 127.0.0.1"):
            await bot.send_message(1, "hello")


async def test_a_request_that_finds_the_pool_full_fails_as_not_sent():
    connections = []
    server = await asyncio.start_server(lambda _, writer: connections.append(writer), "127.0.0.1", 0)
    url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/bot1:x/getMe"
    async with server, AiohttpRequest(read_s=60, connections=1) as calls:
        unanswered = asyncio.create_task(calls.do_request(url, "POST"))
        await until(lambda: connections)

        with pytest.raises(TimedOut) as raised:
            await calls.do_request(url, "POST", connect_timeout=0.01)

        unanswered.cancel()
        connections.pop().close()
    assert isinstance(raised.value.__cause__, NOT_SENT_ERRORS)
    assert connections == []
