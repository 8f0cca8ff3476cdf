"""A batch fills on the server, which serves it once it is full or its first job has waited long enough."""

from __future__ import annotations

import contextlib
from datetime import timedelta

import pytest

import emq
from emq.keys import Keyspace
from emq.monitoring.facts import read_backlog
from emq.scripts import script
from tests.emq.core.makers import ids
from tests.emq.lanes.consistency import A, B, fill
from tests.support.steps import make_late
from tests.support.waiting import running, until

WAIT_MS = 3_600_000


async def add(queue, count, payload="x"):
    await queue.enqueue_many([(id, payload) for id in ids(count)])


async def claim(queue, size=5, wait_ms=WAIT_MS, **options):
    """Return how many jobs a claim took, and the minutes until the batch is due."""
    claims, left_ms = await queue.lanes.claim_any_and_look(size, _fill_ms=wait_ms, **options)
    return len(claims), left_ms and round(left_ms / 60_000)


async def pass_minutes(queue, minutes):
    meta = Keyspace(queue.name).meta
    if stored := await queue.conn.command("HGET", meta, "filling"):
        due_ms, size = map(int, stored.split())
        await queue.conn.command("HSET", meta, "filling", f"{due_ms - minutes * 60_000} {size}")


async def test_a_batch_is_served_when_its_first_job_has_waited(here):
    await add(here, 1)
    assert await claim(here) == (0, 60)
    await pass_minutes(here, 45)
    await add(here, 3)
    assert await claim(here) == (0, 15)
    assert (await here.counts()).active == 0

    await pass_minutes(here, 15)

    assert await claim(here) == (4, None)


async def test_a_batch_is_served_as_soon_as_its_lanes_and_other_jobs_fill_it(here):
    await add(here, 1)
    await fill(here.lanes, A, 2)
    await fill(here.lanes, B, 1)
    assert await claim(here) == (0, 60)

    await fill(here.lanes, B, 1)

    assert await claim(here) == (5, None)


async def test_jobs_that_arrive_while_no_worker_is_free_do_not_wait_again(here):
    await add(here, 5)
    await claim(here)
    await add(here, 1)
    await pass_minutes(here, 50)

    assert await claim(here) == (0, 10)


async def test_after_an_idle_period_the_next_job_starts_the_time_again(here):
    await add(here, 5)
    await claim(here)
    assert await claim(here) == (0, None)
    assert not await here.conn.command("EXISTS", Keyspace(here.name).meta)
    await add(here, 1)

    assert await claim(here) == (0, 60)


async def test_a_shorter_wait_applies_to_the_batch_that_is_filling(here):
    await add(here, 1)
    await claim(here)

    assert await claim(here, wait_ms=600_000) == (0, 10)
    await pass_minutes(here, 10)
    assert await claim(here, wait_ms=600_000) == (1, None)


@pytest.mark.parametrize("lane", [None, A])
async def test_a_batch_of_several_script_calls_leaves_nothing_for_a_second_worker(here, monkeypatch, lane):
    await (add(here, 250) if lane is None else fill(here.lanes, lane, 250))
    await claim(here, 300)
    await pass_minutes(here, 60)
    run, rivals = emq.Connector.run, []

    async def run_beside_a_rival(conn, *args, **kwargs):
        reply = await run(conn, *args, **kwargs)
        monkeypatch.undo()
        rivals.append(await claim(here, 300))
        return reply

    monkeypatch.setattr(emq.Connector, "run", run_beside_a_rival)

    assert (await claim(here, 300), rivals) == ((250, None), [(0, 60)])


async def test_jobs_that_did_not_fit_in_a_claim_do_not_wait_again(here):
    await add(here, 3, "x" * 100)
    await claim(here)
    await pass_minutes(here, 60)

    assert [await claim(here, max_bytes=200) for _ in range(2)] == [(2, None), (1, None)]


async def test_the_jobs_of_an_ordered_lane_do_not_wait_one_after_another(here):
    await here.lanes.limit(A, 1, ordered=True)
    await fill(here.lanes, A, 1)
    assert await claim(here) == (0, 60)
    await fill(here.lanes, A, 2)

    for _ in range(3):
        (job,), _ = await here.lanes.claim_any_and_look(5, _fill_ms=WAIT_MS)
        assert await claim(here) == (0, None)
        await here.lanes.complete_many([job])


async def test_the_health_check_counts_a_batch_as_due_only_once_it_is_full_or_late(here):
    await add(here, 4)
    await claim(here)
    assert (await read_backlog(here)).due == 0
    await pass_minutes(here, 60)
    assert (await read_backlog(here)).due == 4

    await claim(here)
    await add(here, 5)

    assert (await read_backlog(here)).due == 5


@pytest.mark.parametrize("filling", [(-1, 5), ("soon", 5), (1_000, 0), (1_000,)], ids=str)
async def test_malformed_arguments_claim_nothing(here, filling):
    await add(here, 5)
    k = Keyspace(here.name)

    with pytest.raises(emq.ServerRefused, match="fill and batch"):
        await here.conn.run(
            script("claim"),
            (k.pending, k.ring, k.active, k.base),
            (1_000, 5, "pending", 0, 0, 0, 0, "", "", *filling),
        )


@pytest.mark.slow
@pytest.mark.parametrize("size", [50, pytest.param(1_000, marks=pytest.mark.thorough)])
async def test_three_workers_do_not_divide_a_batch(anywhere_url, here, size):
    app, sizes = emq.App(anywhere_url), []

    @app.batch(size=size, wait=timedelta(milliseconds=WAIT_MS), queue=here.name)
    async def record(numbers: list[int]) -> list[emq.Dead | None]:
        sizes.append(len(numbers))
        return [None if number else emq.Dead("zero") for number in numbers]

    async with contextlib.AsyncExitStack() as stack:
        stack.callback(app._producer.close)
        options = emq.WorkerOptions(beat_ms=50)
        workers = [
            await stack.enter_async_context(running(emq.Worker(here, emq.tasks(app), options=options)))
            for _ in range(3)
        ]
        for start in range(0, size + size // 2, size // 2):
            await until(lambda start=start: sum(sizes) == start // size * size)
            await app.aenqueue_many(map(record.prepare, range(start, start + size // 2)))
        await until(lambda: here.conn.command("HGET", Keyspace(here.name).meta, "filling"))
        await pass_minutes(here, 60)
        await until(lambda: sum(worker.stats.completed for worker in workers) == size + size // 2 - 1)

    assert (sizes, (await here.counts()).dead) == ([size, size // 2], 1)


async def test_last_attempts_do_not_wait_one_after_another(anywhere_url, here):
    app, calls = emq.App(anywhere_url), []

    @app.batch(size=3, wait=timedelta(milliseconds=WAIT_MS), queue=here.name, attempts=2, backoff=0)
    async def record(numbers: list[int]) -> list[Exception]:
        calls.append(numbers)
        if len(calls) == 2:
            make_late(worker)
        return [OSError()] * len(numbers)

    await here.enqueue_many([*map(record.job, range(3))])
    async with running(worker := emq.Worker(here, emq.tasks(app))):
        await until(lambda: worker.stats.dead == 3)

    assert calls == [[0, 1, 2], [0], [1], [2]]
