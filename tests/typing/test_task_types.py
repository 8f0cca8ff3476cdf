"""Type checkers infer the arguments, handles and results of tasks.

Each ``type: ignore`` marks a mistake that they must report: both fail on an ignore that is not needed.
"""

# pyright: strict, reportUnnecessaryTypeIgnoreComment=true

from __future__ import annotations

import asyncio
from collections.abc import Callable
from datetime import timedelta
from typing import assert_type

import pytest
from pydantic import BaseModel

import emq
from emq.testing import held_job, run_until_empty


class Order(BaseModel):
    quantity: int


app = emq.App()


@app.task
async def greet(name: str) -> str:
    return name


@app.task
def add(a: int, b: int = 1) -> int:
    return a + b


@app.task
def count(job: emq.SyncJob, word: str) -> int:
    return len(word) * job.attempt


@app.task(
    name="orders.double",
    attempts=3,
    timeout=timedelta(minutes=1),
    backoff=emq.exponential(first_ms=10, cap_ms=100),
)
async def double(job: emq.HeldJob, order: Order) -> Order:
    return Order(quantity=2 * order.quantity)


@app.task(timeout=60, backoff=0.5)
def halve(number: float) -> float:
    return number / 2


@app.task(attempts=1)
async def shout(word: str) -> list[str]:
    return [word.upper()]


@app.task(attempts=1)
def attempt(job: emq.SyncJob) -> int:
    return job.attempt


workload = emq.tasks(greet, add, count, double, halve, shout, attempt)


async def test_direct_calls_keep_their_types() -> None:
    assert assert_type(await greet("Ada"), str) == "Ada"
    assert assert_type(add(1, b=2), int) == 3
    assert assert_type(count(held_job(), "ab"), int) == 2
    assert assert_type(await double(held_job(), Order(quantity=1)), Order).quantity == 2
    assert assert_type(halve(1), float) == 0.5
    assert assert_type(await shout("a"), list[str]) == ["A"]
    assert assert_type(attempt(held_job()), int) == 1


async def test_handles_have_the_type_of_the_result(emq_worker: Callable[..., emq.WorkerStats]) -> None:
    doubled = assert_type(await double.aenqueue(Order(quantity=2)), emq.TaskHandle[Order])
    counted = await count.using(delay=timedelta(hours=1)).aenqueue(word="abc")
    emq_worker(app, skip_delays=timedelta(hours=2))

    assert assert_type(await doubled.result(), Order) == Order(quantity=4)
    assert assert_type(await count.async_handle(counted.id).result(timeout=60), int) == 3
    assert assert_type(await counted.status(), emq.State) is emq.State.COMPLETED


@pytest.mark.usefixtures("emq_worker")
def test_a_blocking_enqueue_gives_a_sync_handle() -> None:
    jobs = assert_type(add.queue, emq.sync.Queue)
    added = assert_type(add.enqueue(1), emq.SyncTaskHandle[int])
    assert_type(jobs.call(lambda queue: run_until_empty(queue, workload)), emq.WorkerStats)

    assert assert_type(added.result(), int) == 2
    assert assert_type(jobs.repeats.every("sum", every_ms=3_600_000, payload=add.payload(1)), bool)
    assert assert_type(jobs.status(added.id), emq.State) is emq.State.COMPLETED


@pytest.mark.usefixtures("emq_worker")
def test_wrong_arguments_are_reported() -> None:
    with pytest.raises(ValueError, match="must be int"):
        add.enqueue("one")  # type: ignore[arg-type]
    with pytest.raises(TypeError, match="missing"):
        count.using(key="k").enqueue()  # type: ignore[call-arg]
    with pytest.raises(TypeError, match="too many"):
        attempt.job(held_job())  # type: ignore[call-arg]


@pytest.mark.usefixtures("emq_worker")
def test_a_number_without_a_unit_is_reported() -> None:
    second = timedelta(seconds=1)
    mistakes: list[Callable[[], object]] = [
        lambda: emq.Again(30),  # type: ignore[arg-type]
        lambda: emq.Later(60),  # type: ignore[call-overload]
        lambda: emq.fixed(5),  # type: ignore[arg-type]
        lambda: emq.doubling(second, 300),  # type: ignore[arg-type]
        lambda: emq.exponential(10, second),  # type: ignore[arg-type]
        lambda: emq.full_jitter(lambda attempts: 2 * attempts),  # type: ignore[arg-type, return-value]
        lambda: add.queue.repeats.every("sum", 60, ""),  # type: ignore[arg-type]
        lambda: add.queue.enqueue_in(emq.mint("JOB"), "", 60),  # type: ignore[arg-type]
    ]
    for mistake in mistakes:
        with pytest.raises(emq.MalformedArgument, match="unit"):
            mistake()

    assert emq.Again(0).delay_ms == emq.Later(0).delay_ms == emq.Later(delay_ms=0).delay_ms
    emq.App().task(backoff=lambda attempts: attempts * second)(lambda: None)


