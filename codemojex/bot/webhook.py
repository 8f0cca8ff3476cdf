"""Updates that Telegram posts: each is answered with 200 once it is committed, and never before.

Posts that arrive while a batch is being committed make the next batch. Whatever gets no 200 is posted again by
Telegram, and recognised. A secret that nobody has set is made once and kept, the same for every process.
"""

from __future__ import annotations

import asyncio
import fcntl
import hmac
import os
import secrets
import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import urlsplit

import structlog
from aiohttp import web
from telegram import Bot, WebhookInfo
from telegram.error import InvalidToken, TelegramError

from codemojex.background.batcher import Batcher
from codemojex.background.retry import Retry, rest, should_log
from codemojex.bot.commit_watch import CommitWatch
from codemojex.bot.polling import ALLOWED_UPDATES
from codemojex.bot.raw_updates import MAX_BYTES, RawUpdate, Unreadable, is_json, read_update
from codemojex.http_server import app_runner, listen
from codemojex.settings import WEBHOOK_SECRET, Settings
from codemojex.store.engine import StoreDown, concerns_all
from codemojex.telegram_http import pause_s, trouble

log = structlog.get_logger(__name__)


def kept_secret(path: Path) -> str:
    """The secret in the file ``path``, readable by this user alone; made where there is none, or no usable one.

    Two processes that make it at once end up with the same one.

    Raises:
        OSError: the file can be neither read nor made.
    """
    with os.fdopen(os.open(path, os.O_RDWR | os.O_CREAT, 0o600), "r+", errors="replace") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        kept = file.read().strip()
        if WEBHOOK_SECRET.fullmatch(kept):
            return kept
        # New, or what a power cut left of it: an empty secret would be anybody's.
        fresh = secrets.token_urlsafe(32)
        file.seek(0)
        file.truncate()
        file.write(fresh)
        return fresh


KEPT_IN = "webhook.secret"
"""The file of the home folder that has the secret where WEBHOOK_SECRET has none."""
SECRET_HEADER = "X-Telegram-Bot-Api-Secret-Token"  # noqa: S105 - the header's name

HEADER_BYTES = 8 * 1024
"""One request header. This port is public, and Telegram sends no cookies."""

_BATCH = 100
_HELD = 1_000
_BODY_S = 15.0
_STOP_S = 5
_FIRST_WAIT_S = 0.5
_LONGEST_WAIT_S = 15.0
_RECENT_S = 1_800.0


@dataclass(frozen=True, slots=True)
class WebhookAddress:
    """Where Telegram knocks.

    Attributes:
        url: the public address, as Telegram is told; its path is the one that is answered.
        host, port: what to listen on; something in front of it speaks TLS.
        secret: what Telegram repeats with every post.
    """

    url: str
    host: str
    port: int
    secret: str = field(repr=False)

    @classmethod
    def of(cls, settings: Settings) -> WebhookAddress:
        """The door that is set; a secret that nobody has set is made and kept."""
        host, port = settings.listen_on
        given = settings.webhook_secret
        secret = given.get_secret_value() if given else kept_secret(settings.make_home() / KEPT_IN)
        return cls(str(settings.webhook_url), host, port, secret)

    @property
    def path(self) -> str:
        """The path of ``url``."""
        return urlsplit(self.url).path or "/"


async def register(bot: Bot, door: WebhookAddress) -> None:
    """Tell Telegram to post there; what waits is kept.

    Raises:
        TelegramError: as any call of python-telegram-bot.
    """
    await bot.set_webhook(
        door.url, allowed_updates=ALLOWED_UPDATES, secret_token=door.secret, drop_pending_updates=False
    )


def _place(url: str) -> tuple[str | None, int | None, str]:
    """What is the same in two ways of writing one address."""
    parts = urlsplit(url)
    return parts.hostname, parts.port, parts.path or "/"


