"""Defining tasks and running their jobs."""

from __future__ import annotations

import asyncio
import functools
import itertools
import sys
import threading
from datetime import date, timedelta
from typing import TYPE_CHECKING, Any

import pytest

import emq
from emq.errors import Died, MalformedArgument, ResultError
from emq.testing import held_job, run_until_empty

if TYPE_CHECKING:
    from decimal import Decimal

app = emq.App("redis://queue.example")  # the fixture redirects it
DAY = date(2026, 12, 21)


@app.task
async def send_letter(to: str, copies: int = 1, *, on: date | None = None) -> str:
    """Send it."""
    return f"{copies} to {to} on {on}"


@app.task
async def second_attempt(job: emq.HeldJob, on: date) -> tuple[int, date]:
    if job.attempt == 1:
        raise emq.Again(delay_ms=0)
    return job.attempt, on


async def run(
    default_queue: emq.Queue, task: emq.AppTask[..., ..., Any], /, *args: object, **kwargs: object
) -> Any:
    """Enqueue a call, run a worker, and return the result."""
    handle = await task.aenqueue(*args, **kwargs)
    await run_until_empty(default_queue, emq.tasks(task), options=emq.WorkerOptions(max_attempts=1))
    return await handle.result(60)


async def test_several_tasks_share_a_queue(default_queue: emq.Queue) -> None:
    calls = [send_letter.job("Ada"), second_attempt.job(DAY), send_letter.job("Bert", 2, on=DAY)]
    assert await default_queue.enqueue_many(calls) == [emq.ENQUEUED] * 3

    stats = await run_until_empty(default_queue, emq.tasks(sys.modules[__name__]))

    assert (stats.completed, stats.retried) == (3, 1)
    results = [await default_queue.result(id) for id, _ in calls]
    assert results == [b'"1 to Ada on None"', b'[2,"2026-12-21"]', b'"2 to Bert on 2026-12-21"']


async def test_a_task_can_be_called_directly() -> None:
    assert await send_letter("Ada", copies=3) == "3 to Ada on None"
    assert await second_attempt(held_job(attempt=2), DAY) == (2, DAY)
    assert emq.App().task(lambda a, b: a + b)(1, 2) == 3
    assert send_letter.__doc__ == "Send it."


async def test_a_task_may_have_any_kind_of_parameter_or_none_annotated(default_queue: emq.Queue) -> None:
    @emq.App().task
    async def mixed(
        job: emq.HeldJob, first, /, second=2, *days: date, queue="q", self=None, **rest: date
    ) -> str:
        return repr((job.attempt, first, second, days, queue, self, rest))

    assert await run(default_queue, mixed, [1]) == repr((1, [1], 2, (), "q", None, {}))
    assert await run(default_queue, mixed, 1, 5, DAY, queue="r", self=0, days=DAY) == repr(
        (1, 1, 5, (DAY,), "r", 0, {"days": DAY})
    )


async def test_sync_tasks_run_concurrently_in_threads(default_queue: emq.Queue) -> None:
    together = threading.Barrier(3, timeout=60)

    @emq.App().task
    def meet() -> int:
        return together.wait()

    handles = [await meet.aenqueue() for _ in range(3)]
    await run_until_empty(default_queue, emq.tasks(meet), options=emq.WorkerOptions(concurrency=3))

    assert {await handle.result() for handle in handles} == {0, 1, 2}


async def test_async_function_under_a_sync_decorator_is_awaited(default_queue: emq.Queue) -> None:
    @functools.wraps(send_letter.function)
    def wrapper(*args, **kwargs):
        return send_letter(*args, **kwargs)

    assert await run(default_queue, emq.App().task(wrapper), "Ada", on=DAY) == "1 to Ada on 2026-12-21"


async def test_stop_iteration_in_a_sync_task_fails_its_job(default_queue: emq.Queue) -> None:
    with pytest.raises(Died, match="StopIteration"):
        await run(default_queue, emq.App().task(lambda: next(iter([]))))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["mail.send", 'a "quoted" \\ name', "письмо"])
async def test_task_attempts_and_backoff_override_the_worker_options(
    default_queue: emq.Queue, name: str
) -> None:
    attempts = []

    async def fail(job: emq.HeldJob, label: str) -> None:
        attempts.append(label)
        raise ValueError(label)

    own, plain = emq.App().task(name=name, attempts=3, backoff=timedelta(hours=1))(fail), emq.App().task(fail)
    await default_queue.enqueue_many([own.job("own"), plain.job("plain")])
    work = functools.partial(
        run_until_empty,
        default_queue,
        emq.tasks(own, plain),
        options=emq.WorkerOptions(max_attempts=2, backoff=emq.fixed(0)),
    )

    await work(skip_delays=timedelta(minutes=50))
    assert sorted(attempts) == ["own", "plain", "plain"]
    await work(skip_delays=True)
    assert attempts[3:] == ["own", "own"]
    letters = await default_queue.dead_letters.browse()
    assert sorted(letter.reason for letter in letters) == ["ValueError: own", "ValueError: plain"]


async def test_task_timeout_does_not_apply_to_other_tasks(default_queue: emq.Queue) -> None:
    timed_out = asyncio.Event()

    @emq.App().task(timeout=0.02, attempts=1)
    async def hang() -> None:
        try:
            await asyncio.Event().wait()
        finally:
            timed_out.set()

    @emq.App().task
    async def outlast() -> None:
        await timed_out.wait()

    await default_queue.enqueue_many([outlast.job(), hang.job()])
    stats = await run_until_empty(default_queue, emq.tasks(hang, outlast))

    assert (stats.completed, stats.retried, stats.dead) == (1, 0, 1)


