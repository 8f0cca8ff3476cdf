"""People who follow the daily's link to the chat and tap their guesses, and others who tap on a group's board."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import TypeVar

from bench.crowd.visitors import Visit, Visitors
from codemojex.local.telegram import Event, EventKind, Group, Message, Person
from codemojex.swarm.crowd import GameKind
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.setup import BotMessage, GameButtons, read_bot_message
from codemojex.swarm.system import System

GUESSES = 3
GROUP_SIZE = 5
GROUP_EVERY = 5
"""One person in this many plays in a group."""

_TAP_INTERVAL_S = 1.0

T = TypeVar("T")


class _Chat:
    """What the bot has shown in one chat.

    Attributes:
        board: the latest message with a game's buttons, and those buttons.
        share: the latest message with a Share button, and that button's data.
        latest: the current version of each message, by id.
    """

    def __init__(self) -> None:
        self.board: tuple[Message, GameButtons] | None = None
        self.share: tuple[Message, str] | None = None
        self.latest: dict[int, BotMessage] = {}
        self._changed = asyncio.Event()

    def on_event(self, event: Event) -> None:
        if event.by is not None or event.message is None:
            return
        if event.kind in (EventKind.MESSAGE, EventKind.EDITED):
            shown = self.latest[event.message.message_id] = read_bot_message(event.chat_id, event.message.raw)
            if shown.buttons is not None:
                self.board = shown.message, shown.buttons
            else:
                for button in (button for row in event.message.keyboard for button in row):
                    if button.get("callback_data", "").startswith("/share"):
                        self.share = event.message, button["callback_data"]
            self._changed.set()

    async def until(self, find: Callable[[], T | None]) -> T:
        """Wait until ``find`` returns a true value, and return it."""
        while not (found := find()):
            self._changed.clear()
            await self._changed.wait()
        return found


@dataclass(slots=True)
class _Party:
    """A group, whose members arrive one after another.

    Attributes:
        absent: the members who have yet to arrive.
        guessing: the members who have neither reached their last guess nor left.
    """

    group: Group
    chat: _Chat
    absent: list[Person]
    guessing: set[int] = field(default_factory=set)


class ChatVisitors(Visitors):
    """A rush in chat. People tap a key a second, without waiting for its toast, and then wait for the result."""

    def __init__(self, system: System, options: SwarmOptions, think_s: float) -> None:
        super().__init__(system, options, think_s)
        self._arrivals = 0
        self._party: _Party | None = None

    async def _visit(self, visit: Visit) -> None:
        self._arrivals += 1
        if self._arrivals % GROUP_EVERY or visit.only_looks:
            await self._play_daily(visit)
        else:
            await self._play_in_group(visit)

    async def _play_daily(self, visit: Visit) -> None:
        person = self._new_person()
        chat = self._watch(person.id)
        await person.start("daily")
        for symbols in await self._open(visit, chat):
            await self._guess(person, chat, symbols, GameKind.DAILY)
        if not visit.only_looks:
            await self._share(person, chat)
            visit.finished = True

    async def _play_in_group(self, visit: Visit) -> None:
        """Make wrong guesses on the shared board. The member who is left at the end wins, and shares the result."""
        if self._party is None or not self._party.absent:
            members = [self._new_person() for _ in range(GROUP_SIZE)]
            group = self._system.telegram.group("Friends", members, owner=members[-1], known=True)
            self._party = _Party(group, self._watch(group.id), members)
            await members[-1].say(group, "/new easy")
        party = self._party
        person, chat = party.absent.pop(), party.chat
        party.guessing.add(person.id)
        try:
            *misses, code = await self._open(visit, chat, GUESSES + 1)
            for symbols in misses:
                await self._guess(person, chat, symbols, GameKind.GROUP)
        finally:
            party.guessing.remove(person.id)
        # An earlier win would end the game while others tap, and their guesses would be refused.
        if not party.guessing:
            party.absent.clear()
            await self._guess(person, chat, code, GameKind.GROUP)
            await self._share(person, chat)
        visit.finished = True

    async def _open(self, visit: Visit, chat: _Chat, count: int = GUESSES) -> list[tuple[str, ...]]:
        """Wait for the board, and return the guesses to make on it."""
        async with self._patience():
            _, buttons = await chat.until(lambda: chat.board)
        self._got_board(visit)
        return [] if visit.only_looks else await self._plan(buttons.game_id, buttons.symbols, count)

    async def _guess(self, person: Person, chat: _Chat, symbols: Sequence[str], kind: GameKind) -> None:
        await self._thinking()
        for symbol in symbols:
            message, buttons = await chat.until(lambda: chat.board)
            await person.press(message, buttons.data(buttons.symbols.index(symbol)))
            await asyncio.sleep(_TAP_INTERVAL_S)
        message, buttons = await chat.until(lambda: chat.board)
        await person.press(message, buttons.data("submit"))
        guess = self._record_guess(person.id, buttons.game_id, symbols, kind)
        guess.draft = None if kind is GameKind.GROUP else buttons
        async with self._patience():
            await chat.until(lambda: any(map(guess.is_shown_by, chat.latest.values())))
        self._record_result(guess)

    async def _share(self, person: Person, chat: _Chat) -> None:
        async with self._patience():
            message, data = await chat.until(lambda: chat.share)
        await asyncio.sleep(_TAP_INTERVAL_S)
        await person.press(message, data)
        async with self._patience():
            await chat.until(lambda: any("t.me/" in shown.text for shown in chat.latest.values()))

    def _new_person(self) -> Person:
        return self._system.telegram.person("Player", language_code="en")

    def _watch(self, chat_id: int) -> _Chat:
        chat = _Chat()
        self._system.telegram.world.listen(chat_id, chat.on_event)
        return chat
