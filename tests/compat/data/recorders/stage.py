"""The running release, and the helpers that the recorded scenes share."""

from __future__ import annotations

import asyncio
import os
import sys
from collections.abc import Callable
from datetime import timedelta
from typing import Any

from sqlalchemy import NullPool, create_engine, text

from codemojex.testing.facts import StoredGame
from codemojex.testing.game import Game
from codemojex.testing.miniapp import MiniApp
from codemojex.testing.participants import Participant

QUEUE = "cm"


def miss(played: StoredGame, shift: int = 1) -> str:
    """Return a valid, wrong guess: the secret, rotated."""
    return played.secret[shift:] + played.secret[:shift]


def select(database_url: str, query: str) -> list[Any]:
    with create_engine(database_url, poolclass=NullPool).connect() as connection:
        return list(connection.execute(text(query)))


class Stage:
    """A game system with access to its database and commands."""

    def __init__(self, game: Game, database_url: str) -> None:
        self.game, self.database_url = game, database_url

    async def until(self, condition: Callable[[], object]) -> None:
        async with asyncio.timeout(300):
            while not condition():
                await asyncio.sleep(0.01)

    def count(self, rows: str) -> int:
        """Count rows, as in ``count("games WHERE state = 'open'")``."""
        return int(select(self.database_url, f"SELECT count(*) FROM {rows}")[0][0])  # noqa: S608

    async def start(self, *words: str, **settings: str) -> asyncio.subprocess.Process:
        """Start the release's `codemojex` command on this database."""
        settings |= {"DATABASE_URL": self.database_url, "TELEGRAM_TOKEN": self.game.telegram.token}
        return await asyncio.create_subprocess_exec(
            sys.executable, "-m", "codemojex", *words, env=os.environ | settings
        )

    async def command(self, *words: str) -> None:
        assert await (await self.start(*words)).wait() == 0, words

    async def new(self, person: Participant, options: str = "") -> StoredGame:
        before = await self.game.played()
        await person.says(f"/new {options}")
        await self.game.taken()
        played = (await self.game.played())[-1]
        assert played.id not in {each.id for each in before}, person.last
        return played

    async def daily(self) -> StoredGame:
        return next(each for each in await self.game.played() if each.kind == "daily" and each.open)

    async def guess(self, player: Participant | MiniApp, *guesses: str) -> None:
        """Guess in the chat or in the Mini App, slowly enough for the rate limit."""
        for guess in guesses:
            self.game.clock.forward(timedelta(seconds=1))
            await (player.guess(guess) if isinstance(player, MiniApp) else player.guesses(guess))
