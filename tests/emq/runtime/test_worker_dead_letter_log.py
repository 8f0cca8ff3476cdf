"""A worker logs exactly one error for each dead letter, with its task, queue and reason."""

from __future__ import annotations

import asyncio
import logging

import pytest

import emq
from emq.scripts import script
from emq.testing import run_until_empty
from tests.emq.core.makers import Maker
from tests.emq.tasks.process_tasks import give_up, give_up_in_child
from tests.support.log_events import records
from tests.support.proxy import FaultProxy
from tests.support.waiting import running, until

app = emq.App()


@app.task(attempts=2)
async def send(how: str) -> None:
    if how == "dead":
        raise emq.Dead("no address")
    if how == "again":
        raise emq.Again(error="busy")
    raise ValueError("jam")


@app.task(attempts=1, timeout=0.01)
async def hang() -> None:
    await asyncio.Event().wait()


@app.task(attempts=1)
async def charge() -> None:
    await asyncio.Event().wait()


HANDLER = emq.tasks(send, hang, charge)


async def assert_logged(jobs: emq.Queue, tasks: dict[str, str], caplog: pytest.LogCaptureFixture) -> None:
    letters = await jobs.dead_letters.browse()
    errors = [record for record in caplog.records if record.levelno >= logging.ERROR]
    assert errors == records(caplog, "emq.worker.dead_lettered")
    assert {letter.id for letter in letters} == set(tasks)
    for letter in letters:
        (line,) = (
            error.getMessage() for error in errors if f"dead-lettered {letter.id}" in error.getMessage()
        )
        assert all(part in line for part in (tasks[letter.id], jobs.name, letter.reason))


async def test_every_kind_of_failure(make: Maker, caplog: pytest.LogCaptureFixture) -> None:
    expired = await make.waiting(charge.payload().encode())
    await make.jobs.claim()
    await make.expire_lease(expired)
    tasks = {expired: "task charge", await make.waiting(hang.payload().encode()): "task hang"}
    tasks |= {
        await make.waiting(send.payload(how).encode()): "task send" for how in ("dead", "again", "raise")
    }
    tasks[await make.waiting(b"not a call")] = ""

    await run_until_empty(make.jobs, HANDLER)

    await assert_logged(make.jobs, tasks, caplog)
    assert b"process=True" in (await make.field(expired, "last_error") or b"")


async def test_shutdown(make: Maker, caplog: pytest.LogCaptureFixture) -> None:
    id = await make.waiting(charge.payload().encode())

    async with running(emq.Worker(make.jobs, HANDLER, options=emq.WorkerOptions(grace_ms=1))) as worker:
        await until(
            lambda: any(call.override is None and call.blocked_s for call in worker._dispatcher.running)
        )
        worker.stop(grace_ms=1)

    await assert_logged(make.jobs, {id: "task charge"}, caplog)


async def test_lost_reply(
    proxy: FaultProxy, direct_jobs: emq.Queue, caplog: pytest.LogCaptureFixture
) -> None:
    id = await Maker(direct_jobs.conn, direct_jobs.name).waiting(send.payload("dead").encode())
    proxy.cut_after_commands(1, match=script("retry").sha)

    async with emq.connect(proxy.url) as conn:
        stats = await run_until_empty(conn.queue(direct_jobs.name), HANDLER)

    assert (proxy.counts.cuts, stats.dead) == (1, 1)
    await assert_logged(direct_jobs, {id: "task send"}, caplog)


@pytest.mark.parametrize("where", ["same queue", "other queue", "removed by another client"])
async def test_ancestors_of_a_failed_child(make: Maker, where: str, caplog: pytest.LogCaptureFixture) -> None:
    root, parent, child = hang.job(), charge.job(), send.job("dead")
    children = make.conn.queue(make.jobs.name + ".other" * (where == "other queue"))
    await make.jobs.flows.enqueue(emq.Flow(root, [emq.Flow(parent, [emq.Child(child, queue=children.name)])]))
    tasks = {root[0]: "task hang", parent[0]: "task charge"}

    if where == "removed by another client":
        await make.conn.command("DEL", make.keys.job(child[0]))
        await make.jobs.lanes.recount()
    else:
        await run_until_empty(children, HANDLER)

    await assert_logged(make.jobs, tasks | ({child[0]: "task send"} if where == "same queue" else {}), caplog)


@pytest.mark.parametrize(
    "task", [emq.App().task(attempts=1)(give_up), give_up_in_child], ids=["thread", "process"]
)
async def test_cause_of_an_outcome(
    jobs: emq.Queue, task: emq.AppTask, caplog: pytest.LogCaptureFixture
) -> None:
    cause = "ConnectionError: no route"
    reasons = {
        "chained": f"asked to try again: {cause}",
        "implicit": f"asked to try again: {cause}",
        "suppressed": "asked to try again",
        "explained": "busy",
        "dead": "gone",
    }
    calls = {how: task.job(how) for how in reasons}
    await jobs.enqueue_many(calls.values())

    await run_until_empty(jobs, emq.tasks(task), options=emq.WorkerOptions(concurrency=1))

    logged = {one.job_id: caplog.handler.format(one) for one in records(caplog, "emq.worker.dead_lettered")}
    for how, (id, _) in calls.items():
        letter = await jobs.dead_letters.peek(id)
        assert letter.reason == reasons[how]
        assert (cause in logged[id]) == (cause in letter.traceback) == (how != "suppressed")
