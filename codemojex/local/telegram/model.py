"""The data types shared across the local Telegram: users, messages and events."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime
from enum import StrEnum
from typing import Any

Raw = dict[str, Any]


@dataclass(frozen=True, slots=True)
class User:
    """A Telegram account. ``raw()`` returns its Bot API object."""

    id: int
    first_name: str
    last_name: str | None = None
    username: str | None = None
    language_code: str | None = None
    is_bot: bool = False

    def raw(self) -> Raw:
        fields: Raw = {"id": self.id, "is_bot": self.is_bot, "first_name": self.first_name}
        for name in ("last_name", "username", "language_code"):
            value = getattr(self, name)
            if value is not None:
                fields[name] = value
        return fields

    def private_chat(self) -> Raw:
        """Return the Chat object of this user's private chat with the bot."""
        fields: Raw = {"id": self.id, "first_name": self.first_name, "type": "private"}
        for name in ("last_name", "username"):
            value = getattr(self, name)
            if value is not None:
                fields[name] = value
        return fields


@dataclass(frozen=True, slots=True)
class Message:
    """One version of a Bot API message. An edit creates a new instance."""

    raw: Raw

    @property
    def message_id(self) -> int:
        return int(self.raw["message_id"])

    @property
    def chat_id(self) -> int:
        return int(self.raw["chat"]["id"])

    @property
    def text(self) -> str:
        """The text, or the caption of a picture or file."""
        return str(self.raw.get("text", self.raw.get("caption", "")))

    @property
    def entities(self) -> list[Raw]:
        """Bot API entities of the text; offsets and lengths in UTF-16 units."""
        return list(self.raw.get("entities") or self.raw.get("caption_entities") or ())

    @property
    def file_id(self) -> str | None:
        """The file id of the attached photo or document, if any."""
        media = self.raw.get("document") or next(iter(self.raw.get("photo", ())), None)
        return None if media is None else str(media["file_id"])

    @property
    def thread_id(self) -> int | None:
        """The id of the message's topic. None in the General topic and in chats without topics."""
        return int(self.raw["message_thread_id"]) if self.raw.get("is_topic_message") else None

    @property
    def sender_id(self) -> int | None:
        """The id of the sender. For anonymous admins and channels, this is a placeholder user."""
        sender = self.raw.get("from")
        return None if sender is None else int(sender["id"])

    def flat(self) -> Raw:
        """Return the message without its ``reply_to_message``, as it appears when nested in another message."""
        return {name: value for name, value in self.raw.items() if name != "reply_to_message"}

    @property
    def keyboard(self) -> list[list[Raw]]:
        """The rows of inline buttons. Empty if the message has no keyboard."""
        markup = self.raw.get("reply_markup") or {}
        return list(markup.get("inline_keyboard", ()))

    def callback_data(self, button: str) -> str | None:
        """Find a button by its callback data or else by its label. Return its callback data, or None if not found."""
        buttons = [each for row in self.keyboard for each in row if "callback_data" in each]
        for name in ("callback_data", "text"):
            for each in buttons:
                if each[name] == button:
                    return str(each["callback_data"])
        return None

    @property
    def date(self) -> datetime:
        return datetime.fromtimestamp(int(self.raw["date"]), UTC)


class EventKind(StrEnum):
    MESSAGE = "message"
    """A new message from the bot or a person, or a service message."""
    EDITED = "edited"
    DELETED = "deleted"
    UNPINNED = "unpinned"
    """A message was unpinned. Pinning produces a service message instead."""
    ACTION = "action"
    ANSWER = "answer"
    """The answer to a pressed button: a toast, or an alert."""
    REACTION = "reaction"
    """A user's reactions to a message changed. ``detail`` holds their current emojis."""


@dataclass(frozen=True, slots=True)
class Event:
    """A visible change in a chat, such as a new message, an edit, a reaction or the answer to a button press."""

    kind: EventKind
    at: datetime
    """When the local Telegram recorded the event, as an aware UTC datetime."""
    chat_id: int
    message: Message | None = None
    detail: str = ""
    """The name of the chat action (like ``typing``), the text of a callback answer, or a reaction's emojis."""
    flag: bool = False
    """For a message, whether it was sent silently. For a callback answer, whether it is shown as an alert."""
    by: int | None = None
    """The id of the person who caused the event, or None for the bot."""
    to: int | None = None
    """For a callback answer, the only person who sees it. None means everyone in the chat."""
    link: str = ""
    """For a callback answer, the URL that the client opens."""

    @property
    def text(self) -> str:
        return self.detail if self.message is None else self.message.text

    @property
    def message_id(self) -> int | None:
        return None if self.message is None else self.message.message_id
