"""Workers and flows: child results, waking parents, and children that crash their worker."""

from __future__ import annotations

from collections.abc import Sequence

import emq
from emq import HeldJob
from emq.results import Children
from emq.testing import held_job, run_until_empty
from emq.worker.options import WorkerOptions
from emq.worker.worker import Worker
from tests.emq.flows import job
from tests.emq.runtime.conftest import expire_lease
from tests.support.waiting import running, until


async def test_parent_reads_the_results_of_single_and_batch_handlers(conn: emq.Connector, queue: str) -> None:
    here, seen_children = conn.queue(queue), []
    parent, one, two = job("p"), job("1"), job("2")
    await here.flows.enqueue(emq.Flow(parent, [one, two]))

    async def alone(job: HeldJob) -> object:
        if job.id == parent[0]:
            seen_children.append(await job.children())
            return None
        if job.id == one[0] and job.attempt == 1:
            raise RuntimeError("not now")
        return emq.Result(job.payload * 2)

    async def together(jobs: Sequence[HeldJob]) -> object:
        return {job.id: await alone(job) for job in jobs}

    await run_until_empty(here, alone)
    again = emq.Flow(job(parent[1]), [job("3"), job("4")])
    parent = again.job
    await here.flows.enqueue(again)
    await run_until_empty(here, batch=together)

    (three, _), (four, _) = again.children  # type: ignore[misc]
    assert seen_children == [
        Children({one[0]: b"11", two[0]: b"22"}, {}),
        Children({three: b"33", four: b"44"}, {}),
    ]


async def test_idle_worker_is_woken_for_a_parent_in_another_queue(conn: emq.Connector, queue: str) -> None:
    # The tick is ten minutes, so only a wake token can start the jobs.
    here, there = conn.queue(queue), conn.queue(queue + ".b")
    options = WorkerOptions(beat_ms=600_000)

    async def handle(job: HeldJob) -> None: ...

    async with (
        running(Worker(here, handle, options=options)) as above,
        running(Worker(there, handle, options=options)) as below,
    ):
        for round in range(1, 4):
            await until(
                lambda: above._upkeep.waiting.pop is not None and below._upkeep.waiting.pop is not None
            )

            await here.flows.enqueue(emq.Flow(job(), [emq.Child(job(), queue=there.name)]))

            await until(lambda round=round: above.stats.completed == round)  # type: ignore[misc]


async def test_child_that_crashes_its_worker_is_reported_to_the_parent_as_failed(
    conn: emq.Connector, queue: str
) -> None:
    # The worker died during the child's only attempt.
    here = conn.queue(queue)
    parent, child = job(), job()
    await here.flows.enqueue(emq.Flow(parent, [emq.Child(child, on_death="ignore")]))
    assert await here.claim() is not None
    await here.isolate(child[0], 1)
    await expire_lease(conn, queue, child[0])
    seen_children: list[Children] = []

    async def handle(job: HeldJob) -> None:
        seen_children.append(await job.children())

    async with running(Worker(here, handle, options=WorkerOptions(max_attempts=1, beat_ms=50))) as worker:
        await until(lambda: worker.stats.completed == 1)

    assert "its lease expired" in seen_children[0].failures[child[0]]


async def test_a_handler_of_a_parent_can_be_tested_without_a_server() -> None:
    children = Children({"JOB0KHTOWnGLuA": b"1"}, {})

    assert await held_job(children=children).children() is children
    assert await held_job().children() == Children({}, {})
