"""Check that MINIAPP_URL serves the Mini App's page."""

from __future__ import annotations

import asyncio
from html.parser import HTMLParser
from http import HTTPStatus
from urllib.parse import urlsplit

import aiohttp

from codemojex.config.settings import Settings
from codemojex.miniapp.site import TELEGRAM_WEB_ORIGIN, csp_hash
from codemojex.monitoring.checks import https
from codemojex.monitoring.checks.https import Failure

_MAX_PAGE_BYTES = 2**18


async def request_page(http: aiohttp.ClientSession, url: str, settings: Settings) -> Failure | None:
    """Request ``url``. Return None if it serves the page."""
    try:
        async with (
            asyncio.timeout(https.TIMEOUT_S),
            http.get(url, headers={"Accept": "text/html"}, allow_redirects=False) as response,
        ):
            status, headers, page = response.status, response.headers, await _read_start(response)
    except https.REQUEST_ERRORS as error:
        return https.explain(error, "MINIAPP_URL")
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


async def _read_start(response: aiohttp.ClientResponse) -> str:
    """Return the page, or the start of a response that is too long to be the page."""
    try:
        data = await response.content.readexactly(_MAX_PAGE_BYTES)
    except asyncio.IncompleteReadError as end:
        data = end.partial
    return data.decode(errors="replace")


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