class Webhook:
    """Takes posted updates to the intake; none is answered 200 before it is committed.

    Args:
        handle: commits a batch; `Intake.handle`.

    Attributes:
        is_set: Telegram has taken the webhook.
        last_good_at: when a batch was last committed, monotonic seconds; None before the first.
        checked_at: when Telegram last said that it posts here, monotonic seconds; None before the first time.
        trouble: why Telegram did not take the webhook, or cannot post to it; empty when it can.
        commits: whether the updates that arrive can be committed.
    """

    def __init__(
        self, bot: Bot, handle: Callable[[Sequence[RawUpdate]], Awaitable[int | None]], door: WebhookAddress
    ) -> None:
        self.is_set = False
        self.last_good_at: float | None = None
        self.checked_at: float | None = None
        self.trouble = ""
        self.commits = CommitWatch()
        self._bot = bot
        self._handle = handle
        self._door = door
        self._gathering: Batcher[RawUpdate, None] = Batcher(self._commit, _BATCH, concerns_all)
        self._inside = 0
        self._lost = 0
        self._set_at = 0.0
        self._said: set[str] = set()
        self._stop = asyncio.Event()

    async def run(self) -> None:
        """Listen, tell Telegram where, and answer until `stop`. The webhook stays set: posts wait at Telegram.

        Raises:
            BadSettings: nothing can listen on that address.
            InvalidToken: Telegram does not know this token.
        """
        app = web.Application(client_max_size=MAX_BYTES)
        app.router.add_post(self._door.path, self._answer)
        runner = app_runner(app, _STOP_S, header_bytes=HEADER_BYTES)
        await runner.setup()
        try:
            await listen(runner, self._door.host, self._door.port, "WEBHOOK_LISTEN")
            await self._announce()
            await self._stop.wait()
        finally:
            await runner.cleanup()
            await self._gathering.close()

    def stop(self) -> None:
        """Listen no more; `run` returns once what is in hand is committed and answered."""
        self._stop.set()

    async def compare(self, told: WebhookInfo) -> None:
        """Set the webhook again where Telegram posts elsewhere; note why it cannot post here.

        Args:
            told: what Telegram has on record.
        """
        if not self.is_set:
            return  # `run` is at it
        if _place(told.url) != _place(self._door.url):
            self.is_set, self.trouble = False, "somebody has taken it away, or set another"
            self._lost += 1
            if should_log(self._lost):  # two deployments with one token do this to each other for ever
                log.warning("the webhook was taken away or changed; setting it again", times=self._lost)
            await self._announce()
            return
        self.checked_at = time.monotonic()
        self.trouble = self._unreached(told)

    def _unreached(self, told: WebhookInfo) -> str:
        """Why posts fail, where updates wait and none has come since the last failure."""
        if not told.pending_update_count or told.last_error_date is None:
            return ""
        ago_s = (datetime.now(UTC) - told.last_error_date).total_seconds()
        good_at = max(self.last_good_at or 0.0, self._set_at)
        # Another process may have taken what came since; Telegram never stops trying for as long as this.
        if ago_s > _RECENT_S or time.monotonic() - ago_s < good_at:
            return ""
        return f"{told.last_error_message}; updates waiting: {told.pending_update_count}"

    async def _announce(self) -> None:
        """Tell Telegram where to post, until it has understood; what waits there is kept."""
        retry = Retry(_FIRST_WAIT_S, _LONGEST_WAIT_S)
        while not self._stop.is_set():
            try:
                await register(self._bot, self._door)
            except InvalidToken:
                raise
            except TelegramError as error:
                seconds = pause_s(error, retry)
                self.trouble = trouble(error)
                if should_log(retry.failures):
                    log.warning("Telegram does not take the webhook; trying on", error=self.trouble)
                await rest(self._stop, seconds)
            else:
                log.info("the webhook is set", url=self._door.url)
                self.is_set, self.trouble = True, ""
                self._set_at = self.checked_at = time.monotonic()
                return

    async def _answer(self, request: web.Request) -> web.Response:
        """200 when the update is committed; any other status has Telegram post it again."""
        self._check_secret(request.headers.get(SECRET_HEADER))
        if not is_json(request.content_type):
            raise web.HTTPUnsupportedMediaType(text="an update is JSON")
        if self._inside >= _HELD:
            raise web.HTTPServiceUnavailable(text="too many at once")
        self._inside += 1
        try:
            await self._gathering.ask(await self._read(request))
        except StoreDown as error:
            self._say_once("updates wait at Telegram until the database takes them", error=str(error))
            raise web.HTTPServiceUnavailable(text="the database cannot take it now") from None
        except asyncio.CancelledError:
            # The process is leaving and gave this one up; only the end of the request itself is passed on.
            if not self._stop.is_set():
                raise
            raise web.HTTPServiceUnavailable(text="leaving") from None
        finally:
            self._inside -= 1
        return web.Response()

    def _check_secret(self, told: str | None) -> None:
        if told is None:
            self._say_once("a post without the secret was refused")
            raise web.HTTPUnauthorized(text="no secret")
        if not hmac.compare_digest(told.encode("utf-8", "replace"), self._door.secret.encode()):
            self._say_once("a post with a wrong secret was refused")
            raise web.HTTPForbidden(text="wrong secret")

    async def _read(self, request: web.Request) -> RawUpdate:
        try:
            async with asyncio.timeout(_BODY_S):
                body = await request.read()
        except TimeoutError:
            raise web.HTTPRequestTimeout(text="the body did not come") from None
        try:
            return read_update(body)
        except Unreadable as error:
            self._say_once("a post that is no update was refused")
            raise web.HTTPBadRequest(text=str(error)) from None

    async def _commit(self, batch: Sequence[RawUpdate]) -> list[None]:
        with self.commits.attempt():
            await self._handle(batch)
        self.last_good_at = time.monotonic()
        if self._said:
            self._said.clear()
        return [None] * len(batch)

    def _say_once(self, event: str, **about: str) -> None:
        """Warn, and not again before a batch has been committed: whoever knocks must not fill the log."""
        if event not in self._said:
            self._said.add(event)
            log.warning(event, **about)
