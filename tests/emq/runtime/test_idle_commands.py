"""An idle worker stays within its daily budget of commands, including those inside scripts, which some hosts bill."""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Awaitable, Callable
from functools import partial
from types import SimpleNamespace

import pytest

import emq
from emq.queue.declarations import Declarations, Schedule
from emq.worker.claiming import ownership
from emq.worker.upkeep import declarer, heartbeat, maintenance
from tests.support.servers import Kind, ServerProcess
from tests.support.waiting import running, until

pytestmark = pytest.mark.parametrize("own_real_server", [Kind.VALKEY], indirect=True, ids=str)

DAY_S = 86_400


class IdleWorker:
    """A worker whose periodic steps run only on request. Its ticks have a clock of their own, and no jitter."""

    def __init__(self, jobs: emq.Queue, app: emq.App, poll_s: int, monkeypatch: pytest.MonkeyPatch) -> None:
        self._jobs, self.poll_s, self._now_s = jobs, poll_s, 0
        self.waits_s: list[float] = []
        self._may_pop, block_pop = asyncio.Semaphore(0), emq.Connector.block_pop

        async def pop_on_request(conn: emq.Connector, key: str, timeout_s: float, *keys: str) -> bytes | None:
            self.waits_s.append(timeout_s)
            await self._may_pop.acquire()
            return await block_pop(conn, key, 0.01, *keys)

        monkeypatch.setattr(emq.Connector, "block_pop", pop_on_request)
        monkeypatch.setattr(maintenance, "time", SimpleNamespace(monotonic=lambda: self._now_s))
        monkeypatch.setattr(maintenance.Maintenance, "tick_interval_s", lambda _: poll_s)
        monkeypatch.setattr(maintenance, "now", lambda: self._now_s)
        for timer in (
            "maintenance.Maintenance.run",
            "heartbeat.Heartbeat.watch",
            "declarer.Declarer._wait_until_due",
        ):
            monkeypatch.setattr(f"emq.worker.upkeep.{timer}", lambda *_: asyncio.Event().wait())
        self._is_record_due = False
        monkeypatch.setattr(ownership.Ownership, "run", lambda _: asyncio.Event().wait())
        monkeypatch.setattr(ownership.Ownership, "note_loss", lambda _: setattr(self, "_is_record_due", True))
        self.worker = emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(beat_ms=poll_s * 1_000))
        self._heartbeat = self.worker._helpers[-1]

    async def tick(self, count: int = maintenance.COPY_INTERVAL_TICKS) -> None:
        for _ in range(count):
            self._now_s += self.poll_s
            assert await self.worker._upkeep.maintenance._tick(is_first=False)

    async def beat(self) -> None:
        """Send two heartbeats, because only one of them renews the schedules."""
        for _ in range(2):
            assert await self._heartbeat._send(self._jobs, self.worker._upkeep.declarer.checks)
            self.worker._upkeep.declarer.on_checked(True)
        if self._is_record_due:  # only a worker's first heartbeat should ask for this
            await self.record()

    async def record(self) -> None:
        """Record that the worker's app serves the queue."""
        self._is_record_due = False
        await self.worker._claimer.ownership._exchange(['["shop", "task0"]'])

    async def end_wait(self) -> None:
        """Let the wait for work time out, after a tick that found no job. The worker then waits again."""
        await until(lambda: self.waits_s)
        self.worker._upkeep.waiting.on_tick(False)
        count = len(self.waits_s)
        self._may_pop.release()
        await until(lambda: len(self.waits_s) > count)

    async def is_sync_due(self) -> bool:
        await asyncio.sleep(0)  # a heartbeat answers through the loop
        return self.worker._upkeep.declarer._is_due.is_set()

    async def sync(self) -> None:
        if declarations := self.worker._upkeep.declarer._declarations:
            await declarations.sync()


