"""A full server recovers by the steps in the manual: its jobs end, and no hook is lost."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import re
import shlex
from collections import Counter
from pathlib import Path

import pytest

import emq
from emq.keys import Keyspace
from emq.queue.declarations import Declarations, Limit, Rate
from tests.emq.control.command import lines, run_here
from tests.emq.control.work_command import work_command
from tests.emq.outbox.shops import AppShop
from tests.support.log_events import records
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

MANUAL = Path(emq.__file__).parents[1] / "docs/emq/operating.md"

TASKS = """
import emq

app = emq.App()

@app.task({})
def export_failed(number: int, text: str) -> None:
    print(number)

@app.task(attempts=1, on_dead=export_failed)
def export(number: int, text: str) -> None:
    raise emq.Dead("no hope")
"""


async def command(line: str):
    return await asyncio.to_thread(run_here, tuple(shlex.split(line, comments=True)[1:]), "", 0)


async def follow_the_manual() -> None:
    for step in re.search(r"## A full server.*?```sh\n(.*?)```", MANUAL.read_text(), re.DOTALL)[
        1
    ].splitlines():
        await command(step)


async def fill(queue: emq.Queue, export, size: int) -> int:
    """Enqueue until the server refuses, and dead-letter every job without enqueueing a hook. Return their number."""
    count = 0
    with contextlib.suppress(emq.ServerRefused):
        while True:
            await queue.enqueue(*export.job(count, "x" * size))
            count += 1
    while claims := await queue.claim_batch(5):
        await asyncio.gather(*(queue.retry(claim.id, claim.token, max_attempts=1) for claim in claims))
    return count


@pytest.mark.sampled(1)
@pytest.mark.parametrize("hook_options", ["", "queue='alerts', limit=2", "priority=5, attempts=1"])
@pytest.mark.parametrize("size", [200_000, 4_000])
async def test_the_manual_s_steps_empty_the_server_and_run_every_hook(
    own_real_server, tmp_path, monkeypatch, size, hook_options
):
    monkeypatch.setenv("REDIS_URL", url := own_real_server.url)
    own_real_server.command("CONFIG", "SET", "maxmemory", "8mb", "appendonly", "no")
    (tmp_path / "jobs.py").write_text(source := TASKS.format(hook_options))
    exec(source, module := {"__name__": "jobs"})  # noqa: S102

    async with emq.connect(url) as conn, work_command(tmp_path, url, "default") as work:
        count = await fill(conn.queue("default"), module["export"], size)
        await follow_the_manual()
        (full,) = lines(await command("emq stats default --json"))
        work.queues = ()
        code, hooks, _ = await work("jobs:app", "--until-empty", "--concurrency=1")
        (recovered,) = lines(await command("emq stats default --json"))

        assert (full["dead"], full["pending_hooks"]) == (0, count)
        assert any("pending on_dead hooks" in note for note in full["notes"])
        assert (code, sorted(map(int, hooks))) == (0, [*range(count)])
        assert (recovered["pending_hooks"], recovered["problems"]) == (0, [])
        assert await conn.queue("default").enqueue(*module["export"].job(0, "x" * size)) is emq.ENQUEUED


_MAKE_DUE = (
    "redis.call('PERSIST', KEYS[1]) redis.call('ZADD', KEYS[1], 1, redis.call('ZRANGE', KEYS[1], 0, 0)[1])"
)
_EXPIRE_RESULTS = """
for _, key in ipairs(redis.call('KEYS', 'emq:*:job:*')) do
  if redis.call('PTTL', key) > 0 then redis.call('DEL', key) end
