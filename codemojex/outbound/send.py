"""Send one message, and record what Telegram's response means for its notices.

Responses are classified into a few kinds. `Unknown` means that the message may have been accepted, so it may be resent
only once. Every error is `Unknown` unless no connection was established or Telegram refused the request with a 4xx
status. After an `Unknown`, the sender probes Telegram until it answers, so that the one retry is not wasted.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import structlog
from telegram import Bot, InputFile, LinkPreviewOptions, ReplyParameters
from telegram.constants import ParseMode
from telegram.error import (
    BadRequest,
    ChatMigrated,
    Conflict,
    Forbidden,
    InvalidToken,
    NetworkError,
    RetryAfter,
    TelegramError,
)

from codemojex.config.advice import RESTART_ADVICE
from codemojex.net.bot_api import (
    NOT_SENT_ERRORS,
    GatewayError,
    NotTelegram,
    TokenNotConfirmed,
    describe_error,
    last_attempt,
    wait_s,
)
from codemojex.outbound.claims import Outbox
from codemojex.outbound.failures import TARGET_MISSING_ERRORS, TOPIC_UNAVAILABLE_ERRORS
from codemojex.outbound.limits.throttle import Throttle
from codemojex.outbound.messages import (
    NOT_STARTED,
    Blocked,
    Expired,
    GroupMigrated,
    Outgoing,
    Rejected,
    SendFailure,
    SendOutcome,
    Sent,
    Unknown,
    Unsent,
    Vanished,
)
from codemojex.outbound.outage import Outage
from codemojex.outbound.pictures import Uploads
from codemojex.play.outbox.priority import Priority
from codemojex.store.clock import Clock
from codemojex.store.engine import StoreDown
from codemojex.telemetry.histogram import Histogram
from codemojex.texts.markup import Html, to_plain_text
from emq import parse

log = structlog.get_logger(__name__)

_NO_PREVIEW = LinkPreviewOptions(is_disabled=True)
# The 🎉 effect; Telegram does not document these ids and may retire them.
_CONFETTI_EFFECT_ID = "5046509860389126442"


async def request(
    bot: Bot, message: Outgoing, timeout_s: float, *, markup: bool = True, uploads: Uploads | None = None
) -> int | None:
    """Send or edit a message, and return its message id.

    Args:
        timeout_s: the request timeout in seconds.
        markup: False sends plain text, without formatting or links.
        uploads: the pictures that were already uploaded to Telegram.

    Raises:
        telegram.error.TelegramError: the request failed.
    """
    text = message.text if markup else to_plain_text(message.text)
    options: dict[str, Any] = _timeouts(timeout_s) | {
        "parse_mode": ParseMode.HTML if markup else None,
        # A notice stores its buttons in the Bot API's format, so the library does not need to build them.
        "api_kwargs": {"reply_markup": message.markup or None},
    }
    chat_id, placement = message.chat_id, _topic_and_reply(message)
    if message.document is not None:
        file = InputFile(message.document.content, filename=message.document.name)
        return (await bot.send_document(chat_id, file, text or None, **options, **placement)).message_id
    if message.picture is not None:
        uploads = uploads or Uploads()
        if (photo := await uploads.file_id_or_png(message.picture, timeout_s / 2)) is not None:
            sent_message = await bot.send_photo(chat_id, photo, text or None, **options, **placement)
            if sent_message.photo:
                uploads.keep(message.picture, sent_message.photo[-1].file_id)
            return sent_message.message_id
    if message.edits is not None:
        await bot.edit_message_text(text, chat_id, message.edits, link_preview_options=_NO_PREVIEW, **options)
        return message.edits
    sent_message = await bot.send_message(
        chat_id,
        text,
        link_preview_options=_NO_PREVIEW,
        message_effect_id=_CONFETTI_EFFECT_ID if message.celebrates else None,
        disable_notification=message.silent or None,
        **options,
        **placement,
    )
    return sent_message.message_id


def _topic_and_reply(message: Outgoing) -> dict[str, Any]:
    reply = ReplyParameters(message.quoted, allow_sending_without_reply=True) if message.quoted else None
    return {"message_thread_id": message.topic, "reply_parameters": reply}


def _timeouts(timeout_s: float) -> dict[str, Any]:
    # Give up on connecting well before the overall timeout, because a failure to connect proves that nothing was sent.
    connect_s, response_s = timeout_s / 4, timeout_s
    return {
        "connect_timeout": connect_s,
        "pool_timeout": connect_s,
        "read_timeout": response_s,
        "write_timeout": response_s,
    }


async def remove_old_card(bot: Bot, chat_id: int, message_id: int, *, read_timeout: float) -> None:
    """Delete the previous message of a card that has moved, or at least remove its buttons. Safe to repeat.

    Raises:
        telegram.error.TelegramError: a request failed.
    """
    try:
        await bot.delete_message(chat_id, message_id, read_timeout=read_timeout)
    except BadRequest as error:
        if "not found" not in error.message.lower():  # messages over two days old cannot be deleted
            await bot.edit_message_reply_markup(chat_id, message_id, read_timeout=read_timeout)


async def remove_old_cards(bot: Bot, chat_id: int, message_ids: list[int], *, read_timeout: float) -> None:
    """Like `remove_old_card`, for up to 100 messages in one request."""
    try:
        await bot.delete_messages(chat_id, message_ids, read_timeout=read_timeout)
    except BadRequest:  # one undeletable message fails the whole request
        for message_id in message_ids:
            await remove_old_card(bot, chat_id, message_id, read_timeout=read_timeout)


_MEDIA_FORBIDDEN_ERRORS = ("rights to send photos", "send_photos_forbidden", "send_media_forbidden")


class TokenRefused(InvalidToken):
    """Telegram rejected the bot's token. Nothing can be sent until the operator sets a valid one."""

    def __init__(self) -> None:
        super().__init__(
            "Telegram rejected the bot's token. Set TELEGRAM_TOKEN to the one @BotFather shows for this bot "
            f"(it may have been revoked), check TELEGRAM_API_URL, and {RESTART_ADVICE}. Pending messages are kept."
        )


