"""The console's HTTP server: authentication, requests and live updates.

It uses only the standard library, so that the console works wherever emq is installed.
"""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import hmac
import ipaddress
import json
import logging
import secrets
from collections.abc import AsyncIterator, Mapping
from dataclasses import replace
from email.message import Message
from http import HTTPStatus
from http.client import HTTPException, parse_headers
from io import BytesIO
from pathlib import Path
from urllib.parse import parse_qs, parse_qsl, unquote, urlencode, urlsplit

from ..errors import MalformedArgument
from ..limits import KIB
from .markup import Html, tag
from .site import Request, Site, frame

HEADER_BYTES = 64 * KIB
BODY_BYTES = 1_000_000

_BEAT_S = 2.0
_PATIENCE_S = 10.0
_ANSWER_S = 60.0
_MOST_INSIDE = 100
_SHORTEST_TOKEN = 16
_MONTH_S = 30 * 86_400
_FILES = {
    "/console.css": "text/css; charset=utf-8",
    "/console.js": "text/javascript; charset=utf-8",
    "/console.svg": "image/svg+xml",
}
# Allow only this server's resources: no inline scripts or styles, and no framing.
_HEADERS = {
    "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
    "Cache-Control": "no-store",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
    "Connection": "close",
}

_PLAIN = {"Content-Type": "text/plain; charset=utf-8"}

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
    """Serve the console for the duration of the block. Yields its URL, including any generated token.

    Args:
        port: 0 picks a free port.
        host: the address to listen on. Any address other than loopback requires a token.
        token: the login token, at least 16 characters. If one is required but not given, it is generated.

    Raises:
        MalformedArgument: the address is unavailable, or the token is too short.
    """
    if token and len(token) < _SHORTEST_TOKEN:
        raise MalformedArgument(
            f"the token must be at least {_SHORTEST_TOKEN} characters long, not {len(token)}"
        )
    made = ""
    if not token and not is_loopback(host):
        token = made = secrets.token_urlsafe(24)
    server = _Server(site, token)
    try:
        listening = await asyncio.start_server(server.serve, host, port, limit=HEADER_BYTES)
    except OSError as error:
        raise MalformedArgument(
            f"cannot listen on {host}:{port} ({error.strerror}): choose a free port"
        ) from error
    looking = asyncio.create_task(site.known.run())
    try:
        at = listening.sockets[0].getsockname()[1]
        shown = f"[{host}]" if ":" in host else host
        yield f"http://{shown}:{at}/" + (f"?{urlencode({'token': made})}" if made else "")
    finally:
        listening.close()
        for task in (looking, *server.inside):
            task.cancel()
        await asyncio.gather(looking, *server.inside, return_exceptions=True)


class _Refusal(Exception):
    """A request that is rejected with a plain-text error."""

    def __init__(self, status: HTTPStatus, sentence: str) -> None:
        super().__init__(sentence)
        self.status = status


