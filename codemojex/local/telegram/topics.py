"""Topics in forums and private chats."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from codemojex.local.telegram.chat_view import ChatView
from codemojex.local.telegram.chats import TopicState
from codemojex.local.telegram.model import Message, Raw, User
from codemojex.local.telegram.world import World

_ICON_COLOUR = 7322096


@dataclass(frozen=True, slots=True)
class Topic:
    """A topic in a forum or a private chat. ``id`` is its ``message_thread_id``."""

    group: ChatView = field(repr=False)
    id: int
    name: str

    @property
    def messages(self) -> list[Message]:
        """The topic's messages, oldest first, without the one that opened it."""
        topic_messages = [message for message in self.group.messages if message.thread_id == self.id]
        return [message for message in topic_messages if message.message_id != self.id]

    async def wait_for(self, wanted: Callable[[Message], bool] | str, *, timeout_s: float = 30.0) -> Message:
        """Like `Group.wait_for`, but only for messages in this topic."""
        matches = wanted if callable(wanted) else lambda message: wanted in message.text
        return await self.group.wait_for(
            lambda message: message.thread_id == self.id and matches(message), timeout_s=timeout_s
        )

    def close(self) -> None:
        """Close the topic, so that only admins can write in it."""
        self.group.chat.topics[self.id].closed = True

    def reopen(self) -> None:
        self.group.chat.topics[self.id].closed = False

    def delete(self) -> None:
        """Delete the topic and its messages. The bot gets no update."""
        chat = self.group.chat
        for message in [*self.messages, chat.topics[self.id].opening]:
            chat.remove(message.message_id)
        del chat.topics[self.id]


def open_topic(world: World, where: ChatView, name: str, by: User) -> Topic:
    """Create a topic and post the service message that opens it."""
    content: Raw = {"forum_topic_created": {"name": name, "icon_color": _ICON_COLOUR}}
    opening_message = world.post(where.chat, by.raw(), content)
    opening_message.raw.update(message_thread_id=opening_message.message_id, is_topic_message=True)
    where.chat.topics[opening_message.message_id] = TopicState(opening_message)
    world.publish(where.chat, opening_message, by.id)
    return Topic(where, opening_message.message_id, name)
