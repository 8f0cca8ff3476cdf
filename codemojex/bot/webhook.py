"""The webhook server, which answers an update with 200 only after it is committed.

Requests that arrive during a commit form the next batch. Telegram resends any update that gets no 200, and
duplicates are recognized. If no secret is configured, one is generated once and shared through a file.
"""

from __future__ import annotations

import asyncio
import fcntl
import hmac
import os
import secrets
import time
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import urlsplit

import structlog
from aiohttp import web
from telegram import Bot, WebhookInfo
from telegram.error import InvalidToken, TelegramError

from codemojex.bot.commit_watch import CommitWatch
from codemojex.bot.polling import ALLOWED_UPDATES, BATCH_SIZE
from codemojex.bot.raw_updates import MAX_BYTES, InvalidUpdate, RawUpdate, dates_of, is_json, read_update
from codemojex.concurrency.batcher import Batcher
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import Retry, should_log
from codemojex.config.settings import WEBHOOK_SECRET_PATTERN, Settings
from codemojex.game.deadlines import CatchUp
from codemojex.net.bot_api import describe_error, retry_delay_s
from codemojex.net.http_listener import Budget, HttpListener, read_body
from codemojex.net.http_server import media_type
from codemojex.net.open_files import file_shares
from codemojex.net.webhook_challenge import CHALLENGE_HEADER, PROOF_HEADER, SECRET_FILE, SECRET_HEADER, prove
from codemojex.store.clock import machine_time, uptime_s
from codemojex.store.engine import StoreDown, is_general_outage

log = structlog.get_logger(__name__)


def load_or_create_secret(path: Path) -> str:
    """Return the secret stored in ``path``, generating it if the file has no valid one.

    The file is readable by its owner only. Processes that race to create it get the same secret.

    Raises:
        OSError: the file cannot be read or created.
    """
    with os.fdopen(os.open(path, os.O_RDWR | os.O_CREAT, 0o600), "r+", errors="replace") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        stored_secret = file.read().strip()
        if WEBHOOK_SECRET_PATTERN.fullmatch(stored_secret):
            return stored_secret
        # The file is new, or was truncated by a power failure. An empty secret must never be accepted.
        new_secret = secrets.token_urlsafe(32)
        file.seek(0)
        file.truncate()
        file.write(new_secret)
        return new_secret


_TELEGRAM_MAX_CONNECTIONS = 100
_MAX_IN_FLIGHT = 1_000
_BODY_TIMEOUT_S = 15.0
_SHUTDOWN_TIMEOUT_S = 5
_INITIAL_BACKOFF_S = 0.5
_MAX_BACKOFF_S = 15.0
_MAX_ERROR_AGE_S = 1_800.0
_BURST_S = 5.0


@dataclass(frozen=True, slots=True)
class WebhookAddress:
    """Where Telegram posts updates.

    Attributes:
        url: the public address. The server answers only on its path.
        host, port: the local listener, behind a proxy that terminates TLS.
        secret: the token that Telegram sends with every request to authenticate itself.
    """

    url: str
    host: str
    port: int
    secret: str = field(repr=False)

    @classmethod
    def of(cls, settings: Settings) -> WebhookAddress:
        """Return the configured address, generating a secret if none is set."""
        host, port = settings.webhook_address
        configured_secret = settings.webhook_secret
        secret = (
            configured_secret.get_secret_value()
            if configured_secret
            else load_or_create_secret(settings.make_home() / SECRET_FILE)
        )
        return cls(str(settings.webhook_url), host, port, secret)

    @property
    def path(self) -> str:
        """The path of ``url``."""
        return urlsplit(self.url).path or "/"


async def register(bot: Bot, address: WebhookAddress, *, drop_pending: bool = False) -> None:
    """Register the webhook with Telegram. Pending updates are kept unless ``drop_pending`` is set.

    Raises:
        TelegramError: the call failed.
    """
    await bot.set_webhook(
        address.url,
        max_connections=_max_connections(),
        allowed_updates=ALLOWED_UPDATES,
        secret_token=address.secret,
        drop_pending_updates=drop_pending,
    )


def _max_connections() -> int:
    """Return the most connections that Telegram can open and the listener can accept.

    A connection carries one update per round trip and commit, so Telegram's default of 40 would limit throughput.
    """
    return min(_TELEGRAM_MAX_CONNECTIONS, file_shares().webhook)


def _endpoint(url: str) -> tuple[str | None, int | None, str]:
    """Return the parts of a URL that identify an endpoint."""
    parts = urlsplit(url)
    return parts.hostname, parts.port, parts.path or "/"


