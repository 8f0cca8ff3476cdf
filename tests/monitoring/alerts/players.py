"""Three players, and an operator who watches a game whose clock the test drives."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
from dataclasses import replace
from datetime import timedelta

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from sqlalchemy import text

from codemojex.local.miniapp_client import ApiError
from codemojex.monitoring.monitor import HEALTHY_INTERVAL_S, INTERVAL_S
from codemojex.store import clock, heartbeats
from codemojex.testing.setup import SECRET
from tests.monitoring.makers import heartbeat
from tests.support.waiting import until


class Proxy:
    """A reverse proxy for the Mini App, which drops the header ``strips``, and the method or paths ``hides``."""

    def __init__(self, http):
        self.strips = self.hides = None
        self.upstream = ""
        self._http = http

    async def handle(self, request):
        if request.method == self.hides or (self.hides and request.path.startswith(self.hides)):
            return web.Response(status=404, text="<h1>Not found</h1>", content_type="text/html")
        headers = {name: value for name, value in request.headers.items() if name != self.strips}
        async with self._http.request(
            request.method, self.upstream + request.path, headers=headers
        ) as answer:
            response = web.StreamResponse(status=answer.status, headers=answer.headers)
            await response.prepare(request)
            async for chunk in answer.content.iter_any():
                await response.write(chunk)
            return response


class Scene:
    """Each action is one that all three players take. None waits for an answer, because there may be none."""

    def __init__(self, watched, proxy, players):
        self.watched, self.game, self.proxy, self.players = watched, watched.game, proxy, players
        self.telegram, self.parts = self.game.telegram, self.game.app.watched
        self.patch = pytest.MonkeyPatch()
        self.started_at = self.game.clock() - timedelta(hours=1)
        self.bot_state = "running"
        self._guesses = map("".join, itertools.islice(itertools.permutations(SECRET), 1, None))
        self._triggers = 0

    async def say(self, words):
        for player in self.players:
            await player.person.send(words)
        await self.until_committed()

    async def command(self):
        await self.say("/help")

    async def ask_for_board(self):
        await self.say("/board")

    async def type_guess(self):
        await self.say(next(self._guesses))

    async def tap_guess(self):
        """Submit a guess with the buttons, and go on tapping."""
        guess = next(self._guesses)
        for player in self.players:
            await player.presses("🗑")
            await player.composes(guess)
            await player.presses("🗑")

    async def tap_and_type(self):
        """Tap a key, and then ask for help."""
        for player in self.players:
            await player.presses("🗑")
            await player.presses(SECRET[0])
        await self.command()

    async def use_app(self):
        """Open the app and its event stream, and guess."""
        guess, link = next(self._guesses), f"https://t.me/{self.telegram.world.bot.username}?startapp"
        for player in self.players:
            launch = self.telegram.mini_apps.from_link(player.person, link, None)
            client = self.game.miniapps.client(player.id, launch.init_data)
            with contextlib.suppress(ApiError):
                session = await client.call("GET", "api/session")
                async with client.stream() as events:
                    await anext(events)
                await client.guess(session["game"]["id"], guess)

    async def until_committed(self):
        await until(lambda: not self.telegram.pending(), "the bot has acknowledged the updates")

    async def until_tried(self):
        """Wait until the notifier has settled, skipped or failed to send each player's pending messages."""
        untried = (
            "SELECT count(*) FROM notices WHERE sent_at IS NULL AND failure IS NULL AND unreadable_by = 0"
        )
        unscored = "SELECT count(*) FROM guesses WHERE scored_at IS NULL"

        async def is_done():
            is_retrying = self.parts.outbound.notifier.counts.flood_waits or "send.chat_failed" in str(
                self.game.log.at_least("error")
            )
            is_scored = not await self.sql(unscored) or self._triggers or "enqueue_many" in vars(lanes)
            return is_retrying or (is_scored and not await self.sql(untried))

        lanes = self.parts.guess_lanes
        if "enqueue_many" not in vars(lanes):
            await self.game.taken()
        await until(is_done, "the bot has tried to answer")

    async def sql(self, statement, **values):
        def execute(tx):
            result = tx.execute(text(statement), values)
            return result.scalar() if result.returns_rows else None

        return await self.game.app.store.transact(execute)

    async def refuse(self, event, condition="1"):
        """Make SQLite refuse a write, as a constraint would, until `heal`."""
        self._triggers += 1
        await self.sql(
            f"CREATE TRIGGER fault_{self._triggers} BEFORE {event} WHEN {condition} "
            "BEGIN SELECT RAISE(ABORT, 'a private word'); END"
        )

    def fail_sends(self, status, description=None):
        for player, method in itertools.product(self.players, ("sendMessage", "editMessageText")):
            self.telegram.fail_next(method, player.id, status, description=description, times=10**6)

    async def heal(self):
        self.patch.undo()
        self.telegram.faults.heal()
        self.proxy.strips = self.proxy.hides = None
        self.bot_state = "running"
        for number in range(self._triggers):
            await self.sql(f"DROP TRIGGER fault_{number + 1}")
        self._triggers = 0

    async def wait(self, minutes, *, until_heading=None):
        """Let time pass, with rounds of checks as far apart as a process runs them. Return the operator's messages."""
        messages, deadline = [], self.game.clock() + timedelta(minutes=minutes)
        while not (until_heading and until_heading in "".join(messages)):
            has_problem = any(finding.is_problem for finding in self.watched.findings)
            step_s = INTERVAL_S if has_problem else HEALTHY_INTERVAL_S
            if self.game.clock() + timedelta(seconds=step_s) > deadline:
                break
            self.game.clock.forward(timedelta(seconds=step_s))
            await self.beat()
            messages += await self.watched.new_messages(1, step_s)
        return messages

    async def beat(self):
        rows = [
            replace(
                heartbeat(role, self.bot_state if role == "bot" else "running", pid=2),
                started_at=self.started_at,
                seen_at=self.game.clock(),
            )
            for role in heartbeats.Role
        ]
        await self.sql("DELETE FROM heartbeats")
        await self.game.app.store.transact(lambda tx: heartbeats.record(tx, rows))


@pytest.fixture
def stage(watch, sqlite_url, monkeypatch):
    """Return a context manager that starts a game with these settings, in which three players have a board."""

    @contextlib.asynccontextmanager
    async def start(**settings):
        async with contextlib.AsyncExitStack() as stack:
            proxy = Proxy(await stack.enter_async_context(aiohttp.ClientSession(auto_decompress=False)))
            server = await stack.enter_async_context(RawTestServer(proxy.handle))
            watched = await stack.enter_async_context(
                watch(sqlite_url, is_checked=False, miniapp_url=str(server.make_url("/")), **settings)
            )
            game = watched.game
            proxy.upstream = game.miniapps.url.rstrip("/")
            monkeypatch.setattr(clock, "machine_time", game.clock)  # for `doctor` and the console
            players = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
            await asyncio.gather(*(player.says("/new") for player in players))
            scene = Scene(watched, proxy, players)
            stack.push_async_callback(scene.heal)
            yield scene

    return start
