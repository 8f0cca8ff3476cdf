"""Checks of `codemojex doctor`: does MINIAPP_URL serve this bot's Mini App, and does Telegram know about it?"""

from __future__ import annotations

import asyncio
import ssl
import time
from datetime import timedelta
from http import HTTPStatus
from urllib.parse import urlsplit

import aiohttp

from codemojex.cli.doctor.findings import Finding, Level
from codemojex.config.settings import Settings
from codemojex.monitoring.roles import read_roles
from codemojex.process.connections import open_database
from codemojex.store.errors import StoreError
from codemojex.store.heartbeats import Role

PAGE_TIMEOUT_S = STREAM_TIMEOUT_S = 5.0

_CHECK_NAME = "mini app"
_GUIDE_HINT = "see docs/operating/miniapp.md"
_BOTFATHER_LOCATION = "in @BotFather, under /mybots > your bot > Bot Settings > Configure Mini App"
_UPSTREAM_DOWN_STATUSES = (HTTPStatus.BAD_GATEWAY, HTTPStatus.SERVICE_UNAVAILABLE, HTTPStatus.GATEWAY_TIMEOUT)
_PROBE_LIFETIME = timedelta(minutes=15)


def main_app_findings(settings: Settings, is_registered: bool | None) -> list[Finding]:
    """Check that a main Mini App is registered with Telegram if and only if MINIAPP_URL is set.

    ``is_registered`` is getMe's ``has_main_web_app``. Telegram does not reveal the registered URL, so the URLs
    themselves cannot be compared.
    """
    check_name = "main mini app"
    if settings.miniapp_url is None:
        detail = "enabled at Telegram, but MINIAPP_URL is not set"
        fix = f"unless another server hosts it, disable it {_BOTFATHER_LOCATION}"
        return [Finding(check_name, Level.NOTE, detail, fix)] if is_registered else []
    if is_registered:
        return [Finding(check_name, Level.OK, "enabled; its URL in @BotFather must be MINIAPP_URL")]
    detail = "not enabled, so groups and links cannot open the app"
    return [
        Finding(
            check_name,
            Level.NOTE,
            detail,
            f"enable it {_BOTFATHER_LOCATION}, then restart any separate notifiers",
        )
    ]


async def check_miniapp(settings: Settings) -> list[Finding]:
    """Open the app as a player would: load the page, then an event stream."""
    url = settings.miniapp_url
    if url is None:
        listen_is_set = settings.miniapp_listen != Settings.model_fields["miniapp_listen"].default
        return [
            Finding(
                _CHECK_NAME,
                Level.OK,
                "off; MINIAPP_LISTEN has no effect without MINIAPP_URL" if listen_is_set else "off",
            )
        ]
    if url.startswith("http://") and settings.uses_real_telegram:
        return [
            Finding(
                _CHECK_NAME, Level.FAILED, "Telegram requires HTTPS", "use an https:// address in MINIAPP_URL"
            )
        ]
    async with aiohttp.ClientSession() as http:
        problem = await _check_page(http, url, settings) or await _check_stream(http, url, settings)
    return [problem or Finding(_CHECK_NAME, Level.OK, f"served at {url}")]


async def _check_page(http: aiohttp.ClientSession, url: str, settings: Settings) -> Finding | None:
    from codemojex.miniapp.site import TELEGRAM_WEB_ORIGIN

    try:
        async with asyncio.timeout(PAGE_TIMEOUT_S), http.get(url, allow_redirects=False) as response:
            status, headers = response.status, response.headers
    except aiohttp.ClientConnectorCertificateError as error:
        return _certificate_finding(error.certificate_error)
    except aiohttp.ClientSSLError:
        fix = "check that the proxy speaks HTTPS on this port and has a certificate for this host name"
        return Finding(_CHECK_NAME, Level.FAILED, f"the TLS handshake with {url} failed", fix)
    except aiohttp.ClientConnectorDNSError:
        fix = "add a DNS record for it, or correct MINIAPP_URL"
        return Finding(_CHECK_NAME, Level.FAILED, f"the host name of {url} does not resolve", fix)
    except (aiohttp.ClientError, TimeoutError) as error:
        cause = (
            f"no response in {PAGE_TIMEOUT_S:g} s"
            if isinstance(error, TimeoutError)
            else "the connection failed"
        )
        return await _unreachable_finding(
            settings,
            f"{url}: {cause}",
            "check that the proxy is running and that no firewall blocks its port",
        )
    if status in _UPSTREAM_DOWN_STATUSES:
        fix = f"make the proxy forward to MINIAPP_LISTEN ({settings.miniapp_listen}), and restart the bot if needed"
        return await _unreachable_finding(
            settings, f"{url}: the proxy cannot reach the bot (HTTP {status})", fix
        )
    if "Location" in headers:
        detail = f"{url} redirects to {headers['Location'][:200]}"
        return Finding(_CHECK_NAME, Level.FAILED, detail, "set MINIAPP_URL to the final address")
    frame_policies = [
        policy for policy in headers.getall("Content-Security-Policy", ()) if "frame-ancestors" in policy
    ]
    if status != HTTPStatus.OK or not any(TELEGRAM_WEB_ORIGIN in policy for policy in frame_policies):
        fix = f"make the proxy forward to MINIAPP_LISTEN, and leave the response headers unchanged; {_GUIDE_HINT}"
        if urlsplit(url).path and not url.endswith("/"):
            fix = f"if the proxy forwards only {url}/, add that final slash to MINIAPP_URL; otherwise {fix}"
        return Finding(_CHECK_NAME, Level.FAILED, f"{url} is not the Mini App's page (HTTP {status})", fix)
    if not all(TELEGRAM_WEB_ORIGIN in policy for policy in frame_policies):
        detail = "the proxy adds a Content-Security-Policy that stops Telegram Web from showing the app"
        return Finding(_CHECK_NAME, Level.FAILED, detail, "remove that header; the app sends its own")
    return None