async def deliver(
    bot: Bot, message: Outgoing, timeout_s: float, uploads: Uploads | None = None
) -> SendOutcome:
    """Send ``message`` and return the outcome. If Telegram cannot parse its markup, it is sent as plain text.

    A message for a closed or deleted topic goes to the chat itself. If media is forbidden, only a picture's caption is.
    If Telegram rejects the Mini App's URL, the message is sent without that button.

    Args:
        timeout_s: the total timeout, from connecting to the response. After it, the outcome is `Unknown`.

    Raises:
        TokenRefused: 401 or 404.
    """
    try:
        async with asyncio.timeout(timeout_s):
            with last_attempt() if message.attempt > 1 or message.sent_once else contextlib.nullcontext():
                return await _deliver(bot, message, timeout_s, uploads)
    except TimeoutError:
        return Unknown(silent=True, reason="no answer in time")


async def _deliver(bot: Bot, message: Outgoing, timeout_s: float, uploads: Uploads | None) -> SendOutcome:
    markup = True
    while True:
        try:
            return Sent(await request(bot, message, timeout_s, markup=markup, uploads=uploads))
        except BadRequest as error:
            description = error.message.lower()
            if markup and "can't parse entities" in description:
                markup = False
            elif (
                "button" in description
                and (reduced_markup := _without_app_buttons(message.markup)) is not None
            ):
                log.warning(
                    "Telegram rejected the Mini App's button",
                    event_key="miniapp.button_rejected",
                    error=error.message,
                )
                message = message._replace(markup=reduced_markup)
            elif message.celebrates:  # the error for a rejected effect is undocumented, so retry without it
                message = message._replace(celebrates=False)
            elif message.picture is not None and any(
                phrase in description for phrase in _MEDIA_FORBIDDEN_ERRORS
            ):
                message = message._replace(picture=None)
            elif _can_send_outside_topic(message) and any(
                phrase in description for phrase in TOPIC_UNAVAILABLE_ERRORS
            ):
                message = message._replace(thread_id=0, reply_to=None)
            else:
                return _classify_bad_request(error, message)
        except TelegramError as error:
            outcome = _classify_error(error)
            if isinstance(outcome, Unknown) and outcome.server_error and message.edits is not None:
                return Unsent(None, unreachable=False, reason=outcome.reason)  # repeating an edit is harmless
            return outcome


