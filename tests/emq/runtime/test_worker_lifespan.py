"""Startup and shutdown hooks, shared state, and follow-up jobs."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest

import emq
from tests.emq.runtime.conftest import enqueued


class App:
    """Records its startup and shutdown."""

    def __init__(self) -> None:
        self.steps: list[str] = []

    @asynccontextmanager
    async def lifespan(self) -> AsyncIterator[App]:
        self.steps.append("startup")
        try:
            yield self
        finally:
            self.steps.append("shutdown")


async def test_handlers_share_the_state_and_enqueue_follow_up_jobs(jobs: emq.Queue) -> None:
    app = App()
    await jobs.enqueue(emq.mint("JOB"), "first")

    async def handle(job: emq.HeldJob) -> None:
        job.state.steps.append(job.payload.decode())
        if job.payload == b"first":
            await job.source.enqueue(emq.mint("JOB"), "second")

    await emq.Worker(jobs, handle, options=emq.WorkerOptions(lifespan=app.lifespan)).run(until_empty=True)

    assert app.steps == ["startup", "first", "second", "shutdown"]


async def test_shutdown_follows_handler_cleanup_when_the_worker_is_cancelled(jobs: emq.Queue) -> None:
    app, started = App(), asyncio.Event()
    await enqueued(jobs, 1)

    async def handle(job: emq.HeldJob) -> None:
        started.set()
        try:
            await asyncio.Event().wait()
        finally:
            app.steps.append("cleanup")

    worker = emq.Worker(jobs, handle, options=emq.WorkerOptions(lifespan=app.lifespan))
    run = asyncio.create_task(worker.run())
    await started.wait()
    run.cancel()
    await worker.stopped()

    assert app.steps == ["startup", "cleanup", "shutdown"]


async def test_a_failed_startup_claims_nothing(jobs: emq.Queue) -> None:
    await enqueued(jobs, 1)

    def lifespan() -> Any:
        raise ConnectionError("no database")

    async def handle(job: emq.HeldJob) -> None: ...

    worker = emq.Worker(jobs, handle, options=emq.WorkerOptions(lifespan=lifespan))
    with pytest.raises(ConnectionError):
        await worker.run()

    await worker.stopped()
    assert (await jobs.counts()).pending == 1


async def test_run_raises_the_error_of_a_failed_shutdown(jobs: emq.Queue) -> None:
    @asynccontextmanager
    async def lifespan() -> AsyncIterator[None]:
        yield
        raise ConnectionError("no database")

    async def handle(job: emq.HeldJob) -> None: ...

    worker = emq.Worker(jobs, handle, options=emq.WorkerOptions(lifespan=lifespan))
    with pytest.raises(ConnectionError):
        await worker.run(until_empty=True)


async def undecorated() -> AsyncIterator[None]:
    yield


@pytest.mark.parametrize("lifespan", [undecorated, App.lifespan, App().lifespan(), "app:lifespan"])
def test_a_lifespan_must_be_a_context_manager_factory(lifespan: Any) -> None:
    with pytest.raises(emq.MalformedArgument, match="lifespan must be"):
        emq.WorkerOptions(lifespan=lifespan)
