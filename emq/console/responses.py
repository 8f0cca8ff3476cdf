"""The console as one function from an HTTP request to a response, for `emq console` and for every web framework."""

from __future__ import annotations

import asyncio
import functools
import re
import secrets
from collections.abc import Mapping, Sequence
from http import HTTPStatus
from importlib.resources import files
from typing import NamedTuple
from urllib.parse import parse_qsl, quote, unquote, urlencode, urlsplit

from ..http.budget import PLAIN_TEXT_HEADERS
from .markup import Html, Viewer, viewed_by
from .routing import Failed, Request
from .site import Site

BODY_BYTES = 250_000
"""The maximum size of a form. The longest repeat name takes 200,000 bytes when URL-encoded."""

STATIC_FILES = {
    "/console.css": "text/css; charset=utf-8",
    **dict.fromkeys(("/console.js", "/patch.js", "/clicks.js"), "text/javascript; charset=utf-8"),
    "/console.svg": "image/svg+xml",
}
# Allow only this server's resources: no inline scripts or styles, and no framing.
SECURITY_HEADERS = {
    "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
    "Cache-Control": "no-store",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
}
CROSS_ORIGIN_MESSAGE = "Forms can be submitted only from the console's own pages."

_MESSAGE_MAX_AGE_S = 300
_MESSAGE_BYTES = 1_000  # when percent-encoded, this still fits in the 4,096 bytes of a cookie
_find_messages = re.compile(r"(?:^|[;,] ?)emq-said=(\w+)\.(done|failed)\.([^;,]*)").findall


class HttpRequest(NamedTuple):
    """A request from a user who may see the console.

    Attributes:
        path: the decoded path within the console, which starts with a slash.
        query: the query string, as it was sent.
        headers: the headers, by lowercase name.
        form: the submitted fields; None unless this is a POST request.
        prefix: the decoded path at which the console is mounted.
    """

    path: str
    query: str
    headers: Mapping[str, str]
    form: Mapping[str, Sequence[str]] | None = None
    prefix: str = ""


class HttpResponse(NamedTuple):
    """A complete response, with the security headers."""

    status: int
    headers: dict[str, str]
    body: bytes = b""


async def respond(site: Site, http: HttpRequest, *, may_write: bool, timeout_s: float) -> HttpResponse:
    """Answer a request for a page or an action. The caller must refuse the POST of a user who may not write."""
    prefix, refresh = quote(http.prefix.rstrip("/")), http.headers.get("emq-refresh")
    path, query = tuple(filter(None, http.path.split("/"))), parse_query(http.query)
    request = Request(path, query, http.form, refresh is not None, (refresh or "").split())
    with viewed_by(Viewer(prefix, may_write)):
        try:
            async with asyncio.timeout(timeout_s):
                answer = await site.answer(request)
        except TimeoutError:
            if request.form is None:
                return text_response(
                    HTTPStatus.GATEWAY_TIMEOUT, f"The request timed out after {timeout_s:g} s."
                )
            answer = Failed(
                f"The action timed out after {timeout_s:g} s. Any changes already made were kept."
            )
        if isinstance(answer, str):
            return _show_message(prefix, http.path, query, answer)
        if answer.status == HTTPStatus.FOUND:
            return HttpResponse(HTTPStatus.FOUND, {**SECURITY_HEADERS, "Location": prefix + answer.body})
        message = _read_message(http.headers, query.get("said", ""))
        return html_response(answer.status, site.document(request, answer, message))


def parse_query(query: str) -> dict[str, str]:
    """Return the parameters of a query string, except a login token, which must not be copied into links."""
    return {name: value for name, value in parse_qsl(query) if name != "token"}


def page_url(path: str, query: Mapping[str, str]) -> str:
    """Return the address of a page. Whatever the path is, a browser cannot take it for another host's."""
    return f"/{quote(path.strip('/'))}?{urlencode(query)}".rstrip("?")


def is_same_origin(headers: Mapping[str, str]) -> bool:
    """Return whether the browser says that a request comes from a page of this origin.

    ``Sec-Fetch-Site`` decides if it is present, because a proxy may have changed ``Host``. Browsers omit that header
    on plain HTTP, except on loopback.
    """
    if site := headers.get("sec-fetch-site"):
        return site == "same-origin"
    try:
        return urlsplit(headers.get("origin", "")).netloc == (headers.get("host") or None)
    except ValueError:
        return False


def text_response(status: int, message: str) -> HttpResponse:
    return HttpResponse(status, {**SECURITY_HEADERS, **PLAIN_TEXT_HEADERS}, f"{message}\n".encode())


def html_response(status: int, document: Html) -> HttpResponse:
    headers = {**SECURITY_HEADERS, "Content-Type": "text/html; charset=utf-8"}
    return HttpResponse(status, headers, document.encode(errors="replace"))


def static_response(path: str) -> HttpResponse:
    """Return one of `STATIC_FILES`."""
    headers = {**SECURITY_HEADERS, "Content-Type": STATIC_FILES[path]}
    return HttpResponse(HTTPStatus.OK, headers, read_static_files()[path])


@functools.cache
def read_static_files() -> dict[str, bytes]:
    """Read all the files at once, so that they match even if the package is replaced later."""
    return {path: (files(__package__) / path[1:]).read_bytes() for path in STATIC_FILES}


def _show_message(prefix: str, path: str, query: Mapping[str, str], message: str) -> HttpResponse:
    """Redirect to the page of an action, with its result.

    Another process may serve the next request, so a cookie carries the message. The address has only the message's
    key, so that a link cannot make the console say anything, and other tabs do not show the message.
    """
    key, outcome = secrets.token_hex(4), "failed" if isinstance(message, Failed) else "done"
    text = quote(message.encode(errors="replace")[:_MESSAGE_BYTES], safe="")
    attributes = f"Path={prefix or '/'}; Max-Age={_MESSAGE_MAX_AGE_S}; HttpOnly; SameSite=Strict"
    headers = {
        **SECURITY_HEADERS,
        "Location": prefix + page_url(path, {**query, "said": key}),
        "Set-Cookie": f"emq-said={key}.{outcome}.{text}; {attributes}",
    }
    return HttpResponse(HTTPStatus.SEE_OTHER, headers)


def _read_message(headers: Mapping[str, str], wanted_key: str) -> str:
    for key, outcome, text in _find_messages(headers.get("cookie", "")) if wanted_key else ():
        if key == wanted_key:
            return Failed(unquote(text)) if outcome == "failed" else unquote(text)
    return ""