def _without_app_buttons(markup: Mapping[str, Any] | None) -> dict[str, Any] | None:
    """Return ``markup`` without its `web_app` buttons, or None if it has none."""
    rows = (markup or {}).get("inline_keyboard", [])
    filtered_rows = [[button for button in row if "web_app" not in button] for row in rows]
    return None if filtered_rows == rows else {"inline_keyboard": [row for row in filtered_rows if row]}


def _can_send_outside_topic(message: Outgoing) -> bool:
    """Return whether a message may be sent to the chat itself if its topic is unavailable."""
    return message.topic is not None and message.edits is None and not message.topic_only


def _classify_bad_request(error: BadRequest, message: Outgoing) -> SendOutcome:
    description = error.message.lower()
    if "message is not modified" in description:
        return Sent(message.edits)
    if (message.edits is not None or message.topic_only) and any(
        phrase in description for phrase in TARGET_MISSING_ERRORS
    ):
        return Vanished(error.message)
    # For a user who has never started the bot, Telegram answers either this or 403 "bot can't initiate conversation".
    if message.chat_id > 0 and "chat not found" in description:
        return Blocked(error.message)
    return Rejected(error.message)


def _classify_error(error: TelegramError) -> SendFailure:
    if isinstance(error, InvalidToken):
        raise TokenRefused from None  # the original error may contain the token
    if isinstance(error, ChatMigrated):
        return GroupMigrated(error.new_chat_id)
    if isinstance(error, Forbidden):
        return Blocked(error.message)
    if isinstance(error, RetryAfter):
        return Unsent(wait_s(error), unreachable=False, reason="flood wait")
    if isinstance(error, TokenNotConfirmed) or isinstance(error.__cause__, NOT_SENT_ERRORS):
        return Unsent(None, unreachable=True, reason=describe_error(error))
    if isinstance(error, Conflict):
        return Unsent(None, unreachable=False, reason=error.message[:200])
    if _is_server_error(error):
        return Unknown(silent=False, reason=describe_error(error), server_error=True)
    return Unknown(silent=not isinstance(error, NotTelegram), reason=describe_error(error))


def _is_server_error(error: TelegramError) -> bool:
    """Return whether the response had a 5xx status."""
    # python-telegram-bot raises the same class for a broken connection, but that error has a cause.
    return isinstance(error, GatewayError) or (type(error) is NetworkError and error.__cause__ is None)


async def probe(bot: Bot, timeout_s: float, chat_id: int = 0) -> str | None:
    """Send an empty message, which Telegram rejects. Return None if it does, or else the reason for the failure.

    Raises:
        TokenRefused: 401 or 404.
    """
    # The failure may have been a dead idle connection. Probing through others like it would prolong the outage.
    with last_attempt():
        outcome = await deliver(bot, Outgoing(chat_id, 0, (), 1, datetime.min, Html("")), timeout_s)
    match outcome:
        case Unknown(reason=reason) | Unsent(unreachable=True, reason=reason):
            return reason
    return None


@dataclass(frozen=True, slots=True)
class SendResult:
    """The result of trying to send a chat's next message.

    Attributes:
        message, outcome: the message and the outcome of sending it. Both are None if there was nothing to send. Only
            the message is None if a probe failed before the claim.
        more: whether the chat has more pending messages.
        wait_s: the seconds after which to check the chat again without a wake-up, if at all.
        deferred: the priority of a pending message that was not urgent enough for this turn.
    """

    message: Outgoing | None
    outcome: SendOutcome | None
    more: bool
    wait_s: float | None
    deferred: Priority | None = None


