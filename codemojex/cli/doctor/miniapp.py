"""Checks of `codemojex doctor`: does MINIAPP_URL serve this bot's Mini App, and does Telegram know about it?"""

from __future__ import annotations

import asyncio
import time
from datetime import timedelta

import aiohttp

from codemojex.cli.doctor.findings import Finding, Level
from codemojex.config.settings import Settings
from codemojex.monitoring.checks import https

STREAM_TIMEOUT_S = 5.0

_CHECK_NAME = "mini app"
_BOTFATHER_LOCATION = "in @BotFather, under /mybots > your bot > Bot Settings > Configure Mini App"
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


async def check_miniapp(
    settings: Settings, *, is_preflight: bool = False, bot_is_running: bool = False
) -> list[Finding]:
    """Open the app as a player would: load the page, a script and then an event stream.

    Args:
        is_preflight: skip the script, so that a fault of the running bot cannot block its replacement.
    """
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
    async with https.open_session() as http:
        problem = await _check_page(http, url, settings, is_preflight, bot_is_running) or await _check_stream(
            http, url, settings
        )
    return [problem or Finding(_CHECK_NAME, Level.OK, f"served at {url}")]


async def _check_page(
    http: aiohttp.ClientSession, url: str, settings: Settings, is_preflight: bool, bot_is_running: bool
) -> Finding | None:
    from codemojex.monitoring.checks.miniapp import request_app  # loads the Mini App

    failure = await request_app(http, url, settings, only_page=is_preflight)
    if failure is None:
        return None
    if failure.needs_bot and not bot_is_running:
        fix = "start the bot, then run this check again"
        return Finding(_CHECK_NAME, Level.NOTE, f"{failure.detail}; no bot is known to be running", fix)
    return Finding(_CHECK_NAME, Level.FAILED, failure.detail, failure.fix)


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
        fix = "turn off response buffering and compression in the proxy"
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
        "check the bot's log, and that the proxy forwards every path below MINIAPP_URL",
    )
    detail = f"the page loads, but the API answers HTTP {status} {reason}".rstrip()
    return Finding(_CHECK_NAME, Level.FAILED, detail, fix)


def _probe_init_data(token: str) -> str:
    """Return signed Mini App launch data for the check.

    The data is harmless if leaked: its user is the bot itself, and it expires in a few minutes.
    """
    from codemojex.local.telegram.init_data import sign
    from codemojex.miniapp.auth import INIT_DATA_LIFETIME
    from emq.support.digits import read_number

    bot_id = token.partition(":")[0]
    user = {"id": read_number(bot_id) or 0, "first_name": "doctor"}
    return sign(token, user, auth_date=time.time() - (INIT_DATA_LIFETIME - _PROBE_LIFETIME).total_seconds())
