"""Only a task's call gives a name to metrics, the journal and heartbeats. Other payloads may hold private text."""

from __future__ import annotations

import asyncio
import json

import pytest

import emq
from emq.monitoring.journal import NO_TASK, read_tasks, read_workers
from emq.worker.upkeep import heartbeat
from tests.support.log_events import records
from tests.support.waiting import running, until

TEXT = "Write to a@mail.example"
NOT_CALLS = [
    json.dumps({"task": TEXT}),
    json.dumps({"task": TEXT, "due": 3}, separators=(",", ":")),
    json.dumps({"task": TEXT, "arguments": "for and against"}),
    json.dumps({"task": TEXT, "tool": {"arguments": {}}}),
    json.dumps({"task": TEXT, "note": '"arguments": {}'}),
    "emq:trace {}\n" + json.dumps({"task": TEXT}),
]


async def fail(job: emq.HeldJob) -> None:
    raise emq.Dead("no")


@pytest.mark.parametrize("payload", NOT_CALLS)
async def test_a_plain_payload_is_counted_without_a_name(jobs, caplog, payload):
    await jobs.enqueue(emq.mint("JOB"), payload)

    await (worker := emq.Worker(jobs, fail)).run(until_empty=True)

    assert (worker.stats.dead, worker.stats.task_runs, worker.stats.task_failures) == (1, {}, {})
    assert [task.name for task in await read_tasks(jobs)] == [NO_TASK]
    assert [record.job_task for record in records(caplog, "emq.worker.dead_lettered")] == [None]


async def test_a_heartbeat_does_not_quote_a_plain_payload(jobs, monkeypatch):
    monkeypatch.setattr(heartbeat, "NEWS_INTERVAL_S", 0.005)
    release = asyncio.Event()

    async def handle(job: emq.HeldJob) -> None:
        await release.wait()

    await jobs.enqueue(emq.mint("JOB"), NOT_CALLS[0])
    async with running(emq.Worker(jobs, handle)):
        (row,) = await until(lambda: read_workers(jobs), holds=lambda rows: rows and rows[0].running)
        release.set()

    assert row.running[0].task == NO_TASK


async def test_calls_keep_their_names_with_a_trace_or_further_fields(jobs):
    divide = emq.App().task(name="divide", attempts=1)(lambda by: 1 // by)
    by_hand = json.dumps({"task": "divide", "origin": "shop", "arguments": {"by": 1}})
    payloads = [divide.payload(0), "emq:trace {}\n" + divide.payload(1), by_hand]
    await jobs.enqueue_many((emq.mint("JOB"), payload) for payload in payloads)

    await (worker := emq.Worker(jobs, emq.tasks(divide))).run(until_empty=True)

    assert (worker.stats.task_runs, worker.stats.task_failures) == ({"divide": 3}, {"divide": 1})
