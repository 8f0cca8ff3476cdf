"""A program in the style of early 0.1.0 passes mypy and pyright."""

from typing import assert_type

import emq
from emq.metrics import of_queue


async def test_legacy_names_and_call_forms_are_typed(valkey_url: str, queue: str) -> None:
    async def fail(job: emq.HeldJob) -> None:
        raise emq.Dead(job.payload.decode())

    async with await emq.connect(valkey_url) as conn, await emq.lease_node(conn):
        jobs = emq.Jobs(conn, queue)
        await jobs.enqueue(emq.mint("JOB"), "no address")
        worker = emq.Worker(conn, jobs.queue, each=fail, options=emq.WorkerOptions(backoff=emq.fixed(0)))
        await worker.run(until_empty=True)

        [letter] = assert_type(await emq.DeadLetters(conn, queue).browse(), list[emq.DeadLetter])
        metrics = assert_type(await of_queue(conn, queue), list[emq.Metric])

    assert letter.reason == "no address"
    assert metrics[0].samples[queue, "dead"] == 1
