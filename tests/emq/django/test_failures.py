"""Django's signals and results agree with the worker on what becomes of a failed task."""

from __future__ import annotations

import asyncio
import sys
import threading

import pytest

import emq
from emq.results import Unrunnable
from tests.emq.django.in_process import django_handler, django_project, django_task, in_view
from tests.support.log_events import records
from tests.support.steps import age_calls, age_on_server
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("error", "attempts", "state", "used"),
    [
        (KeyError(), 1, "dead", 1),
        (KeyError(), 2, "scheduled", 1),
        (emq.Again(), 1, "dead", 1),
        (emq.Again(), 2, "scheduled", 1),
        (emq.Dead("no"), 2, "dead", 1),
        (emq.Later(delay_ms=600_000), 1, "scheduled", 0),
        (Unrunnable("needs a newer worker"), 1, "scheduled", 0),
    ],
    ids=repr,
)
async def test_a_task_finishes_exactly_when_its_job_dies(valkey_url, jobs, error, attempts, state, used):
    async def fail() -> None:
        worker.stop_claiming()
        raise error

    def on_finished(task_result, **_) -> None:
        finished.append((task_result.status, len(task_result.errors)))

    finished = []
    with django_project(valkey_url, [jobs.name], None):
        from emq.django import options
        from emq.django.framework import signals

        task = django_task(options(attempts=attempts, backoff=600)(fail), queue_name=jobs.name)
        result = in_view(task.enqueue)
        worker = emq.Worker(jobs, django_handler())
        signals.task_finished.connect(on_finished)
        try:
            await worker.run(until_empty=True)
        finally:
            signals.task_finished.disconnect(on_finished)

        in_view(result.refresh)

    assert (await jobs.admin.state(result.id.split("-")[-2]), result.attempts) == (state, used)
    assert finished == ([("FAILED", 1)] if state == "dead" else [])
    assert result.is_finished == (state == "dead")


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
async def test_a_def_task_that_drops_an_aenqueue_fails(valkey_url, jobs):
    def forget_to_await() -> None:
        task.aenqueue()

    def on_finished(task_result, **_) -> None:
        finished.append(task_result.status)

    finished = []
    with django_project(valkey_url, [jobs.name], None):
        from emq.django.framework import signals

        task = django_task(forget_to_await, queue_name=jobs.name)
        result = in_view(task.enqueue)
        signals.task_finished.connect(on_finished)
        try:
            await emq.Worker(jobs, django_handler()).run(until_empty=True)
        finally:
            signals.task_finished.disconnect(on_finished)
        in_view(result.refresh)

    assert finished == ["FAILED"]
    assert "aenqueue() without awaiting it" in result.errors[-1].traceback


@pytest.fixture
def finished(valkey_url, jobs):
    """Configure Django. Each ``task_finished`` adds its status, its last error and the exception being handled."""

    def receive(task_result, **_) -> None:
        with pytest.raises(RuntimeError):  # a receiver may use the ORM, which refuses an event loop
            asyncio.get_running_loop()
        errors = [error.exception_class for error in task_result.errors[-1:]]
        finished.append((task_result.status, *errors, sys.exc_info()[0]))

    finished = []
    with django_project(valkey_url, [jobs.name], None):
        from emq.django.framework import signals

        signals.task_finished.connect(receive)
        yield finished
        signals.task_finished.disconnect(receive)


def enqueue(function, jobs, **options):
    from emq.django import options as emq_options

    return in_view(django_task(emq_options(**options)(function), queue_name=jobs.name).enqueue)


async def test_a_timeout_finishes_a_task_once_although_its_thread_still_runs(jobs, finished):
    def overrun() -> None:
        started.set()
        may_return.wait(60)

    started, may_return = threading.Event(), threading.Event()
    enqueue(overrun, jobs, timeout=600)
    async with running(
        emq.Worker(jobs, django_handler(), options=emq.WorkerOptions(max_attempts=1))
    ) as worker:
        await until(started.is_set)
        age_calls(worker, 601)
        await until(lambda: finished)
        may_return.set()
        await until(lambda: not worker.stats.overdue)

    assert finished == [("FAILED", TimeoutError, TimeoutError)]


