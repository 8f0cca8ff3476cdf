"""A simulated person in one chat. Each action returns once the system has finished reacting to it."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import Protocol

from codemojex.local.telegram import (
    Channel,
    Group,
    InlineAnswer,
    InlineResult,
    Message,
    Person,
    Topic,
)
from codemojex.testing._buttons import find_button
from codemojex.testing.chats import Chat
from codemojex.testing.host import Host
from codemojex.testing.miniapp import MiniApp
from codemojex.testing.miniapps import MiniApps
from codemojex.texts.deep_links import pasted_payload


class ParticipantHost(Host, Protocol):
    """A `Host` that can wait for the answer to a button press, and open the Mini App."""

    miniapps: MiniApps

    def waits_for(self, press: str, who: Participant) -> None: ...


class Participant:
    """A person in a chat.

    Attributes:
        person: their account at the local Telegram.
        chat: the chat that they act in and see.
        alone: the same person in their private chat with the bot.
        toast: the bot's answer to their last button press here.
        link: the URL that the bot's answer to that press opens, or an empty string.
    """

    def __init__(
        self, game: ParticipantHost, person: Person, chat: Chat, alone: Participant | None = None
    ) -> None:
        self.person, self.chat = person, chat
        self.alone = alone or self
        self.toast = self.link = ""
        self._game = game
        self._last_message: Message | None = None
        self._inline_answer: InlineAnswer | None = None

    def __repr__(self) -> str:
        return f"{self.name} in {self.chat.title}"

    @property
    def id(self) -> int:
        """The person's Telegram id."""
        return self.person.id

    @property
    def name(self) -> str:
        """The person's first name."""
        return self.person.name

    # -- actions ---------------------------------------------------------------------------------

    async def says(
        self, *texts: str, at: datetime | None = None, send_as: Group | Channel | None = None
    ) -> None:
        """Send messages in order, waiting for the bot to respond to each.

        Args:
            at: the messages' date. The default is the current time.
            send_as: send as the group itself, like an anonymous admin, or as one of their channels.
        """
        for text in texts:
            self._last_message = await self.person.say(
                self._group, text, topic=self._topic, send_as=send_as, at=at
            )
            await self._game.rest()

    async def guesses(self, *guesses: str | Iterable[str], at: datetime | None = None) -> None:
        """Send guesses as plain emojis."""
        await self.says(*("".join(guess) for guess in guesses), at=at)

    async def replies(self, text: str) -> None:
        """Reply to the bot's last message."""
        bot_message = self.chat.messages[-1]
        self._last_message = await self.person.say(self._group, text, topic=self._topic, reply_to=bot_message)
        await self._game.rest()

    async def starts(self, payload: str = "") -> None:
        """Follow a deep link to the bot. ``payload`` is the value of its ``start`` parameter, or the whole link."""
        await self.says(f"/start {pasted_payload(payload) or payload}".rstrip())

    async def forwards(self, message: Message, *, hidden: bool = False) -> None:
        """Forward a message from any chat to this one. With ``hidden``, its author's account is hidden."""
        await self.person.forward(message, self._group, hidden=hidden, topic=self._topic)
        await self._game.rest()

    async def edits(self, text: str) -> None:
        """Edit the person's last message."""
        await self.person.edit(self.said, text)
        await self._game.rest()

    async def deletes(self, message: Message | None = None) -> None:
        """Delete a message for everyone. The default is their last message."""
        await self.person.delete(message or self.said)
        await self._game.rest()

    async def clears_history(self, *messages: Message) -> None:
        """Delete messages of their private chat only for themselves. The default is all of them."""
        await self.person.clear_history(*messages)
        await self._game.rest()

    async def throws(self, emoji: str = "🎲") -> None:
        """Send a dice emoji."""
        await self.person.dice(emoji, where=self._group)
        await self._game.rest()

    async def presses(
        self, button: str, on: Message | None = None, *, inaccessible: bool = False, expired: bool = False
    ) -> str:
        """Press a button and return the bot's answer, which may be empty.

        Args:
            button: its command, such as ``/share``, its label, or its callback data. Labels may change between
                releases. A command may leave out its last words, if that fits only one button of the message.
            on: the version of the message that the person saw. The default is the last message with this button.
            inaccessible: simulate a message that is too old for the bot to access.
            expired: simulate a press that expires before the bot answers.

        Raises:
            CannotDo: no message has this button, or the command fits several.
        """
        self._game.transcript.did(self.chat.title, self.name, f"presses [{button}]")
        message, data = find_button(button, [on] if on else self.chat.messages, self.chat.title)
        query_id = await self.person.press(
            message,
            data,
            where=self._group,
            inaccessible=inaccessible,
            expired=expired,
        )
        return await self._await_answer(query_id)

    async def forges(self, data: str) -> str:
        """Send arbitrary callback data on the bot's last message, and return the bot's answer."""
        self._game.transcript.did(self.chat.title, self.name, f"forges a button with {data!r}")
        keyboard = {"inline_keyboard": [[{"text": "forged", "callback_data": data}]]}
        forged_message = Message(self.chat.messages[-1].raw | {"reply_markup": keyboard})
        return await self._await_answer(await self.person.press(forged_message, "forged", where=self._group))

    async def composes(self, symbols: Iterable[str], submit: str = "✅") -> str:
        """Enter a guess with the buttons, submit it, and return the bot's answer."""
        for button in symbols:
            await self.presses(button)
        return await self.presses(submit)

    async def asks_inline(self, text: str = "") -> Sequence[InlineResult]:
        """Make an inline query with ``text`` and return the bot's results."""
        self._inline_answer = await self.person.ask(text, self._group)
        await self._game.rest()
        return self._inline_answer.results

    async def sends_inline(self, result: InlineResult) -> Message:
        """Send one of the results of the last `asks_inline`."""
        assert self._inline_answer is not None, f"{self} has made no inline query"
        self._last_message = await self.person.choose(self._inline_answer.query_id, result.id, self._group)
        await self._game.rest()
        return self._last_message

    async def blocks(self) -> None:
        """Block the bot."""
        self._game.transcript.did(self.chat.title, self.name, "blocks the bot")
        await self.person.block()
        await self._game.rest()

    async def unblocks(self) -> None:
        """Unblock the bot."""
        self._game.transcript.did(self.chat.title, self.name, "unblocks the bot")
        await self.person.unblock()
        await self._game.rest()

    async def open_app(self, link: str | None = None) -> MiniApp:
        """Open the Mini App, which needs ``@pytest.mark.game(miniapp=True)``.

        Args:
            link: a link to the bot. ``?startapp=`` opens the app directly; ``?start=``, as shared from the chat, is
                followed in the private chat first. In a group, the default is the link on the bot's newest button.

        Raises:
            CannotDo: the link does not open the app, or the group has no such button.
            ApiError: the API refused the launch.
            RuntimeError: the Mini App is off.
        """
        if link is not None and "startapp" not in link and (payload := pasted_payload(link)) is not None:
            await self.alone.starts(payload)
            return await self.alone.open_app()
        return await self._game.miniapps.open(self.person, self.chat, link)

    # -- observations ----------------------------------------------------------------------------

    @property
    def said(self) -> Message:
        """The person's last message in this chat.

        Raises:
            AssertionError: they have sent no message.
        """
        assert self._last_message is not None, f"{self} has sent no message"
        return self._last_message

    @property
    def last(self) -> str:
        """The text of the bot's last message here."""
        return self.chat.last

    def saw(self, words: str) -> bool:
        """Return whether any bot message here has contained ``words``."""
        return self.chat.saw(words)

    async def sees(self, words: str, within_s: float = 30.0) -> Message:
        """Return the first bot message that contains ``words``, waiting for it if necessary."""
        return await self.chat.sees(words, within_s)

    # -- internals -------------------------------------------------------------------------------

    @property
    def _group(self) -> Group | None:
        """The group that they write to, or None for the private chat."""
        return self.chat.group

    @property
    def _topic(self) -> Topic | None:
        return self.chat.topic

    async def _await_answer(self, query_id: str) -> str:
        self.toast = self.link = ""
        self._game.waits_for(query_id, self)
        await self._game.rest()
        return self.toast
