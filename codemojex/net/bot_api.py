"""An aiohttp transport for python-telegram-bot, and the classification of its errors.

It uses much less CPU time per message than httpx. It never retries, even on a dead connection, because only the caller
knows whether a retry is safe. A response that is not in Telegram's format is treated as a network error.
A result that the library will parse is first reduced to the fields in `bot_api_fields`.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import re
import socket
import ssl
from collections.abc import Iterator
from contextvars import ContextVar
from datetime import timedelta
from http import HTTPStatus
from typing import Any
from urllib.parse import quote, urlsplit

import aiohttp
from pydantic_core import from_json, to_json
from telegram._utils.types import ODVInput
from telegram.error import InvalidToken, NetworkError, RetryAfter, TelegramError, TimedOut
from telegram.request import BaseRequest, RequestData

from codemojex.concurrency.retry import Retry
from codemojex.config.proxy import Proxy
from codemojex.net import tls
from codemojex.net.bot_api_fields import RESULT_READERS, UnreadableField, trim_error_parameters
from codemojex.net.token_redaction import without_token

# These errors prove that the request was not sent.
NOT_SENT_ERRORS = (
    aiohttp.ClientConnectorError,
    aiohttp.ConnectionTimeoutError,
    aiohttp.ClientHttpProxyError,
)

MAX_RESPONSE_BYTES = 64 << 20
"""The size limit for a decompressed Bot API response. A hundred maximum-length messages need only a fraction of it."""

_MAX_ERROR_LENGTH = 200

# Telegram reports a flood wait during an upload with status 400, and gives the delay only in the description.
# The pattern must match the whole description, because other errors quote parts of the request.
_FLOOD_WAIT = re.compile(r"(?:bad request: )?too many requests: retry after ([0-9]{1,9})", re.IGNORECASE)


class NotTelegram(NetworkError):
    """The response is unreadable, as when a proxy responded instead of Telegram. The request's outcome is unknown."""


class GatewayError(NotTelegram):
    """A 5xx response from a gateway, which may have passed the request on to Telegram."""


class TokenNotConfirmed(NetworkError):
    """Telegram refused a request as if the token were wrong, but a check did not confirm that. Nothing was done."""


# python-telegram-bot raises `InvalidToken` for these statuses, which stops the bot.
_TOKEN_REFUSALS = (401, 404)
# The pauses before each check of a refused token. A token that has never been accepted gets only the first check.
_TOKEN_CHECK_DELAYS_S = (0.2, 1.0, 3.0)

# An idle connection stays open for long enough that a player's next guess finds it, and for less time than servers and
# proxies commonly allow, which is a minute or more.
_KEEPALIVE_TIMEOUT_S = 30.0
_LAST_ATTEMPT_KEEPALIVE_TIMEOUT_S = 5.0  # see `last_attempt` and `outbound.notifier.RESEND_DELAY_S`
_LAST_ATTEMPT_SHARE = 8  # one in this many connections is reserved for last attempts
_JSON_HEADERS = {"Content-Type": "application/json"}

_is_last_attempt = ContextVar("is_last_attempt", default=False)


@contextlib.contextmanager
def last_attempt() -> Iterator[None]:
    """Send this block's requests only on connections that are new, or that have worked within the last few seconds.

    A connection can die unnoticed while it is idle. A request on it then fails just as if its response had been lost.
    """
    token = _is_last_attempt.set(True)
    try:
        yield
    finally:
        _is_last_attempt.reset(token)


class _ParsedBody(bytes):
    """A response body that carries its parsed JSON, so that it is parsed only once."""

    parsed: dict[str, Any]


async def _read_limited_body(response: aiohttp.ClientResponse, url: str) -> bytes:
    """Read a response, raising `NotTelegram` as soon as it exceeds `MAX_RESPONSE_BYTES`."""
    chunks, size = [], 0
    while chunk := await response.content.readany():
        chunks.append(chunk)
        size += len(chunk)
        if size > MAX_RESPONSE_BYTES:
            raise NotTelegram(f"the response from {_host(url)} is larger than {MAX_RESPONSE_BYTES >> 20} MiB")
    return b"".join(chunks)


