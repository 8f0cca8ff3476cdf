"""People who come to the chat by the daily's link, by the greeting or from a group, and tap their guesses."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from itertools import cycle

from bench.crowd.chats import Chat
from bench.crowd.visitors import Visit, Visitors
from codemojex.local.telegram import Person
from codemojex.play.outbox.buttons import USED_STYLE
from codemojex.swarm.crowd import GameKind
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.players import ChatPlayer
from codemojex.swarm.system import System
from codemojex.texts.steps import PLAY_AND_JOIN_COMMAND, PLAY_COMMAND

GUESSES = 3
LINK, GREETING, POST, RACE = "link", "greeting", "post", "race"
MIX = (LINK, GREETING, POST, LINK, RACE, GREETING, POST, LINK, GREETING, RACE)
"""How ten people in a row arrive. Those in a group press Play on its daily post, or race on its board."""

_TAP_INTERVAL_S = 1.0


class ChatVisitors(Visitors):
    """A rush in chat. People tap a key a second, without waiting for its toast, and then wait for the result.

    Args:
        ways: how people arrive, in turn.
    """

    def __init__(self, system: System, options: SwarmOptions, think_s: float, ways: Sequence[str]) -> None:
        super().__init__(system, options, think_s)
        self._ways = cycle(ways)

    async def _visit(self, visit: Visit) -> None:
        if (way := next(self._ways)) == RACE:
            await self._race(visit)
            return
        person, chat = await self._enter(way)
        *misses, code = await self._open(visit, chat)
        for symbols in misses:
            await self._guess(person, chat, symbols)
        hinted = await self._take_hint(person, chat) if visit.takes_hint else ""
        await self._guess(person, chat, code, hinted)
        if visit.sets_reminder and chat.kind is GameKind.DAILY:
            await self._press(person, chat, "/daily remind usual")
        await self._share(person, chat)
        visit.finished = True

    async def _enter(self, way: str) -> tuple[Person, Chat]:
        """Ask for a board in the private chat. Nobody pauses on the way, so all of the wait is the bot's."""
        if way == POST:
            person, party = await self._join_party("/daily")
            chat = self._watch(person.id)
            await self._press(person, chat, PLAY_AND_JOIN_COMMAND, party.chat)
        else:
            chat = self._watch((person := self._new_person()).id)
        await person.start("" if way == GREETING else "daily")
        if way == GREETING:
            chat.kind = GameKind.PRIVATE
            await self._press(person, chat, PLAY_COMMAND)
        return person, chat

    async def _race(self, visit: Visit) -> None:
        """Make wrong guesses on the shared board. The member who is left at the end wins, and shares the result."""
        person, party = await self._join_party("/new easy")
        chat = party.chat
        party.guessing.add(person.id)
        try:
            *misses, code = await self._open(visit, chat, GUESSES + 1)
            for symbols in misses:
                await self._guess(person, chat, symbols)
        finally:
            party.guessing.remove(person.id)
        # An earlier win would end the game while others tap, and their guesses would be refused.
        if not party.guessing:
            party.absent.clear()
            await self._guess(person, chat, code)
            await self._share(person, self._watch(person.id), chat)
        visit.finished = True

    async def _open(self, visit: Visit, chat: Chat, count: int = GUESSES) -> list[tuple[str, ...]]:
        """Wait for the board, and return the guesses to make on it."""
        async with self._patience():
            buttons = await chat.until(lambda: chat.buttons)
        self._got_board(visit)
        return await self._plan(buttons.game_id, buttons.symbols, count)

    async def _guess(self, person: Person, chat: Chat, symbols: Sequence[str], hinted: str = "") -> None:
        await self._thinking()
        chat.players.append(player := ChatPlayer(person.id, chat))
        player.compose(symbols, hinted)
        while True:
            async with self._patience():
                buttons = await chat.until(lambda: chat.buttons)
            await person.press(chat.card, player.next_tap(buttons, self.guesses))
            if guess := player.pending_guess:
                break
            await asyncio.sleep(_TAP_INTERVAL_S)
        async with self._patience():
            await chat.until(lambda: guess.answered_at)
        chat.players.remove(player)
        self._record_result(guess)

    async def _take_hint(self, person: Person, chat: Chat) -> str:
        """Return the emoji that a hint has put into the draft, which its key shows."""

        def used_key() -> str | None:
            keys = (key for row in chat.card.keyboard for key in row)
            return next((key["text"] for key in keys if key.get("style") == USED_STYLE), None)

        await self._press(person, chat, ":hint:")
        async with self._patience():
            return await chat.until(used_key)

    async def _share(self, person: Person, chat: Chat, group: Chat | None = None) -> None:
        await asyncio.sleep(_TAP_INTERVAL_S)
        await self._press(person, chat, "/share", group)
        shown_in = group or chat
        async with self._patience():
            await shown_in.until(lambda: any("t.me/" in shown.text for shown in shown_in.latest.values()))

    async def _press(self, person: Person, chat: Chat, data: str, group: Chat | None = None) -> None:
        """Press the next button whose data contains ``data``, and wait for the answer, which only ``chat`` shows."""
        shown_in = group or chat
        async with self._patience():
            message, button = await shown_in.until(lambda: shown_in.find_button(data))
            query = self._system.telegram.world.callbacks[await person.press(message, button)]
            await chat.until(lambda: query.answered)
