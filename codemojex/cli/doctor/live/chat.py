"""The chat in which the live checks run. Messages go through the same code as the game's."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from telegram import Bot

from codemojex.cli.doctor.live.transport import MAX_FLOOD_WAIT_S, Exchange, RecordingRequest
from codemojex.outbound.messages import Blocked, GroupMigrated, Outgoing, SendOutcome, Unknown, Unsent
from codemojex.outbound.pictures import Uploads
from codemojex.outbound.send import deliver
from codemojex.texts.markup import Html

TIMEOUT_S = MAX_FLOOD_WAIT_S + 30.0

_CHAT_ADVICE = "start or unblock the bot in that chat, or correct OPERATOR_CHAT_ID"


class CannotContinue(Exception):
    """Telegram or the chat is unavailable, so the remaining checks would fail for the same reason."""

    def __init__(self, reason: str, advice: str = "") -> None:
        super().__init__(reason)
        self.reason, self.advice = reason, advice


@dataclass(frozen=True, slots=True)
class Delivery:
    """How the game interpreted a send, and Telegram's response to the first attempt, before any fallback."""

    outcome: SendOutcome
    response: Exchange

    @property
    def message(self) -> dict[str, Any]:
        """The message as Telegram returned it, or an empty dictionary if the first attempt failed."""
        return self.response.result if isinstance(self.response.result, dict) else {}

    @property
    def entity_types(self) -> list[str]:
        """The type of each formatted span and link that Telegram found in the text."""
        return [entity["type"] for entity in self.message.get("entities", [])]


class TrialChat:
    """The operator's chat.

    Attributes:
        app_url: the Mini App's address, or an empty string if it is off.
        message_id: a message that checks can edit, react to and delete. The first check sets it.
    """

    def __init__(self, bot: Bot, transport: RecordingRequest, chat_id: int, app_url: str) -> None:
        self.bot, self.transport, self.id, self.app_url = bot, transport, chat_id, app_url
        self.is_private = chat_id > 0
        self.message_id = 0
        self._uploads = Uploads()

    def compose(self, text: str, **fields: Any) -> Outgoing:
        """Return a silent message for this chat, with the given fields of `Outgoing`."""
        return Outgoing(self.id, 0, (), 1, datetime.now(UTC), Html(text), silent=True)._replace(**fields)

    async def send(self, text: str, **fields: Any) -> Delivery:
        """Send or edit a message.

        Raises:
            CannotContinue: Telegram did not respond, or the bot cannot write to the chat.
        """
        first_response = len(self.transport.exchanges)
        outcome = await deliver(self.bot, self.compose(text, **fields), TIMEOUT_S, self._uploads)
        match outcome:
            case Blocked(reason=reason):
                raise CannotContinue(reason, _CHAT_ADVICE)
            case GroupMigrated():
                raise CannotContinue("the group has become a supergroup with a new id", _CHAT_ADVICE)
            case Unsent(wait_s=float(wait_s)):
                raise CannotContinue(f"Telegram asks to wait {wait_s:.0f} s", "try again after that")
            case Unsent(reason=reason) | Unknown(reason=reason):
                raise CannotContinue(reason)
        return Delivery(outcome, self.transport.exchanges[first_response])

    async def send_first(self, text: str) -> None:
        """Send the message that later checks work on.

        Raises:
            CannotContinue: it was not sent.
        """
        delivery = await self.send(text)
        if "message_id" not in delivery.message:
            raise CannotContinue(str(delivery.response), _CHAT_ADVICE)
        self.message_id = delivery.message["message_id"]
