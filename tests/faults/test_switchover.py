"""PostgreSQL is switched over while people play in chat and in the app. Every timeout has its default value."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import random
import time

import psycopg
import pytest

from codemojex.game.keyboards import Level, keyboard
from codemojex.local.miniapp_client import MiniAppClient, open_http
from codemojex.local.telegram import LocalTelegram
from codemojex.local.telegram.init_data import sign
from codemojex.store import revision
from codemojex.store.engine import DEFAULT_POOL_SIZE
from tests.faults.lengths import SEED
from tests.support.ports import free_port
from tests.support.switchover import Fate, Route, query, replicated
from tests.support.waiting import until
from tests.system.deployment import TOKEN, Deployment

pytestmark = [pytest.mark.usefixtures("at_length"), pytest.mark.timeout(300)]

PROMISED_S = {Fate.READ_ONLY: 15, Fate.KILLED: 15, Fate.SILENT: 45}
KEYS = keyboard(level=Level.EXPERT).chars
GIVE_UP_S = 100
SESSIONS = "SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'codemojex%'"


class Player:
    """Guesses, waits for the result and thinks, and records when each guess was sent and answered."""

    def __init__(self, number):
        self.rng = random.Random(SEED + number)
        self.answered: list[tuple[str, float, float]] = []

    async def guess_once(self):
        code, sent_at = "".join(self.rng.sample(KEYS, 6)), time.monotonic()
        async with asyncio.timeout(GIVE_UP_S):
            await self.guess(code)
        self.answered.append((code, sent_at, time.monotonic()))

    async def play(self, stop):
        while not stop.is_set():
            await self.guess_once()
            await asyncio.sleep(self.rng.uniform(0.5, 2))


class ChatPlayer(Player):
    async def start(self, telegram):
        self.person = telegram.person(f"P{self.rng.random():.6f}")
        await self.person.send("/new expert")

    async def guess(self, code):
        await self.person.send(code)
        await self.person.wait_for(code, timeout_s=GIVE_UP_S)


class AppPlayer(Player):
    async def start(self, http, url):
        user = {"id": self.rng.randrange(10**9), "first_name": "Ada"}
        self.client = MiniAppClient(
            http, url, sign(TOKEN, user, auth_date=int(time.time())), retry_s=GIVE_UP_S
        )
        self.game_id = (await self.client.call("POST", "api/games", {"level": "expert"}))["game"]["id"]
        self.events = self.client.follow(self.game_id)

    async def guess(self, code):
        id = (await self.client.guess(self.game_id, code))["id"]
        async for event in self.events:
            if event.name == "game" and any(
                each["id"] == id and not each["pending"] for each in event.data["guesses"]
            ):
                return


@contextlib.asynccontextmanager
async def game(pair, folder, valkey_url, queue):
    """Run `codemojex up`, and yield it with ten players who have each made a guess."""
    revision.upgrade(str(pair.old.url))
    port = free_port()
    settings = {
        "GUESS_QUEUE": queue,
        "NOTIFY_QUEUE": f"{queue}.notify",
        "SWEEP_SECONDS": "",
        "SWEEP_AFTER_SECONDS": "",
        "GUESSES_ALONE": "1000",
        "MINIAPP_URL": f"http://127.0.0.1:{port}/",
        "MINIAPP_LISTEN": f"127.0.0.1:{port}",
    }
    async with LocalTelegram(token=TOKEN) as telegram, open_http() as http:
        bots = Deployment(folder, pair.url, valkey_url, settings, telegram_url=telegram.url)
        players = [(ChatPlayer, AppPlayer)[number % 2](number) for number in range(10)]
        try:
            bot = bots.start("up")
            await until(lambda: "process.running" in bot.output)
            await asyncio.gather(
                *(each.start(telegram) for each in players[::2]),
                *(each.start(http, settings["MINIAPP_URL"]) for each in players[1::2]),
            )
            await asyncio.gather(*(each.guess_once() for each in players))
            yield bot, players

            bots.database_url = str(pair.new.url)
            codes = sorted(code for player in players for code, _, _ in player.answered)
            assert sorted(code for (code,) in query(pair.new, "SELECT symbols FROM guesses")) == codes
            assert (await bots.audit()).violations == []
            assert bot.code is None
            for sign_of_a_bug in ("update.quarantined", "part_crashed", "Traceback"):
                assert sign_of_a_bug not in bot.output, bot.output
        finally:
            for player in players[1::2]:
                with contextlib.suppress(AttributeError):
                    await player.events.aclose()
            await bots.close()


async def fill_pool(pair, players):
    """Block the bot's queries until it has opened every connection that it may."""
    with psycopg.connect(str(pair.old.url)) as blocker:
        blocker.execute("LOCK TABLE games, players, heartbeats, deployment")
        requests = asyncio.gather(
            *(each.guess_once() for each in players),
            *(each.client.call("GET", "api/session") for each in players[1::2]),
        )
        await until(lambda: query(pair.old, SESSIONS)[0][0] >= DEFAULT_POOL_SIZE, "the pool is full")
    await requests


