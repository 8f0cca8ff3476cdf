"""The vocabulary of the scenario. Each message, tap, request and cycle is one measured step."""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable
from typing import Any

import aiohttp
from sqlalchemy import text

from bench.population import FIRST_PLAYER_ID
from codemojex.local.miniapp_client import MiniAppClient
from codemojex.miniapp.router import Route, Router
from codemojex.miniapp.routes import ROUTES
from codemojex.testing.game import Game
from codemojex.testing.participants import Participant
from codemojex.testing.waiting import until_none
from tests.growth.meter import Meter, component

_ROUTER = Router(ROUTES)


class Stage:
    """A running system with a meter.

    Attributes:
        scene: prefixes the names of the following steps.
        routes: the routes that have answered without an error.
    """

    def __init__(self, game: Game, http: aiohttp.ClientSession, meter: Meter) -> None:
        self.game, self.scene = game, ""
        self.routes: set[Route] = set()
        self._http, self._meter = http, meter

    async def value(self, sql: str, **params: object) -> Any:
        """Return the first value that a query selects. The query is not measured."""
        return await self.game.app.store.read(
            lambda tx: tx.execute(text(sql), params).scalars().first(), long=True
        )

    async def execute(self, sql: str, **params: object) -> None:
        """Change the database, without measuring."""
        await self.game.app.store.transact(lambda tx: tx.execute(text(sql), params))

    async def generated_player(self, sql: str) -> Participant:
        """Return the generated player whose id a query selects. The lowest ids have the same data at every size."""
        id = await self.value(sql)
        index = id - FIRST_PLAYER_ID
        return await self.game.person(f"Player {index}", username=f"player{index}", id=id)

    async def last_game_id(self, player: Participant) -> int:
        """Return the game of the player's newest guess."""
        sql = "SELECT game_id FROM guesses WHERE player_id = :player ORDER BY id DESC LIMIT 1"
        return int(await self.value(sql, player=player.id))

    async def do(self, name: str, act: Awaitable[Any]) -> Any:
        """Measure ``act`` and all that follows from it: scoring, settling, rendering and sending."""
        self._meter.begin_step(f"{self.scene}: {name}")
        result = await act
        await self.game.rest()
        return result

    async def say(self, player: Participant, *messages: str) -> None:
        for message in messages:
            await self.do(message, player.says(message))

    async def tap(self, player: Participant, pattern: str) -> None:
        """Press the newest button whose callback data matches ``pattern``."""
        for message in reversed(player.chat.messages):
            for row in message.raw.get("reply_markup", {}).get("inline_keyboard", ()):
                for button in row:
                    if re.fullmatch(pattern, data := button.get("callback_data", "")):
                        await self.do(f"tap {data}", player.presses(data, message))
                        return
        raise AssertionError(f"{player} has no button like {pattern}")

    def app(self, player: Participant, link: str | None = None) -> MiniAppClient:
        """Launch the Mini App, by default without a start parameter."""
        telegram = self.game.telegram
        link = link or f"https://t.me/{telegram.world.bot.username}?startapp"
        launch = telegram.mini_apps.from_link(player.person, link, player.chat.group)
        return MiniAppClient(self._http, self.game.miniapps.url, launch.init_data, retry_s=0)

    async def call(self, app: MiniAppClient, request: str, body: object = None, **headers: str) -> Any:
        """Send a request such as ``GET api/stats``, which must succeed, and return its JSON."""
        method, path = request.split()
        answer = await self.do(request, app.call(method, path, body, headers))
        self.routes.add(_ROUTER.resolve(method, path.partition("?")[0])[0])
        return answer

    async def watch(self, app: MiniAppClient, game_id: int, act: Callable[[], Awaitable[object]]) -> None:
        """Open a game's event stream, run ``act``, and wait for its event and for a check of the stream."""
        self._meter.begin_step(f"{self.scene}: GET api/events")
        async with app.stream(game_id) as events:
            for _ in ("room", "game"):
                await anext(events)
            self.routes.add(_ROUTER.resolve("GET", "api/events")[0])
            await act()
            await anext(events)
            await until_none(self._missing_stream_check)

    async def _missing_stream_check(self) -> str | None:
        return None if "Hub" in self._meter.components else "the idle stream was never checked"

    async def cycle(self, name: str, run: Callable[[], Awaitable[object]]) -> None:
        """Measure one round of a background task."""
        name = f"{self.scene}: {name}"
        self._meter.begin_step(name, is_cycle=True)
        token = component.set(name)
        try:
            await run()
        finally:
            component.reset(token)
        await self.game.rest()
