"""A task with ``process=True`` takes its job, whose methods reach the server through the worker."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

import emq
from emq.results import Children, details_in, with_details
from emq.testing import held_job, run_until_empty
from emq.worker.tasks.child_job import REQUEST_PREFIX, JobFields, WorkerRecords, answer, read_answer
from tests.emq.tasks.child_job_tasks import app, chatter, double, export, outlast, total

pytestmark = pytest.mark.slow

ONE_SLOT = emq.WorkerOptions(concurrency=1)


async def test_a_child_has_its_job_s_facts_and_records(default_queue, tmp_path):
    at = datetime(2026, 1, 8, 22, 55, tzinfo=UTC)
    handle = await export.using(at=at, lane="acme").aenqueue(tmp_path / "report")

    await run_until_empty(default_queue, emq.tasks(app), options=ONE_SLOT, skip_delays=True)

    facts = [b"\xff\n", "2026-01-08T23:55:00+01:00", "default", "acme", True]
    assert (tmp_path / "report").read_text() == f"{handle.id} {facts}"
    assert sorted(await default_queue.admin.logs(handle.id)) == sorted(f"é\n{number}" for number in range(20))
    assert await handle.progress() == "50"


async def test_a_child_reads_results_and_cannot_use_an_earlier_job(default_queue):
    flow = total.prepare().after(double.prepare(1), double.prepare(2))
    alone, parent, late = await app.aenqueue_many([total.prepare(), flow, outlast.prepare()])

    await run_until_empty(default_queue, emq.tasks(app), options=ONE_SLOT)

    first, second = sorted([await alone.result(), await parent.result()], key=len)
    refusals = ["EmqError", "EmqError", "MalformedPayload"]
    assert ({first[0], second[0]}, first[1]) == ({0, 6}, second[1])
    assert (first[2:], second[2:]) == (refusals, [*refusals, "LeaseLost", "LeaseLost"])
    assert await late.result() == [True, True]


@pytest.mark.thorough
async def test_requests_do_not_extend_the_timeout(default_queue):
    handle = await chatter.aenqueue()

    await run_until_empty(default_queue, emq.tasks(app))

    with pytest.raises(emq.Died, match="longer than 300 ms"):
        await handle.result()


async def test_a_child_is_told_of_a_lost_lease():
    job = held_job()
    job.lease.lose()

    replies = [await answer(job, REQUEST_PREFIX + method + b"\n") for method in (b"lease", b"checkpoint")]

    assert read_answer(replies[0]) == 0
    with pytest.raises(emq.LeaseLost, match=job.id):
        read_answer(replies[1])


@pytest.mark.parametrize(
    "error", [emq.ServerRefused("OOM", "full"), emq.Uncertain("lost"), emq.NotSent("down")]
)
async def test_a_child_gets_the_worker_s_error(monkeypatch, error):
    async def fail(*_):
        raise error

    monkeypatch.setattr(emq.HeldJob, "checkpoint", fail)
    reply = await answer(held_job(), REQUEST_PREFIX + b"checkpoint\n")

    with pytest.raises(type(error)) as raised:
        read_answer(reply)
    assert (str(raised.value), vars(raised.value)) == (str(error), vars(error))


async def test_a_child_gets_its_children_s_bytes_details_and_failures():
    children = Children({"a": with_details(b"\xff1", '"é"'.encode()), "b": b""}, {"c": "ValueError: é"})
    job = held_job(children=children)
    reply = await answer(job, REQUEST_PREFIX + b"children\n")

    copy = await WorkerRecords(JobFields.of(job), lambda _: reply).children(job.lease)

    assert (copy, details_in(copy.results["a"])) == (children, '"é"'.encode())