async def test_a_task_keeps_an_old_name_as_an_alias() -> None:
    payload = send_letter.payload("Ada")
    alias = emq.App().task(name="post")(send_letter)

    assert alias.payload("Ada") == payload.replace("send_letter", "post")
    assert (
        await emq.tasks(send_letter, alias).run(held_job(alias.payload("Ada")))
    ).value == b'"1 to Ada on None"'


@pytest.mark.slow
async def test_task_can_return_an_outcome_directly(default_queue: emq.Queue) -> None:
    @emq.App().task
    async def raw() -> emq.Result:
        return emq.Result("12")

    @emq.App().task
    async def decide(good: bool) -> int | emq.Dead:
        return 1 if good else emq.Dead("no")

    assert (await run(default_queue, raw)).value == b"12"
    assert await run(default_queue, decide, True) == 1
    with pytest.raises(Died, match="no"):
        await run(default_queue, decide, False)


@pytest.mark.slow
async def test_unstorable_result_completes_the_job_but_raises_when_it_is_read(
    default_queue: emq.Queue, caplog
) -> None:
    counter = itertools.count()

    @emq.App().task
    async def unannotated():
        return next(counter), object()

    @emq.App().task
    async def unsupported() -> threading.Event:
        return threading.Event()

    for task in (unannotated, unsupported):
        with pytest.raises(ResultError, match=f"the result of task {task.name}"):
            await run(default_queue, task)
    assert (next(counter), (await default_queue.counts()).completed) == (1, 2)
    assert [record.levelname for record in caplog.records] == ["ERROR", "ERROR"]


def test_a_missing_result_is_not_mistaken_for_a_value() -> None:
    with pytest.raises(ResultError, match="cannot be decoded: it is not JSON"):
        send_letter.decode_result(b"")


@pytest.mark.parametrize(
    "payload",
    [
        "a letter",
        "[]",
        b"\xff",
        '{"task":"send_letter"}',
        '{"task":[],"arguments":{}}',
        '{"task":"a","arguments":{}}x',
    ],
)
async def test_payload_that_is_not_a_task_call_is_dead_lettered(payload: str | bytes) -> None:
    with pytest.raises(emq.Dead, match="must be a task call"):
        await emq.tasks(send_letter).run(held_job(payload))


@pytest.mark.parametrize(
    ("payload", "message"),
    [
        ('{"task":"burn_letter","arguments":{}}', "unknown task 'burn_letter'; this worker has send_letter"),
        ('{"task":"send_letter","arguments":{}}', "invalid arguments for task send_letter: 'to' is missing"),
        ('{"task":"send_letter","arguments":{"to":"Ada","cc":"Bert"}}', "'cc' is unexpected"),
        ('{ "arguments": {"to": 7}, "task": "send_letter" }', "'to': its JSON form must be str, not int"),
    ],
)
async def test_call_that_this_worker_cannot_handle_is_retried_and_logged_once(
    payload: str, message: str, caplog
) -> None:
    workload = emq.tasks(send_letter)
    for _ in range(2):
        with pytest.raises(emq.Again, match=message):
            await workload.run(held_job(payload))
    assert [record.levelname for record in caplog.records] == ["ERROR"]


async def test_value_error_raised_by_a_task_is_not_treated_as_an_argument_error() -> None:
    @emq.App().task
    async def fail(to: str) -> None:
        raise ValueError(to)

    with pytest.raises(ValueError, match="Ada"):
        await emq.tasks(fail).run(held_job(fail.payload("Ada")))


def test_an_invalid_call_is_refused_by_the_sender() -> None:
    with pytest.raises(TypeError, match="task send_letter: missing a required argument"):
        send_letter.job()
    with pytest.raises(ValueError, match=r"copies.*must be int, not str"):
        send_letter.job("Ada", copies="two")
    with pytest.raises(TypeError, match="complex"):
        send_letter.job(1j)


@pytest.mark.parametrize(
    "options",
    [{"name": ""}, {"attempts": 0}, {"attempts": True}, {"timeout": 0}, {"timeout": "1"}, {"backoff": -1}],
    ids=str,
)
def test_an_invalid_option_is_refused(options: dict[str, Any]) -> None:
    with pytest.raises(MalformedArgument, match=f"{next(iter(options))} must be"):
        emq.App().task(**options)(send_letter.function)


def test_invalid_tasks_are_refused() -> None:
    def generator():
        yield

    async def unresolved(price: Decimal) -> None: ...

    for function in (generator, "a name"):
        with pytest.raises(MalformedArgument, match="must be a regular or async function"):
            emq.App().task(function)
    with pytest.raises(MalformedArgument, match="'price' of task unresolved: name 'Decimal'"):
        emq.tasks(emq.App().task(unresolved))
    with pytest.raises(MalformedArgument, match="two tasks are named 'send_letter'"):
        emq.tasks(send_letter, emq.App().task(send_letter.function))
    with pytest.raises(MalformedArgument, match=r"decorate it with @app\.task"):
        emq.tasks(print)
    with pytest.raises(MalformedArgument, match="has no tasks"):
        emq.tasks(itertools)
