"""A step of a worker's upkeep that fails delays no other step, and each failure and recovery is logged once."""

from __future__ import annotations

import asyncio
import logging
from types import SimpleNamespace

import pytest

import emq
from emq.backoff import Outage
from emq.keys import Keyspace
from emq.worker.upkeep import maintenance
from tests.emq.runtime.conftest import enqueued, expire_lease
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

EXPECTED = {"parent": "pending", "cancelled": "cancelled"}
SCRIPTS = {
    "tick": None, "reap": "reaped", "promote": "promoted", "repeat_fire": "fired", "flow_deliver": "parent",
    "flow_cancel": "cancelled", "take_deaths": "hook",
}  # fmt: skip


def logged(caplog) -> list[str]:
    keys = (getattr(record, "event_key", "") for record in caplog.records)
    return [key.removeprefix("emq.server.") for key in keys if key.startswith("emq.server.")]


@pytest.fixture
def refused(monkeypatch) -> set[str]:
    """The names of the scripts that the server refuses, as a full one does."""
    names: set[str] = set()

    def refusing(method):
        async def call(conn, script, *args, **options):
            if script.name in names:
                raise emq.ServerRefused("OOM", "no memory")
            return await method(conn, script, *args, **options)

        return call

    for name in ("run", "flush", "flush_frames"):
        monkeypatch.setattr(emq.Connector, name, refusing(getattr(emq.Connector, name)))
    return names


@pytest.mark.sampled(len(SCRIPTS))
@pytest.mark.parametrize("failing", SCRIPTS)
async def test_the_other_steps_run_while_one_fails(
    conn, jobs, valkey_url, refused, caplog, monkeypatch, failing
):
    caplog.set_level(logging.INFO, "emq.worker")
    # Nothing may wait for a backoff, so only ticks can repeat the step.
    monkeypatch.setattr("emq.backoff.OUTAGE_FIRST_DELAY_MS", 3_600_000)
    monkeypatch.setattr("emq.backoff.OUTAGE_MAX_DELAY_MS", 3_600_000)
    app, done, other, keys = emq.App(valkey_url), set(), conn.queue(jobs.name + ".b"), Keyspace(jobs.name)

    @app.task(queue=jobs.name)
    async def note(label: str) -> None:
        done.add(label)

    @app.task(queue=jobs.name, on_dead=note)
    async def doomed(label: str) -> None: ...

    for call in (doomed.job("hook"), note.job("reaped")):
        await jobs.enqueue(*call)
    dead, lapsed = await jobs.claim_batch(2)
    await jobs.retry(dead.id, dead.token, max_attempts=1)
    await expire_lease(conn, jobs.name, lapsed.id)
    await jobs.enqueue_in(*note.job("promoted"), 0)
    await jobs.repeats.every("report", every_ms=3_600_000, payload=note.job("fired")[1])
    await conn.command("ZADD", keys.repeat, 1, "report")
    parent, victim, gone = (emq.mint("JOB") for _ in range(3))
    await other.flows.enqueue(emq.Flow((parent, b""), [emq.Child(note.job("child"), queue=jobs.name)]))
    await jobs.flows.enqueue(emq.Flow((gone, b""), [emq.Child((victim, b""), queue=other.name)]))
    refused.add("flow_cancel")
    with pytest.raises(emq.ServerRefused):
        await jobs.cancel(gone)
    refused.symmetric_difference_update({"flow_cancel"} ^ {failing})

    async def outcomes() -> set[str]:
        states = map(str, await other.admin.states([parent, victim]))
        return done | {
            name
            for name, state in zip(("parent", "cancelled"), states, strict=True)
            if state == EXPECTED[name]
        }

    everything = {"child", *filter(None, SCRIPTS.values())}
    async with running(emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(beat_ms=20))):
        await until(outcomes, holds=(everything - {SCRIPTS[failing]}).__eq__)
        await until(lambda: logged(caplog))
        refused.clear()
        await until(outcomes, holds=everything.__eq__)
        await until(lambda: "recovered" in logged(caplog))

    assert logged(caplog) == ["unavailable", "recovered"]


async def test_a_repeat_that_cannot_fire_does_not_make_delayed_jobs_wait_for_ticks(conn, jobs, refused):
    await jobs.repeats.every("report", every_ms=3_600_000, payload=b"")
    await conn.command("ZADD", Keyspace(jobs.name).repeat, 1, "report")
    await jobs.enqueue_in(emq.mint("JOB"), b"", delay_ms=50)
    refused.add("repeat_fire")
    worker = emq.Worker(jobs, asyncio.sleep)

    await worker._upkeep.maintenance.promote_now()

    assert worker.stats.promoted or worker._upkeep.maintenance._due_at < maintenance.time.monotonic() + 1


