"""People who open the daily in the Mini App, by its link or from a group's post."""

from __future__ import annotations

import asyncio
import time
from collections import Counter

import aiohttp

from bench.crowd.page import Page
from bench.crowd.visitors import Visit, Visitors
from codemojex.local.miniapp_client import ApiError, MiniAppClient
from codemojex.local.telegram.init_data import sign
from codemojex.play.rooms.group_links import make_token
from codemojex.swarm.crowd import GameKind, GuessKey
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.system import System
from codemojex.texts.deep_links import post_app_link

GUESSES = 6
POST_EVERY = 5
"""One person in this many comes from a group's post."""

_ENDING_S = 2.0  # the page's pause before the ending screen, and the tap on Share


class AppVisitors(Visitors):
    """A rush in the Mini App.

    Args:
        is_patient: as for `Page`.

    Attributes:
        requests: the requests that the pages have sent, by kind.
        unconfirmed: the guesses for which the server has sent no receipt.
        refused_guesses: how many of those their players gave up on, after a refusal or a timeout.
        hints, joins: the hints that were given, and the people who joined a contest from its post.
    """

    def __init__(
        self,
        system: System,
        options: SwarmOptions,
        think_s: float,
        http: aiohttp.ClientSession,
        is_patient: bool,
    ) -> None:
        super().__init__(system, options, think_s)
        self.requests: Counter[str] = Counter()
        self._arrivals = self.refused_guesses = self.hints = self.joins = 0
        self.unconfirmed: set[GuessKey] = set()
        self._http, self._url, self._is_patient = http, system.miniapp_url(), is_patient

    async def _visit(self, visit: Visit) -> None:
        telegram, self._arrivals = self._system.telegram, self._arrivals + 1
        if self._arrivals % POST_EVERY:
            user, payload = self._new_person().user, "daily"
        else:
            person, party = await self._join_party("/daily")
            async with self._patience():
                await party.chat.until(lambda: party.chat.latest)
            token = make_token(telegram.token.encode(), party.group.id)
            user, payload = person.user, post_app_link(telegram.world.bot, token).partition("=")[2]
        init_data = sign(telegram.token, user.raw(), auth_date=time.time(), start_param=payload)
        client = MiniAppClient(self._http, self._url, init_data)
        page = Page(client, self._tasks.create_task, self.requests, is_patient=self._is_patient)
        try:
            async with self._patience():
                opened = await page.launch()
            self.joins += "joined" in opened
            self._got_board(visit)
            if not visit.only_looks:
                await self._play(visit, page, user.id)
                visit.finished = True
        except ApiError as error:
            self.failures[f"{error.status} {error.reason}"] += 1
        finally:
            visit.refused = page.refused
            page.close()

    async def _play(self, visit: Visit, page: Page, player_id: int) -> None:
        game_id = page.game["id"]
        for number, symbols in enumerate(await self._plan(game_id, page.game["keys"], GUESSES), 1):
            await self._thinking()
            if visit.takes_hint and number == GUESSES:
                async with self._patience():
                    await page.command("PUT", f"api/games/{game_id}/hints/1")
                self.hints += 1
            guess = self._record_guess(player_id, game_id, symbols, GameKind.DAILY)
            self.unconfirmed.add(key := (player_id, game_id, guess.symbols))
            try:
                async with self._patience():
                    await page.submit(symbols)
                    self.unconfirmed.remove(key)
                    page.read_if_late(number)
                    await page.until(scored=number)
            except (ApiError, TimeoutError):
                self.refused_guesses += key in self.unconfirmed
                raise
            self._record_result(guess)
        async with self._patience():
            await page.until(ended=True)
        await asyncio.sleep(_ENDING_S)
        async with self._patience():
            if visit.sets_reminder:
                await page.command("PUT", "api/reminder", {"enabled": True})
            await page.command("POST", f"api/games/{game_id}/share")