class MessageSender:
    """Claims, sends and settles one message at a time for any chat.

    Attributes:
        send_latency: the time from the start of a request to Telegram's response.
        answer_latency: the time from the admission of a guess until Telegram accepts the message with its result.
    """

    def __init__(
        self,
        bot: Bot,
        outbox: Outbox,
        telegram: Outage,
        database: Outage,
        clock: Clock,
        send_timeout_s: float,
        throttle: Throttle,
    ) -> None:
        self.send_latency, self.answer_latency = Histogram(), Histogram()
        self._bot = bot
        self._outbox = outbox
        self._throttle = throttle
        self._telegram_outage = telegram
        self._database_outage = database
        self._clock = clock
        self._send_timeout_s = send_timeout_s
        self._uploads = Uploads()
        self._failing_chats: set[int] = set()  # chats whose last send got a server error

    async def send_next(self, chat_id: int, priority: Priority) -> SendResult:
        """Send a chat's next message of at least this priority, if it has one and Telegram is reachable.

        Raises:
            StoreDown: nothing was sent, and no attempt is used up.
            TokenRefused: nothing was sent, and the claim is released.
        """
        was_probed = self._telegram_outage.active or chat_id in self._failing_chats
        # Probe before claiming, so that a crash during an outage leaves no message whose delivery is uncertain.
        if (failure := await self._probe(chat_id)) is not None:
            return SendResult(None, failure, more=True, wait_s=None)
        claim = await self._outbox.claim(chat_id, priority)
        message = claim.message
        if message is None:
            return SendResult(None, None, claim.more, claim.wait_s, claim.deferred)
        try:
            early_outcome = await self._prepare(message, priority, claim.send_by, was_probed=was_probed)
        except BaseException:
            self._outbox.settle_later(message, NOT_STARTED)
            raise
        try:
            outcome = early_outcome or await self._deliver(message)
        except TokenRefused:
            await self._settle(message, Unsent(None, unreachable=False, reason="token refused"))
            raise
        if isinstance(outcome, Unknown) and outcome.server_error:
            self._failing_chats.add(chat_id)
        await self._settle(message, outcome)
        return SendResult(message, outcome, claim.more, claim.wait_s, claim.deferred)

    async def _probe(self, chat_id: int) -> Unsent | None:
        """After a failure, check that Telegram is reachable again, and then that requests for this chat work."""
        if self._telegram_outage.active:
            if (failure := await self._check_reachable()) is not None:
                return failure
            self._telegram_outage.succeeded()
        if chat_id in self._failing_chats:
            if (reason := await probe(self._bot, self._send_timeout_s, chat_id)) is not None:
                return Unsent(None, unreachable=False, reason=reason)
            self._failing_chats.remove(chat_id)
        return None

    async def _check_reachable(self) -> Unsent | None:
        reason = await probe(self._bot, self._send_timeout_s)
        return None if reason is None else Unsent(None, unreachable=True, reason=reason)

    async def _prepare(
        self, message: Outgoing, priority: Priority, send_by: float, *, was_probed: bool
    ) -> SendFailure | None:
        """Prepare to send a claimed message: probe before a resend, and wait for a permit.

        Return None if the message may now be sent, or else the outcome to record instead of sending it.
        """
        # Another process may have made the first attempt, so this process may be unaware of the outage.
        if message.attempt > 1 and not was_probed and (failure := await self._check_reachable()) is not None:
            return failure
        # Request the permit after the claim, so that no permit is wasted on a message that another process sends.
        delay = await self._throttle.wait_for_permit(message.chat_id, priority)
        if delay is not None:
            return delay
        return Expired() if self._clock.monotonic() > send_by else None

    async def _deliver(self, message: Outgoing) -> SendOutcome:
        started_at = time.monotonic()
        outcome = await deliver(self._bot, message, self._send_timeout_s, self._uploads)
        self.send_latency.add(time.monotonic() - started_at)
        if isinstance(outcome, Sent):
            now = time.time()
            for id in message.guess_ids:
                self.answer_latency.add(now - parse(id).unix_ms / 1_000)
        return outcome

    async def _settle(self, message: Outgoing, outcome: SendOutcome) -> None:
        """Record the outcome, retrying until the database is available, because only this process knows the outcome."""
        try:
            while not await self._try_to_settle(message, outcome):
                await self._clock.wait(
                    asyncio.Event(), self._database_outage.retry_at - self._clock.monotonic()
                )
        except asyncio.CancelledError:
            self._outbox.settle_later(message, outcome)
            raise

    async def _try_to_settle(self, message: Outgoing, outcome: SendOutcome) -> bool:
        try:
            await self._outbox.settle(message, outcome)
        except StoreDown as error:
            self._database_outage.failed(self._clock.monotonic(), str(error))
            return False
        self._database_outage.succeeded()
        return True
