"""One command tells a worker what its queue needs, and finds the jobs that woke nobody."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq.keys import Keyspace
from emq.monitoring.journal import read_tasks
from emq.queue.tick import Needs, read_needs
from emq.worker.claiming import waiting
from emq.worker.retries import Retries
from tests.emq.runtime.conftest import enqueued, expire_lease, until_idle
from tests.support.waiting import running, until

DAY_MS = 86_400_000


async def needs_of(jobs: emq.Queue) -> Needs:
    return await read_needs(jobs, waits=False, copies=True)


async def test_a_tick_asks_only_for_what_is_due(jobs: emq.Queue) -> None:
    assert await needs_of(jobs) == Needs(0, 0, 0, 0, -1, [])
    await enqueued(jobs, 3)
    held, delayed = await jobs.lanes.claim_any(2, lease_ms=DAY_MS)
    await jobs.delay(delayed.id, delayed.token, delay_ms=2 * DAY_MS)
    assert await needs_of(jobs) == Needs(1, 0, 0, 0, DAY_MS, [])

    await jobs.admin.pause()
    await expire_lease(jobs.conn, jobs.name, held.id)

    assert await needs_of(jobs) == Needs(0, 1, 0, 0, DAY_MS, [])


async def test_a_tick_lists_the_names_and_due_times_of_repeats(jobs: emq.Queue, keys: Keyspace) -> None:
    await jobs.conn.command("ZADD", keys.repeat, 3, "c", 1, "a")
    await jobs.conn.command("ZADD", keys.cron, 2, "b")

    assert await needs_of(jobs) == Needs(0, 0, 0, 0, 0, [[b"a", b"1", b"c", b"3"], [b"b", b"2"]])


@pytest.mark.parametrize("indexes", [["repeat"], ["cron"], ["repeat", "cron"]], ids=" and ".join)
async def test_a_tick_finds_jobs_beside_repeats(jobs: emq.Queue, keys: Keyspace, indexes: list[str]) -> None:
    for index in indexes:
        await jobs.conn.command("ZADD", keys.base + index, 1, index)
    await enqueued(jobs, 1)

    needs = await needs_of(jobs)

    assert (needs.claim, needs.due_ms) == (1, 0)


@pytest.mark.parametrize("fault", ["none", "dead wait", "failing tick"])
async def test_a_job_without_a_wake_token_does_not_wait_for_the_blocking_pop(
    jobs: emq.Queue, keys: Keyspace, monkeypatch: pytest.MonkeyPatch, fault: str
) -> None:
    async def handle(job: emq.HeldJob) -> None:
        pass

    monkeypatch.setattr(waiting, "WAIT_TICKS", 100_000)
    monkeypatch.setattr(waiting, "MAX_WAIT_S", 600)
    if fault == "dead wait":
        monkeypatch.setattr(emq.Connector, "block_pop", lambda *_: asyncio.Event().wait())
    elif fault == "none":  # the tick's token must suffice
        monkeypatch.setattr(waiting.Waiting, "on_tick", lambda *_: None)
    async with running(emq.Worker(jobs, handle, options=emq.WorkerOptions(beat_ms=10))) as worker:
        await until_idle(worker)
        if fault == "failing tick":
            await jobs.conn.command("SET", keys.cron, "the wrong type")
        row = ("HSET", keys.job(id := emq.mint("JOB")), "state", "pending", "attempts", 0, "payload", "")
        await jobs.conn.pipeline([row, ("ZADD", keys.pending, 0, id)])  # as EchoMQ enqueues
        await until(lambda: worker.stats.completed == 1)

    assert [task.last_run.id for task in await read_tasks(jobs)] == [id]


async def test_a_tick_omits_only_the_due_time_that_its_caller_awaits(jobs: emq.Queue, keys: Keyspace) -> None:
    async def due_ms() -> int:
        return (await read_needs(jobs, waits=False, copies=False, awaited_ms=awaited_ms)).due_ms

    await jobs.conn.command("ZADD", keys.cron, 10**14, "a")
    await jobs.conn.command("ZADD", keys.repeat, 9 * 10**13, "b")
    awaited_ms = (await needs_of(jobs)).next_repeat_ms
    assert await due_ms() == -1

    await jobs.conn.command("ZADD", keys.cron, 1, "sooner")
    assert await due_ms() == 0

    await jobs.conn.command("ZREM", keys.cron, "sooner")
    await enqueued(jobs, 1)
    assert await due_ms() == DAY_MS


@pytest.mark.parametrize(
    ("events", "requests"),
    [
        (["no job"], 2),
        ([], 1),
        (["no job", "a job"], 1),
        (["no job", "a failed request"], 1),
        (["no job", "a stop"], 1),
        (["a stop", "no job"], 1),
    ],
    ids=str,
)
async def test_a_wait_is_renewed_without_a_claim_only_if_its_last_tick_found_no_job(
    jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch, events: list[str], requests: int
) -> None:
    retries, pops = Retries(jobs.name, asyncio.Event()), []
    wait = waiting.Waiting(jobs, retries)
    actions = {
        "no job": lambda: wait.on_tick(False),
        "a job": lambda: wait.on_tick(True),
        "a failed request": lambda: setattr(retries, "connection_failures", 1),
        "a stop": wait.interrupt,
    }

    async def time_out(*args: object) -> None:
        pops.append(args)
        for event in events if len(pops) == 1 else ():
            actions[event]()

    monkeypatch.setattr(emq.Connector, "block_pop", time_out)

    assert not await wait.wait(1, None)
    assert len(pops) == requests
