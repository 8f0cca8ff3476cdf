"""The poll bot counts each vote once, whatever fails. It runs in real processes, against the simulated Telegram."""

from __future__ import annotations

import ast
import asyncio
import contextlib
import os
import sqlite3
import subprocess
import sys
from collections import Counter
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest

import emq
from codemojex.local.telegram import LocalTelegram, Message
from emq.scripts import script
from tests.support.proxy import FaultProxy
from tests.support.servers import Kind, ServerProcess, require_server
from tests.support.waiting import until

ROOT = Path(__file__).parents[2]
BOT = ROOT / "examples/poll/bot.py"
VOTES = {"🍎": 100, "🍌": 60, "🍒": 40}


@dataclass
class Poll:
    """The bot's surroundings. Its processes reach the queue server through ``proxy``, and ``queue`` does not."""

    folder: Path
    telegram: LocalTelegram
    server: ServerProcess
    proxy: FaultProxy
    queue: emq.Queue
    program: Path = BOT
    processes: list[subprocess.Popen[bytes]] = field(default_factory=list)

    def start(self, *arguments: str, **settings: str) -> subprocess.Popen[bytes]:
        defaults = {
            "TELEGRAM_TOKEN": self.telegram.token,
            "TELEGRAM_API_URL": self.telegram.url,
            "REDIS_URL": self.proxy.url,
            "DATABASE_URL": "sqlite+aiosqlite:///poll.db?timeout=1",
        }
        with (self.folder / "bot.log").open("ab") as log:
            command = [sys.executable, self.program, *arguments]
            process = subprocess.Popen(
                command, cwd=self.folder, env=os.environ | defaults | settings, stderr=log
            )
        self.processes.append(process)
        return process

    @property
    def log(self) -> str:
        return (self.folder / "bot.log").read_text("utf-8")

    async def show(self) -> Message:
        """Ask the running bot for the poll in a new group."""
        group = self.telegram.group("Fruit", [ada := self.telegram.person("Ada")], known=True)
        await ada.say(group, "/start")
        return await group.wait_for("fruit", timeout_s=90)

    async def vote(self, message: Message) -> None:
        """Let 200 new members of the message's group vote."""
        group = self.telegram.groups[message.chat_id]
        for choice in Counter(VOTES).elements():
            group.join(voter := self.telegram.person("Voter"), silent=True)
            await voter.press(message, choice)

    def read(self, query: str) -> list[tuple]:
        with contextlib.closing(sqlite3.connect(self.folder / "poll.db", timeout=60)) as database:
            return database.execute(query).fetchall()

    @contextlib.contextmanager
    def commits_blocked(self) -> Iterator[None]:
        with contextlib.closing(sqlite3.connect(self.folder / "poll.db", timeout=60)) as database:
            database.execute("BEGIN IMMEDIATE")
            yield

    async def jobs(self, state: str, count: int) -> None:
        await until(self.queue.counts, f"{count} are {state}", holds=lambda now: getattr(now, state) >= count)

    async def expire_leases(self) -> None:
        active = emq.Keyspace("votes").active
        for job_id in await self.queue.conn.command("ZRANGE", active, 0, -1):
            await self.queue.conn.command("ZADD", active, "XX", 1, job_id)

    async def final_totals(self) -> dict[str, int]:
        """Wait until nothing is left to do at Telegram, in the database or in the queue, and return the totals."""

        async def is_idle() -> bool:
            counts = await self.queue.counts()
            return not (counts.pending or counts.active or counts.scheduled)

        await until(lambda: not self.telegram.pending(), "every update is acknowledged")
        await until(lambda: not self.read("SELECT 1 FROM votes WHERE NOT counted"), "every vote is counted")
        await until(is_idle, "the queue is empty")
        return dict(self.read("SELECT choice, votes FROM totals"))


def kill(process: subprocess.Popen[bytes]) -> None:
    process.kill()
    process.wait()


