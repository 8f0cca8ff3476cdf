"""A handler that outlives its timeout or cancellation occupies its lane until it really ends."""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections.abc import Iterator

import pytest

import emq
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A, fill, find_inconsistencies, keys_of
from tests.emq.runtime.conftest import TIMEOUT_MS
from tests.support.steps import age_calls, age_on_server, extend_now
from tests.support.waiting import running, until


class Overrun:
    """A handler whose first call cannot be cancelled, and ends only when ``go`` is set."""

    def __init__(self) -> None:
        self.go = threading.Event()
        self.in_thread = True
        self.is_running = False
        self.started: list[emq.HeldJob] = []
        self.written: list[str] = []

    async def __call__(self, job: emq.HeldJob) -> None:
        self.started.append(job)
        if len(self.started) > 1:
            self.written.append(job.id)
        elif self.in_thread:
            await asyncio.to_thread(self._write_late, job)
        else:
            self.is_running = True
            while not self.go.is_set():
                with contextlib.suppress(asyncio.CancelledError):
                    await asyncio.sleep(0.005)
            self.written.append(job.id)

    def _write_late(self, job: emq.HeldJob) -> None:
        self.is_running = True
        self.go.wait(90)
        self.written.append(job.id)

    def timeout_ms(self, claim: emq.Claim) -> int | None:
        return None if self.started else TIMEOUT_MS

    async def time_out(self, worker: emq.Worker) -> None:
        await until(lambda: self.is_running)
        age_calls(worker, TIMEOUT_MS / 1_000)
        await self.until_revoked()

    async def until_revoked(self) -> None:
        await until(lambda: bool(self.started) and not self.started[0].lease.held)


@pytest.fixture
def handler() -> Iterator[Overrun]:
    overrun = Overrun()
    yield overrun
    overrun.go.set()


async def until_extended(make: Maker, key: str) -> None:
    (member,) = await make.members(key)
    deadline = await make.score(key, member)
    await until(lambda: make.score(key, member), holds=lambda score: score != deadline)
    assert await make.members(key) == [member]


@pytest.mark.parametrize(("attempts", "in_thread"), [(2, True), (1, True), (2, False)])
async def test_timed_out_handler_keeps_its_ordered_lane(
    make: Maker, handler: Overrun, attempts: int, in_thread: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("emq.worker.running.dispatcher.CANCEL_TIMEOUT_S", 0.01)
    await make.jobs.lanes.limit(A, 1, ordered=True)
    first, second = await fill(make.jobs.lanes, A, 2)
    handler.in_thread = in_thread
    options = emq.WorkerOptions(timeout_ms=handler.timeout_ms, max_attempts=attempts, backoff=lambda _: 0)

    async with running(emq.Worker(make.jobs, handler, options=options)) as worker:
        await handler.time_out(worker)
        await make.waiting()  # a job outside the lane runs meanwhile
        await until(lambda: worker.stats.completed >= 1)
        assert await make.members(make.keys.active) == [first]
        handler.go.set()
        await until(lambda: worker.stats.completed == attempts + 1)

    assert handler.written[1:] == [first] * attempts + [second]
    assert (worker.stats.retried + worker.stats.dead, worker._dispatcher.settler.overdue) == (1, [])


async def test_timed_out_thread_keeps_its_lease_and_is_charged_at_shutdown(
    make: Maker, handler: Overrun
) -> None:
    id = await make.waiting()
    options = emq.WorkerOptions(timeout_ms=handler.timeout_ms, grace_ms=1)

    async with running(emq.Worker(make.jobs, handler, options=options)) as worker:
        await handler.time_out(worker)
        await age_on_server(make.jobs, 20)
        await extend_now(worker)
        await age_on_server(make.jobs, 15)
        assert (await make.jobs.reap(), await make.members(make.keys.active)) == (0, [id])
        assert [(each.jobs[0].id, each.timed_out) for each in worker._dispatcher.settler.overdue] == [
            (id, True)
        ]

    assert (worker.stats.retried, worker.stats.released) == (1, 0)
    assert await make.field(id, "last_error") == b"the handler took longer than 600000 ms"


@pytest.mark.slow
@pytest.mark.parametrize("noticed", [True, False])
async def test_cancelled_job_keeps_its_place_in_the_lane(
    make: Maker, handler: Overrun, noticed: bool
) -> None:
    await make.jobs.lanes.limit(A, 1)
    first, second = await fill(make.jobs.lanes, A, 2)

    async with running(emq.Worker(make.jobs, handler)) as worker:
        await until(lambda: handler.is_running)
        await make.jobs.cancel(first)
        assert await make.in_flight(A) == 1
        assert await make.jobs.lanes.recount() == 0
        assert await make.jobs.lanes.claim() is None
        if noticed:
            await handler.until_revoked()
            await until_extended(make, make.keys.stopping)
        handler.go.set()
        await until(lambda: worker.stats.completed == 1)

    assert handler.written == [first, second]
    assert await find_inconsistencies(make.conn, make.jobs.name) == []
    assert "stopping" not in await keys_of(make.conn, make.jobs.name)


async def test_place_of_a_cancelled_job_is_freed_when_its_worker_has_died(make: Maker) -> None:
    await make.jobs.lanes.limit(A, 1)
    first, second = await fill(make.jobs.lanes, A, 2)
    await make.jobs.lanes.claim_any_and_look(1, vacates=True)
    await make.expire_lease(first)
    await make.jobs.admin.remove(first)
    assert await make.jobs.lanes.claim() is None

    await make.jobs.reap()

    assert [claim.id for claim in await make.jobs.lanes.claim_batch(2)] == [second]
    assert await find_inconsistencies(make.conn, make.jobs.name) == []
