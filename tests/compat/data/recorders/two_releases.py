"""Play one turn on a database that versions 0.2.0 and 0.3.0 share. This file runs with either release.

Usage: python -m recorders.two_releases DATABASE_URL REDIS_URL TURN

The first daily is on a Sunday that ends a month, and version 0.2.0 counts it for the next day, week and month.
"""

from __future__ import annotations

import asyncio
import contextlib
import sys
from collections.abc import AsyncIterator
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path
from unittest import mock
from zoneinfo import ZoneInfo

from codemojex.local.telegram import LocalTelegram
from codemojex.testing.facts import StoredGame
from codemojex.testing.game import Game
from codemojex.testing.setup import Servers, Setup, running_game

from .stage import QUEUE, Stage, miss, select

ZONE = "Asia/Tokyo"
MIDNIGHT = datetime(2026, 6, 1, tzinfo=ZoneInfo(ZONE))
PLAYERS = {"Ada": 7001, "Bo": 7002, "Cy": 7003, "Dee": 7004, "Eli": 7005}
_TOKEN = "7000000001:" + "x" * 35


@contextlib.asynccontextmanager
async def running(servers: Servers, minutes: int) -> AsyncIterator[Game]:
    """Run the whole system, starting ``minutes`` after `MIDNIGHT`."""
    setup = Setup(secret=None, at=MIDNIGHT + timedelta(minutes=minutes), settings={"daily_tz": ZONE})
    with mock.patch("codemojex.testing.setup.LocalTelegram", partial(LocalTelegram, _TOKEN)):
        async with running_game(setup, servers) as game:
            counters = game.telegram.world.counters
            advance = counters.advance_past if hasattr(counters, "advance_past") else counters.past
            for counter in ("update", "message"):
                advance(counter, (1_000 + minutes) * 1_000)  # past the ids of the earlier turns
            for name, id in PLAYERS.items():
                await game.person(name, id=id)
            await game.sweep()
            yield game


class Turns(Stage):
    async def first(self) -> None:
        """Version 0.2.0, alone."""
        ada = await self.game.person("Ada")
        await self.guess(ada, (await self.new(ada)).secret)
        await self.play_daily("Ada")

    async def second(self) -> None:
        """Version 0.3.0 adds unsettled points to both dailies, and stops before the first is due for settlement."""
        await self.play_daily("Bo", hint=True)
        await self.play_daily("Cy", cracks=False)
        await self.begin_daily("Dee")
        self.game.clock.forward(MIDNIGHT + timedelta(minutes=1) - self.game.clock())
        await self.play_daily("Ada")

    async def third(self) -> None:
        """Version 0.2.0 has settled the first daily at its start, and scores the second."""
        await self.play_daily("Bo", cracks=False)
        await self.play_daily("Cy", hint=True)
        await self.play_daily("Eli")
        await self.begin_daily("Dee")

    async def repair(self) -> None:
        """Version 0.3.0 has corrected the points in its sweep."""
        await self.game.ends_well()

    async def begin_daily(self, name: str) -> StoredGame:
        person = await self.game.person(name)
        await person.says("/daily")
        daily = [each for each in await self.game.played() if each.kind == "daily"][-1]
        await self.guess(person, miss(daily))
        return daily

    async def play_daily(self, name: str, *, cracks: bool = True, hint: bool = False) -> None:
        person, daily = await self.game.person(name), await self.begin_daily(name)
        if hint:
            await person.says("/hint")
        if cracks:
            await self.guess(person, daily.secret)
            return
        [(keyboard, limit)] = select(
            self.database_url,
            f"SELECT keyboard, guess_limit FROM games WHERE id = {daily.id}",  # noqa: S608
        )
        unused = next(symbol for symbol in keyboard if symbol not in daily.secret)
        near = [daily.secret.replace(symbol, unused) for symbol in daily.secret]
        await self.guess(person, *[*near, *(guess[::-1] for guess in near)][: limit - 1])


TURNS = {"first": -600, "second": -300, "third": 60, "repair": 70}
"""When each turn starts, in minutes after `MIDNIGHT`."""


async def main(database_url: str, redis_url: str, turn: str) -> None:
    async with running(Servers(redis_url, QUEUE, database_url, Path.cwd()), TURNS[turn]) as game:
        await getattr(Turns(game, database_url), turn)()
        assert not game.log.at_least("error", "critical")


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