end
"""


async def test_an_app_that_uses_everything_drains_a_full_server(
    own_real_server, tmp_path, monkeypatch, caplog
):
    caplog.set_level(logging.INFO, "emq")
    monkeypatch.setenv("REDIS_URL", url := own_real_server.url)
    monkeypatch.setattr("emq.outbox.relay.POLL_INTERVAL_S", 0.05)
    monkeypatch.setattr("emq.outbox.relay.SETTLED_DELAY_S", 0.05)
    own_real_server.command("CONFIG", "SET", "maxmemory", "7mb", "appendonly", "no")
    shop, ran = AppShop(f"sqlite:///{tmp_path}/shop.db", url, "default"), Counter()
    app = shop.app

    @app.task(cron="0 0 1 1 *")
    async def report() -> None:
        ran["cron"] += 1

    @app.task(queue="parts", limit=4)
    async def part() -> str:
        return "x" * 40_000

    @app.task
    async def whole(job: emq.HeldJob) -> None:
        ran["parts"] += len(await job.results(part))

    @app.task(queue="parts")
    async def failed(text: str) -> None:
        ran["hooks"] += 1

    @app.task(attempts=2, backoff=lambda _: 0, on_dead=failed)
    async def export(job: emq.HeldJob, text: str) -> None:
        await job.checkpoint("half")
        ran["attempts"] += 1
        raise ValueError

    @app.task
    async def reindex(version: int) -> None:
        ran[f"version {version}"] += 1

    async with emq.connect(url) as conn, contextlib.AsyncExitStack() as stack:
        stack.enter_context(shop)

        async def is_full() -> bool:
            return (
                int(re.search(rb"used_memory:(\d+)", bytes(await conn.command("INFO", "memory")))[1])
                > 5 << 20
            )

        for name in ("default", "parts"):
            await conn.queue(name).admin.pause()
            worker = emq.Worker(conn.queue(name), emq.tasks(app), options=emq.WorkerOptions(beat_ms=50))
            await stack.enter_async_context(running(worker))
            await worker._upkeep.declarer.ready.wait()
        await whole.prepare().after(*(part.prepare() for _ in range(100))).aenqueue()
        for version in (1, 2):
            await reindex.using(key="index", debounce=1).aenqueue(version)
        await asyncio.to_thread(shop.commit, "sent before")
        await until(lambda: shop.rows()[0].sent_ms)
        exports = 0
        with contextlib.suppress(emq.ServerRefused):
            while await export.aenqueue("x" * 100_000):
                exports += 1
        await conn.command(
            "CONFIG", "SET", "maxmemory", "5mb"
        )  # it stays full whatever the workers free at first
        await asyncio.to_thread(shop.commit, "committed while full")
        await until(lambda: records(caplog, "emq.outbox.failed"))
        cron = Keyspace("default").cron
        await conn.command("EVAL", _MAKE_DUE, 1, cron)
        await until(
            lambda: any("firing" in r.getMessage() for r in records(caplog, "emq.server.unavailable"))
        )

        for name in ("parts", "default"):
            await conn.queue(name).admin.resume()
        expected = {"parts": 100, "attempts": 2 * exports, "hooks": exports, "version 2": 1}
        await until(lambda: dict(ran), holds=expected.__eq__)
        await until(lambda: shop.ran == ["sent before"] and len(shop.rows()) == 1)
        assert await is_full()

        await follow_the_manual()
        await conn.command("EVAL", _EXPIRE_RESULTS, 0)
        await until(lambda: ran["cron"] and not shop.rows())
        assert not await is_full()

    assert (ran["cron"], shop.ran) == (1, ["sent before", "committed while full"])
    assert [len(records(caplog, f"emq.server.{event}")) for event in ("unavailable", "recovered")] == [1, 1]


LANE = emq.group("TSK", "work")


class Deploy:
    """The declarations of an old worker, and of a new one that has lowered them."""

    def __init__(self, server, jobs: emq.Queue) -> None:
        self.server, self.jobs, self.keys = server, jobs, Keyspace(jobs.name)
        self.old, self.new = (
            Declarations(jobs, [Limit("work", LANE, count), Rate("work", LANE, count, 1_000)])
            for count in (9, 2)
        )
        self.stored = [f"{self.keys.declared}{kind}:{LANE}" for kind in ("limit", "rate", "lane")]

    def set_full(self, is_full: bool) -> None:
        self.server.command("CONFIG", "SET", "maxmemory", int(is_full))

    async def limits_after(self, *workers: Declarations) -> list[int]:
        """Sync each worker in turn. Return the limit after each sync, which the rate must equal."""
        limits = []
        for worker in workers:
            with contextlib.suppress(emq.ServerRefused):
                await worker.sync()
            limit, rate = await self.jobs.conn.pipeline(
                [("HGET", key, LANE) for key in (self.keys.glimit, self.keys.grate)]
            )
            assert rate.split()[0] == limit
            limits.append(int(limit))
        return limits


@pytest.fixture
async def deploy(own_real_server):
    async with emq.connect(own_real_server.url) as conn:
        yield Deploy(own_real_server, conn.queue("default"))


@pytest.mark.parametrize("starts_when_full", [False, True])
async def test_the_later_worker_s_limits_hold_on_a_full_server(deploy, starts_when_full):
    old, new = deploy.old, deploy.new
    await old.sync()
    deploy.set_full(starts_when_full)
    assert await deploy.limits_after(new) == [2]
    deploy.set_full(True)

    assert await deploy.limits_after(old, new, old) == [2, 2, 2]
    await deploy.jobs.conn.command("DEL", *deploy.stored)  # as when they expire
    assert await deploy.limits_after(old, new, old) == [2, 2, 2]


async def test_a_worker_keeps_its_declarations_until_a_full_server_has_room(deploy):
    await deploy.limits_after(deploy.old, deploy.new)
    deploy.set_full(True)
    await deploy.jobs.conn.pipeline([("PEXPIRE", key, 30_000) for key in deploy.stored])
    await deploy.jobs.lanes.limit(LANE, 9)  # an old worker of emq 0.10.0 does this

    assert await deploy.limits_after(deploy.new) == [2]
    assert min(await deploy.jobs.conn.pipeline([("PTTL", key) for key in deploy.stored])) > 30_000
    deploy.set_full(False)
    assert await deploy.limits_after(deploy.old, deploy.new) == [2, 2]


async def test_a_worker_restores_the_limits_that_a_full_server_has_lost(deploy):
    await deploy.new.sync()
    deploy.server.command("FLUSHALL")
    deploy.set_full(True)

    assert await deploy.limits_after(deploy.new) == [2]