def longest_wait_s(players, reachable_at):
    return max(
        answered_at - max(sent_at, reachable_at)
        for player in players
        for _, sent_at, answered_at in player.answered
    )


@pytest.mark.parametrize(("route", "fate"), list(itertools.product(Route, Fate)))
async def test_players_are_answered_and_no_guess_is_lost_or_doubled(
    short_folder, valkey_url, queue, route, fate
):
    async with (
        replicated(route, short_folder) as pair,
        game(pair, short_folder, valkey_url, queue) as (_, players),
    ):
        await fill_pool(pair, players)
        stop = asyncio.Event()
        async with asyncio.TaskGroup() as tasks:
            for player in players:
                tasks.create_task(player.play(stop))
            await asyncio.sleep(2)

            reachable_at = await pair.switch_over(fate)

            await until(
                lambda: all(
                    sum(sent_at > reachable_at for _, sent_at, _ in each.answered) > 2 for each in players
                ),
                "everyone has played on",
                within_s=GIVE_UP_S,
            )
            stop.set()

        print(f"{route}, {fate}: {longest_wait_s(players, reachable_at):.1f} s")
        assert longest_wait_s(players, reachable_at) < PROMISED_S[fate]


async def test_asynchronous_standby_loses_the_latest_guesses_and_play_goes_on(
    short_folder, valkey_url, queue
):
    async with (
        replicated(Route.ADDRESS, short_folder) as pair,
        game(pair, short_folder, valkey_url, queue) as (_, players),
    ):
        await until(lambda: query(pair.new, "SELECT count(exact) FROM guesses") == [(len(players),)])
        for server, setting in ((pair.old, "synchronous_standby_names"), (pair.new, "primary_conninfo")):
            query(server, f"ALTER SYSTEM SET {setting} = ''")
            query(server, "SELECT pg_reload_conf()")
        await until(lambda: not query(pair.old, "SELECT 1 FROM pg_stat_replication"), "the standby lags")
        for player in players:
            await player.guess_once()
            player.answered.pop()

        await pair.switch_over(Fate.KILLED, gap_s=0)

        for _ in range(2):
            await asyncio.gather(*(each.guess_once() for each in players))


@pytest.mark.parametrize("route", Route)
async def test_quiet_bot_answers_those_who_come_during_the_silence(short_folder, valkey_url, queue, route):
    """Each of them takes another dead connection from the pool, long after the server fell silent."""
    async with (
        replicated(route, short_folder) as pair,
        game(pair, short_folder, valkey_url, queue) as (_, players),
    ):
        await fill_pool(pair, players)

        reachable_at = await pair.switch_over(Fate.SILENT, gap_s=0)

        async def come(player, delay_s):
            await asyncio.sleep(delay_s)
            await player.guess_once()

        await asyncio.gather(*(come(player, 20 + number) for number, player in enumerate(players)))
        last_answer_s = max(player.answered[-1][2] for player in players) - reachable_at
        print(f"{route}, quiet: {last_answer_s:.1f} s")
        assert last_answer_s < PROMISED_S[Fate.SILENT]