class AiohttpRequest(BaseRequest):
    """Sends python-telegram-bot's requests through an aiohttp connection pool.

    Args:
        connect_s, read_s: the default timeouts in seconds, for connecting and for each read.
        proxy: None to connect directly.
        connections: the size of the pool; 0 for no limit. A pool timeout counts as "request not sent".
    """

    def __init__(
        self, *, connect_s: float = 5.0, read_s: float = 5.0, proxy: Proxy | None = None, connections: int = 0
    ) -> None:
        self._proxy = proxy
        self._connections = connections
        self._connect_timeout_s = connect_s
        self._read_timeout_s = read_s
        self._session: aiohttp.ClientSession | None = None
        self._last_attempt_session: aiohttp.ClientSession | None = None
        self._was_accepted = False

    @property
    def read_timeout(self) -> float:
        """The default timeout for each read, in seconds."""
        return self._read_timeout_s

    async def initialize(self) -> None:
        """Create the sessions. Connections are opened on demand."""
        if self._session is None:
            reserved = self._connections and max(1, self._connections // _LAST_ATTEMPT_SHARE)
            self._session = self._make_session(
                self._connections and max(1, self._connections - reserved), _KEEPALIVE_TIMEOUT_S
            )
            self._last_attempt_session = self._make_session(reserved, _LAST_ATTEMPT_KEEPALIVE_TIMEOUT_S)

    async def shutdown(self) -> None:
        """Close every connection."""
        sessions = self._session, self._last_attempt_session
        self._session = self._last_attempt_session = None
        for session in filter(None, sessions):
            await session.close()

    def _make_session(self, connections: int, keepalive_s: float) -> aiohttp.ClientSession:
        return aiohttp.ClientSession(
            connector=_make_connector(self._proxy, limit=connections, keepalive_timeout=keepalive_s),
            proxy=_http_proxy_url(self._proxy),
            headers={"User-Agent": self.USER_AGENT},
            cookie_jar=aiohttp.DummyCookieJar(),
        )

    async def do_request(
        self,
        url: str,
        method: str,
        request_data: RequestData | None = None,
        read_timeout: ODVInput[float] = BaseRequest.DEFAULT_NONE,
        write_timeout: ODVInput[float] = BaseRequest.DEFAULT_NONE,
        connect_timeout: ODVInput[float] = BaseRequest.DEFAULT_NONE,
        pool_timeout: ODVInput[float] = BaseRequest.DEFAULT_NONE,
    ) -> tuple[int, bytes]:
        """Send a request once, and return the response's status and body.

        Args:
            write_timeout, pool_timeout: ignored. A request fits in the socket buffer, and waiting for the pool counts
                as connecting.

        Raises:
            NotTelegram: the response is not in Telegram's format, so its status says nothing about the chat or token.
            TokenNotConfirmed: the status blames the token, but `getMe` does not.
            TimedOut, NetworkError: there was no response.
        """
        status, body = await self._send(url, method, request_data, read_timeout, connect_timeout)
        if status not in _TOKEN_REFUSALS:
            self._was_accepted = True
        elif not await self._is_token_rejected(url):
            raise TokenNotConfirmed(f"HTTP {status} from {self._describe_route(url)} for one request")
        return status, body

    async def _is_token_rejected(self, url: str) -> bool:
        """Return whether `getMe` keeps rejecting the token in ``url``. Telegram sometimes refuses a valid one."""
        check_url = f"{url.partition('?')[0].rpartition('/')[0]}/getMe"
        for delay_s in _TOKEN_CHECK_DELAYS_S if self._was_accepted else _TOKEN_CHECK_DELAYS_S[:1]:
            await asyncio.sleep(delay_s)
            try:
                status, _ = await self._send(check_url, "POST")
            except NetworkError:
                return False
            if status not in _TOKEN_REFUSALS:
                return False
        return True

    async def _send(
        self,
        url: str,
        method: str,
        request_data: RequestData | None = None,
        read_timeout: ODVInput[float] = BaseRequest.DEFAULT_NONE,
        connect_timeout: ODVInput[float] = BaseRequest.DEFAULT_NONE,
    ) -> tuple[int, bytes]:
        session = self._last_attempt_session if _is_last_attempt.get() else self._session
        if session is None:
            raise RuntimeError("the client is not open: call initialize() before making requests")
        connect_s = _timeout_s(connect_timeout, self._connect_timeout_s)
        timeout = aiohttp.ClientTimeout(
            total=None,
            # This timeout includes the DNS lookup, and leaves time to try a second name server and a second address.
            connect=connect_s and 3 * connect_s,
            sock_connect=connect_s,
            sock_read=_timeout_s(read_timeout, self._read_timeout_s),
        )
        body, headers = _encode_body(request_data)
        try:
            async with session.request(
                method,
                url,
                data=body,
                headers=headers,
                timeout=timeout,
                allow_redirects=False,
            ) as response:
                status, payload = response.status, await _read_limited_body(response, url)
        except TimeoutError as error:
            raise TimedOut(f"{_describe_cause(error)} at {self._describe_route(url)}") from error
        except (aiohttp.ClientError, OSError) as error:
            if self._proxy is not None and _is_proxy_unreachable(error):
                raise NetworkError(
                    f"cannot connect to the proxy {self._proxy}: {_describe_cause(error)}"
                ) from error
            raise NetworkError(f"{_describe_cause(error)} at {self._describe_route(url)}") from error
        if status != HTTPStatus.OK:
            payload = without_token(payload, url)
        result = _ParsedBody(payload)
        try:
            result.parsed = _parse_json(payload)
        except (ValueError, RecursionError):
            result.parsed = {}
        if not _is_bot_api_response(status, result.parsed):
            error_class = GatewayError if status >= 500 else NotTelegram
            raise error_class(f"HTTP {status} from {self._describe_route(url)} is not a Bot API response")
        # Only the poller passes no data, and its updates stay whole.
        if request_data is not None or not result.parsed["ok"]:
            self._trim(url, result.parsed)
        return status, result

    def _trim(self, url: str, body: dict[str, Any]) -> None:
        method = url.partition("?")[0].rpartition("/")[2]
        try:
            if not body["ok"]:
                body["parameters"] = _error_parameters(body)
            elif method in RESULT_READERS:
                body["result"] = RESULT_READERS[method](body["result"])
        except UnreadableField as error:
            route = self._describe_route(url)
            raise NotTelegram(f"cannot read the response to {method} from {route}: {error}") from None

    def _describe_route(self, url: str) -> str:
        """Name the host and the proxy for an error message, without the token or any password."""
        return _host(url) if self._proxy is None else f"{_host(url)} through the proxy {self._proxy}"

    @staticmethod
    def parse_json_payload(payload: bytes) -> dict[str, Any]:
        """Return a response's JSON, reusing the result that `do_request` has parsed."""
        return payload.parsed if isinstance(payload, _ParsedBody) else BaseRequest.parse_json_payload(payload)


def _parse_json(payload: bytes) -> Any:
    try:
        return from_json(payload)
    except ValueError:
        # One text with a truncated UTF-8 sequence or a lone surrogate must not block a whole batch of updates.
        return json.loads(payload.decode(errors="replace"))


def _error_parameters(body: dict[str, Any]) -> dict[str, Any]:
    """Return the parameters of an error. Every flood wait gets ``retry_after``, so the library raises `RetryAfter`."""
    parameters: dict[str, Any] = trim_error_parameters(body.get("parameters") or {})
    if not parameters.get("retry_after") and (flood_wait := _FLOOD_WAIT.fullmatch(body["description"])):
        parameters["retry_after"] = max(1, int(flood_wait[1]))  # the library ignores a delay of 0
    return parameters


def _is_bot_api_response(status: int, body: object) -> bool:
    """Return whether a response has the Bot API's format."""
    if not isinstance(body, dict):
        return False
    if 200 <= status <= 299:
        return body.get("ok") is True and "result" in body
    return body.get("ok") is False and "error_code" in body and isinstance(body.get("description"), str)


def describe_error(error: Exception) -> str:
    """Describe a failed request for the log: the error type, cause and host, but never the URL."""
    error_name = type(error).__name__
    if isinstance(error, RetryAfter):
        return f"Telegram asks to wait {wait_s(error):.0f} s"
    # The library's message for an invalid token quotes the token.
    message = "" if isinstance(error, InvalidToken) or not isinstance(error, TelegramError) else error.message
    return (
        message[:_MAX_ERROR_LENGTH]
        if message.startswith(error_name)
        else f"{error_name}: {message[:_MAX_ERROR_LENGTH]}"
        if message
        else error_name
    )


def _host(url: str) -> str:
    return urlsplit(url).netloc.rpartition("@")[2]


def _is_proxy_unreachable(error: Exception) -> bool:
    """Return whether a proxied request failed before it reached the proxy.

    Only the proxy's name is resolved locally. A refusal that a SOCKS proxy itself reports has no errno.
    """
    connect_errors = aiohttp.ClientProxyConnectionError, aiohttp.ClientConnectorDNSError
    return isinstance(error, connect_errors) and error.errno is not None


def _describe_cause(error: Exception) -> str:
    """Describe a failure without the error's own text, which may quote the URL, including the token."""
    if isinstance(error, aiohttp.ClientHttpProxyError):
        return f"the proxy answered HTTP {error.status}"
    if isinstance(error, aiohttp.ClientResponseError):
        return "invalid HTTP response"
    cause = error.os_error if isinstance(error, aiohttp.ClientConnectorError) else error
    if isinstance(cause, ssl.SSLCertVerificationError):
        return f"TLS: {cause.reason} ({cause.verify_message}; SSL_CERT_FILE sets the trusted authorities)"
    if isinstance(cause, ssl.SSLError):
        return f"TLS: {cause.reason or type(cause).__name__}"
    if isinstance(cause, socket.gaierror):
        return str(cause.strerror)
    if isinstance(cause, OSError) and cause.errno:
        return os.strerror(cause.errno)
    if isinstance(error, aiohttp.ClientProxyConnectionError) and error.strerror:
        return error.strerror
    return type(error).__name__


def _make_connector(proxy: Proxy | None, **options: Any) -> aiohttp.TCPConnector:
    if tls.needs_certifi():  # otherwise aiohttp's own context saves loading the authorities again
        options["ssl"] = tls.client_context()
    if proxy is None or not proxy.is_socks:
        return aiohttp.TCPConnector(**options)
    from codemojex.net.socks import SocksConnector

    return SocksConnector(proxy, **options)


def _http_proxy_url(proxy: Proxy | None) -> str | None:
    if proxy is None or proxy.is_socks:
        return None
    if not proxy.username and not proxy.password:
        return str(proxy)
    credentials = f"{quote(proxy.username, safe='')}:{quote(proxy.password, safe='')}"
    return str(proxy).replace("://", f"://{credentials}@")


def _timeout_s(timeout: Any, default: float) -> float | None:
    if isinstance(timeout, type(BaseRequest.DEFAULT_NONE)):
        return default
    return None if timeout is None else float(timeout)


def _encode_body(data: RequestData | None) -> tuple[bytes | aiohttp.FormData | None, dict[str, str]]:
    """Return a request's body and headers: JSON, or a multipart form if there are files.

    A URL-encoded form would triple the size of emojis, and take longer to encode and decode.
    """
    if data is None:
        return None, {}
    if not data.contains_files:
        return to_json(data.json_parameters), _JSON_HEADERS
    form = aiohttp.FormData(default_to_multipart=True)
    for name, value in data.json_parameters.items():
        form.add_field(name, value)
    for name, (filename, content, content_type) in data.multipart_data.items():
        form.add_field(name, content, filename=filename, content_type=content_type)
    return form, {}


# Opt in to timedeltas. The library is moving to them, and warns whenever a duration is read as seconds.
os.environ.setdefault("PTB_TIMEDELTA", "true")


def wait_s(error: RetryAfter) -> float:
    """Return how many seconds Telegram has asked the bot to wait."""
    wait = error.retry_after
    return wait.total_seconds() if isinstance(wait, timedelta) else float(wait)


# Telegram may lift a long flood wait early, so try again after this long at the latest.
_MAX_FLOOD_WAIT_S = 300.0


def retry_delay_s(error: TelegramError, retry: Retry) -> float:
    """Return the seconds to wait before a retry: Telegram's flood wait up to five minutes, otherwise the backoff."""
    backoff_s = retry.next_s()
    return min(wait_s(error), _MAX_FLOOD_WAIT_S) if isinstance(error, RetryAfter) else backoff_s