async def commands_of(step: Callable[[], Awaitable[None]], conn: emq.Connector) -> int:
    """Return how many commands the server runs for a step, once its connections are open and its scripts loaded."""
    await step()
    await conn.command("CONFIG", "RESETSTAT")
    await step()
    stats = await conn.command("INFO", "commandstats")
    return sum(int(line.partition(b",")[0]) for line in stats.split(b":calls=")[1:]) - 1


@pytest.mark.parametrize(
    ("schedules", "poll_s", "budget", "is_batch"),
    [
        (0, 1, 250_000, False),
        (0, 1, 250_000, True),
        (1, 1, 345_000, False),
        (20, 1, 435_000, False),
        (1, 30, 80_000, False),
    ],
)
async def test_an_idle_worker_stays_within_its_daily_budget(
    own_real_server: ServerProcess,
    monkeypatch: pytest.MonkeyPatch,
    schedules: int,
    poll_s: int,
    budget: int,
    is_batch: bool,
) -> None:
    app = emq.App(own_real_server.url)
    define = partial(app.batch, wait=1) if is_batch else app.task
    define(name="task0", queue="default")(lambda items: None)
    for number in range(schedules):
        app.task(name=f"task{number + 1}", cron="0 3 29 2 *")(lambda: None)

    async with emq.connect(own_real_server.url) as conn:
        idle = IdleWorker(conn.queue("default"), app, poll_s, monkeypatch)
        async with running(idle.worker):
            await idle.end_wait()
            intervals_s = {
                idle.end_wait: idle.waits_s[-1],
                idle.tick: poll_s * maintenance.COPY_INTERVAL_TICKS,
                idle.beat: 2 * heartbeat.QUIET_INTERVAL_S,
                idle.sync: declarer.MAX_SYNC_INTERVAL_S,
                idle.record: ownership.RECORD_INTERVAL_S,
            }
            daily = {
                step.__name__: await commands_of(step, conn) * DAY_S / interval_s
                for step, interval_s in intervals_s.items()
            }
        assert len(await conn.queue("default").repeats.browse()) == schedules

    assert daily["tick"] > DAY_S / poll_s, "the commands inside scripts were not counted"
    assert sum(daily.values()) <= budget, daily


@pytest.mark.parametrize(
    ("change", "ticks"),
    [
        pytest.param(lambda repeats: repeats.every("new", every_ms=60_000_000, payload="a"), 1, id="added"),
        pytest.param(lambda repeats: repeats.cron("new", "0 3 29 2 *", "a"), 1, id="added cron"),
        pytest.param(lambda repeats: repeats.cancel("later"), 1, id="cancelled"),
        pytest.param(
            lambda repeats: repeats.every("later", every_ms=30_000_000, payload="a"), 1, id="rescheduled"
        ),
        pytest.param(
            lambda repeats: repeats.every("later", every_ms=20_000_000, payload="b"),
            maintenance.COPY_INTERVAL_TICKS,
            id="payload",
        ),
    ],
)
@pytest.mark.slow
async def test_a_changed_repeat_is_copied_in_time_to_be_restored(
    own_real_server: ServerProcess,
    monkeypatch: pytest.MonkeyPatch,
    change: Callable[[emq.Repeats], Awaitable[bool]],
    ticks: int,
) -> None:
    app = emq.App(own_real_server.url)
    app.task(name="task")(lambda: None)
    async with emq.connect(own_real_server.url) as conn:
        jobs = conn.queue("default")
        idle = IdleWorker(jobs, app, 1, monkeypatch)
        await jobs.repeats.every("sooner", every_ms=10_000_000, payload="a")
        await jobs.repeats.every("later", every_ms=20_000_000, payload="a")
        await idle.tick(1)
        await change(jobs.repeats)
        await idle.tick(ticks)
        changed = await jobs.repeats.browse()

        own_real_server.command("FLUSHALL")
        await idle.tick(1)

        assert await jobs.repeats.browse() == changed


