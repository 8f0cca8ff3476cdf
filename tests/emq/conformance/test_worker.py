"""Workers and lanes: wake-ups, attempts and limits."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Sequence

import pytest

import emq
from emq.backoff import fixed
from emq.keys import Keyspace
from tests.emq.core.makers import Maker, ids
from tests.emq.lanes.consistency import A, B, C, fill, keys_of
from tests.support.waiting import running, until


async def test_one_worker_serves_both_lanes_and_pending(
    conn: emq.Connector, lanes: emq.Lanes, jobs: emq.Queue
) -> None:
    expected = dict.fromkeys(await fill(lanes, A, 5), A) | dict.fromkeys(await fill(lanes, B, 5), B)
    flat = ids(5)
    await jobs.enqueue_many([(id, b"x") for id in flat])
    groups_seen: dict[str, str | None] = {}

    async def handle(job: emq.HeldJob) -> None:
        groups_seen[job.id] = job.group

    async with running(emq.Worker(conn.queue(lanes.name), handle)) as worker:
        await until(lambda: worker.stats.completed == 15)

    assert groups_seen == expected | dict.fromkeys(flat)
    assert await keys_of(conn, lanes.name) == ["metrics:completed"]


@pytest.mark.parametrize(
    "where", ["new lane", "flat", "promoted lane", "resumed lane", "freed lane", "EchoMQ's lane"]
)
async def test_idle_worker_wakes_for_new_work_from_any_source(
    conn: emq.Connector, lanes: emq.Lanes, jobs: emq.Queue, make: Maker, where: str
) -> None:
    seen = asyncio.Event()

    async def handle(job: emq.HeldJob) -> None:
        seen.set()

    await fill(lanes, A, 1)
    await lanes.pause(A)
    await fill(lanes, B, 2)
    await lanes.limit(B, 1)
    held = await lanes.claim()
    assert held is not None
    await make.clear_wake_tokens()
    # An EchoMQ consumer has been waiting longer, so it takes the first token from the shared list.
    foreign = asyncio.create_task(
        conn.block_pop(make.keys.wake, 60) if where != "EchoMQ's lane" else seen.wait()
    )
    options = emq.WorkerOptions(beat_ms=600_000)
    async with running(emq.Worker(conn.queue(lanes.name), handle, options=options)) as worker:
        await until(lambda: worker._upkeep.waiting.pop is not None)
        assert not seen.is_set()

        if where == "new lane":
            await fill(lanes, C, 1)
        elif where == "flat":
            await jobs.enqueue(emq.mint("JOB"), b"")
        elif where == "promoted lane":
            await lanes.enqueue_in(C, emq.mint("JOB"), b"", 0)
            await lanes.promote()
        elif where == "resumed lane":
            await lanes.resume(A)
        elif where == "freed lane":
            await lanes.complete(held.id, held.token)
        else:
            await make.in_lane(C)
            await conn.command("LPUSH", make.keys.wake, "1")

        async with asyncio.timeout(60):
            await seen.wait()
    foreign.cancel()


async def test_later_outcome_frees_the_lane_and_uses_no_attempt(
    conn: emq.Connector, lanes: emq.Lanes
) -> None:
    first, second = await fill(lanes, A, 2)
    await lanes.limit(A, 1)
    seen: list[tuple[str, int, int]] = []

    async def handle(job: emq.HeldJob) -> None:
        seen.append((job.id, job.attempt, job.token))
        if job.id == first and job.token < 4:
            raise emq.Later(delay_ms=60_000)

    options = emq.WorkerOptions(beat_ms=50, max_attempts=2)
    async with running(emq.Worker(conn.queue(lanes.name), handle, options=options)) as worker:
        await until(lambda: worker.stats.completed == 1)

        for delays in (1, 2, 3):
            await until(lambda: worker.stats.delayed == delays)  # noqa: B023
            await conn.command("ZADD", Keyspace(lanes.name).schedule, "XX", 1, first)
        await until(lambda: worker.stats.completed == 2)

    # Every claim of the first job was its first attempt.
    assert seen[1][0] == second
    assert [entry[1:] for entry in seen if entry[0] == first] == [(1, 1), (1, 2), (1, 3), (1, 4)]
    assert (worker.stats.delayed, worker.stats.retried, worker.stats.dead) == (3, 0, 0)
    assert await keys_of(conn, lanes.name) == ["glimit", "metrics:completed"]


async def test_batch_handler_can_return_later_for_some_jobs(conn: emq.Connector, lanes: emq.Lanes) -> None:
    waits, done = await fill(lanes, A, 1), await fill(lanes, B, 2)

    async def handle(jobs: Sequence[emq.HeldJob]) -> dict[str, emq.Outcome]:
        return {job.id: emq.Later(delay_ms=60_000) for job in jobs if job.id in waits}

    async with running(emq.Worker(conn.queue(lanes.name), batch=handle)) as worker:
        await until(lambda: worker.stats.delayed == 1 and worker.stats.completed == len(done))

    row = await conn.queue(lanes.name).admin.job(waits[0])
    assert row is not None
    assert (row["state"], row["attempts"], row["uncounted"]) == (b"scheduled", b"1", b"1")


@pytest.mark.parametrize("delay", [-1.5, 1.5, None, True, "5"])
def test_later_outcome_rejects_an_invalid_delay(delay: int) -> None:
    with pytest.raises(ValueError, match="delay_ms"):
        emq.Later(delay_ms=delay)


async def test_max_attempts_can_be_a_function_of_the_claim(conn: emq.Connector, lanes: emq.Lanes) -> None:
    one, two, three = [(await fill(lanes, group, 1))[0] for group in (A, B, C)]

    def max_attempts_for(claim: emq.Claim) -> int:
        if claim.group == C:
            raise RuntimeError("no idea")
        return {A: 1, B: 3}[claim.group or ""]

    attempts: Counter[str] = Counter()

    async def handle(job: emq.HeldJob) -> None:
        attempts[job.id] += 1
        assert job.max_attempts == {one: 1, two: 3, three: 20}[job.id]
        raise emq.Dead("enough") if attempts[job.id] == 5 else RuntimeError("always")

    options = emq.WorkerOptions(beat_ms=20, max_attempts=max_attempts_for, backoff=fixed(0))
    async with running(emq.Worker(conn.queue(lanes.name), handle, options=options)) as worker:
        await until(lambda: worker.stats.dead == 3)

    assert attempts == {one: 1, two: 3, three: 5}


async def test_expired_leases_count_towards_the_attempts(conn: emq.Connector, lanes: emq.Lanes) -> None:
    # A job whose lease expired twice while it ran alone.
    (id,) = await fill(lanes, A, 1)
    for token in (1, 2):
        await lanes.claim()
        await lanes.isolate(id, token)
        await conn.command("ZADD", Keyspace(lanes.name).active, 1, id)
        await lanes.reap()
    attempts: list[int] = []

    async def handle(job: emq.HeldJob) -> None:
        attempts.append(job.attempt)
        raise RuntimeError("once more")

    options = emq.WorkerOptions(beat_ms=20, max_attempts=3, backoff=fixed(0))
    async with running(emq.Worker(conn.queue(lanes.name), handle, options=options)) as worker:
        await until(lambda: worker.stats.dead == 1)

    assert attempts == [3]


async def test_slow_lane_does_not_block_other_lanes(conn: emq.Connector, lanes: emq.Lanes) -> None:
    await fill(lanes, A, 50)
    await lanes.limit(A, 1)
    await fill(lanes, B, 50)
    forever = asyncio.Event()

    async def handle(job: emq.HeldJob) -> None:
        if job.group == A:
            await forever.wait()

    options = emq.WorkerOptions(concurrency=4, grace_ms=100)
    async with running(emq.Worker(conn.queue(lanes.name), handle, options=options)) as worker:
        await until(lambda: worker.stats.completed == 50)

        assert await lanes.depths() == {A: 49}
