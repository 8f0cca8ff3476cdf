"""Middleware wraps a handler and can change its jobs, results and errors."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from typing import Any

import pytest

import emq
from emq import HeldJob
from emq.backoff import fixed
from emq.errors import MalformedArgument
from emq.worker.options import Middleware, WorkerOptions
from emq.worker.worker import Worker
from tests.support.waiting import running, until

Next = Callable[[Any], Awaitable[object]]


def recording_middleware(calls: list[str], name: str) -> Middleware:
    async def note(given: Any, call_next: Next) -> object:
        calls.append(f"{name} begins")
        try:
            return await call_next(given)
        finally:
            calls.append(f"{name} ends")

    return note


@pytest.mark.parametrize("kind", ["handler", "batch"])
async def test_first_middleware_is_outermost_for_single_and_batch_handlers(
    conn: emq.Connector, jobs: emq.Queue, queue: str, kind: str
) -> None:
    await jobs.enqueue(emq.mint("JOB"), "a letter")
    calls: list[str] = []

    async def handle(given: Any) -> None:
        job = given if kind == "handler" else given[0]
        calls.append(job.payload.decode())

    options = WorkerOptions(
        middleware=[recording_middleware(calls, "one"), recording_middleware(calls, "two")]
    )
    async with running(Worker(conn.queue(queue), options=options, **{kind: handle})) as worker:  # type: ignore[arg-type]
        await until(lambda: worker.stats.completed == 1)

    assert calls == ["one begins", "two begins", "a letter", "two ends", "one ends"]


async def test_middleware_can_change_the_job_and_its_outcome(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await jobs.enqueue_many([(emq.mint("JOB"), text) for text in ("GOOD", "BAD", "SKIPPED")])
    given: list[bytes] = []

    async def lower(job: HeldJob, call_next: Callable[[HeldJob], Awaitable[object]]) -> object:
        if job.payload == b"SKIPPED":
            return None
        try:
            return await call_next(job._replace(payload=job.payload.lower()))
        except KeyError:
            return emq.Dead("it is a bad one")

    async def handle(job: HeldJob) -> None:
        given.append(job.payload)
        if job.payload == b"bad":
            raise KeyError

    async with running(
        Worker(conn.queue(queue), handle, options=WorkerOptions(middleware=[lower], concurrency=1))
    ) as worker:
        await until(lambda: worker.stats.completed + worker.stats.dead == 3)

    assert given == [b"good", b"bad"]
    assert worker.stats.dead == 1


async def test_exception_in_middleware_fails_the_attempt(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await jobs.enqueue(emq.mint("JOB"), "")
    attempts: list[int] = []

    async def refuse(batch: Sequence[HeldJob], call_next: Next) -> object:
        attempts.append(batch[0].attempt)
        if len(attempts) == 1:
            raise PermissionError("not yet")
        return await call_next(batch)

    async def handle(batch: Sequence[HeldJob]) -> None: ...

    options = WorkerOptions(middleware=[refuse], backoff=fixed(0))
    async with running(Worker(conn.queue(queue), batch=handle, options=options)) as worker:
        await until(lambda: worker.stats.completed == 1)

    assert attempts == [1, 2]


def test_worker_rejects_non_async_middleware(conn: emq.Connector, queue: str) -> None:
    def plain(job: HeldJob, call_next: Next) -> None: ...

    async def handle(job: HeldJob) -> None: ...

    with pytest.raises(MalformedArgument, match=r"^middleware must be an async function"):
        Worker(conn.queue(queue), handle, options=WorkerOptions(middleware=[plain]))  # type: ignore[list-item]
