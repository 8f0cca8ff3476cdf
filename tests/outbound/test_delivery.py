"""How Telegram's errors are classified into send outcomes."""

from __future__ import annotations

import json
from datetime import timedelta
from unittest import mock

import aiohttp
import pytest
from aiohttp.client_reqrep import ConnectionKey
from telegram import Bot
from telegram.error import (
    BadRequest,
    ChatMigrated,
    Conflict,
    Forbidden,
    NetworkError,
    RetryAfter,
    TelegramError,
    TimedOut,
)
from telegram.request import BaseRequest

from codemojex.local.telegram import LocalTelegram
from codemojex.net.bot_api import NotTelegram
from codemojex.outbound.messages import (
    Blocked,
    GroupMigrated,
    Outgoing,
    Rejected,
    SendOutcome,
    Sent,
    Unknown,
    Unsent,
    Vanished,
)
from codemojex.outbound.send import deliver
from codemojex.texts.markup import Html
from tests.outbound.harness import NOON
from tests.support.clients import plain_http_bot


def failing_bot(error: Exception) -> Bot:
    """Return a bot whose every request raises the given error."""
    transport = mock.Mock(BaseRequest, post=mock.AsyncMock(side_effect=error))
    return Bot("1:token", "http://telegram.example/bot", request=transport, get_updates_request=transport)


NOT_CONNECTED = aiohttp.ClientConnectorError(
    ConnectionKey("telegram.invalid", 443, True, True, None, None, None), OSError("refused")
)


def with_cause(error: TelegramError, cause: Exception) -> TelegramError:
    error.__cause__ = cause
    return error


@pytest.mark.parametrize(
    ("error", "kind"),
    [
        (TimedOut(), Unknown),
        (with_cause(NetworkError("ClientConnectorError"), NOT_CONNECTED), Unsent),
        (with_cause(TimedOut(), aiohttp.ConnectionTimeoutError()), Unsent),
        (with_cause(TimedOut(), aiohttp.SocketTimeoutError()), Unknown),
        (with_cause(NetworkError("ServerDisconnectedError"), aiohttp.ServerDisconnectedError()), Unknown),
        (with_cause(NetworkError("ClientOSError"), aiohttp.ClientOSError()), Unknown),
        (with_cause(NetworkError("ClientPayloadError"), aiohttp.ClientPayloadError()), Unknown),
        (with_cause(NetworkError("Unknown error in HTTP implementation"), RuntimeError()), Unknown),
        (NetworkError("Internal Server Error"), Unknown),
        (NotTelegram("HTTP 502 in words that are not Telegram's"), Unknown),
        (Conflict("Conflict"), Unsent),
        (RetryAfter(timedelta(seconds=5)), Unsent),
        (Forbidden("Forbidden: bot was blocked by the user"), Blocked),
        (Forbidden("Forbidden: bot can't initiate conversation with a user"), Blocked),
        (BadRequest("Chat not found"), Blocked),
        (BadRequest("Message is not modified"), Sent),
        (BadRequest("Message to edit not found"), Rejected),
        (ChatMigrated(-1001), GroupMigrated),
        (TelegramError("Invalid server response"), Unknown),
    ],
    ids=lambda value: f"{value!r}:{getattr(value, '__cause__', None)!r}"[:60],
)
async def test_deliver_returns_unsent_only_if_the_error_proves_that_nothing_was_sent(
    error: TelegramError, kind: type[SendOutcome]
) -> None:
    message = Outgoing(1, 0, ("JOB00000000001",), 1, NOON, Html("hello"))

    outcome = await deliver(failing_bot(error), message, 1.0)

    assert type(outcome) is kind
    if isinstance(error, RetryAfter):
        assert outcome == Unsent(5.0, unreachable=False, reason="flood wait")


@pytest.mark.parametrize(
    ("description", "outcome"),
    [
        ("Message is not modified: specified new message content is the same", Sent(9)),
        ("Message to edit not found", Vanished("Message to edit not found")),
        ("Message can't be edited", Vanished("Message can't be edited")),
        ("MESSAGE_ID_INVALID", Vanished("MESSAGE_ID_INVALID")),
        ("Chat not found", Blocked("Chat not found")),
    ],
)
async def test_deliver_classifies_the_errors_of_an_edit(description: str, outcome: SendOutcome) -> None:
    message = Outgoing(1, 0, ("JOB00000000001",), 1, NOON, Html("hello"), card_id=3, edits=9)

    assert await deliver(failing_bot(BadRequest(description)), message, 1.0) == outcome


async def test_a_reply_is_sent_without_a_link_preview_even_if_the_quoted_message_is_gone() -> None:
    async with LocalTelegram() as telegram, plain_http_bot(telegram.token, f"{telegram.url}/bot") as bot:
        ada = telegram.person("Ada", known=True)
        await ada.delete(guess := await ada.send("a guess"))
        message = Outgoing(ada.id, 0, (), 1, NOON, Html("a result"), reply_to=guess.message_id)

        assert await deliver(bot, message, 60.0) == Sent(ada.messages[-1].message_id)

    assert json.loads(telegram.requests[-1].params["link_preview_options"]) == {"is_disabled": True}