class Webhook(Part):
    """Passes posted updates to the intake, and answers 200 after the commit.

    Args:
        handle: commits a batch; `Intake.handle`.
        catch_up: is told of each batch and failure.

    Attributes:
        is_set: Telegram has accepted the webhook.
        last_good_at: when a batch was last committed, in monotonic seconds; None before the first.
        checked_at: when Telegram last confirmed this address, in monotonic seconds; None before the first time.
        last_error: why Telegram rejects the webhook or cannot reach it; empty if it works.
        commits: tracks whether incoming updates can be committed.
        webhook_changes: how often another program has deleted or replaced the webhook.
    """

    def __init__(
        self,
        bot: Bot,
        handle: Callable[[Sequence[RawUpdate]], Awaitable[int | None]],
        address: WebhookAddress,
        catch_up: CatchUp | None = None,
    ) -> None:
        super().__init__()
        self.is_set = False
        self.last_good_at: float | None = None
        self.checked_at: float | None = None
        self.last_error = ""
        self.commits = CommitWatch()
        self.webhook_changes = 0
        self._bot = bot
        self._handle = handle
        self._address = address
        self._catch_up = catch_up or CatchUp(0, uptime_s, machine_time)
        self._arrival_times: deque[float] = deque(maxlen=BATCH_SIZE)
        self._batcher: Batcher[RawUpdate, None] = Batcher(self._commit, BATCH_SIZE, is_general_outage)
        self._budget = Budget(file_shares().webhook, MAX_BYTES, _BODY_TIMEOUT_S)
        self._in_flight = 0
        self._registered_at = 0.0
        self._warned_event_keys: set[str] = set()

    @property
    def is_listening(self) -> bool:
        """Whether this process receives and commits updates. `CatchUp` decides whether a failure is a break."""
        return self.is_set and not self._stop.is_set() and not self.commits.problem(time.monotonic())

    async def run(self) -> None:
        """Listen, register the webhook, and serve until `stop` is called and the requests in flight are answered.

        The webhook stays registered afterwards, so Telegram keeps new updates until the bot is back.

        Raises:
            BadSettings: the listen address is unavailable.
            InvalidToken: Telegram rejects the token.
        """
        app = web.Application()
        app.router.add_post(self._address.path, self._handle_request)
        server = HttpListener(app, self._budget, _SHUTDOWN_TIMEOUT_S)
        try:
            await server.listen(self._address.host, self._address.port, "WEBHOOK_LISTEN")
            await self._register_with_retry()
            await self._stop.wait()
        finally:
            await server.close()
            await self._batcher.close()

    async def compare(self, info: WebhookInfo) -> None:
        """Register the webhook again if Telegram reports another one, and record any delivery failure or backlog.

        Args:
            info: the result of ``getWebhookInfo``.
        """
        if not self.is_set:
            return  # `run` is still registering it
        if _endpoint(info.url) != _endpoint(self._address.url):
            self.is_set, self.last_error = False, "it was deleted or replaced"
            self.webhook_changes += 1
            # Two deployments with the same token would replace each other's webhook forever, so the warning is logged
            # less and less often.
            if should_log(self.webhook_changes):
                log.warning(
                    "webhook was deleted or replaced; registering it again",
                    event_key="webhook.lost",
                    times=self.webhook_changes,
                )
            await self._register_with_retry()
            return
        self.checked_at = time.monotonic()
        self.last_error = self._delivery_error(info)
        self._catch_up.record_backlog(info.pending_update_count >= BATCH_SIZE)
        if self.last_error:
            self._catch_up.record_failure()
        else:
            self._catch_up.record_success()
        # A call of setWebhook by hand or by another program resets the limit. It is restored only while there is no
        # delivery error, because registering clears Telegram's record of that error.
        if not self.last_error and info.max_connections not in (None, _max_connections()):
            await self._register_with_retry()

    def _delivery_error(self, info: WebhookInfo) -> str:
        """Return Telegram's last delivery error, if updates are pending and none was committed after the error."""
        if not info.pending_update_count or info.last_error_date is None:
            return ""
        error_age_s = (datetime.now(UTC) - info.last_error_date).total_seconds()
        last_success_at = max(self.last_good_at or 0.0, self._registered_at)
        # Telegram retries failed deliveries much more often than `_MAX_ERROR_AGE_S`. An older error therefore means
        # that later deliveries succeeded, to another process.
        if error_age_s > _MAX_ERROR_AGE_S or time.monotonic() - error_age_s < last_success_at:
            return ""
        return f"{info.last_error_message}; updates waiting: {info.pending_update_count}"

    async def _register_with_retry(self) -> None:
        """Register the webhook, retrying until Telegram accepts it."""
        retry = Retry(_INITIAL_BACKOFF_S, _MAX_BACKOFF_S)
        while not self._stop.is_set():
            try:
                await register(self._bot, self._address)
            except InvalidToken:
                raise
            except TelegramError as error:
                delay_s = retry_delay_s(error, retry)
                self.last_error = describe_error(error)
                if should_log(retry.failures):
                    log.warning(
                        "webhook registration failed; retrying",
                        event_key="webhook.set_failed",
                        error=self.last_error,
                    )
                await self._sleep(delay_s)
            else:
                log.info("webhook registered", event_key="webhook.set", url=self._address.url)
                self.is_set, self.last_error = True, ""
                self._registered_at = self.checked_at = time.monotonic()
                return

    async def _handle_request(self, request: web.Request) -> web.Response:
        """Return 200 once the update is committed. Any other status makes Telegram resend it."""
        received_secret = request.headers.get(SECRET_HEADER)
        if (challenge := request.headers.get(CHALLENGE_HEADER)) is not None:
            return self._answer_challenge(challenge, received_secret)
        self._check_secret(received_secret)
        if not is_json(media_type(request)):
            raise web.HTTPUnsupportedMediaType(text="the content type must be JSON")
        if self._in_flight >= _MAX_IN_FLIGHT:
            raise web.HTTPServiceUnavailable(text="too many concurrent requests")
        self._in_flight += 1
        self._record_arrival()
        try:
            await self._batcher.submit(await self._read(request))
        except StoreDown as error:
            self._warn_once(
                "cannot commit updates; leaving them at Telegram",
                event_key="webhook.database_unavailable",
                error=str(error),
            )
            raise web.HTTPServiceUnavailable(text="database unavailable") from None
        except asyncio.CancelledError:
            # Shutdown cancels pending commits. Propagate only a cancellation of the request itself.
            if not self._stop.is_set():
                raise
            raise web.HTTPServiceUnavailable(text="shutting down") from None
        finally:
            self._in_flight -= 1
        return web.Response()

    def _record_arrival(self) -> None:
        """Take a burst of updates for the start of a backlog, until `compare` learns how many are waiting."""
        now, times = time.monotonic(), self._arrival_times
        times.append(now)
        if len(times) == BATCH_SIZE and now - times[0] < _BURST_S:
            self._catch_up.record_backlog(True)
            times.clear()

    def _answer_challenge(self, challenge: str, received_secret: str | None) -> web.Response:
        """Prove to a check that it has reached this bot. The status says whether an update would be accepted."""
        status = 401 if received_secret is None else 200 if self._is_secret(received_secret) else 403
        return web.Response(status=status, headers={PROOF_HEADER: prove(self._bot.token, challenge)})

    def _is_secret(self, received_secret: str) -> bool:
        return hmac.compare_digest(received_secret.encode("utf-8", "replace"), self._address.secret.encode())

    def _check_secret(self, received_secret: str | None) -> None:
        if received_secret is None:
            self._warn_once("webhook request rejected: missing secret", event_key="webhook.secret_missing")
            raise web.HTTPUnauthorized(text="no secret")
        if not self._is_secret(received_secret):
            self._warn_once("webhook request rejected: wrong secret", event_key="webhook.secret_wrong")
            raise web.HTTPForbidden(text="wrong secret")

    async def _read(self, request: web.Request) -> RawUpdate:
        body = await read_body(request, self._budget)
        try:
            return read_update(body)
        except InvalidUpdate as error:
            self._warn_once("webhook request rejected: invalid update", event_key="webhook.bad_request")
            raise web.HTTPBadRequest(text=str(error)) from None

    async def _commit(self, batch: Sequence[RawUpdate]) -> list[None]:
        with self.commits.attempt(), self._catch_up.committing(dates_of(batch)):
            await self._handle(batch)
        self._catch_up.record_success()
        self.last_good_at = time.monotonic()
        if self._warned_event_keys:
            self._warned_event_keys.clear()
        return [None] * len(batch)

    def _warn_once(self, message: str, *, event_key: str, **fields: str) -> None:
        """Log a warning at most once between commits, so that hostile requests cannot flood the log."""
        if event_key not in self._warned_event_keys:
            self._warned_event_keys.add(event_key)
            log.warning(message, event_key=event_key, **fields)
