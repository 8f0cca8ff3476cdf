"""Simulated players for the fault tests."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import random
from dataclasses import dataclass, field
from typing import Any

from sqlalchemy import select

from codemojex.game.keyboards import Level, keyboard
from codemojex.store import schema
from codemojex.store.engine import StoreDown
from tests.faults.stage import Stage
from tests.support.waiting import until

KEYS = keyboard(level=Level.HARD).chars
_names = itertools.count(1)


@dataclass(frozen=True, slots=True)
class Sent:
    """A guess that a player sent."""

    chat_id: int
    message_id: int
    symbols: str


@dataclass
class Player:
    """A player in a private chat, who never repeats a guess."""

    stage: Stage
    id: int
    rng: random.Random
    used: set[str] = field(default_factory=set)
    heard: int = 0

    @classmethod
    async def create(cls, stage: Stage, rng: random.Random) -> Player:
        person = await stage.control("POST", "people", {"name": f"P{next(_names)}", "language_code": "en"})
        return cls(stage, person["id"], rng)

    async def say(self, text: str, chat: int | None = None) -> int:
        """Send a message and return its id."""
        body = {"text": text} | ({} if chat is None else {"chat": chat})
        return int((await self.stage.control("POST", f"people/{self.id}/send", body))["message_id"])

    async def guess(self, chat: int | None = None) -> Sent:
        """Send a random guess that this player has not sent before."""
        while True:
            code = "".join(self.rng.sample(KEYS, 6))
            if code not in self.used:
                break
        return await self.guess_exactly(code, chat)

    async def guess_exactly(self, code: str, chat: int | None = None) -> Sent:
        self.used.add(code)
        return Sent(self.id if chat is None else chat, await self.say(code, chat), code)

    async def play(self) -> None:
        """Start a game and wait until it is stored."""
        await self.say("/new hard")
        await until(self.has_a_game, f"{self.id} has a game", within_s=45)

    async def secret(self) -> str:
        """Read the secret of the player's open game from the database."""
        return str((await self._games())[-1].secret)

    async def secrets(self) -> list[str]:
        """Read the secret of the player's open game, if there is one."""
        return [str(game.secret) for game in await self._games()]

    async def has_a_game(self) -> bool:
        """Return whether the player has an open game."""
        return bool(await self._games())

    async def _games(self) -> list[Any]:
        games, rooms = schema.games.c, schema.rooms.c
        query = (
            select(games.secret)
            .join(schema.rooms, rooms.id == games.room_id)
            .where(rooms.chat_id == self.id, games.state == "open")
            .order_by(games.id)
        )

        async def read() -> list[Any] | None:
            with contextlib.suppress(StoreDown):  # a fault that ends the database's connections ends ours too
                return await self.stage.store.read(lambda tx: rows_of(tx, query))
            return None

        return await until(read, "the database answers", holds=lambda rows: rows is not None)


def rows_of(tx: Any, query: Any) -> list[Any]:
    """Return a query's rows."""
    return list(tx.execute(query))


async def together(*coroutines: Any) -> list[Any]:
    """Run coroutines concurrently, and raise the first failure once all have finished."""
    results = await asyncio.gather(*coroutines, return_exceptions=True)
    for result in results:
        if isinstance(result, BaseException):
            raise result
    return results
