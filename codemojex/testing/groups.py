"""Groups and forum topics in a test, with their members accessible by name."""

from __future__ import annotations

from typing import Protocol

from codemojex.local.telegram import EventKind
from codemojex.local.telegram import Group as TelegramGroup
from codemojex.local.telegram import Topic as TelegramTopic
from codemojex.testing import facts
from codemojex.testing.chats import Chat
from codemojex.testing.participants import Participant, ParticipantHost


class GroupHost(ParticipantHost, Protocol):
    """A `Host` that can create participants and record the events of new chats."""

    async def person(self, name: str, *, language: str = ...) -> Participant: ...

    def show(self, chat: Chat) -> Chat: ...


class SharedChat(Chat):
    """A chat with several people. The one named Ada is ``group.ada`` or ``group["Ada"]``.

    Attributes:
        participants: the members, by name.
    """

    _game: GroupHost

    def __init__(
        self, game: GroupHost, group: TelegramGroup, title: str, topic: TelegramTopic | None = None
    ) -> None:
        super().__init__(game, group.id, title, 0 if topic is None else topic.id)
        self._group, self._topic = group, topic
        self.participants: dict[str, Participant] = {}

    @property
    def group(self) -> TelegramGroup:
        """The local Telegram's group."""
        return self._group

    @property
    def topic(self) -> TelegramTopic | None:
        """The forum topic; None for General and in groups without topics."""
        return self._topic

    def __getattr__(self, name: str) -> Participant:
        if not name.startswith("_"):
            for each in self.participants.values():
                if each.name.partition(" ")[0].lower() == name:
                    return each
        raise AttributeError(
            f"this chat has no participant called {name}; it has {', '.join(self.participants)}"
        )

    def __getitem__(self, name: str) -> Participant:
        return self.participants[name]

    def add(self, alone: Participant) -> Participant:
        """Return a new participant in this chat for a person who is already a member of the Telegram group."""
        participant = self.participants[alone.name] = Participant(self._game, alone.person, self, alone)
        return participant

    async def board(self) -> str:
        """Return the current text of the last game's board.

        Raises:
            AssertionError: the chat has no board message for that game.
        """
        await self._game.rest()
        board_message_id = await self._game.app.store.read(lambda tx: facts.board_of(tx, self.played.id))
        board_message = next((each for each in self.messages if each.message_id == board_message_id), None)
        assert board_message is not None, f"no board is shown in {self.title}"
        return board_message.text

    async def until_reacted(self, emoji: str, within_s: float = 30.0) -> None:
        """Wait for a reaction from the bot. Reactions are best-effort, so `Game.rest` does not wait for them.

        Raises:
            AssertionError: none appeared within ``within_s`` seconds.
        """
        await self.until(
            lambda event: event.kind is EventKind.REACTION and emoji in event.detail, f"see {emoji}", within_s
        )

    def reactions(self) -> dict[str, list[str]]:
        """Return the bot's reaction emojis, keyed by the text of the message that it reacted to."""
        bot = self._game.telegram.world.bot.id
        emojis_by_text = {each.text: self.group.reactions(each).get(bot, []) for each in self.group.messages}
        return {text: emojis for text, emojis in emojis_by_text.items() if emojis}


class Group(SharedChat):
    """A group, or the General topic of a forum."""

    async def opens_topic(self, name: str) -> SharedChat:
        """Create a forum topic with all of the group's participants."""
        topic = SharedChat(self._game, self.group, f"{self.title}/{name}", self.group.topic(name))
        self._game.show(topic)
        for each in self.participants.values():
            topic.add(each.alone)
        await self._game.rest()
        return topic

    async def joins(self, name: str, language: str = "en") -> Participant:
        """Add a new member to the group and return them."""
        participant = await self._game.person(name, language=language)
        self.group.join(participant.person)
        await self._game.rest()
        return self.add(participant)

    async def upgrades(self, *, new_first: bool = False, told: bool = True) -> Group:
        """Convert the group to a supergroup, which is a new chat with the same members.

        Args:
            new_first: deliver the new chat's migration update before the old chat's.
            told: if False, deliver neither update, so that the bot finds out when it next sends a message.
        """
        self._game.transcript.did(self.title, "the owner", "makes it a supergroup")
        supergroup = Group(self._game, self.group.upgrade(new_first=new_first), f"{self.title}*")
        if not told:
            self._game.telegram.world.updates.clear()
        self._game.show(supergroup)
        for each in self.participants.values():
            supergroup.add(each.alone)
        await self._game.rest()
        return supergroup