class _Server:
    """Answers one request on each connection."""

    def __init__(self, site: Site, token: str) -> None:
        self._site = site
        self._token = token
        # The cookie holds an HMAC, so it does not reveal the token.
        self._pass = hmac.new(token.encode(), b"emq console", hashlib.sha256).hexdigest()
        self.inside: set[asyncio.Task[None]] = set()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Answer, and close the connection."""
        task = asyncio.current_task()
        assert task is not None  # noqa: S101  asyncio runs this as one
        self.inside.add(task)
        try:
            if len(self.inside) <= _MOST_INSIDE:
                await self._answer(reader, writer)
        except (ConnectionError, asyncio.CancelledError):
            pass  # the browser disconnected, or the console is stopping
        except Exception:
            log.exception("console request failed", extra={"event_key": "emq.console.request_failed"})
            with contextlib.suppress(ConnectionError):
                await _send(writer, 500, b"Internal error. See the console's log.\n", _PLAIN)
        finally:
            self.inside.discard(task)
            writer.close()

    async def _answer(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            async with asyncio.timeout(_PATIENCE_S):
                method, target, headers, body = await _read(reader)
            self._check_sender(method, headers)
            address = urlsplit(target)
            if address.path in _FILES:
                file = Path(__file__).with_name(address.path[1:])
                await _send(writer, 200, file.read_bytes(), {"Content-Type": _FILES[address.path]})
                return
            query = dict(parse_qsl(address.query))
            form = parse_qs(body.decode(errors="replace")) if method == "POST" else None
            if self._token and not self._logged_in(headers):
                given = (form or {}).get("token", [""])[0] if address.path == "/" else ""
                await self._let_in(writer, headers, given or query.get("token", ""))
                return
            if query.pop("token", "") or (form is not None and "token" in form):
                await _send(writer, 303, b"", {"Location": "/"})
                return
            path = tuple(unquote(part) for part in address.path.split("/") if part)
            await self._show(
                writer,
                Request(path, query, form),
                address.path,
                method == "GET" and "text/event-stream" in headers.get("Accept", ""),
            )
        except _Refusal as refusal:
            await _send(writer, refusal.status, f"{refusal}\n".encode(), _PLAIN)
        except (TimeoutError, asyncio.IncompleteReadError):
            return  # an idle connection, which browsers open in advance

    async def _show(self, writer: asyncio.StreamWriter, request: Request, path: str, streams: bool) -> None:
        if streams:
            await self._stream(writer, request)
            return
        try:
            async with asyncio.timeout(_ANSWER_S):
                page = await self._site.answer(request)
        except TimeoutError as error:
            said = f"The request timed out after {_ANSWER_S:g} s. Any changes already made were kept."
            raise _Refusal(HTTPStatus.GATEWAY_TIMEOUT, said) from error
        if page.status == HTTPStatus.SEE_OTHER:
            query = urlencode({**request.query, "said": page.body})
            await _send(writer, 303, b"", {"Location": f"{path}?{query}"})
            return
        await _send_page(writer, page.status, self._site.document(request, page))

    async def _stream(self, writer: asyncio.StreamWriter, request: Request) -> None:
        """Send the page again whenever it has changed, until the browser leaves."""
        writer.write(_head(200, {"Content-Type": "text/event-stream"}))
        before = None
        while not writer.is_closing():
            page = await self._site.answer(request)
            told = json.dumps({"status": page.status, "body": page.body})
            writer.write(b":\n\n" if page == before else f"data: {told}\n\n".encode())
            await writer.drain()
            before = page
            request = replace(request, refresh=page.status == HTTPStatus.OK)
            await asyncio.sleep(_BEAT_S)

    def _check_sender(self, method: str, headers: Message) -> None:
        """Reject cross-site requests, and host names that could be used for DNS rebinding.

        Raises:
            _Refusal: the request is not allowed.
        """
        host, origin = headers.get("Host", ""), headers.get("Origin")
        if not self._token and not is_loopback(urlsplit(f"//{host}").hostname or ""):
            raise _Refusal(
                HTTPStatus.FORBIDDEN, "This console accepts only local requests. Open it at 127.0.0.1."
            )
        foreign = origin is not None and urlsplit(origin).netloc != host
        if method == "POST" and (foreign or headers.get("Sec-Fetch-Site", "same-origin") != "same-origin"):
            raise _Refusal(HTTPStatus.FORBIDDEN, "Forms can be submitted only from the console's own pages.")

    def _cookie(self, headers: Message) -> str:
        """Return the cookie's name, which is unique per port because browsers share cookies across ports."""
        return "emq-console-" + "".join(filter(str.isdigit, headers.get("Host", "").rpartition(":")[2]))

    def _logged_in(self, headers: Message) -> bool:
        """Return whether the request carries the login cookie.

        Browsers also send the cookies of other applications on this host. ``http.cookies`` discards the whole header
        if one of those is irregular, so the pairs are compared without being parsed.
        """
        expected = f"{self._cookie(headers)}={self._pass}".encode()
        cookies = ";".join(headers.get_all("Cookie", [])).split(";")
        return any(hmac.compare_digest(cookie.strip().encode(), expected) for cookie in cookies)

    async def _let_in(self, writer: asyncio.StreamWriter, headers: Message, given: str) -> None:
        """Set the login cookie and redirect if the token is correct; otherwise show the login form."""
        if hmac.compare_digest(given.encode(), self._token.encode()):
            secure = "; Secure" if headers.get("X-Forwarded-Proto") == "https" else ""
            kept = f"{self._cookie(headers)}={self._pass}; Path=/; HttpOnly; SameSite=Lax; Max-Age={_MONTH_S}{secure}"
            await _send(writer, 303, b"", {"Location": "/", "Set-Cookie": kept})
            return
        form = tag(
            "form",
            tag("h1", self._site.name, tag("small", " console")),
            tag("p", "Incorrect token.", class_="note") if given else None,
            tag(
                "label",
                "Token",
                tag("input", name="token", type="password", autocomplete="current-password", autofocus=True),
            ),
            tag("button", "Open", class_="good"),
            tag("p", "Use the configured token, or the one printed at startup.", class_="empty"),
            method="post",
            action="/",
            class_="login",
        )
        await _send_page(writer, HTTPStatus.UNAUTHORIZED, frame(f"{self._site.name} console", form))


async def _read(reader: asyncio.StreamReader) -> tuple[str, str, Message, bytes]:
    """Read a request and return its method, target, headers and body.

    Raises:
        _Refusal: it is malformed or too large.
    """
    try:
        line, _, rest = (await reader.readuntil(b"\r\n\r\n")).partition(b"\r\n")
        method, target, _ = line.decode("latin-1").split(" ")
        headers = parse_headers(BytesIO(rest))
        length = int(headers.get("Content-Length", "0"))
        for url in (target, f"//{headers.get('Host', '')}", headers.get("Origin", "")):
            urlsplit(url)  # raises ValueError if it is malformed
    except asyncio.LimitOverrunError as error:
        raise _Refusal(
            HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
            f"Request headers must be at most {HEADER_BYTES // KIB} KiB. Clear this host's cookies.",
        ) from error
    except (ValueError, HTTPException) as error:
        raise _Refusal(HTTPStatus.BAD_REQUEST, "Malformed HTTP request.") from error
    if method not in ("GET", "POST"):
        raise _Refusal(HTTPStatus.METHOD_NOT_ALLOWED, "Only GET and POST are supported.")
    if not 0 <= length <= BODY_BYTES or "Transfer-Encoding" in headers:
        raise _Refusal(
            HTTPStatus.REQUEST_ENTITY_TOO_LARGE,
            f"A form must have a Content-Length of at most {BODY_BYTES:,} bytes.",
        )
    return method, target, headers, await reader.readexactly(length)


def _head(status: int, headers: Mapping[str, str]) -> bytes:
    lines = [f"HTTP/1.1 {status} {HTTPStatus(status).phrase}"]
    lines += [f"{name}: {value}" for name, value in {**_HEADERS, **headers}.items()]
    return "\r\n".join([*lines, "\r\n"]).encode()


async def _send(writer: asyncio.StreamWriter, status: int, body: bytes, headers: Mapping[str, str]) -> None:
    writer.write(_head(status, {"Content-Length": str(len(body)), **headers}) + body)
    await writer.drain()


async def _send_page(writer: asyncio.StreamWriter, status: int, page: Html) -> None:
    await _send(writer, status, page.encode(errors="replace"), {"Content-Type": "text/html; charset=utf-8"})