@pytest.fixture
async def poll(request: pytest.FixtureRequest, short_folder: Path) -> AsyncIterator[Poll]:
    require_server(kind := getattr(request, "param", Kind.VALKEY))
    async with contextlib.AsyncExitStack() as stack:
        stack.callback((server := ServerProcess(kind, short_folder).start()).stop)
        telegram = await stack.enter_async_context(LocalTelegram())
        proxy = await stack.enter_async_context(FaultProxy(server.url))
        conn = await stack.enter_async_context(emq.connect(server.url))
        yield (poll := Poll(short_folder, telegram, server, proxy, conn.queue("votes")))
        for process in poll.processes:
            kill(process)
        assert telegram.token not in poll.log


async def kill_the_bot_before_its_commit(poll: Poll) -> dict[str, int]:
    """Kill a bot that has received the votes, failed to commit them, and asked Telegram for updates again."""
    bot, message = poll.start(), await poll.show()
    with poll.commits_blocked():
        await until(lambda: poll.telegram.polling)
        polls = poll.telegram.responses["getUpdates", 200]
        await poll.vote(message)
        await until(lambda: poll.telegram.responses["getUpdates", 200] >= polls + 2)
        kill(bot)
    poll.start()
    poll.start("worker")
    return await poll.final_totals()


async def test_a_bot_that_is_killed_before_its_commit_loses_no_vote(poll):
    assert await kill_the_bot_before_its_commit(poll) == VOTES


async def test_the_same_kill_loses_votes_if_the_bot_acknowledges_first(poll):
    lines = BOT.read_text("utf-8").splitlines()
    commit = [line.strip() for line in lines].index("await store(taps)")
    lines[commit : commit + 2] = lines[commit + 1], lines[commit]
    poll.program = poll.folder / "acknowledges_first.py"
    poll.program.write_text("\n".join(lines), "utf-8")

    totals = await kill_the_bot_before_its_commit(poll)

    assert sum(totals.values()) <= 100, "the first 100 updates were acknowledged, but never stored"


async def test_a_bot_that_is_killed_after_its_commit_enqueues_later_and_ignores_the_repeated_updates(poll):
    bot, message = poll.start(), await poll.show()
    await poll.proxy.stop()
    hanging = poll.telegram.hang("answerCallbackQuery", times=100)
    await poll.vote(message)
    await until(lambda: hanging.hits)
    kill(bot)
    assert poll.read("SELECT count(*) FROM votes") >= [(100,)]
    assert (await poll.queue.counts()).pending == 0

    poll.telegram.faults.heal()
    await poll.proxy.start()
    poll.start()
    poll.start("worker")

    assert await poll.final_totals() == VOTES


async def test_workers_that_are_killed_before_and_after_their_commit_count_each_vote_once(poll):
    poll.start()
    await poll.vote(await poll.show())
    await poll.jobs("pending", 200)

    with poll.commits_blocked():
        worker = poll.start("worker", DATABASE_URL="sqlite+aiosqlite:///poll.db?timeout=600")
        await poll.jobs("active", 100)
        kill(worker)
    await poll.expire_leases()

    poll.proxy.cut_after_commands(0, match=script("complete").sha, times=10**6)
    worker = poll.start("worker")
    await until(lambda: poll.proxy.counts.cuts, "the worker tries to complete a batch")
    kill(worker)
    assert poll.read("SELECT 1 FROM votes WHERE counted")
    assert (await poll.queue.counts()).completed == 0
    poll.proxy.heal()
    await poll.expire_leases()

    poll.start("worker")
    assert await poll.final_totals() == VOTES