@pytest.fixture
async def scheduled(
    own_real_server: ServerProcess, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[tuple[IdleWorker, emq.Queue]]:
    """An idle worker that has registered a schedule, and whose ticks no longer read the server's clock."""
    app = emq.App(own_real_server.url)
    app.task(name="report", cron="0 3 29 2 *", priority=5)(lambda: None)
    async with emq.connect(own_real_server.url) as conn:
        idle = IdleWorker(jobs := conn.queue("default"), app, 1, monkeypatch)
        async with running(idle.worker):
            await idle.end_wait()
            await idle.tick(3)
            yield idle, jobs


@pytest.mark.parametrize("index", ["cron", "repeat"])
@pytest.mark.slow
async def test_the_next_tick_fires_a_repeat_that_woke_nobody(scheduled, index: str) -> None:
    idle, jobs = scheduled
    base = emq.Keyspace(jobs.name).base
    schedule = ("cron", "0 3 29 2 * UTC") if index == "cron" else ("every_ms", 10**13)
    await jobs.conn.command("HSET", f"{base}repeat:new", *schedule, "template", "a")
    await jobs.conn.command("ZADD", base + index, 1, "new")

    await idle.tick(1)

    assert (await jobs.counts()).waiting == 1


@pytest.mark.slow
async def test_ticks_correct_the_timer_of_a_repeat_from_the_servers_clock(scheduled) -> None:
    idle, _ = scheduled
    idle.worker._upkeep.maintenance._due_at = math.inf

    await idle.tick(1)
    assert idle.worker._upkeep.maintenance._due_at == math.inf

    await idle.tick(round(maintenance.CLOCK_INTERVAL_S))
    assert idle.worker._upkeep.maintenance._due_at < math.inf


@pytest.mark.parametrize(
    ("command", "ticks"),
    [
        pytest.param("ZREM {}cron task:report", 1, id="cancelled"),
        pytest.param("DEL {}repeat:task:report", maintenance.COPY_INTERVAL_TICKS, id="record deleted"),
        pytest.param("HSET {}repeat:task:report cron other", maintenance.COPY_INTERVAL_TICKS, id="cron"),
        pytest.param("HDEL {}repeat:task:report group", maintenance.COPY_INTERVAL_TICKS, id="lane"),
        pytest.param("HSET {}repeat:task:report overlap 0", maintenance.COPY_INTERVAL_TICKS, id="overlap"),
    ],
)
@pytest.mark.slow
async def test_the_heartbeat_after_a_change_to_a_schedule_asks_for_a_sync(
    scheduled, command: str, ticks: int
):
    idle, jobs = scheduled
    await idle.beat()
    assert not await idle.is_sync_due()

    await jobs.conn.command(*command.format(emq.Keyspace(jobs.name).base).split())
    await idle.tick(ticks)
    await idle.beat()

    assert await idle.is_sync_due()


@pytest.mark.slow
async def test_a_schedule_is_renewed_to_outlast_two_missed_heartbeats(scheduled) -> None:
    idle, jobs = scheduled
    key = emq.Keyspace(jobs.name).declared + "task:report"
    await jobs.conn.command("PEXPIRE", key, 30_000)

    await idle.beat()

    assert await jobs.conn.command("PTTL", key) > 4 * heartbeat.QUIET_INTERVAL_S * 1_000


@pytest.mark.slow
async def test_a_worker_does_not_renew_the_schedule_that_has_replaced_its_own(scheduled) -> None:
    idle, jobs = scheduled
    await Declarations(jobs, [Schedule("task:report", "", None, cron="0 4 29 2 *")]).sync()

    await idle.sync()

    assert not idle.worker._upkeep.declarer.checks


@pytest.mark.slow
async def test_a_heartbeat_reports_a_schedule_whose_declaration_has_expired(scheduled) -> None:
    idle, jobs = scheduled

    await jobs.conn.command("DEL", emq.Keyspace(jobs.name).declared + "task:report")

    assert not await idle._heartbeat._send(jobs, idle.worker._upkeep.declarer.checks)