def test_calling_a_workload_is_reported() -> None:
    with pytest.raises(emq.Again, match="middleware"):
        emq.tasks(app)(held_job())  # type: ignore[operator]


@app.task
def follow_up(job: emq.SyncJob) -> None:
    async def await_the_enqueue() -> None:
        await job.source.enqueue(*add.job(2))  # type: ignore[misc]

    assert assert_type(job.source, emq.sync.Queue).enqueue(*add.job(1)) is emq.ENQUEUED
    with pytest.raises(TypeError, match="await"):
        asyncio.run(await_the_enqueue())


def test_the_source_of_a_sync_job_is_not_awaited(emq_worker: Callable[..., emq.WorkerStats]) -> None:
    follow_up.enqueue()

    assert emq_worker(app, raise_errors=True).completed == 3


@app.task
def subtract(a: int, b: int = 1) -> int:
    return a - b


@app.task(queue="orders", attempts=3)
async def triple(job: emq.HeldJob, order: Order) -> Order:
    return Order(quantity=3 * order.quantity)


async def test_the_tasks_of_an_app_keep_their_types(emq_worker: Callable[[emq.App], emq.WorkerStats]) -> None:
    blocking = assert_type(subtract.using(key="k").enqueue(3, b=2), emq.SyncTaskHandle[int])
    awaited = assert_type(await triple.aenqueue(Order(quantity=1)), emq.TaskHandle[Order])
    emq_worker(app)

    assert assert_type(subtract(3, 2), int) == assert_type(subtract.handle(blocking.id).result(), int)
    assert assert_type(await triple.async_handle(awaited.id).result(), Order).quantity == 3
    with pytest.raises(ValueError, match="must be int"):
        subtract.enqueue("one")  # type: ignore[arg-type]
    with pytest.raises(TypeError, match="missing"):
        await triple.using(delay=1).aenqueue()  # type: ignore[call-arg]


@app.task(priority=10, finish=True, cron="0 9 * * *", tz="Europe/Berlin")
def word(text: str = "a") -> str:
    return text


@app.task(limit=2, rate=(100, timedelta(minutes=1)))
def sentence(job: emq.SyncJob, separator: str) -> str:
    job.progress("joining")
    return separator.join(assert_type(job.results(word), list[str]))


async def test_prepared_calls_keep_their_types(emq_worker: Callable[[emq.App], emq.WorkerStats]) -> None:
    calls = [assert_type(word.using(priority=1).prepare(text), emq.PreparedCall[str]) for text in "ab"]
    flow = assert_type(sentence.prepare("-").after(*calls).enqueue(), emq.SyncTaskHandle[str])
    assert_type(app.enqueue_many([word.prepare()]), list[emq.SyncTaskHandle[str]])
    assert_type(await app.aenqueue_many([word.prepare()]), list[emq.TaskHandle[str]])
    assert_type(word.queue.admin.paused(), bool)
    emq_worker(app)

    assert (flow.result(), assert_type(sentence(held_job(), "-"), str)) == ("a-b", "")
    with pytest.raises((TypeError, ValueError)):
        word.prepare(7)  # type: ignore[arg-type]
    with pytest.raises(emq.MalformedArgument):
        word.using(priority="high")  # type: ignore[arg-type]
    with pytest.raises(emq.MalformedArgument):
        sentence.prepare("-").after(calls)  # type: ignore[arg-type]
    with pytest.raises(emq.MalformedArgument):
        emq.App(middleware=[lambda job, call_next, extra: None])  # type: ignore[list-item]


@app.task
def export_failed(number: int) -> None: ...


@app.task(on_dead=export_failed)
async def export(job: emq.HeldJob, number: int) -> str:
    return job.queue


async def test_hooks_and_chosen_queues_keep_their_types(
    emq_worker: Callable[[emq.App], emq.WorkerStats],
) -> None:
    id = assert_type(export.using(queue="urgent").enqueue(1), emq.SyncTaskHandle[str]).id
    emq_worker(app)

    assert assert_type(export.handle(id, queue="urgent").result(), str) == "urgent"
    assert assert_type(await export.async_handle(id, queue="urgent").result(), str) == "urgent"
    with pytest.raises(emq.MalformedQueue):
        export.using(queue=7)  # type: ignore[arg-type]
    with pytest.raises(emq.MalformedArgument):
        app.task(on_dead=print)  # type: ignore[call-overload]
    with pytest.raises(TypeError):
        export.using(countdown=1)  # type: ignore[call-arg]
    with pytest.raises(AttributeError):
        export.delay(1)  # type: ignore[attr-defined]
