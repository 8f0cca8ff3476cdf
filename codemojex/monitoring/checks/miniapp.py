"""Check that MINIAPP_URL serves the Mini App: its page, its scripts and its API."""

from __future__ import annotations

import asyncio
import contextlib
import json
import re
from collections.abc import Mapping
from html.parser import HTMLParser
from http import HTTPStatus
from typing import NamedTuple
from urllib.parse import urlsplit

import aiohttp
from multidict import CIMultiDictProxy

from codemojex.config.settings import Settings
from codemojex.miniapp.auth import CHECK_AUTHORIZATION
from codemojex.miniapp.routes import ROUTES
from codemojex.miniapp.site import TELEGRAM_WEB_ORIGIN, csp_hash
from codemojex.monitoring.checks import https
from codemojex.monitoring.checks.https import Failure

_MAX_PAGE_BYTES = 2**18
_ASSET_ROOT = re.compile(r"assets/[0-9a-f]+/")
_FORWARD_ALL_PATHS = "make the proxy or CDN forward every path and method below MINIAPP_URL to the bot"


class _Response(NamedTuple):
    status: int
    headers: CIMultiDictProxy[str]
    text: str

    @property
    def reason(self) -> object:
        """The reason of an error response that the bot wrote; None for any other response."""
        with contextlib.suppress(ValueError, KeyError, TypeError):
            return json.loads(self.text)["error"]["reason"]
        return None


async def request_app(
    http: aiohttp.ClientSession, url: str, settings: Settings, *, only_page: bool = False
) -> Failure | None:
    """Request the page at ``url``, then its main script and the API. Return None if all three arrive."""
    try:
        page = await _fetch(http, url, {"Accept": "text/html"})
        failure = _judge_page(page, url, settings)
        if failure or only_page:
            return failure
        base = url.rstrip("/")
        return await _request_script(http, base, page.text) or await _request_api(http, base)
    except https.REQUEST_ERRORS as error:
        return https.explain(error, "MINIAPP_URL")


async def _request_script(http: aiohttp.ClientSession, base: str, page: str) -> Failure | None:
    root = _ASSET_ROOT.search(page)
    script = await _fetch(http, f"{base}/{root[0] if root else ''}static/main.js")
    is_script = script.status == HTTPStatus.OK and "javascript" in script.headers.get("Content-Type", "")
    # During an upgrade, a bot of the other version may answer, which does not have this page's files.
    if is_script or script.reason == "not_found":
        return None
    return Failure(f"the page loads, but its scripts do not (HTTP {script.status})", _FORWARD_ALL_PATHS)


async def _request_api(http: aiohttp.ClientSession, base: str) -> Failure | None:
    for method in dict.fromkeys(route.method for route in ROUTES):
        answer = await _fetch(http, f"{base}/api/session", {"Authorization": CHECK_AUTHORIZATION}, method)
        if answer.reason == "auth_missing":
            detail = "the page loads, but requests reach the API without their launch data"
            return Failure(detail, "make the proxy forward the Authorization header")
        if answer.reason is None:
            detail = f"the page loads, but a {method} request does not reach the API (HTTP {answer.status})"
            return Failure(detail, _FORWARD_ALL_PATHS)
    return None


def _judge_page(response: _Response, url: str, settings: Settings) -> Failure | None:
    status, headers, page = response
    fix = f"make the proxy forward to MINIAPP_LISTEN ({settings.miniapp_listen})"
    if status in https.UPSTREAM_DOWN_STATUSES:
        detail = f"{url}: the proxy cannot reach the bot (HTTP {status})"
        return Failure(detail, f"{fix}, and restart the bot if needed", needs_bot=True)
    if "Location" in headers:
        detail = f"{url} redirects to {headers['Location'][:200]}"
        return Failure(detail, "set MINIAPP_URL to the final address")
    frame_policies = [
        policy for policy in headers.getall("Content-Security-Policy", ()) if "frame-ancestors" in policy
    ]
    if status != HTTPStatus.OK or not any(TELEGRAM_WEB_ORIGIN in policy for policy in frame_policies):
        fix += ", and leave the response headers unchanged"
        if urlsplit(url).path and not url.endswith("/"):
            fix = f"if the proxy forwards only {url}/, add that final slash to MINIAPP_URL; otherwise {fix}"
        return Failure(f"{url} is not the Mini App's page (HTTP {status})", fix)
    if not all(TELEGRAM_WEB_ORIGIN in policy for policy in frame_policies):
        detail = "the proxy adds a Content-Security-Policy that stops Telegram Web from showing the app"
        return Failure(detail, "remove that header; the app sends its own")
    if not _script_hashes(frame_policies[0]) <= _ScriptHasher(page).hashes:
        detail = "a proxy or CDN rewrites the page's scripts, so the app cannot start"
        return Failure(
            detail, "turn off its HTML and script optimizations, such as Rocket Loader, for this host"
        )
    return None


async def _fetch(
    http: aiohttp.ClientSession, url: str, headers: Mapping[str, str] | None = None, method: str = "GET"
) -> _Response:
    """Return a response. If it is too long to be the page, return only its start."""
    async with (
        asyncio.timeout(https.TIMEOUT_S),
        http.request(method, url, headers=headers, allow_redirects=False) as response,
    ):
        try:
            data = await response.content.readexactly(_MAX_PAGE_BYTES)
        except asyncio.IncompleteReadError as end:
            data = end.partial
    return _Response(response.status, response.headers, data.decode(errors="replace"))


def _script_hashes(policy: str) -> set[str]:
    """Return the hashes of the inline scripts that the server sent, which its policy lists."""
    directives = (directive.split() for directive in policy.split(";"))
    return {
        word for words in directives if words[:1] == ["script-src"] for word in words if "sha256-" in word
    }


class _ScriptHasher(HTMLParser):
    """Collects the hashes of the inline scripts that a browser would run."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.hashes: set[str] = set()
        self._is_in_script = False
        self.feed(page)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        values = dict(attrs)
        is_classic = values.get("type") in (None, "", "text/javascript")
        self._is_in_script = tag == "script" and is_classic and "src" not in values

    def handle_data(self, data: str) -> None:
        if self._is_in_script:
            self.hashes.add(csp_hash(data))
