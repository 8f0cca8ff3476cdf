"""Check that MINIAPP_URL serves the Mini App's page."""

from __future__ import annotations

import asyncio
from http import HTTPStatus
from urllib.parse import urlsplit

import aiohttp

from codemojex.config.settings import Settings
from codemojex.miniapp.site import TELEGRAM_WEB_ORIGIN
from codemojex.monitoring.checks import https
from codemojex.monitoring.checks.https import Failure


async def request_page(http: aiohttp.ClientSession, url: str, settings: Settings) -> Failure | None:
    """Request ``url``. Return None if it serves the page."""
    try:
        async with asyncio.timeout(https.TIMEOUT_S), http.get(url, allow_redirects=False) as response:
            status, headers = response.status, response.headers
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
    return None
