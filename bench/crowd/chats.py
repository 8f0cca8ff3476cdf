"""The chats that the people in a rush watch."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TypeVar

from codemojex.local.telegram import Event, EventKind, Group, Message, Person
from codemojex.swarm.crowd import GameKind
from codemojex.swarm.players import GameChat
from codemojex.swarm.setup import BotMessage, read_bot_message

T = TypeVar("T")


class Chat(GameChat):
    """A swarm's chat that also keeps the bot's other messages, and lets a person wait for one.

    Attributes:
        latest: the current version of each message, by id.
    """

    def __init__(self, chat_id: int) -> None:
        super().__init__(GameKind.GROUP if chat_id < 0 else GameKind.DAILY, chat_id, owner_id=0)
        self.latest: dict[int, BotMessage] = {}
        self._changed = asyncio.Event()

    def on_event(self, event: Event) -> None:
        """Record what the bot has sent or edited, and wake the people who wait for it or for an answer to a press."""
        if event.by is None and event.message and event.kind in (EventKind.MESSAGE, EventKind.EDITED):
            shown = self.latest[event.message.message_id] = read_bot_message(event.chat_id, event.message.raw)
            self.receive(shown, time.time())
        self._changed.set()

    def find_button(self, data: str) -> tuple[Message, str] | None:
        """Return the newest message with a button whose data contains ``data``, and that button's data."""
        for shown in reversed(self.latest.values()):
            for button in (button for row in shown.message.keyboard for button in row):
                if data in button.get("callback_data", ""):
                    return shown.message, button["callback_data"]
        return None

    async def until(self, find: Callable[[], T | None]) -> T:
        """Wait until ``find`` returns a true value, and return it."""
        while not (found := find()):
            self._changed.clear()
            await self._changed.wait()
        return found


@dataclass(slots=True)
class Party:
    """A group, whose members arrive one after another.

    Attributes:
        absent: the members who have yet to arrive.
        guessing: the members who have neither reached their last guess in a race nor left.
    """

    group: Group
    chat: Chat
    absent: list[Person]
    guessing: set[int] = field(default_factory=set)