async def test_a_timeout_before_the_last_attempt_does_not_finish_a_task(jobs, finished):
    async def hang() -> None:
        started.set()
        await asyncio.Event().wait()

    started = asyncio.Event()
    enqueue(hang, jobs, timeout=600, attempts=2, backoff=600)
    async with running(emq.Worker(jobs, django_handler())) as worker:
        await started.wait()
        age_calls(worker, 601)
        await until(lambda: worker.stats.retried)

    assert finished == []


async def test_a_shutdown_that_kills_a_task_finishes_it(jobs, finished, monkeypatch):
    async def load_slowly(*args):
        await asyncio.sleep(0.1)
        return await load(*args)

    from emq.django.records import load

    monkeypatch.setattr("emq.django.project_workload.load", load_slowly)

    async def hang() -> None:
        worker.stop(grace_ms=0)
        await asyncio.Event().wait()

    enqueue(hang, jobs, attempts=1)
    worker = emq.Worker(jobs, django_handler())
    await worker.run()

    assert finished == [("FAILED", emq.Died, emq.Died)]


async def crash(jobs) -> None:
    """Leave a job as a worker does that was killed while running it."""
    claim = await jobs.claim()
    await jobs.checkpoint(claim.id, claim.token, '{"attempts": []}', lease_ms=60_000)
    await age_on_server(jobs, 3_600)


async def test_the_next_worker_finishes_a_task_whose_worker_crashed(jobs, finished):
    def crashed() -> None: ...

    enqueue(crashed, jobs, attempts=1)
    await crash(jobs)

    await emq.Worker(jobs, django_handler()).run(until_empty=True)

    assert finished == [("FAILED", emq.Died, emq.Died)]


async def test_a_report_that_fails_is_logged_and_the_next_is_made(jobs, finished, monkeypatch, caplog):
    def crashed() -> None: ...

    async def fail_once(*args):
        monkeypatch.setattr(project_workload, "load", load)
        raise emq.NotSent("the server is down")

    from emq.django import project_workload

    load = project_workload.load
    for _ in range(2):
        enqueue(crashed, jobs, attempts=1)
        await crash(jobs)
    monkeypatch.setattr(project_workload, "load", fail_once)

    await emq.Worker(jobs, django_handler()).run(until_empty=True)

    assert (len(finished), len(records(caplog, "emq.worker.death_report_failed"))) == (1, 1)


async def test_cancel_stops_a_running_async_task_without_finishing_it(jobs, finished):
    async def hang() -> None:
        started.set()
        await asyncio.Event().wait()

    started = asyncio.Event()
    result = enqueue(hang, jobs)
    async with running(emq.Worker(jobs, django_handler())) as worker:
        await started.wait()
        await asyncio.to_thread(result.cancel)
        await until(lambda: worker.stats.cancelled)

    assert finished == []


async def test_until_empty_runs_the_task_that_a_receiver_enqueues_after_a_crash(jobs, finished):
    def crashed() -> None: ...

    def clean_up() -> None: ...

    def receive(task_result, **_) -> None:
        if task_result.status == "FAILED":
            worker_is_idle.wait(60)
            enqueue(clean_up, jobs)

    async def drained() -> None:
        if worker.stats.dead:
            worker_is_idle.set()
        await original_drained()

    from emq.django.framework import signals

    enqueue(crashed, jobs, attempts=1)
    await crash(jobs)
    worker, worker_is_idle = emq.Worker(jobs, django_handler()), threading.Event()
    original_drained, worker._upkeep.deaths.drain = worker._upkeep.deaths.drain, drained
    signals.task_finished.connect(receive)
    try:
        await worker.run(until_empty=True)
    finally:
        signals.task_finished.disconnect(receive)

    assert [status for status, *_ in finished] == ["FAILED", "SUCCESSFUL"]
