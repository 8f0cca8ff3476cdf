"""Check that a request to WEBHOOK_URL arrives at this bot.

Telegram discards an update once any server answers 200, so its own status cannot reveal a proxy that answers by itself.
"""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import secrets
from datetime import datetime, timedelta
from http import HTTPStatus

import aiohttp
from sqlalchemy import Connection

from codemojex.config.advice import RESTART_ADVICE
from codemojex.config.settings import WEBHOOK_SECRET_PATTERN, Settings
from codemojex.monitoring.checks import https
from codemojex.monitoring.checks.https import Failure
from codemojex.monitoring.queries.reports import last_update_time
from codemojex.net.webhook_challenge import CHALLENGE_HEADER, PROOF_HEADER, SECRET_FILE, SECRET_HEADER, prove
from codemojex.store import monitor_state
from codemojex.store.clock import database_time

# An update that was in flight when the proxy broke is recorded slightly later, and proves nothing.
_IN_FLIGHT_PERIOD = timedelta(seconds=5)
_MAX_UPDATE_AGE = timedelta(days=1)


async def send_challenge(http: aiohttp.ClientSession, url: str, settings: Settings) -> Failure | None:
    """Post a challenge to ``url``. Return None if any process of this bot answered it."""
    challenge, secret = secrets.token_hex(16), _known_secret(settings)
    # A proxy may route by the presence of the secret's header, so send one even if the secret is unknown here.
    headers = {CHALLENGE_HEADER: challenge, SECRET_HEADER: secret or "unknown"}
    try:
        async with (
            asyncio.timeout(https.TIMEOUT_S),
            http.post(url, data="check", headers=headers, allow_redirects=False) as response,
        ):
            status, proof = response.status, response.headers.get(PROOF_HEADER)
    except https.REQUEST_ERRORS as error:
        return https.explain(error, "WEBHOOK_URL")
    if proof is None:
        return _explain_foreign_answer(status, settings)
    if settings.telegram_token and proof != prove(settings.token(), challenge):
        return Failure("WEBHOOK_URL leads to another bot", _forwarding_fix(settings))
    if status == HTTPStatus.UNAUTHORIZED:
        return Failure("requests arrive without the secret", f"make the proxy forward {SECRET_HEADER}")
    if status == HTTPStatus.FORBIDDEN and secret:
        fix = f"give every bot process the same WEBHOOK_SECRET, and {RESTART_ADVICE}"
        return Failure("the bot at WEBHOOK_URL has another secret", fix)
    return None


def _known_secret(settings: Settings) -> str | None:
    if settings.webhook_secret:
        return settings.webhook_secret.get_secret_value()
    with contextlib.suppress(OSError):
        secret = (settings.home / SECRET_FILE).read_text("ascii", "replace").strip()
        if WEBHOOK_SECRET_PATTERN.fullmatch(secret):
            return secret
    return None


def _explain_foreign_answer(status: int, settings: Settings) -> Failure:
    fix = _forwarding_fix(settings)
    if status < HTTPStatus.MULTIPLE_CHOICES:
        return Failure(f"another server answers WEBHOOK_URL with HTTP {status}, so updates are lost", fix)
    if status < HTTPStatus.BAD_REQUEST:
        return Failure(f"WEBHOOK_URL redirects (HTTP {status})", "set WEBHOOK_URL to the final address")
    if status in https.UPSTREAM_DOWN_STATUSES:
        return Failure(f"the proxy cannot reach the bot (HTTP {status})", fix)
    # A proxy that admits only Telegram's addresses refuses this check.
    may_be_allowlist = status == HTTPStatus.FORBIDDEN
    return Failure(f"WEBHOOK_URL answers HTTP {status}", fix, is_conclusive=not may_be_allowlist)


def _forwarding_fix(settings: Settings) -> str:
    return (
        f"make the proxy forward the exact path of WEBHOOK_URL to WEBHOOK_LISTEN ({settings.webhook_listen})"
    )


def record_result(tx: Connection, url: str, failure: Failure | None) -> None:
    """Store when the check began to fail in this way, or clear that record if it passed."""
    symptom, record = _symptom(url, failure), monitor_state.read(tx, monitor_state.WEBHOOK_FAILURE)
    if record.partition(" ")[0] != symptom:
        new_record = f"{symptom} {database_time(tx).isoformat()}" if failure else ""
        monitor_state.replace(tx, monitor_state.WEBHOOK_FAILURE, record, new_record)


def updates_arrive_despite(tx: Connection, url: str, failure: Failure) -> bool:
    """Return whether Telegram has delivered an update since the check began to fail in this way.

    If so, this machine's route to the URL differs from Telegram's, and the failure means nothing.
    """
    symptom, _, since = monitor_state.read(tx, monitor_state.WEBHOOK_FAILURE).partition(" ")
    if symptom != _symptom(url, failure) or (updated_at := last_update_time(tx)) is None:
        return False
    return updated_at > max(
        datetime.fromisoformat(since) + _IN_FLIGHT_PERIOD, database_time(tx) - _MAX_UPDATE_AGE
    )


def _symptom(url: str, failure: Failure | None) -> str:
    """Return a hash that identifies a failure without storing the URL, or "" for a success."""
    return hashlib.sha256(f"{url} {failure.detail}".encode()).hexdigest()[:16] if failure else ""
