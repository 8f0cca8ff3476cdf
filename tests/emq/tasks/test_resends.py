"""An enqueue whose reply is lost is sent again, and a task with a single attempt still runs once."""

from __future__ import annotations

import asyncio
import contextlib
from datetime import UTC, datetime
from unittest.mock import AsyncMock

import pytest

import emq
from emq.queue import outgoing
from emq.queue.send_options import SendOptions
from emq.scripts import script
from emq.testing import run_until_empty
from tests.emq.core.makers import load_scripts
from tests.support.proxy import FaultProxy
from tests.support.waiting import running, until


@pytest.mark.core
@pytest.mark.parametrize("remember_ms", [0, 1, 300_000])
@pytest.mark.parametrize("method", ["enqueue", "aenqueue"])
@pytest.mark.parametrize(("own", "workers"), [(1, 20), (None, 1)], ids=["task's limit", "worker's limit"])
@pytest.mark.parametrize("value", [None, "paid"])
async def test_a_single_attempt_runs_once_if_it_ends_before_the_resend(
    valkey_url, jobs, remember_ms, method, own, workers, value
):
    runs = []
    await load_scripts(valkey_url)
    async with FaultProxy(valkey_url) as proxy:

        @emq.App(proxy.url).task(queue=jobs.name, attempts=own)
        def charge():
            runs.append(value)
            return value

        await charge.queue.acall(lambda queue: queue.counts())
        proxy.mute()
        queue = jobs.conn.queue(jobs.name, remember_ms=remember_ms)
        options = emq.WorkerOptions(max_attempts=workers)
        async with running(emq.Worker(queue, emq.tasks(charge), options=options)) as worker:
            send = charge.aenqueue() if method == "aenqueue" else asyncio.to_thread(charge.enqueue)
            sending = asyncio.create_task(send)
            await until(lambda: worker.stats.completed == 1)
            await asyncio.sleep(0.005)  # longer than the shortest `remember_ms`
            proxy.heal()
            handle = await sending

    counts = await jobs.counts()
    assert (counts.completed, counts.waiting, len(runs), handle.duplicate) == (1, 0, 1, False)


@pytest.mark.parametrize("remember_ms", [0, 20_000])
async def test_the_result_expires_on_time_although_the_id_stays_taken(conn, queue, remember_ms):
    jobs = conn.queue(queue, remember_ms=remember_ms)
    charge = emq.App(conn.url).task(queue=queue, name="charge", attempts=1)(lambda: "paid")
    handle = await charge.aenqueue()
    await run_until_empty(jobs, emq.tasks(charge))
    row = emq.Keyspace(queue).job(handle.id)

    assert await conn.command("HEXISTS", row, "result") == bool(remember_ms)
    if remember_ms:
        assert (await handle.status(), await handle.result()) == ("completed", "paid")
        await conn.command("PEXPIRE", row, await conn.command("PTTL", row) - remember_ms)

    assert await handle.status() == "absent"
    with pytest.raises(emq.Gone):
        await handle.result()
    assert (await charge.using(id=handle.id).aenqueue()).duplicate
    assert 0 < await conn.command("PTTL", row) <= 60_000


async def test_other_jobs_leave_no_marker_if_nothing_is_remembered(conn, queue):
    async def raw_handler(job): ...

    jobs = conn.queue(queue, remember_ms=0)
    retried = emq.App().task(name="retried", attempts=2)(lambda: None)
    for handler in (raw_handler, emq.tasks(retried)):
        id, payload = retried.job()
        await jobs.enqueue(id, payload)

        await run_until_empty(jobs, handler, options=emq.WorkerOptions(max_attempts=1))

        assert await conn.command("EXISTS", emq.Keyspace(queue).job(id)) == 0


@pytest.mark.parametrize("attempts", [1, 2])
async def test_a_single_attempt_is_not_resent_once_its_id_may_be_forgotten(
    valkey_url, jobs, monkeypatch, attempts
):
    monkeypatch.setattr(outgoing, "RESEND_WITHIN_S", 0)
    await load_scripts(valkey_url)
    async with FaultProxy(valkey_url) as proxy:
        charge = emq.App(proxy.url).task(queue=jobs.name, name="charge", attempts=attempts)(lambda: None)
        proxy.cut_after_commands(1, match=script("enqueue").sha)

        with pytest.raises(emq.Uncertain) if attempts == 1 else contextlib.nullcontext():
            await charge.aenqueue()

    assert (await jobs.counts()).pending == 1


SENDS = {
    "single": lambda app, sender: sender.aenqueue(),
    "prepared": lambda app, sender: sender.prepare().aenqueue(),
    "batch": lambda app, sender: app.aenqueue_many([sender.prepare(), sender.prepare()]),
}


@pytest.mark.slow
@pytest.mark.parametrize("way", SENDS)
async def test_a_refused_resend_leaves_the_outcome_uncertain(jobs, monkeypatch, way):
    send_alike, sends = outgoing._send_alike, []

    async def lose_reply_and_then_refuse(queue, ids, *columns):
        if sends:
            return [emq.Refused("READONLY", "a replica")] * len(ids), ids
        sends.append(await send_alike(queue, ids, *columns))
        raise emq.Uncertain("the connection was lost")

    monkeypatch.setattr(outgoing, "_send_alike", lose_reply_and_then_refuse)
    app = emq.App(jobs.conn.url)

    with pytest.raises(emq.Uncertain):
        await SENDS[way](app, app.task(queue=jobs.name, name="work")(lambda: None))

    assert (await jobs.counts()).pending == 1 + (way == "batch")


@pytest.mark.slow
@pytest.mark.parametrize("way", SENDS)
@pytest.mark.parametrize("year", [1969, 2001])
async def test_a_time_in_the_past_is_due_at_once_however_the_call_is_sent(jobs, way, year):
    app = emq.App(jobs.conn.url)
    task = app.task(queue=jobs.name, name="work")(lambda: None)

    await SENDS[way](app, task.using(at=datetime(year, 1, 1, tzinfo=UTC)))

    assert (await run_until_empty(jobs, emq.tasks(app))).completed == 1 + (way == "batch")


@pytest.mark.parametrize("attempts", [1, 2])
async def test_a_flow_is_not_resent_late_if_a_descendant_has_a_single_attempt(jobs, monkeypatch, attempts):
    lose_reply = AsyncMock(side_effect=emq.Uncertain("the connection was lost"))
    monkeypatch.setattr(outgoing, "_send_alike", lose_reply)
    monkeypatch.setattr(outgoing, "RESEND_WITHIN_S", 0)
    app = emq.App(jobs.conn.url)
    step, charge = (
        app.task(name="step")(lambda: None),
        app.task(name="charge", attempts=attempts)(lambda: None),
    )

    with pytest.raises(emq.Uncertain):
        await step.prepare().after(step.prepare().after(charge.prepare())).aenqueue()

    assert lose_reply.call_count == attempts


@pytest.mark.parametrize("count", [1, 2])
async def test_a_stored_job_with_a_damaged_id_is_refused_alone_as_in_a_batch(jobs, count):
    job = (jobs.name, "JOBdamaged", "{}", SendOptions(), ())

    verdicts, _ = await outgoing.send_batch(jobs.conn, outgoing.Batch(*([value] * count for value in job)))

    assert [type(verdict) for verdict in verdicts] == [emq.Refused] * count
