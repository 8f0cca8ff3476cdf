"""Connect to the bot's public addresses as Telegram would, explain a failure, and check the certificate's expiry."""

from __future__ import annotations

import asyncio
import ssl
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import NamedTuple
from urllib.parse import urlsplit

import aiohttp

from codemojex.monitoring.findings import EarlyWarning, Finding, Level
from codemojex.net import tls
from emq.connection.addresses import connect_in_turn
from emq.monitoring.display import format_age

TIMEOUT_S = 5.0
REQUEST_ERRORS = (aiohttp.ClientError, OSError, ValueError)
"""What a request can raise. A timeout is an OSError, and an invalid host name a ValueError."""

UPSTREAM_DOWN_STATUSES = (502, 503, 504)

# ACME clients renew when a third of the lifetime is left, whether that lifetime is months or hours.
_WARN_BELOW_SHARE, _MAX_WARNING_PERIOD = 1 / 6, timedelta(days=14)
_X509_CERTIFICATE_HAS_EXPIRED = 10


class Failure(NamedTuple):
    """Why a request to a public address failed.

    Attributes:
        is_conclusive: the request would fail from the internet too. Many machines cannot connect to their own public
            address, or reach their router instead.
        needs_bot: the failure is expected while no bot is running.
        is_bad_certificate: the server's certificate was rejected.
    """

    detail: str
    fix: str
    is_conclusive: bool = True
    needs_bot: bool = False
    is_bad_certificate: bool = False


def open_session() -> aiohttp.ClientSession:
    """Return a client that trusts the same certificate authorities as the bot."""
    return aiohttp.ClientSession(
        connector=aiohttp.TCPConnector(ssl=tls.client_context()), cookie_jar=aiohttp.DummyCookieJar()
    )


def explain(error: Exception, setting: str) -> Failure:
    """Explain one of `REQUEST_ERRORS`. The result names ``setting`` instead of its URL, whose path may be secret."""
    if isinstance(error, aiohttp.ClientConnectorCertificateError):
        cause = error.certificate_error
        fix = (
            "Telegram requires an unexpired certificate for this host name from a public authority, "
            "served with its intermediate certificates (fullchain.pem)"
        )
        has_expired = getattr(cause, "verify_code", None) == _X509_CERTIFICATE_HAS_EXPIRED
        detail = f"the certificate is not valid: {getattr(cause, 'verify_message', cause)}"
        return Failure(detail, fix, is_conclusive=has_expired, is_bad_certificate=True)
    if isinstance(error, aiohttp.ClientSSLError):
        fix = "check that the proxy speaks HTTPS on this port and has a certificate for this host name"
        return Failure(f"the TLS handshake with {setting} failed", fix, is_conclusive=False)
    if isinstance(error, aiohttp.ClientConnectorDNSError):
        fix = f"add a DNS record for it, or correct {setting}"
        return Failure(f"the host name of {setting} does not resolve", fix, is_conclusive=False)
    cause_text = (
        f"no response in {TIMEOUT_S:g} s" if isinstance(error, TimeoutError) else "the connection failed"
    )
    fix = "check that the proxy is running and that no firewall blocks its port"
    return Failure(f"{setting}: {cause_text}", fix, is_conclusive=False, needs_bot=True)


@dataclass(frozen=True, slots=True)
class Certificate:
    """A host's verified certificate."""

    host: str
    valid_from: datetime
    expires_at: datetime

    def finding(self, now: datetime) -> Finding:
        """Warn if the certificate should have been renewed by now."""
        remaining = self.expires_at - now
        detail = f"valid for {self.host}; expires in {format_age(remaining // timedelta(milliseconds=1))}"
        if remaining >= min((self.expires_at - self.valid_from) * _WARN_BELOW_SHARE, _MAX_WARNING_PERIOD):
            return Finding("certificate", Level.OK, detail)
        fix = "renewal is overdue; check the log of the proxy or certbot, and that ports 80 and 443 are open"
        return EarlyWarning.of("certificate", detail, fix)


def https_endpoints(*urls: str | None) -> set[tuple[str, int]]:
    """Return the hosts and ports of those URLs that use HTTPS."""
    parsed_urls = (urlsplit(url) for url in urls if url)
    return {(url.hostname or "", url.port or 443) for url in parsed_urls if url.scheme == "https"}


async def fetch_certificate(host: str, port: int) -> Certificate | None:
    """Return a host's certificate, or None if it is unreachable or invalid. The request checks explain those cases."""
    try:
        connect = partial(asyncio.open_connection, port=port, ssl=tls.client_context(), server_hostname=host)
        _, writer = await connect_in_turn(host, port, TIMEOUT_S, connect)
    except REQUEST_ERRORS:
        return None
    fields = writer.get_extra_info("peercert")
    writer.transport.abort()
    if not fields:
        return None
    valid_from, expires_at = (
        datetime.fromtimestamp(ssl.cert_time_to_seconds(fields[name]), UTC)
        for name in ("notBefore", "notAfter")
    )
    return Certificate(host, valid_from, expires_at)
