"""`Chat`: lets a test read a chat's messages, wait for new ones and inspect the games played there."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from codemojex.local.telegram import CannotDo, Event, EventKind, Group, Message, Topic
from codemojex.local.telegram.world import is_service_message
from codemojex.testing.facts import StoredGame, StoredGuess
from codemojex.testing.host import Host
from codemojex.testing.transcript import Transcript as Transcript
from codemojex.texts.deep_links import parse_group_token, pasted_payload


class Chat:
    """A private chat, a group or a forum topic.

    Attributes:
        id: Telegram's id of the chat.
        thread: the forum topic's id, or 0.
        title: its name in the transcript.
    """

    def __init__(self, game: Host, id: int, title: str, thread: int = 0) -> None:
        self.id, self.title, self.thread = id, title, thread
        self.events: list[Event] = []
        self._game = game
        self._changed = asyncio.Event()

    @property
    def group(self) -> Group | None:
        """The local Telegram's group, or None for a private chat."""
        return None

    @property
    def topic(self) -> Topic | None:
        """The local Telegram's forum topic, or None outside a topic and in General."""
        return None

    # -- messages --------------------------------------------------------------------------------

    @property
    def messages(self) -> list[Message]:
        """The bot's messages in their current form, oldest first."""
        chat = self._game.telegram.world.chats.get(self.id)
        all_messages = [] if chat is None else chat.visible_messages
        return [each for each in all_messages if self._is_bot_message_here(each)]

    @property
    def pinned(self) -> list[Message]:
        """The pinned messages in their current form, oldest first."""
        chat = self._game.telegram.world.chats.get(self.id)
        pinned_messages = [] if chat is None else [chat.messages[number] for number in chat.pinned]
        return [each for each in pinned_messages if (each.thread_id or 0) == self.thread]

    @property
    def texts(self) -> list[str]:
        """The current texts of the bot's messages, oldest first."""
        return [message.text for message in self.messages]

    @property
    def last(self) -> str:
        """The text of the bot's last message, or an empty string."""
        return self.messages[-1].text if self.messages else ""

    @property
    def buttons(self) -> list[str]:
        """The button labels of the last message that has buttons."""
        keyboard = next((each.keyboard for each in reversed(self.messages) if each.keyboard), [])
        return [str(button["text"]) for row in keyboard for button in row]

    @property
    def app_link(self) -> str:
        """The link on the newest button that opens the Mini App. A group's board takes precedence over its daily post.

        Raises:
            CannotDo: there is none.
        """
        links = [
            str(each.get("url")) for message in self.messages for row in message.keyboard for each in row
        ]
        app_links = [link for link in links if "?startapp" in link]
        if not app_links:
            raise CannotDo(f"no message in {self.title} links to the Mini App; there are {self.buttons}")
        board_links = [link for link in app_links if parse_group_token(pasted_payload(link) or "")]
        return (board_links or app_links)[-1]

    @property
    def shared_link(self) -> str:
        """The newest link to the bot in a message's text, as sent for ``/invite`` or ``/share``.

        Raises:
            CannotDo: there is none.
        """
        links = [word for text in self.texts for word in text.split() if pasted_payload(word)]
        if not links:
            raise CannotDo(f"no message in {self.title} has a link to share; send /invite or /share first")
        return links[-1]

    def saw(self, words: str) -> bool:
        """Return whether any message has contained ``words``, even if it was edited later."""
        return any(_event_contains(event, words) for event in self.events)

    async def sees(self, words: str, within_s: float = 30.0) -> Message:
        """Return the first message that contains ``words``, waiting for a new or edited one if necessary.

        Raises:
            AssertionError: none appeared within ``within_s`` seconds.
        """
        event = await self.until(lambda event: _event_contains(event, words), f"see {words!r}", within_s)
        assert event.message is not None
        return event.message

    async def until(self, wanted: Callable[[Event], bool], said: str, within_s: float = 30.0) -> Event:
        """Return the first event that satisfies ``wanted``, waiting for it if necessary.

        Args:
            said: the expected event as a verb phrase, for the failure message "<chat> did not <said>".

        Raises:
            AssertionError: none occurred within ``within_s`` seconds.
        """
        seen_count = 0
        try:
            async with asyncio.timeout(within_s):
                while True:
                    for event in self.events[seen_count:]:
                        if wanted(event):
                            return event
                    seen_count = len(self.events)
                    self._changed.clear()
                    await self._changed.wait()
        except TimeoutError:
            raise AssertionError(f"{self.title} did not {said} within {within_s:g} s") from None

    # -- the game --------------------------------------------------------------------------------

    @property
    def games(self) -> list[StoredGame]:
        """The games opened in this chat, oldest first."""
        return [each for each in self._game.games if (each.chat_id, each.thread_id) == (self.id, self.thread)]

    @property
    def played(self) -> StoredGame:
        """The current game, or the one that has just ended. In a private chat, it may be the daily or a room's game.

        Raises:
            AssertionError: there was none.
        """
        played = self._game.whereabouts.played_by(self.id) or next(reversed(self.games), None)
        assert played is not None, f"no game was opened in {self.title}"
        return played

    @property
    def secret(self) -> str:
        """The code that a guess in this chat must match, or else the last game's, as a string of emojis."""
        return (self._game.whereabouts.target_of(self.id) or self.played).secret

    @property
    def winner(self) -> str | None:
        """The name of the winner of `played`, if any. In a player's chat, they win the daily by cracking it."""
        played = self.played
        winner_id = self.id if self._game.whereabouts.has_cracked_daily(self.id, played) else played.winner_id
        return None if winner_id is None else self._game.name_of(winner_id)

    async def guessed(self) -> list[StoredGuess]:
        """Return all players' guesses in `played`, in admission order."""
        return await self._game.guesses_of(self.played)

    # -- internals -------------------------------------------------------------------------------

    def hear(self, event: Event) -> None:
        """Record an event in this chat."""
        self.events.append(event)
        self._changed.set()

    def _is_bot_message_here(self, message: Message) -> bool:
        is_from_bot = message.sender_id == self._game.telegram.world.bot.id and not is_service_message(
            message
        )
        return is_from_bot and (message.thread_id or 0) == self.thread


def _event_contains(event: Event, words: str) -> bool:
    return event.kind in (EventKind.MESSAGE, EventKind.EDITED) and words in event.text
