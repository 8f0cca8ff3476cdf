"""A worker handles deep flows, oversized log lines and errors that contain control characters."""

from __future__ import annotations

import logging

import pytest

import emq
from emq.limits import NOTE_BYTES
from tests.emq.flows import chain


@pytest.mark.slow
async def test_failure_propagates_up_a_deep_flow_in_bounded_steps(jobs: emq.Queue) -> None:
    await jobs.flows.enqueue(chain(1_100))
    (leaf,) = await jobs.claim_batch(1)

    await jobs.retry(leaf.id, leaf.token, max_attempts=1, error="failed")
    assert (await jobs.counts()).dead == 1 + 500

    async def handler(job: emq.HeldJob) -> None:
        raise AssertionError("no parent may run")

    await emq.Worker(jobs, handler).run(until_empty=True)
    counts = await jobs.counts()
    assert (counts.dead, counts.failed, counts.parents) == (1_100, 1_100, 0)


async def test_oversized_log_line_does_not_fail_the_job(jobs: emq.Queue) -> None:
    async def handler(job: emq.HeldJob) -> None:
        await job.log("x" * NOTE_BYTES)
        await job.log("é" * NOTE_BYTES)
        await job.log("file \udcff")
        stored.extend(await jobs.admin.logs(job.id))

    stored: list[str] = []
    await jobs.enqueue(emq.mint("JOB"), "")
    await emq.Worker(jobs, handler).run(until_empty=True)

    assert (await jobs.counts()).completed == 1
    assert stored[0] == "x" * NOTE_BYTES
    assert stored[1].endswith("é… [truncated from 2,097,152 bytes]")
    assert stored[2] == "file \\udcff"


async def test_handler_error_is_escaped_under_any_standard_formatter(
    jobs: emq.Queue, caplog: pytest.LogCaptureFixture
) -> None:
    async def handler(job: emq.HeldJob) -> None:
        raise ValueError(job.payload.decode())

    await jobs.enqueue(emq.mint("JOB"), "\x1b[2J\r\x9b")
    await emq.Worker(jobs, handler, options=emq.WorkerOptions(max_attempts=1)).run(until_empty=True)

    (record,) = (record for record in caplog.records if record.exc_info)
    assert logging.Formatter().format(record).endswith(r"ValueError: \u001b[2J\u000d\u009b")
