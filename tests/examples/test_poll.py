"""The poll bot counts each vote once, whatever fails. It runs in real processes, against the simulated Telegram."""

from __future__ import annotations

import ast
import asyncio
import contextlib
import itertools
import os
import sqlite3
import subprocess
import sys
from collections import Counter
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest
import sqlalchemy as sa

import emq
from codemojex.local.telegram import LocalTelegram, Message
from emq.scripts import script
from tests.support import releases
from tests.support.postgres import own_server
from tests.support.proxy import FaultProxy
from tests.support.servers import Kind, ServerProcess, require_server
from tests.support.waiting import until

ROOT = Path(__file__).parents[2]
BOT = ROOT / "examples/poll/bot.py"
VOTES = {"🍎": 100, "🍌": 60, "🍒": 40}
KEYS = emq.Keyspace("count")


@dataclass
class Poll:
    """The bot's surroundings. Its processes reach the queue server through ``proxy``, and ``queue`` does not."""

    folder: Path
    telegram: LocalTelegram
    server: ServerProcess
    proxy: FaultProxy
    queue: emq.Queue
    database_url: str
    processes: list[subprocess.Popen[bytes]] = field(default_factory=list)

    def start_bot(self, program: Path = BOT, **settings: str) -> subprocess.Popen[bytes]:
        return self._start([str(program)], {"TELEGRAM_TOKEN": self.telegram.token} | settings)

    def start_worker(self, *options: str, **settings: str) -> subprocess.Popen[bytes]:
        return self._start(["-m", "emq", "work", "bot:app", *options], settings)

    def _start(self, arguments: list[str], settings: dict[str, str]) -> subprocess.Popen[bytes]:
        defaults = {
            "TELEGRAM_API_URL": self.telegram.url,
            "REDIS_URL": self.proxy.url,
            "DATABASE_URL": self.database_url,
        }
        with (self.folder / "bot.log").open("ab") as log:
            process = subprocess.Popen(
                [sys.executable, *arguments], cwd=BOT.parent, env=os.environ | defaults | settings, stderr=log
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
        url = sa.make_url(self.database_url)
        if url.get_backend_name() == "sqlite":
            url = url.set(drivername="sqlite", query={"timeout": "60"})
        else:
            url = url.set(drivername="postgresql+psycopg")
        with sa.create_engine(url, poolclass=sa.NullPool).begin() as database:
            return [*map(tuple, database.execute(sa.text(query)))]

    async def hold_200_jobs(self, *options: str, **settings: str) -> subprocess.Popen[bytes]:
        """Pause the queue and vote. Return a new worker once it has sent the votes' jobs from the outbox."""
        await self.queue.admin.pause()
        await self.vote(await self.show())
        worker = self.start_worker(*options, **settings)
        await self.jobs("pending", 200)
        return worker

    @contextlib.contextmanager
    def commits_blocked(self) -> Iterator[None]:
        with contextlib.closing(sqlite3.connect(self.folder / "poll.db", timeout=60)) as database:
            database.execute("BEGIN IMMEDIATE")
            yield

    async def jobs(self, state: str, count: int) -> None:
        await until(self.queue.counts, f"{count} are {state}", holds=lambda now: getattr(now, state) >= count)

    async def expire_leases(self) -> None:
        for job_id in await self.queue.conn.command("ZRANGE", KEYS.active, 0, -1):
            await self.queue.conn.command("ZADD", KEYS.active, "XX", 1, job_id)

    async def final_totals(self) -> dict[str, int]:
        """Wait until nothing is left to do at Telegram, in the outbox or in the queue, and return the totals."""

        async def is_idle() -> bool:
            counts = await self.queue.counts()
            return not (counts.pending or counts.active or counts.scheduled)

        await until(lambda: not self.telegram.pending(), "every update is acknowledged")
        await until(lambda: not self.read("SELECT 1 FROM emq_outbox"), "the outbox is empty")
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
        database_url = f"sqlite+aiosqlite:///{short_folder}/poll.db?timeout=1"
        yield (poll := Poll(short_folder, telegram, server, proxy, conn.queue("count"), database_url))
        for process in poll.processes:
            kill(process)
        assert telegram.token not in poll.log


async def kill_the_bot_before_its_commit(poll: Poll, program: Path = BOT) -> dict[str, int]:
    """Kill a bot that has received the votes, failed to commit them, and asked Telegram for updates again."""
    bot, message = poll.start_bot(program), await poll.show()
    with poll.commits_blocked():
        await until(lambda: poll.telegram.polling)
        polls = poll.telegram.responses["getUpdates", 200]
        await poll.vote(message)
        await until(lambda: poll.telegram.responses["getUpdates", 200] >= polls + 2)
        kill(bot)
    poll.start_bot(program)
    poll.start_worker()
    return await poll.final_totals()


async def test_a_bot_that_is_killed_before_its_commit_loses_no_vote(poll):
    assert await kill_the_bot_before_its_commit(poll) == VOTES


async def test_the_same_kill_loses_votes_if_the_bot_acknowledges_first(poll):
    lines = BOT.read_text("utf-8").splitlines()
    commit = [line.strip() for line in lines].index("keyboard = await store(taps)")
    lines[commit : commit + 2] = lines[commit + 1], lines[commit]
    (program := poll.folder / "acknowledges_first.py").write_text("\n".join(lines), "utf-8")

    totals = await kill_the_bot_before_its_commit(poll, program)

    assert sum(totals.values()) < 200, "the first updates were acknowledged, but never stored"


async def test_a_bot_that_is_killed_after_its_commit_loses_no_job_and_ignores_the_repeated_updates(poll):
    bot, message = poll.start_bot(), await poll.show()
    await poll.proxy.stop()
    await until(lambda: poll.telegram.polling)
    hanging = poll.telegram.hang("getUpdates", times=100)  # the request that would acknowledge the votes
    await poll.vote(message)
    await until(lambda: hanging.hits)
    kill(bot)
    [(stored,)] = poll.read("SELECT count(*) FROM votes")
    assert (stored > 0, len(poll.telegram.pending())) == (True, 200)

    await poll.proxy.start()
    poll.start_worker()
    await until(
        lambda: poll.read("SELECT sum(votes) FROM totals") == [(stored,)], "they count without the bot"
    )

    poll.telegram.faults.heal()
    poll.start_bot()
    assert await poll.final_totals() == VOTES
    assert (await poll.queue.counts()).completed == 200


async def kill_workers_before_and_after_their_commit(poll: Poll) -> None:
    """Cast 200 votes, and kill two workers that hold their jobs. No worker is left running."""
    worker = await poll.hold_200_jobs(DATABASE_URL=poll.database_url.replace("timeout=1", "timeout=600"))
    with poll.commits_blocked():
        await poll.queue.admin.resume()
        await poll.jobs("active", 100)
        kill(worker)
    await poll.expire_leases()

    poll.proxy.cut_after_commands(0, match=script("complete").sha, times=10**6)
    worker = poll.start_worker()
    await until(lambda: poll.proxy.counts.cuts, "the worker tries to complete a batch")
    kill(worker)
    assert poll.read("SELECT 1 FROM votes WHERE counted")
    assert (await poll.queue.counts()).completed == 0
    poll.proxy.heal()
    await poll.expire_leases()


async def lose_the_reply_to_a_burst(poll: Poll) -> None:
    """Cast 200 votes, and start a worker whose first burst from the outbox gets no reply."""
    await poll.vote(await poll.show())
    await until(lambda: not poll.telegram.pending())
    await poll.queue.conn.command("SCRIPT", "LOAD", script("enqueue").text)
    cuts = poll.proxy.counts.cuts
    poll.proxy.swallow_replies(match=script("enqueue").sha)
    poll.start_worker()
    await until(lambda: poll.proxy.counts.cuts > cuts, "a reply is lost")


async def test_workers_that_are_killed_before_and_after_their_commit_count_each_vote_once(poll):
    poll.start_bot()
    await kill_workers_before_and_after_their_commit(poll)

    poll.start_worker()

    assert await poll.final_totals() == VOTES


@pytest.mark.parametrize("poll", [Kind.VALKEY, Kind.FAKEREDIS], indirect=True, ids=str)
async def test_a_burst_whose_reply_is_lost_is_sent_again_and_adds_no_job(poll):
    poll.start_bot()

    await lose_the_reply_to_a_burst(poll)

    assert await poll.final_totals() == VOTES
    assert (await poll.queue.counts()).completed == 200


async def test_votes_are_enqueued_again_after_the_queue_server_restarts_empty(poll):
    poll.start_bot()
    await poll.hold_200_jobs()

    poll.server.restart(forget=True)

    assert await poll.final_totals() == VOTES


async def test_1000_dead_letters_hold_up_no_other_vote_and_their_own_votes_count_after_a_restart(poll):
    async def give_up(jobs):
        return {job.id: emq.Dead("given up") for job in jobs}

    def times(count: int) -> dict[str, int]:
        return {choice: count * votes for choice, votes in VOTES.items()}

    bot = poll.start_bot()
    await poll.queue.admin.pause()
    message = await poll.show()
    for _ in range(5):
        await poll.vote(message)
    worker = poll.start_worker()
    await poll.jobs("pending", 1_000)
    kill(worker)
    await poll.queue.admin.resume()
    await emq.Worker(poll.queue, batch=give_up).run(until_empty=True)
    poll.read("UPDATE emq_outbox SET due_ms = 0 RETURNING 1")  # the next worker checks these rows at once
    assert (await poll.queue.counts()).dead == 1_000

    await kill_workers_before_and_after_their_commit(poll)
    await lose_the_reply_to_a_burst(poll)
    assert await poll.final_totals() == times(2)
    assert (await poll.queue.counts()).dead == 1_000

    await poll.hold_200_jobs()
    poll.server.restart(forget=True)
    assert await poll.final_totals() == times(3)

    kill(bot)
    poll.start_bot()
    await poll.show()
    assert await poll.final_totals() == times(8)


@pytest.mark.parametrize("driver", ["psycopg", "asyncpg"])
async def test_the_bot_and_the_worker_outlast_a_long_outage_of_postgres(poll, driver):
    with own_server() as postgres:
        poll.database_url = str(postgres.url.set(drivername=f"postgresql+{driver}"))
        bot, worker = poll.start_bot(), await poll.hold_200_jobs("--backoff=0.2")
        message = await poll.show()
        for (job_id,) in poll.read("SELECT job_id FROM votes"):  # as after a day of retries, a minute apart
            await poll.queue.conn.command("HINCRBY", KEYS.job(job_id), "attempts", 1_440)

        await asyncio.to_thread(postgres.stop, "immediate")
        await poll.queue.admin.resume()
        await poll.vote(message)
        await until(lambda: poll.log.count("Cannot receive updates") >= 2, "the bot fails to reconnect")
        await until(lambda: "failed in attempt 1442" in poll.log, "the worker retries")
        await asyncio.to_thread(postgres.start)

        assert await poll.final_totals() == {choice: 2 * votes for choice, votes in VOTES.items()}
        assert [button["text"] for button in (await poll.show()).keyboard[0]] == ["🍎 200", "🍌 120", "🍒 80"]
        assert (bot.poll(), worker.poll()) == (None, None)


async def test_the_uncounted_votes_in_a_database_of_the_previous_release_are_counted(poll):
    releases.require()
    old_program = releases.OLD.root / "examples/poll/bot.py"
    bot = poll.start_bot(old_program)
    await poll.vote(await poll.show())
    await until(lambda: not poll.telegram.pending())
    kill(bot)

    poll.start_bot()
    await poll.vote(await poll.show())
    poll.start_worker()

    assert await poll.final_totals() == {choice: 2 * votes for choice, votes in VOTES.items()}


async def test_polling_waits_for_retry_after(poll):
    poll.start_bot()
    await poll.show()
    await until(lambda: poll.telegram.polling)
    poll.telegram.fail_next("getUpdates", retry_after=3)

    for _ in range(3):
        await poll.show()

    requests = [request for request in poll.telegram.requests if request.method == "getUpdates"]
    refused, following = next(pair for pair in itertools.pairwise(requests) if pair[0].status == 429)
    assert (following.at - refused.at).total_seconds() >= 3


async def test_a_reply_waits_for_retry_after_and_is_sent_again(poll):
    poll.start_bot()
    message = await poll.show()
    poll.telegram.fail_next("sendMessage", retry_after=2)
    poll.telegram.fail_next("answerCallbackQuery", retry_after=2)
    poll.telegram.groups[message.chat_id].join(bo := poll.telegram.person("Bo"), silent=True)

    await bo.press(message, "🍌")
    await poll.show()
    await until(lambda: poll.telegram.responses["answerCallbackQuery", 200])

    for method in ("sendMessage", "answerCallbackQuery"):
        *_, refused, sent = (request for request in poll.telegram.requests if request.method == method)
        assert (refused.status, sent.status) == (429, 200)
        assert (sent.at - refused.at).total_seconds() >= 2


async def test_a_rate_limit_holds_back_the_replies_to_its_chat_and_nothing_else(poll):
    poll.start_bot()
    await (bo := poll.telegram.person("Bo")).start()
    await bo.wait_for("fruit", timeout_s=90)
    poll.telegram.fail_next("sendMessage", bo.user.id, retry_after=3_600)
    for _ in range(30):
        await bo.start()

    await poll.vote(await poll.show())

    await until(lambda: poll.telegram.responses["answerCallbackQuery", 200] == 200, "every tap is answered")
    assert [request.status for request in poll.telegram.requests if request.chat_id == bo.user.id] == [
        200,
        429,
    ]


async def test_only_first_votes_count_through_other_updates_and_failures_of_telegram(poll):
    poll.start_bot()
    poll.start_worker()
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
    bot = poll.start_bot(TELEGRAM_TOKEN=f"{poll.telegram.token}x")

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

    assert len([line for line in source.splitlines() if line]) <= 100
    assert {name.partition(".")[0] for name in imported} - sys.stdlib_module_names == {
        "emq",
        "sqlalchemy",
        "telegram",
    }
