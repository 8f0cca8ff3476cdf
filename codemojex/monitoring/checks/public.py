"""Check the bot's public addresses: the webhook, the Mini App and their certificates."""

from __future__ import annotations

import asyncio
import contextlib
import time
from datetime import UTC, datetime
from urllib.parse import urlsplit

import aiohttp

from codemojex.config.settings import Settings
from codemojex.monitoring.checks import https, webhook
from codemojex.monitoring.checks.https import Certificate, Failure
from codemojex.monitoring.findings import OFF, Finding, Level
from codemojex.store.engine import Store
from codemojex.store.errors import StoreError

_PLACEHOLDER_DOMAINS = (".example", ".invalid")  # reserved by RFC 2606, so there is nothing to request


class PublicChecks:
    """Sends requests to the public addresses, and decides which failures are real.

    Args:
        is_bot: this process receives updates. It records how the webhook check fails, for all processes to read.

    Attributes:
        certificate: the certificate that expires first, as of the last check.
        checked_at: the monotonic time at which each check last began.
    """

    def __init__(self, settings: Settings, store: Store | None, *, is_bot: bool = False) -> None:
        self.certificate: Certificate | None = None
        self.checked_at: dict[str, float] = {}
        self._settings = settings
        self._store = store
        self._is_bot = is_bot
        self._passed_checks: set[str] = set()

    async def check(self, name: str, *, bot_is_running: bool) -> Finding:
        """Run the check `webhook`, `mini app` or `certificate`."""
        self.checked_at[name] = time.monotonic()
        if name == "certificate":
            return await self._check_certificate()
        async with https.open_session() as http:
            check = self._check_webhook if name == "webhook" else self._check_miniapp
            return await check(http, bot_is_running=bot_is_running)

    async def _check_webhook(self, http: aiohttp.ClientSession, *, bot_is_running: bool) -> Finding:
        """Check that a request to WEBHOOK_URL arrives at this bot."""
        url = _requestable(self._settings.webhook_url)
        failure = None if url is None else await webhook.send_challenge(http, url, self._settings)
        # Without a webhook this clears the record, because polled updates say nothing about a later webhook.
        if await self._updates_arrive_despite(url or "", failure):
            detail = "cannot be tested from this machine, but Telegram's updates arrive"
            return Finding("webhook", Level.OK, detail)
        if url is None:
            return Finding("webhook", Level.OK, OFF)
        # The certificate may be a router's, so a bot alerts only once Telegram complains. `doctor` reports it now.
        if failure and failure.is_bad_certificate and not self._is_bot:
            failure = failure._replace(is_conclusive=True)
        return self._judge("webhook", failure, "a request to WEBHOOK_URL arrived at the bot", bot_is_running)

    async def _check_certificate(self) -> Finding:
        """Check that the certificates of both addresses are being renewed."""
        urls = map(_requestable, (self._settings.webhook_url, self._settings.miniapp_url))
        endpoints, now = https.https_endpoints(*urls), datetime.now(UTC)
        results = await asyncio.gather(*(https.fetch_certificate(*endpoint) for endpoint in endpoints))
        certificates = sorted(filter(None, results), key=lambda certificate: certificate.expires_at)
        self.certificate = next(iter(certificates), None)
        findings = [certificate.finding(now) for certificate in certificates]
        if None in results:
            findings.insert(0, Finding("certificate", Level.NOTE, "expiry unknown: no trusted connection"))
        return max(findings, key=lambda each: each.is_problem, default=Finding("certificate", Level.OK, OFF))

    async def _check_miniapp(self, http: aiohttp.ClientSession, *, bot_is_running: bool) -> Finding:
        if (url := _requestable(self._settings.miniapp_url)) is None:
            return Finding("mini app", Level.OK, OFF)
        from codemojex.monitoring.checks.miniapp import request_app  # loads the Mini App

        failure = await request_app(http, url, self._settings)
        return self._judge("mini app", failure, f"served at {url}", bot_is_running)

    def _judge(self, name: str, failure: Failure | None, success_text: str, bot_is_running: bool) -> Finding:
        if failure is None:
            self._passed_checks.add(name)
            return Finding(name, Level.OK, success_text)
        if not bot_is_running:
            fix = "start the bot, then run this check again"
            return Finding(name, Level.NOTE, f"{failure.detail}; no bot is known to be running", fix)
        # After one success, it is known that this machine can reach its own public address.
        if failure.is_conclusive or name in self._passed_checks:
            return Finding(name, Level.FAILED, failure.detail, failure.fix)
        detail = f"{failure.detail}; it may still work from the internet"
        return Finding(name, Level.NOTE, detail, f"if it does not: {failure.fix}")

    async def _updates_arrive_despite(self, url: str, failure: Failure | None) -> bool:
        with contextlib.suppress(StoreError):  # the database check reports the error
            if self._store and self._is_bot:
                await self._store.transact(lambda tx: webhook.record_result(tx, url, failure), durable=False)
            if self._store and failure:
                return await self._store.read(lambda tx: webhook.updates_arrive_despite(tx, url, failure))
        return False


def _requestable(url: str | None) -> str | None:
    return None if url is None or (urlsplit(url).hostname or "").endswith(_PLACEHOLDER_DOMAINS) else url
