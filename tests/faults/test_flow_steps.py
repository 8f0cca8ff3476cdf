"""Each job of a flow is claimed exactly once, wherever its producer's or signal deliverer's connection is cut."""

from __future__ import annotations

import asyncio
import contextlib
import random
import time
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from pathlib import Path

import pytest

import emq
from tests.emq.core.makers import as_strings, load_scripts
from tests.emq.flows import job, process_all
from tests.emq.lanes.consistency import A
from tests.emq.runtime.working import WorkerProcess
from tests.faults.lengths import SEED, WHOLE
from tests.support.proxy import FaultProxy


@pytest.fixture
async def proxy(real_server_url: str) -> AsyncIterator[FaultProxy]:
    await load_scripts(real_server_url)
    async with FaultProxy(real_server_url) as proxy:
        yield proxy


def mixed_flows(queue: str) -> tuple[list[emq.Flow], list[str]]:
    """Return a local flow, a cross-queue flow and a nested one in a lane, and the ids of all their jobs."""
    jobs = [job(str(at)) for at in range(11)]
    flows = [
        emq.Flow(jobs[0], jobs[1:4]),
        emq.Flow(jobs[4], [jobs[5], emq.Child(jobs[6], queue=queue)]),
        emq.Flow(
            jobs[7],
            [emq.Child(jobs[8], [jobs[9], emq.Child(jobs[10], queue=f"{queue}.far")], queue=queue)],
            group=A,
        ),
    ]
    return flows, [id for id, _ in jobs]


async def test_flows_enqueue_many_converges_on_resend_after_a_cut_at_any_command(
    proxy: FaultProxy, real_server_url: str, queue: str
) -> None:
    async with await emq.connect(real_server_url) as conn, await emq.connect(proxy.url) as cut:
        step, was_cut = 0, True
        while was_cut:
            name = f"{queue}.{step}"
            queues = [conn.queue(name), conn.queue(f"{name}.b"), conn.queue(f"{name}.b.far")]
            flows, ids = mixed_flows(f"{name}.b")

            # Cut after ``step`` commands, and process whatever was enqueued before sending everything again.
            await cut.command("GET", name)  # connect first, so that the handshake is not counted
            proxy.cut_after_commands(step, deliver=True)
            verdicts: Sequence[object] = []
            try:
                await cut.queue(name).flows.enqueue_many(flows)
                was_cut = False
            except emq.Uncertain as error:
                verdicts = error.verdicts
            proxy.heal()
            claimed = await process_all(*queues)
            again = await conn.queue(name).flows.enqueue_many(flows)
            claimed += await process_all(*queues)

            assert claimed == Counter(ids), step
            assert all(before in (None, emq.ENQUEUED) for before in verdicts)
            assert set(as_strings(again)) <= {"enqueued", "duplicate"}
            step += 1
        assert step > 4


async def test_child_results_reach_the_parent_if_the_connection_drops_at_any_command(
    proxy: FaultProxy, real_server_url: str, queue: str
) -> None:
    async with await emq.connect(real_server_url) as conn, await emq.connect(proxy.url) as cut:
        step, was_cut = 0, True
        while was_cut:
            # The parents wait for signals in another queue's outbox, which also holds a malformed one.
            above, below = conn.queue(f"{queue}.{step}"), conn.queue(f"{queue}.{step}.b")
            flows = [
                emq.Flow(job(), [emq.Child(job(), queue=below.name) for _ in range(2)]) for _ in range(3)
            ]
            await above.flows.enqueue_many(flows)
            await conn.command("RPUSH", f"emq:{{{below.name}}}:flow:outbox", "nonsense")
            assert len(await process_all(below, deliver=False)) == 6

            await cut.command("GET", below.name)
            proxy.cut_after_commands(step, deliver=True)
            cuts = proxy.counts.cuts
            with contextlib.suppress(emq.EmqError):
                await cut.queue(below.name).flows.deliver()
            was_cut = proxy.counts.cuts > cuts  # a read that is cut is repeated, and raises nothing
            proxy.heal()

            assert await process_all(above, below) == Counter(flow.job[0] for flow in flows), step
            assert await conn.command("EXISTS", f"emq:{{{below.name}}}:flow:outbox") == 0
            step += 1
        assert step > 3


@pytest.mark.timeout(300)
async def test_flows_complete_once_despite_killed_workers_and_cut_connections(
    proxy: FaultProxy, real_server_url: str, queue: str, tmp_path: Path
) -> None:
    # Each flow has ten children, half of them in another queue. Each queue has one worker.
    rng, count = random.Random(SEED), 1_000 if WHOLE else 100
    queues = [queue, f"{queue}.b"]
    flows = [
        emq.Flow(job(), [emq.Child(job(), queue=queues[at % 2]) for at in range(10)]) for _ in range(count)
    ]

    def worker(name: str) -> WorkerProcess:
        return WorkerProcess(real_server_url, name, tmp_path / name, lease_ms=500, beat_ms=100, batch=20)

    async with await emq.connect(real_server_url) as conn, await emq.connect(proxy.url) as cut:
        began, workers = time.monotonic(), [worker(name) for name in queues]
        sending = asyncio.create_task(emq.send_until_landed(cut.queue(queue).flows, flows))

        # Repeatedly cut the producer's connection and kill a worker.
        try:
            completed = 0
            while completed < 11 * count:
                await asyncio.sleep(rng.random())
                if not sending.done():
                    proxy.cut()
                if rng.random() < 0.3:
                    index = rng.randrange(2)
                    workers[index].__exit__(None, None, None)
                    workers[index] = worker(queues[index])
                completed = sum([(await conn.queue(name).counts()).completed for name in queues])
        finally:
            for process in workers:
                process.__exit__(None, None, None)
        print(f"{count} flows in {time.monotonic() - began:.1f} s; FAULTS_SEED={SEED}")

        # Each job was completed once, and nothing is left.
        assert set(as_strings(await sending)) <= {"enqueued", "duplicate"}
        assert completed == 11 * count
        assert set(as_strings(await conn.queue(queue).flows.enqueue_many(flows))) == {"duplicate"}
        assert [await conn.queue(name).claim() for name in queues] == [None, None]
