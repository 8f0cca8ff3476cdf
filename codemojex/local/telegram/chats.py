"""The server-side state of a chat, including the edit history of each message."""

from __future__ import annotations

import hashlib
from dataclasses import dataclass, field
from enum import StrEnum

from codemojex.local.telegram.model import Message, Raw
from codemojex.local.telegram.refusals import bad_request, chat_migrated_error, forbidden

_MAX_VERSIONS = 1_000


class Status(StrEnum):
    """A user's membership status in a chat, as the Bot API names it."""

    CREATOR = "creator"
    ADMINISTRATOR = "administrator"
    MEMBER = "member"
    RESTRICTED = "restricted"
    LEFT = "left"
    KICKED = "kicked"

    @property
    def present(self) -> bool:
        return self not in (Status.LEFT, Status.KICKED)

    @property
    def admin(self) -> bool:
        return self in (Status.CREATOR, Status.ADMINISTRATOR)


@dataclass(slots=True)
class TopicState:
    """A forum topic. Its id is the id of the message that opened it."""

    opening: Message
    closed: bool = False


@dataclass(slots=True)
class Chat:
    """A chat on the server. A private chat is created by the person's first message."""

    raw: Raw
    messages: dict[int, Message] = field(default_factory=dict)
    """The current version of each message, by id, oldest first."""
    versions: dict[int, list[Message]] = field(default_factory=dict)
    """The versions of each message, oldest first. They are kept after the message is deleted."""
    members: dict[int, Status] = field(default_factory=dict)
    """The status of every current and former member, by user id."""
    bot: Status = Status.MEMBER
    known: bool = True
    """Whether the bot has ever been in this chat. If not, its requests get "chat not found"."""
    sees_all: bool = False
    """Whether the bot receives every message in this chat, because privacy mode was off when it joined."""
    topics: dict[int, TopicState] = field(default_factory=dict)
    reactions: dict[int, dict[int, list[str]]] = field(default_factory=dict)
    """The reaction emojis, by message id and then by user id."""
    pinned: list[int] = field(default_factory=list)
    """Ids of the pinned messages, the newest last."""
    migrated_to: int | None = None
    linked: int | None = None
    """For a channel, the id of its discussion group. For that group, the id of the channel."""
    media_forbidden: bool = False
    """Whether only admins may send photos and files."""
    hidden: set[int] = field(default_factory=set)
    """Ids of the messages that a private chat's person deleted only for themselves. The bot can still edit them."""
    member_error: str | None = None
    """The error that `getChatMember` returns for every person, unless the bot is an admin."""
    anonymous: set[int] = field(default_factory=set)
    """Ids of the admins whose latest message was sent as the group. `getChatAdministrators` omits them."""

    @property
    def id(self) -> int:
        return int(self.raw["id"])

    @property
    def kind(self) -> str:
        """``private``, ``group``, ``supergroup`` or ``channel``."""
        return str(self.raw["type"])

    @property
    def instance(self) -> str:
        """The `chat_instance` of callback queries and Mini App launches: a 64-bit number that hides the chat's id."""
        return str(int.from_bytes(hashlib.sha256(str(self.id).encode()).digest()[:8], signed=True))

    @property
    def box(self) -> str:
        """The name of the chat's message id counter. Each supergroup and channel has its own."""
        return f"message:{self.id}" if self.kind in ("supergroup", "channel") else "message"

    @property
    def visible_messages(self) -> list[Message]:
        """The messages that a client shows, oldest first."""
        return [message for id, message in self.messages.items() if id not in self.hidden]

    def keep(self, message: Message, most: int) -> None:
        """Store a new or edited message. If the chat then has more than ``most`` messages, drop the oldest."""
        self.messages[message.message_id] = message
        history = self.versions.setdefault(message.message_id, [])
        history.append(message)
        if len(history) > _MAX_VERSIONS:
            del history[1]
        if len(self.versions) > most:
            oldest_id = next(iter(self.versions))
            del self.versions[oldest_id]
            self.remove(oldest_id)
            self.reactions.pop(oldest_id, None)
            self.hidden.discard(oldest_id)

    def remove(self, message_id: int) -> None:
        """Delete and unpin a message, but keep its edit history."""
        self.messages.pop(message_id, None)
        if message_id in self.pinned:
            self.pinned.remove(message_id)

    def check_reachable(self) -> None:
        """Check that the bot has access to this chat.

        Raises:
            Refusal: 400 with ``migrate_to_chat_id`` for a group that was upgraded, 403 for a chat that
                blocked the bot or does not have it as a member.
        """
        if self.migrated_to is not None:
            raise chat_migrated_error(self.migrated_to)
        if self.bot.present:
            return
        if self.kind == "private":
            raise forbidden("bot was blocked by the user")
        if self.bot is Status.KICKED:
            raise forbidden(f"bot was kicked from the {self.kind} chat")
        raise forbidden(f"bot is not a member of the {self.kind} chat")

    def check_writable(self) -> None:
        """Check that the bot may write here: the chat must be reachable and, in a channel, the bot must be an admin."""
        self.check_reachable()
        if self.kind == "channel" and not self.bot.admin:
            raise bad_request("need administrator rights in the channel chat")
