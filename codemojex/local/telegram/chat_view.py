"""A chat from a user's point of view, with methods to read and wait for the bot's messages and actions."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable

from codemojex.local.telegram.chats import Chat
from codemojex.local.telegram.files import Upload
from codemojex.local.telegram.history import EventStreams
from codemojex.local.telegram.model import Event, EventKind, Message
from codemojex.local.telegram.world import World


def text_contains(text: str) -> Callable[[Event], bool]:
    """Return a predicate that matches a new or edited message that contains ``text``."""
    return lambda event: event.kind in (EventKind.MESSAGE, EventKind.EDITED) and text in event.text


class ChatView:
    """Gives read access to one chat's messages, and collects the bot's actions in that chat in ``inbox``."""

    def __init__(self, world: World, chat_id: int, name: str) -> None:
        self._world = world
        self.id = chat_id
        self.name = name
        self.inbox: list[Event] = []
        """The bot's actions in this chat, in order."""
        self._streams = EventStreams()
        world.listen(chat_id, self._on_event)

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r}, id={self.id})"

    @property
    def chat(self) -> Chat:
        """The server-side state of this chat."""
        return self._chat()

    @property
    def messages(self) -> list[Message]:
        """The chat's current messages from all senders, oldest first."""
        chat = self._world.chats.get(self.id)
        return [] if chat is None else chat.visible_messages

    @property
    def pinned(self) -> list[Message]:
        """The pinned messages, oldest first. Clients show the last one at the top of the chat."""
        chat = self._world.chats.get(self.id)
        return [] if chat is None else [chat.messages[message_id] for message_id in chat.pinned]

    def history(self, message: Message | int) -> list[Message]:
        """Return the versions of a message, oldest first, even if it has been deleted."""
        message_id = message if isinstance(message, int) else message.message_id
        chat = self._world.chats.get(self.id)
        return [] if chat is None else list(chat.versions.get(message_id, ()))

    def document(self, message: Message) -> Upload:
        """Return the document or photo attached to a message."""
        return self._world.files[message.file_id or ""]

    def reactions(self, message: Message | int) -> dict[int, list[str]]:
        """Return the reactions to a message as emojis by user id, including the bot's."""
        message_id = message if isinstance(message, int) else message.message_id
        chat = self._world.chats.get(self.id)
        return {} if chat is None else dict(chat.reactions.get(message_id, {}))

    def events(self) -> AsyncIterator[Event]:
        """Return an endless stream of the bot's future actions in this chat."""
        return self._streams.open()

    async def heard(
        self, wanted: Callable[[Event], bool] | str, *, since: int = 0, timeout_s: float = 30.0
    ) -> Event:
        """Return the first matching event in the inbox from index ``since`` on, waiting for it if necessary.

        Args:
            wanted: a predicate, or a substring of the text of a new or edited message.

        Raises:
            TimeoutError: no event matched in time. The error lists the events that did arrive.
        """
        matches = text_contains(wanted) if isinstance(wanted, str) else wanted
        stream = self.events()
        for event in self.inbox[since:]:
            if matches(event):
                return event
        try:
            async with asyncio.timeout(timeout_s):
                async for event in stream:
                    if matches(event):
                        return event
        except TimeoutError:
            pass
        event_summaries = [f"{event.kind}: {event.text[:60]}" for event in self.inbox[since:]]
        raise TimeoutError(f"{self.name} did not hear it within {timeout_s:g} s; heard {event_summaries}")

    async def wait_for(self, wanted: Callable[[Message], bool] | str, *, timeout_s: float = 30.0) -> Message:
        """Return the bot's newest matching message, waiting until there is one.

        Args:
            wanted: a predicate, or a substring of the text. An edited message is matched on its current version.

        Raises:
            TimeoutError: no message matched in time. The error lists the bot's messages.
        """
        matches = wanted if callable(wanted) else lambda message: wanted in message.text
        stream = self.events()
        try:
            async with asyncio.timeout(timeout_s):
                while True:
                    match = next((each for each in reversed(self._bot_messages()) if matches(each)), None)
                    if match is not None:
                        return match
                    await anext(stream)
        except TimeoutError:
            pass
        texts = [message.text[:60] for message in self._bot_messages()]
        raise TimeoutError(f"{self.name} did not show it within {timeout_s:g} s; the bot's messages: {texts}")

    def _bot_messages(self) -> list[Message]:
        return [message for message in self.messages if message.sender_id == self._world.bot.id]

    def _chat(self) -> Chat:
        return self._world.chats[self.id]

    def _on_event(self, event: Event) -> None:
        if event.by is None:
            self.inbox.append(event)
            self._streams.put(event)


class SharedChatView(ChatView):
    """The base class of groups and channels: a `ChatView` of a chat with several members."""

    def forward(self, post: Message, by: int) -> None:
        """Forward a new post to the linked discussion group. This does nothing unless the chat is a channel."""
