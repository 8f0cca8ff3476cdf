"""An idle worker stays within its daily budget of commands, including those inside scripts, which some hosts bill."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from types import SimpleNamespace

import pytest

import emq
from emq.worker.upkeep import declarer, heartbeat, maintenance
from tests.support.servers import Kind, ServerProcess
from tests.support.waiting import running, until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.parametrize("own_real_server", [Kind.VALKEY], indirect=True, ids=str),
]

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
        for timer in (
            "maintenance.Maintenance.run",
            "heartbeat.Heartbeat.run",
            "declarer.Declarer._wait_until_due",
        ):
            monkeypatch.setattr(f"emq.worker.upkeep.{timer}", lambda *_: asyncio.Event().wait())
        self.worker = emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(beat_ms=poll_s * 1_000))
        self._heartbeat = self.worker._make_heartbeat()

    async def tick(self, count: int = maintenance.COPY_INTERVAL_TICKS) -> None:
        for _ in range(count):
            self._now_s += self.poll_s
            assert await self.worker._maintenance._tick(is_first=False)

    async def beat(self) -> None:
        assert await self._heartbeat._send(self._jobs, self.worker._declarer.checks)

    async def end_wait(self) -> None:
        """Let the wait for work time out. The worker claims nothing, and waits again."""
        await until(lambda: self.waits_s)
        count = len(self.waits_s)
        self._may_pop.release()
        await until(lambda: len(self.waits_s) > count)

    async def sync(self) -> None:
        if declarations := self.worker._declarer._declarations:
            await declarations.sync()


async def commands_of(step: Callable[[], Awaitable[None]], conn: emq.Connector) -> int:
    """Return how many commands the server runs for a step, once its connections are open and its scripts loaded."""
    await step()
    await conn.command("CONFIG", "RESETSTAT")
    await step()
    stats = await conn.command("INFO", "commandstats")
    return sum(int(line.partition(b",")[0]) for line in stats.split(b":calls=")[1:]) - 1


@pytest.mark.parametrize(
    ("schedules", "poll_s", "budget"),
    [(0, 1, 424_000), (1, 1, 720_000), (20, 1, 1_350_000), (1, 30, 141_000)],
)
async def test_an_idle_worker_stays_within_its_daily_budget(
    own_real_server: ServerProcess, monkeypatch: pytest.MonkeyPatch, schedules: int, poll_s: int, budget: int
) -> None:
    app = emq.App(own_real_server.url)
    for number, cron in enumerate([None, *["0 3 29 2 *"] * schedules]):
        app.task(name=f"task{number}", cron=cron)(lambda: None)

    async with emq.connect(own_real_server.url) as conn:
        idle = IdleWorker(conn.queue("default"), app, poll_s, monkeypatch)
        async with running(idle.worker):
            await idle.end_wait()
            intervals_s = {
                idle.end_wait: idle.waits_s[-1],
                idle.tick: poll_s * maintenance.COPY_INTERVAL_TICKS,
                idle.beat: heartbeat.QUIET_INTERVAL_S,
                idle.sync: declarer.MAX_SYNC_INTERVAL_S,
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
        pytest.param(lambda repeats: repeats.every("new", 60_000_000, "a"), 1, id="added"),
        pytest.param(lambda repeats: repeats.cron("new", "0 3 29 2 *", "a"), 1, id="added cron"),
        pytest.param(lambda repeats: repeats.cancel("later"), 1, id="cancelled"),
        pytest.param(lambda repeats: repeats.every("later", 30_000_000, "a"), 1, id="rescheduled"),
        pytest.param(
            lambda repeats: repeats.every("later", 20_000_000, "b"),
            maintenance.COPY_INTERVAL_TICKS,
            id="payload",
        ),
    ],
)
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
        await jobs.repeats.every("sooner", 10_000_000, "a")
        await jobs.repeats.every("later", 20_000_000, "a")
        await idle.tick(1)
        await change(jobs.repeats)
        await idle.tick(ticks)
        changed = await jobs.repeats.browse()

        own_real_server.command("FLUSHALL")
        await idle.tick(1)

        assert await jobs.repeats.browse() == changed
