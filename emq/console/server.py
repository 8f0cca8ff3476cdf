"""The console's HTTP server: authentication and requests."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import hmac
import ipaddress
import logging
import secrets
from collections.abc import AsyncIterator, Mapping
from http import HTTPStatus
from urllib.parse import parse_qsl, unquote, urlencode, urlsplit

from ..connection.migration import INSPECTION_WAIT_S, migration_wait
from ..errors import EmqError, MalformedArgument, reason_of
from ..http import server
from ..http.budget import HEADER_BYTES, PLAIN_TEXT_HEADERS, Budget, Refusal
from ..http.server import Exchange
from ..scripts import read_all
from ..support.background import cancel_and_wait
from . import fleet_sections
from .forms import parse_form
from .markup import tag
from .responses import (
    BODY_BYTES,
    CROSS_ORIGIN_MESSAGE,
    SECURITY_HEADERS,
    STATIC_FILES,
    HttpRequest,
    HttpResponse,
    html_response,
    is_same_origin,
    page_url,
    parse_query,
    read_static_files,
    respond,
    static_response,
)
from .site import Site, frame

MAX_CONNECTIONS = 100

_REQUEST_TIMEOUT_S = 60.0
_MIN_TOKEN_CHARS = 16
_COOKIE_MAX_AGE_S = 30 * 86_400

log: logging.Logger = logging.getLogger("emq.console")


def is_loopback(host: str) -> bool:
    """Return whether ``host``, a name or an address, is reachable only from this machine."""
    with contextlib.suppress(ValueError):
        return ipaddress.ip_address(host.strip("[]")).is_loopback
    return host == "localhost"


@contextlib.asynccontextmanager
async def serving(
    site: Site, port: int = 0, *, host: str = "127.0.0.1", token: str = ""
) -> AsyncIterator[str]:
    """Serve the console for the duration of the block. Yields its URL, which carries the token if it was generated.

    Args:
        port: 0 picks a free port.
        host: the address to listen on.
        token: the login token, at least 16 characters. If none is given, one is generated, because other users and
            proxies can reach even a loopback port. On loopback, ``/metrics`` then needs no token.

    Raises:
        MalformedArgument: the address is unavailable, or the token is too short.
    """
    if token and len(token) < _MIN_TOKEN_CHARS:
        raise MalformedArgument(
            f"the token must be at least {_MIN_TOKEN_CHARS} characters long, not {len(token)}"
        )
    generated_token = "" if token else secrets.token_urlsafe(24)
    budget = Budget(MAX_CONNECTIONS, BODY_BYTES)
    read_all()
    read_static_files()
    handle = _Console(site, token or generated_token, has_open_metrics=not token and is_loopback(host)).handle
    async with server.serving(handle, host, port, budget, SECURITY_HEADERS) as bound_port:
        sampling_task = asyncio.create_task(site.known.run())
        try:
            url_host = f"[{host}]" if ":" in host else host
            query = f"?{urlencode({'token': generated_token})}" if generated_token else ""
            yield f"http://{url_host}:{bound_port}/{query}"
        finally:
            await cancel_and_wait(sampling_task)


class _Console:
    """Authenticates requests, and answers them with the site's pages."""

    def __init__(self, site: Site, token: str, *, has_open_metrics: bool) -> None:
        self._site = site
        self._has_open_metrics = has_open_metrics
        self._token = token
        # The cookie holds an HMAC, so it does not reveal the token.
        self._cookie_value = hmac.new(token.encode(), b"emq console", hashlib.sha256).hexdigest()

    async def handle(self, exchange: Exchange) -> None:
        """Answer a request. An unexpected exception is logged and results in status 500."""
        try:
            await self._answer(exchange)
        except (Refusal, ConnectionError, asyncio.IncompleteReadError):
            raise
        except Exception:
            log.exception("console request failed", extra={"event_key": "emq.console.request_failed"})
            await exchange.send(500, b"Internal error. See the console's log.\n", PLAIN_TEXT_HEADERS)

    async def _answer(self, exchange: Exchange) -> None:
        self._validate_request(exchange)
        url, headers = exchange.url, exchange.headers
        if url.path in STATIC_FILES:
            await _send(exchange, static_response(url.path))
            return
        if url.path == "/metrics" and "metrics" not in self._site:
            await self._send_metrics(exchange)
            return
        url_token = dict(parse_qsl(url.query)).get("token", "")
        # A browser exchanges the token for a cookie, which removes it from the address bar. A program that fetches the
        # printed address may keep no cookies, so it gets its page at once.
        is_program = exchange.method == "GET" and "text/html" not in headers.get("accept", "")
        if not (self._is_logged_in(headers) or (is_program and self._is_token(url_token))):
            await self._log_in(exchange, await _posted_token(exchange) or url_token)
            return
        form = parse_form(await exchange.body()) if exchange.method == "POST" else None
        if (url_token and not is_program) or (form is not None and "token" in form):
            await exchange.send(303, b"", {"Location": _requested_url(exchange)})
            return
        http = HttpRequest(unquote(url.path), url.query, headers, form)
        await _send(exchange, await respond(self._site, http, may_write=True, timeout_s=_REQUEST_TIMEOUT_S))

    async def _send_metrics(self, exchange: Exchange) -> None:
        """Answer a Prometheus scrape. It fails while the queue server is unavailable, so that ``up`` is 0."""
        headers = exchange.headers
        scheme, _, token = headers.get("authorization", "").partition(" ")
        is_bearer = scheme.lower() == "bearer" and self._is_token(token)
        # A request with another host name has come through a proxy, or from a web page that uses DNS rebinding.
        is_local = is_loopback(urlsplit(f"//{headers.get('host', '')}").hostname or "")
        if not ((self._has_open_metrics and is_local) or is_bearer or self._is_logged_in(headers)):
            message = b"Send the console's token as `Authorization: Bearer TOKEN`.\n"
            await exchange.send(401, message, {**PLAIN_TEXT_HEADERS, "WWW-Authenticate": "Bearer"})
            return
        try:
            from ..monitoring.prometheus import answer_scrape  # needs an optional dependency
        except ImportError as error:
            raise Refusal(HTTPStatus.NOT_IMPLEMENTED, "/metrics needs emq's `prometheus` extra.") from error
        try:
            with migration_wait(INSPECTION_WAIT_S):
                metrics = await fleet_sections.metrics(self._site.known)
        except EmqError as error:
            raise Refusal(
                HTTPStatus.SERVICE_UNAVAILABLE, f"Cannot read the queues: {reason_of(error)}"
            ) from error
        await answer_scrape(exchange, metrics)

    def _validate_request(self, exchange: Exchange) -> None:
        """Reject malformed and cross-site requests.

        Raises:
            Refusal: the request is not allowed.
        """
        headers = exchange.headers
        try:
            urlsplit(f"//{headers.get('host', '')}")
            urlsplit(headers.get("origin", ""))
        except ValueError:
            raise Refusal(HTTPStatus.BAD_REQUEST, "Host and Origin must be valid addresses.") from None
        if exchange.method not in ("GET", "POST"):
            raise Refusal(HTTPStatus.METHOD_NOT_ALLOWED, "Only GET and POST are supported.")
        exchange.body_length()
        # A script sends neither header. It cannot be a forged form, because the login cookie is SameSite.
        is_from_browser = "origin" in headers or "sec-fetch-site" in headers
        if exchange.method == "POST" and is_from_browser and not is_same_origin(headers):
            raise Refusal(HTTPStatus.FORBIDDEN, CROSS_ORIGIN_MESSAGE)

    def _is_token(self, text: str) -> bool:
        return hmac.compare_digest(text.encode(), self._token.encode())

    def _cookie_name(self, headers: Mapping[str, str]) -> str:
        """Return the login cookie's name. It includes the port, because browsers share cookies across ports."""
        return "emq-console-" + "".join(filter(str.isdigit, headers.get("host", "").rpartition(":")[2]))

    def _is_logged_in(self, headers: Mapping[str, str]) -> bool:
        """Return whether the request carries the login cookie.

        Browsers also send the cookies of other applications on this host. ``http.cookies`` discards the whole header
        if one of those is malformed, so the pairs are compared without being parsed.
        """
        expected_cookie = f"{self._cookie_name(headers)}={self._cookie_value}".encode()
        cookies = [cookie for cookie in headers.get("cookie", "").split(";") if "emq-console-" in cookie]
        return any(hmac.compare_digest(cookie.strip().encode(), expected_cookie) for cookie in cookies)

    async def _log_in(self, exchange: Exchange, submitted_token: str) -> None:
        """Set the login cookie and redirect if the token is correct; otherwise show the login form."""
        headers = exchange.headers
        if self._is_token(submitted_token):
            secure_flag = (
                "; Secure" if headers.get("x-forwarded-proto", "").partition(",")[0] == "https" else ""
            )
            attributes = f"Path=/; HttpOnly; SameSite=Lax; Max-Age={_COOKIE_MAX_AGE_S}{secure_flag}"
            cookie = f"{self._cookie_name(headers)}={self._cookie_value}; {attributes}"
            await exchange.send(303, b"", {"Location": _requested_url(exchange), "Set-Cookie": cookie})
            return
        form = tag(
            "form",
            tag("h1", self._site.name, tag("small", " console")),
            tag("p", "Incorrect token.", class_="note") if submitted_token else None,
            tag(
                "label",
                "Token",
                tag("input", name="token", type="password", autocomplete="current-password", autofocus=True),
            ),
            tag("button", "Open", class_="good"),
            tag("p", "Use the configured token, or open the address printed at startup.", class_="empty"),
            method="post",
            action=_requested_url(exchange),
            class_="login",
        )
        await _send(
            exchange, html_response(HTTPStatus.UNAUTHORIZED, frame(f"{self._site.name} console", form))
        )


async def _posted_token(exchange: Exchange) -> str:
    """Return the token from the login form. No large request body is read from an unauthenticated client."""
    if exchange.method != "POST" or exchange.body_length() > HEADER_BYTES:
        return ""
    return parse_form(await exchange.body()).get("token", [""])[0]


def _requested_url(exchange: Exchange) -> str:
    """Return the address that a request has asked for, without a token."""
    return page_url(unquote(exchange.url.path), parse_query(exchange.url.query))


async def _send(exchange: Exchange, response: HttpResponse) -> None:
    await exchange.send(response.status, response.body, response.headers)
