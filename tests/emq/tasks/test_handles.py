"""Enqueueing a task, and the handle that it returns."""

from __future__ import annotations

import asyncio
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

import emq
from emq import State
from emq.errors import Cancelled, MalformedArgument
from emq.queue.repeats import Repeats
from emq.testing import run_until_empty
from tests.support.proxy import FaultProxy
from tests.support.waiting import until

app = emq.App("redis://queue.example")  # the fixture redirects it
ADA = emq.group("USR", 7)


@app.task
async def add(a: int, b: int) -> int:
    return a + b


@app.task
async def total(job: emq.HeldJob) -> int:
    return sum(map(add.decode_result, (await job.children()).results.values()))


@app.task
async def lane_of(job: emq.HeldJob) -> str | None:
    return job.group


workload = emq.tasks(app)


async def test_handle_reports_the_status_and_result_of_its_job(default_queue: emq.Queue) -> None:
    handle = await add.aenqueue(1, b=2)
    assert (await handle.status(), handle.duplicate) == (State.PENDING, False)
    with pytest.raises(TimeoutError, match=f"{handle.id} of queue {default_queue.name}"):
        await handle.result(timedelta(milliseconds=10))

    result, _ = await asyncio.gather(handle.result(60), run_until_empty(default_queue, workload))

    assert (result, await handle.status()) == (3, State.COMPLETED)
    assert await add.async_handle(handle.id).result(timeout=60) == 3


async def test_a_cancelled_job_does_not_run(default_queue: emq.Queue) -> None:
    handle = await add.aenqueue(1, 2)

    await handle.cancel()

    assert (await run_until_empty(default_queue, workload)).claimed == 0
    assert await handle.status() is State.CANCELLED
    with pytest.raises(Cancelled):
        await handle.result()


@pytest.mark.slow
@pytest.mark.parametrize("lane", [None, ADA])
@pytest.mark.parametrize(
    ("options", "state"),
    [
        ({}, State.PENDING),
        ({"delay": 0}, State.PENDING),
        ({"delay": 3_600}, State.SCHEDULED),
        ({"delay": timedelta(hours=1)}, State.SCHEDULED),
        ({"at": datetime(2100, 1, 1, tzinfo=UTC)}, State.SCHEDULED),
        ({"key": "k", "ttl": 3_600}, State.PENDING),
        ({"key": "k", "debounce": 3_600}, State.SCHEDULED),
    ],
    ids=str,
)
async def test_options_combine_with_lanes(
    default_queue: emq.Queue, options: dict[str, Any], state: State, lane: str | None
) -> None:
    handle = await lane_of.using(lane=lane, **options).aenqueue()
    assert await handle.status() is state

    await run_until_empty(default_queue, workload, skip_delays=True)

    assert await handle.result(60) == lane


@pytest.mark.parametrize(
    ("options", "result"),
    [({"id": emq.mint("JOB")}, 2), ({"key": "k"}, 2), ({"key": "k", "debounce": 60}, 4)],
    ids=["id", "key", "debounce"],
)
async def test_a_duplicate_returns_the_handle_of_the_existing_job(
    default_queue: emq.Queue, options: dict[str, Any], result: int
) -> None:
    once = add.using(**options)

    first, second = await once.aenqueue(1, 1), await once.aenqueue(2, 2)

    assert (second.id, first.duplicate, second.duplicate) == (first.id, False, True)
    assert (await run_until_empty(default_queue, workload, skip_delays=True)).completed == 1
    assert await second.result() == result


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"delay": 10**12}, "delay must be at least 0 and at most"),
        ({"delay": float("nan")}, "delay must be"),
        ({"at": 5}, "at must be a datetime"),
        ({"at": datetime(2100, 1, 1)}, "time zone"),
        ({"delay": 1, "at": datetime.now(UTC)}, "together"),
        ({"id": "invoice:42"}, "use key"),
        ({"lane": ""}, "a lane must be a name"),
        ({"debounce": 1}, "need a key"),
        ({"key": "k", "delay": 1, "debounce": 1}, "omit debounce"),
    ],
)
def test_invalid_options_are_refused(options: dict[str, Any], message: str) -> None:
    with pytest.raises(MalformedArgument, match=message):
        add.using(**options)


async def test_an_uncertain_enqueue_names_the_id_to_retry_with(valkey_url: str, queue: str) -> None:
    async with FaultProxy(valkey_url) as proxy:
        task = emq.App(proxy.url).task(queue=queue)(add.function)
        await task.aenqueue(0, 0)  # connects, and loads the script
        proxy.delay(60)
        before = proxy.counts.commands
        sending = asyncio.ensure_future(task.aenqueue(1, 2))
        await until(lambda: proxy.counts.commands > before)

        await proxy.stop()

        with pytest.raises(emq.Uncertain, match=r"\.using\(id='JOB\w+'\)"):
            await sending


async def test_tasks_form_flows_with_typed_results(default_queue: emq.Queue) -> None:
    flow = emq.Flow(total.job(), [add.job(1, 2), add.job(3, 4)])
    await default_queue.flows.enqueue(flow)

    await run_until_empty(default_queue, workload)

    assert await total.async_handle(flow.job[0]).result() == 10


async def test_task_can_be_scheduled_to_repeat(default_queue: emq.Queue) -> None:
    await Repeats(default_queue.conn, default_queue.name, clock=lambda: 0).every(
        "sum", every_ms=3_600_000, payload=add.payload(1, 2)
    )
    await default_queue.repeats.fire()
    (row,) = await default_queue.admin.browse()

    await run_until_empty(default_queue, workload)

    assert await add.async_handle(row.id).result() == 3


def test_a_blocking_enqueue_gives_blocking_handles(emq_worker) -> None:
    now, later = add.enqueue(1, 2), add.using(delay=3_600).enqueue(3, 4)
    assert (now.status(), later.status()) == (State.PENDING, State.SCHEDULED)

    later.cancel()
    emq_worker(app, skip_delays=True)

    assert now.result(60) == add.handle(now.id).result() == 3
    with pytest.raises(Cancelled):
        later.result()


async def test_handles_read_the_latest_progress(default_queue: emq.Queue) -> None:
    @emq.App().task
    async def export(job: emq.HeldJob) -> None:
        await job.progress(f"{job.attempt} of 2 ✓")
        if job.attempt == 1:
            raise emq.Again(timedelta(hours=1))

    handle = await export.aenqueue()
    assert await handle.progress() is None

    await run_until_empty(default_queue, emq.tasks(export))
    assert await handle.progress() == "1 of 2 ✓"
    assert export.handle(handle.id).progress() == "1 of 2 ✓"

    await run_until_empty(default_queue, emq.tasks(export), skip_delays=True)
    assert (await handle.status(), await handle.progress()) == (State.COMPLETED, None)
