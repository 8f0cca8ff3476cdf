"""The helpers in emq.testing."""

from __future__ import annotations

import contextlib
from datetime import timedelta

import pytest

import emq
from emq.errors import LeaseLost
from emq.testing import held_job, run_until_empty


@pytest.mark.parametrize("turn", [1, 2])
async def test_each_test_starts_with_an_empty_server(emq_conn: emq.Connector, turn: int) -> None:
    mail = emq.Jobs(emq_conn, "mail")
    assert await mail.pending_size() == 0
    await mail.enqueue(emq.mint("JOB"), "a letter")


async def test_held_job_allows_calling_a_handler_without_a_server() -> None:
    async def send(job: emq.HeldJob) -> str:
        job.lease.check()
        return f"{job.payload.decode()}, attempt {job.attempt} of {job.max_attempts}"

    job = held_job("ä", attempt=2, max_attempts=3, group=emq.group("USR", 7))
    assert await send(job) == "ä, attempt 2 of 3"

    job.lease.lose()
    with pytest.raises(LeaseLost):
        await send(job)


async def test_skip_delays_runs_jobs_and_retries_in_due_order_within_one_lifespan(
    emq_conn: emq.Connector,
) -> None:
    mail, hour, seen = emq_conn.queue("mail"), 3_600_000, []

    @contextlib.asynccontextmanager
    async def lifespan():
        seen.append("start")
        yield seen

    async def send(job: emq.HeldJob) -> None:
        job.state.append(job.payload.decode())
        if job.payload == b"retried" and job.attempt < 3:
            raise emq.Again(2 * hour)

    for payload, hours in [("day", 24), ("four", 4), ("retried", 1)]:
        await mail.enqueue_in(emq.mint("JOB"), payload, hours * hour)
    options = emq.WorkerOptions(lifespan=lifespan)
    assert (await run_until_empty(mail, send)).claimed == 0

    stats = await run_until_empty(mail, send, options=options, skip_delays=timedelta(hours=23))

    assert seen == ["start", "retried", "retried", "four", "retried"]
    assert (stats.completed, stats.retried) == (2, 2)
    assert (await run_until_empty(mail, send, options=options, skip_delays=3_600)).completed == 1


async def test_skip_delays_gives_up_on_a_job_that_always_postpones_itself(emq_conn, monkeypatch) -> None:
    async def postpone(job: emq.HeldJob) -> None:
        raise emq.Later(60_000)

    monkeypatch.setattr("emq.testing.MAX_IDLE_SKIPS", 3)
    await emq_conn.queue("mail").enqueue(emq.mint("JOB"), "")

    with pytest.raises(emq.EmqError, match="limit the time"):
        await run_until_empty(emq_conn.queue("mail"), postpone, skip_delays=True)


async def test_a_held_job_can_have_state_and_a_queue(emq_conn: emq.Connector) -> None:
    mail = emq_conn.queue("mail")
    job = held_job(state="pool", source=mail)

    assert (job.state, job.source, job.queue) == ("pool", mail, "mail")
    with pytest.raises(emq.EmqError, match="source=queue"):
        _ = held_job().source