async def test_a_refused_step_ends_when_another_worker_has_done_its_work(conn, jobs, refused, caplog):
    caplog.set_level(logging.INFO, "emq.worker")
    await jobs.repeats.every("report", every_ms=3_600_000, payload=b"")
    await conn.command("ZADD", Keyspace(jobs.name).repeat, 1, "report")
    upkeep = emq.Worker(jobs, asyncio.sleep)._upkeep.maintenance
    refused.add("repeat_fire")
    await upkeep._tick(is_first=True)

    await jobs.repeats.cancel("report")
    await upkeep._tick(is_first=False)

    assert logged(caplog) == ["unavailable", "recovered"]


async def test_a_tick_that_cannot_reach_the_server_is_repeated_after_a_backoff(proxy, queue):
    async with emq.connect(proxy.url) as conn:
        options = emq.WorkerOptions(beat_ms=3_600_000)
        upkeep = emq.Worker(conn.queue(queue), asyncio.sleep, options=options)._upkeep.maintenance
        await proxy.stop()

        await upkeep._tick(is_first=True)

        assert upkeep._retry_at < maintenance.time.monotonic() + 60


async def test_until_empty_does_not_wait_for_a_repeat_that_a_full_server_refuses(conn, jobs, refused):
    await jobs.repeats.every("report", every_ms=3_600_000, payload=b"")
    await conn.command("ZADD", Keyspace(jobs.name).repeat, 1, "report")
    refused.add("repeat_fire")

    await asyncio.wait_for(emq.Worker(jobs, asyncio.sleep).run(until_empty=True), 90)

    assert [repeat.next_ms for repeat in await jobs.repeats.browse()] == [1]


async def test_an_idle_worker_that_reconnects_to_a_backlog_logs_its_recovery(jobs, caplog, monkeypatch):
    caplog.set_level(logging.INFO, "emq.worker")
    release = asyncio.Event()

    async def drop_the_connection(*_):
        await enqueued(jobs, 20)
        raise emq.Uncertain("the connection was lost")

    async def handle(job: emq.HeldJob) -> None:
        await release.wait()

    monkeypatch.setattr(emq.Connector, "block_pop", drop_the_connection)
    async with running(emq.Worker(jobs, handle, options=emq.WorkerOptions(beat_ms=20, concurrency=1))):
        try:
            await until(lambda: logged(caplog), holds=["unavailable", "recovered"].__eq__)
        finally:
            release.set()


def test_a_refused_step_hides_neither_an_outage_nor_its_end(caplog):
    caplog.set_level(logging.INFO)
    outage, full = Outage("a worker", logging.getLogger("test")), emq.ServerRefused("OOM", "no memory")

    for _ in range(2):
        outage.failed("firing", full)
    assert (logged(caplog), outage.lasts) == (["unavailable"], False)
    for verb in ("claiming", "reaping"):
        outage.failed(verb, emq.ServerRefused("READONLY", "a replica"))
    outage.succeeded("claiming")
    assert (logged(caplog), outage.lasts) == (["unavailable"] * 2, True)
    outage.succeeded("reaping")
    assert logged(caplog)[2:] == ["recovered"]
    outage.succeeded("firing")
    assert logged(caplog)[2:] == ["recovered"] * 2


async def test_frequent_wake_ups_do_not_starve_the_ticks(jobs, monkeypatch):
    """A hot debounce key wakes the worker for each call, and every wake-up moves the next due time."""
    upkeep, clock = emq.Worker(jobs, asyncio.sleep)._upkeep.maintenance, SimpleNamespace(now=0.0)
    monkeypatch.setattr(maintenance, "time", SimpleNamespace(monotonic=lambda: clock.now))
    monkeypatch.setattr(maintenance, "MIN_SLEEP_S", 1_000)  # so that only the driven clock can end the sleep

    sleeping = asyncio.create_task(upkeep._sleep_until(tick_at=5_000))
    while not sleeping.done() and clock.now < 20_000:
        await asyncio.sleep(0)
        clock.now += 100
        upkeep._rescheduled.set()
    sleeping.cancel()

    assert 5_000 <= clock.now < 6_000
