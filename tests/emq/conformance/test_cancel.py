"""Cancelling removes a job from any unfinished state at once and notifies its handler."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq.errors import Cancelled, LeaseLost, WrongState
from emq.queue.views import State
from emq.worker.running import cancellations
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A, fill, find_inconsistencies, keys_of
from tests.support.steps import extend_now
from tests.support.timers import NEVER_S
from tests.support.waiting import running

WITHIN_S = 20


@pytest.mark.parametrize("place", ["pending", "lane", "active", "scheduled", "reaped"])
async def test_cancel_removes_an_unfinished_job_and_keeps_its_id_reserved(
    jobs: emq.Queue, make: Maker, place: str
) -> None:
    if place == "lane":
        (id,) = await fill(jobs.lanes, A, 1)
    elif place == "pending":
        id = (await jobs.enqueue(emq.mint("JOB"), "x", key="invoice:42")).holder
    else:
        id = (await getattr(make, place)()).id

    await jobs.cancel(id)
    await jobs.cancel(id)  # resent, as after a lost reply

    assert await jobs.admin.state(id) is State.CANCELLED
    assert await find_inconsistencies(make.conn, jobs.name) == []
    assert set(await keys_of(make.conn, jobs.name)) <= {"wake:emq", "wake"}
    assert await jobs.lanes.claim_any(1) == []
    assert await jobs.enqueue(id, "again") is emq.DUPLICATE
    with pytest.raises(Cancelled):
        await jobs.result(id)


async def test_a_cancelled_job_frees_exactly_one_place_in_its_lane_when_its_handler_ends(
    jobs: emq.Queue,
) -> None:
    await fill(jobs.lanes, A, 4)
    await jobs.lanes.limit(A, 2)
    (cancelled, _), _ = await jobs.lanes.claim_any_and_look(4, vacates=True)
    await jobs.cancel(cancelled.id)
    assert await jobs.lanes.claim_batch(4) == []

    await jobs.vacate([(cancelled.id, cancelled.token, A)])

    assert len(await jobs.lanes.claim_batch(4)) == 1


async def test_cancel_refuses_a_finished_or_unknown_job(jobs: emq.Queue, make: Maker) -> None:
    done, dead = await make.gone(), await make.dead()

    for id in (done.id, emq.mint("JOB")):
        with pytest.raises(emq.Gone):
            await jobs.cancel(id)
    with pytest.raises(WrongState, match=dead.id):
        await jobs.cancel(dead.id)

    assert await jobs.admin.state(dead.id) is State.DEAD
    assert await jobs.result(done.id) == b""


@pytest.mark.parametrize("noticed_by", ["extension", "poll"])
async def test_cancel_interrupts_the_running_handler(
    jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch, noticed_by: str
) -> None:
    monkeypatch.setattr(cancellations, "POLL_INTERVAL_S", 0.005 if noticed_by == "poll" else NEVER_S)
    started, interrupted = asyncio.Event(), asyncio.Event()

    async def work(job: emq.HeldJob) -> None:
        started.set()
        try:
            await asyncio.Event().wait()
        finally:
            if job.lease.cancelled:
                interrupted.set()

    id = emq.mint("JOB")
    await jobs.enqueue(id, "x")
    result = asyncio.create_task(jobs.result(id))
    async with running(emq.Worker(jobs, work, options=emq.WorkerOptions(lease_ms=600_000))) as worker:
        async with asyncio.timeout(WITHIN_S):
            await started.wait()

            await jobs.cancel(id)

            if noticed_by == "extension":
                await extend_now(worker)
            await interrupted.wait()
            with pytest.raises(Cancelled):
                await result

    # A cancellation is counted separately from a lost lease.
    assert (worker.stats.cancelled, worker.stats.lost, worker.stats.completed) == (1, 0, 0)


async def test_checkpoint_raises_lease_lost_after_a_cancellation(
    jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Turn off the poll for cancellations, which would otherwise interrupt the handler before its checkpoint.
    monkeypatch.setattr(cancellations, "POLL_INTERVAL_S", NEVER_S)
    errors: list[tuple[str, bool]] = []

    async def work(job: emq.HeldJob) -> None:
        await jobs.cancel(job.id)
        try:
            await job.checkpoint("half")
        except LeaseLost as error:
            errors.append((str(error), job.lease.cancelled))
            raise

    await jobs.enqueue(emq.mint("JOB"), "x")
    worker = emq.Worker(jobs, work, options=emq.WorkerOptions(lease_ms=600_000))
    await worker.run(until_empty=True)

    ((message, cancelled),) = errors
    assert cancelled
    assert "was cancelled; stop, and write nothing" in message
    assert worker.stats.cancelled == 1