def _certificate_finding(error: Exception) -> Finding:
    cause = error.verify_message if isinstance(error, ssl.SSLCertVerificationError) else str(error)
    fix = (
        "Telegram's clients require an unexpired certificate for this host name from a public authority, "
        "served with its intermediate certificates (fullchain.pem)"
    )
    return Finding(_CHECK_NAME, Level.FAILED, f"the certificate is not valid: {cause}", fix)


async def _check_stream(http: aiohttp.ClientSession, url: str, settings: Settings) -> Finding | None:
    from codemojex.local.miniapp_client import ApiError, MiniAppClient

    if settings.telegram_token is None:
        return None  # the Telegram check reports the missing token
    client = MiniAppClient(http, url, _probe_init_data(settings.token()))
    try:
        async with asyncio.timeout(STREAM_TIMEOUT_S), client.stream() as events:
            await anext(events)
    except ApiError as error:
        return _refusal_finding(error.status, error.reason)
    except (aiohttp.ClientError, TimeoutError, StopAsyncIteration):
        fix = f"turn off response buffering and compression in the proxy; {_GUIDE_HINT}"
        return Finding(
            _CHECK_NAME, Level.FAILED, "the page loads, but its event stream delivers nothing", fix
        )
    return None


def _refusal_finding(status: int, reason: str) -> Finding:
    if reason == "under_maintenance":
        return Finding(_CHECK_NAME, Level.NOTE, "the page loads; play resumes when maintenance mode is off")
    fix = {
        "auth_missing": "make the proxy forward the Authorization header",
        "auth_invalid": "check the clocks, and that the URL leads to a bot with this TELEGRAM_TOKEN",
        "auth_expired": "check the clocks of this machine and the database",
    }.get(
        reason,
        f"check the bot's log, and that the proxy forwards every path below MINIAPP_URL; {_GUIDE_HINT}",
    )
    detail = f"the page loads, but the API answers HTTP {status} {reason}".rstrip()
    return Finding(_CHECK_NAME, Level.FAILED, detail, fix)


def _probe_init_data(token: str) -> str:
    """Return signed Mini App launch data for the check.

    The data is harmless if leaked: its user is the bot itself, and it expires in a few minutes.
    """
    from codemojex.local.telegram.init_data import sign
    from codemojex.miniapp.auth import INIT_DATA_LIFETIME
    from emq.digits import read_number

    bot_id = token.partition(":")[0]
    user = {"id": read_number(bot_id) or 0, "first_name": "doctor"}
    return sign(token, user, auth_date=time.time() - (INIT_DATA_LIFETIME - _PROBE_LIFETIME).total_seconds())


async def _unreachable_finding(settings: Settings, detail: str, fix: str) -> Finding:
    """Report an unreachable URL: as a failure if a bot is running, and otherwise as a note."""
    if await _bot_is_running(settings):
        return Finding(_CHECK_NAME, Level.FAILED, detail, fix)
    return Finding(
        _CHECK_NAME, Level.NOTE, f"{detail}; no bot is running", "start the bot, then run this check again"
    )


async def _bot_is_running(settings: Settings) -> bool:
    try:
        async with open_database(settings) as store:
            return any(status.role is Role.BOT and status.live for status in await store.read(read_roles))
    except StoreError:
        return False