@pytest.mark.parametrize("poll", [Kind.FAKEREDIS], indirect=True, ids=str)
async def test_a_burst_whose_reply_is_lost_is_sent_again_and_adds_no_job(poll):
    await poll.queue.conn.command("SCRIPT", "LOAD", script("enqueue").text)
    poll.proxy.swallow_replies(match=script("enqueue").sha)
    poll.start()
    await poll.vote(await poll.show())
    await until(lambda: poll.proxy.counts.cuts, "a reply is lost")
    await poll.jobs("pending", 1)

    poll.start("worker")

    assert await poll.final_totals() == VOTES
    assert (await poll.queue.counts()).completed == 200


async def test_votes_are_enqueued_again_after_the_queue_server_restarts_empty(poll):
    poll.start()
    await poll.vote(await poll.show())
    await poll.jobs("pending", 200)

    poll.server.restart(forget=True)
    poll.start("worker")

    assert await poll.final_totals() == VOTES


async def test_votes_whose_jobs_died_are_enqueued_again_once_the_dead_letters_are_old(poll):
    async def give_up(jobs):
        return {job.id: emq.Dead("the database was down") for job in jobs}

    poll.start()
    await poll.vote(await poll.show())
    await poll.jobs("pending", 200)
    await emq.Worker(poll.queue, batch=give_up).run(until_empty=True)
    for (job_id,) in poll.read("SELECT job_id FROM votes"):
        await poll.queue.conn.command("HINCRBY", emq.Keyspace("votes").job(job_id), "dead_at", -60_000)

    poll.start("worker")

    assert await poll.final_totals() == VOTES


async def test_only_first_votes_count_through_other_updates_and_failures_of_telegram(poll):
    poll.start()
    poll.start("worker")
    message, telegram = await poll.show(), poll.telegram
    telegram.lose_answer("getUpdates")
    telegram.fail_next("getUpdates", status=502)
    telegram.fail_next("sendMessage", status=403)
    telegram.drop_next("answerCallbackQuery")
    group = telegram.groups[message.chat_id]
    group.join(bo := telegram.person("Bo"))
    await bo.sticker("🍒")
    await bo.edit(await bo.start(), "🍒")
    await bo.press(message, "🍌", inaccessible=True, expired=True)
    await bo.press(message, "🍎")
    tap = telegram.pending()[-1]["callback_query"]
    telegram.inject({"callback_query": tap | {"from": telegram.person("Cy").user.raw(), "data": "🥔"}})

    assert await poll.final_totals() == {"🍎": 0, "🍌": 1, "🍒": 0}
    await bo.press(message, "🍒")
    assert await poll.final_totals() == {"🍎": 0, "🍌": 1, "🍒": 0}
    assert poll.read("SELECT choice FROM votes") == [("🍌",)]
    assert [button["text"] for button in (await poll.show()).keyboard[0]] == ["🍎 0", "🍌 1", "🍒 0"]
    assert telegram.faults.unfired() == []


async def test_a_mistyped_token_is_named_but_not_shown(poll):
    bot = poll.start(TELEGRAM_TOKEN=f"{poll.telegram.token}x")

    await until(lambda: bot.poll() == 1)
    assert poll.log.startswith("TELEGRAM_TOKEN must be")


async def test_one_command_runs_the_poll_against_the_simulated_telegram():
    launcher = await asyncio.create_subprocess_exec(
        sys.executable, "-m", "examples.poll", cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    )
    _, tapped, counted = (await launcher.communicate())[0].decode().splitlines()

    assert launcher.returncode == 0
    assert counted.split()[-6:] == tapped.split()[-6:]
    assert sum(map(int, counted.split()[-5::2])) == 200


def test_the_bot_is_short_and_needs_nothing_of_the_game():
    source = BOT.read_text("utf-8")
    nodes = list(ast.walk(ast.parse(source)))
    imported = {node.module for node in nodes if isinstance(node, ast.ImportFrom)}
    imported |= {name.name for node in nodes if isinstance(node, ast.Import) for name in node.names}

    assert len(source.splitlines()) <= 120
    assert {name.partition(".")[0] for name in imported} - sys.stdlib_module_names == {
        "emq",
        "sqlalchemy",
        "telegram",
    }
