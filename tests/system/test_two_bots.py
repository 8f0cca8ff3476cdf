"""Two bots on one machine, as real processes, each with its own Telegram."""

from __future__ import annotations

import asyncio
import os
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from codemojex.local.web.listener import free_address
from tests.support.forks import Program
from tests.support.waiting import until
from tests.system.deployment import TOKEN, Deployment

TEST_TOKEN = "8000000001:systemTestTokenOfTheSecondBot00000"
PLAYERS = 5


class Bot(Deployment):
    """A deployment with default settings, in a folder under the user's HOME."""

    @property
    def environment(self) -> dict[str, str]:
        return {
            "PATH": os.environ["PATH"],
            "HOME": str(self.folder.parent),
            "PYTHONUNBUFFERED": "1",
            "PYTHONIOENCODING": "utf-8",
            "TELEGRAM_API_URL": self.telegram_url,
            **self.settings,
        }

    async def command(self, *words: str, code: int = 0) -> str:
        """Run a command, check its exit code and return its output."""
        process = self.start(*words)
        assert await asyncio.to_thread(process.wait) == code, process.output
        return process.output

    async def serve(self, role: str = "up") -> Program:
        process = self.start(role)
        await logs(process, "process.running")
        return process

    async def play(self) -> None:
        """Have several players guess, and check that each receives a score."""
        people = [await self.person(f"P{n}") for n in range(PLAYERS)]
        for person in people:
            await person.send("/new hard classic")
            await person.send("🍌🍎🍇🍓🍒🍍")
        for person in people:
            await person.wait_for_message("/600", within_s=30)
        assert not any("scoring.guess_missing" in process.output for process in self.processes)


async def logs(process: Program, event_key: str) -> None:
    async def logged() -> bool:
        assert process.code is None, process.output
        return event_key in process.output

    await until(logged, f"{process.name} logs {event_key}")


@pytest.fixture
async def bots(short_folder: Path) -> AsyncIterator[tuple[Bot, Bot]]:
    """The live bot and the test bot."""
    live, test = (
        Bot(short_folder / name, "", "", {"TELEGRAM_TOKEN": token, "LOG_FORMAT": "json"})
        for name, token in (("live", TOKEN), ("test", TEST_TOKEN))
    )
    try:
        for bot in (live, test):
            bot.folder.mkdir()
            await bot.start_telegram("--token", bot.settings["TELEGRAM_TOKEN"])
        yield live, test
    finally:
        await live.close()
        await test.close()


def receive_by_webhook(bot: Bot) -> None:
    address = free_address()
    bot.settings |= {"WEBHOOK_URL": f"http://{address}/hook", "WEBHOOK_LISTEN": address}


async def test_changing_only_the_token_and_database_url_gives_an_independent_bot(
    bots, sqlite_url, short_folder
):
    live, test = bots
    test.settings["DATABASE_URL"] = sqlite_url
    for bot in bots:
        receive_by_webhook(bot)
        await bot.serve()

    await asyncio.gather(live.play(), test.play())

    assert len({path.read_text() for path in short_folder.rglob("webhook.secret")}) == 2
    assert len(list(short_folder.rglob("emq.sock"))) == 2


async def test_init_in_another_folder_sets_up_an_independent_bot(bots):
    live, test = bots
    await live.command("init")
    await live.serve()
    await live.play()

    assert "db copy" not in await test.command("init")
    await test.serve()

    await asyncio.gather(live.play(), test.play())


async def test_a_shared_server_refuses_the_second_bot_until_it_has_its_own_queues(
    bots, sqlite_url, valkey_url, queue
):
    live, test = bots
    for bot in bots:
        bot.settings |= {"REDIS_URL": valkey_url, "GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify"}
    test.settings["DATABASE_URL"] = sqlite_url
    await live.serve()

    for role in ("up", "bot", "worker", "notifier"):
        output = await test.command(role, code=1)
        assert f"{queue} belongs to bot {TOKEN.partition(':')[0]}" in output
        assert "process.running" not in output

    test.settings |= {"GUESS_QUEUE": f"{queue}-test", "NOTIFY_QUEUE": f"{queue}-test.notify"}
    await test.serve()
    await asyncio.gather(live.play(), test.play())


async def test_a_worker_without_a_token_waits_for_its_bot_and_joins_its_queue(bots, sqlite_url):
    live, test = bots
    await live.serve()
    test.settings |= {"DATABASE_URL": sqlite_url, "TELEGRAM_TOKEN": ""}
    await logs(test.start("worker"), "startup.waiting_for_bot")

    test.settings["TELEGRAM_TOKEN"] = TEST_TOKEN
    await test.serve("bot")

    await asyncio.gather(live.play(), test.play())
