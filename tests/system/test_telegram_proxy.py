"""Bot API requests through HTTP and SOCKS5 proxies, and the settings that select one."""

from __future__ import annotations

import asyncio
import base64
import contextlib
import os
from collections.abc import AsyncIterator
from urllib.parse import urlsplit

import pytest
from telegram.error import NetworkError

from codemojex.bot.polling import UpdateSource
from codemojex.config.settings import BadSettings, Settings, read_settings, unknown_names
from codemojex.local.telegram import LocalTelegram
from codemojex.net.bot_api import NOT_SENT_ERRORS, describe_error
from codemojex.process.connections import make_bot
from codemojex.telemetry.redaction import collect_secrets, redact_secrets

HOST = "telegram.invalid"  # only the proxy can resolve it
USER, PASSWORD, ENCODED = b"ada", b"p@ss/word", "p%40ss%2Fword"


@pytest.fixture(autouse=True)
def no_proxy_variables(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    for name in list(os.environ):
        if name.upper().endswith("_PROXY"):
            monkeypatch.delenv(name)


@pytest.fixture
async def telegram():
    async with LocalTelegram() as running:
        yield running


async def socks_handshake(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> bytes | None:
    """Accept a SOCKS5 client with the right password. Return the bytes to forward first, or None to refuse."""

    async def counted() -> bytes:
        return await reader.readexactly((await reader.readexactly(1))[0])

    await reader.readexactly(1)
    await counted()
    writer.write(b"\x05\x02")
    await reader.readexactly(1)
    accepted = (await counted(), await counted()) == (USER, PASSWORD)
    writer.write(b"\x01\x00" if accepted else b"\x01\x01")
    if not accepted:
        return None
    assert (await reader.readexactly(4), await counted()) == (b"\x05\x01\x00\x03", HOST.encode())
    await reader.readexactly(2)
    writer.write(b"\x05\x00\x00\x01" + bytes(6))
    return b""


async def http_handshake(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> bytes | None:
    """Like `socks_handshake`, for an HTTP client."""
    head = await reader.readuntil(b"\r\n\r\n")
    if b"Proxy-Authorization: Basic " + base64.b64encode(USER + b":" + PASSWORD) in head:
        return head
    writer.write(b"HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n")
    return None


@contextlib.asynccontextmanager
async def proxy_to(telegram: LocalTelegram, scheme: str) -> AsyncIterator[str]:
    """Run a proxy on loopback that forwards everything to ``telegram``, and yield its host and port."""

    async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(ConnectionError):
            while data := await reader.read(65_536):
                writer.write(data)

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer):
            first = await (http_handshake if scheme == "http" else socks_handshake)(reader, writer)
            if first is not None:
                answers, requests = await asyncio.open_connection("127.0.0.1", urlsplit(telegram.url).port)
                requests.write(first)
                await asyncio.gather(copy(reader, requests), copy(answers, writer))

    async with asyncio.TaskGroup() as clients:
        server = await asyncio.start_server(lambda *stream: clients.create_task(serve(*stream)), "127.0.0.1")
        with contextlib.closing(server):
            yield f"127.0.0.1:{server.sockets[0].getsockname()[1]}"


async def failure_of(settings: Settings) -> NetworkError:
    bot = make_bot(settings)
    with pytest.raises(NetworkError) as failed:
        await bot.initialize()
    await bot.shutdown()
    return failed.value


@pytest.mark.parametrize("scheme", ["http", "socks5", "socks5h"])
@pytest.mark.parametrize("name", ["TELEGRAM_PROXY", "ALL_PROXY", "http_proxy"])
async def test_polling_and_sending_use_the_proxy_in_the_env_file(telegram, tmp_path, name, scheme):
    ada = telegram.person("Ada")
    await ada.say(None, "hello")
    async with proxy_to(telegram, scheme) as address:
        (tmp_path / ".env").write_text(f"{name}={scheme}://ada:{ENCODED}@{address}\n")
        settings = read_settings(telegram_token=telegram.token, telegram_api_url=f"http://{HOST}")
        source = UpdateSource(settings.telegram_api_url, settings.token(), proxy=settings.proxy())
        await source.open()
        updates = await source.fetch(None)
        await source.close()
        async with make_bot(settings) as bot:
            await bot.send_message(ada.id, updates[-1]["message"]["text"].upper())

    assert ada.messages[-1].text == "HELLO"
    assert unknown_names() == []


@pytest.mark.parametrize(("scheme", "cause"), [("http", "407"), ("socks5", "authentication")])
async def test_proxy_failure_counts_as_not_sent_and_hides_the_password(telegram, scheme, cause):
    async with proxy_to(telegram, scheme) as address:
        settings = read_settings(
            telegram_token=telegram.token,
            telegram_api_url=f"https://{HOST}",
            telegram_proxy=f"{scheme}://ada:hunter2@{address}",
        )
        refused = await failure_of(settings)
    stopped = await failure_of(settings)

    assert cause in describe_error(refused)
    assert HOST in describe_error(refused)
    assert "Connection refused" in describe_error(stopped)
    assert HOST not in describe_error(stopped)  # the proxy refused the connection, not Telegram
    for error in (refused, stopped):
        assert isinstance(error.__cause__, NOT_SENT_ERRORS)
        assert f"{scheme}://{address}" in describe_error(error)
        assert "hunter2" not in describe_error(error)


@pytest.mark.parametrize(
    ("environment", "file", "expected"),
    [
        ({}, "", None),
        ({"HTTP_PROXY": "http://a:1"}, "", None),
        ({"https_proxy": "a:1", "ALL_PROXY": "socks5://b"}, "", "http://a:1"),
        ({"all_proxy": "socks://[::1]/"}, "", "socks://[::1]:1080"),
        ({"HTTPS_PROXY": "http://a:1"}, "TELEGRAM_PROXY=socks5://b:2\nNO_PROXY=*", "socks5://b:2"),
        ({"https_proxy": "http://a:1"}, "HTTPS_PROXY=http://b:2", "http://a:1"),
        ({"HTTPS_PROXY": ""}, "HTTPS_PROXY=http://b:2", None),
        ({"ALL_PROXY": "socks5://a:1"}, "no_proxy=example.org, .telegram.org", None),
        ({"ALL_PROXY": "socks5://a:1"}, "TELEGRAM_API_URL=http://127.0.0.1:8081", None),
    ],
)
def test_proxy_setting_is_chosen_in_order_of_precedence(monkeypatch, tmp_path, environment, file, expected):
    (tmp_path / ".env").write_text(file)
    for name, value in environment.items():
        monkeypatch.setenv(name, value)
    proxy = read_settings().proxy()
    assert (proxy and str(proxy)) == expected


@pytest.mark.parametrize("name", ["TELEGRAM_PROXY", "ALL_PROXY"])
@pytest.mark.parametrize(
    "url", ["ftp://a:hunter2@b", "socks5://a:hunter2/x@b", "https://t.me/proxy?secret=hunter2", "b:hunter2"]
)
def test_invalid_proxy_error_names_the_setting_without_its_value(monkeypatch, name, url):
    monkeypatch.setenv(name, url)
    with pytest.raises(BadSettings, match=name) as invalid:
        read_settings().proxy()
    assert "hunter2" not in str(invalid.value)


@pytest.mark.parametrize("name", ["TELEGRAM_PROXY", "HTTPS_PROXY"])
@pytest.mark.parametrize("url", [f"socks5://ada:{ENCODED}@b", f"ada:{ENCODED}@b:3128"])
def test_proxy_passwords_are_redacted_from_logs(monkeypatch, name, url):
    monkeypatch.setenv(name, url)
    assert (
        redact_secrets(f"{ENCODED} {PASSWORD.decode()}", collect_secrets(read_settings()))
        == "[secret] [secret]"
    )
