"""The helpers in emq.testing."""

from __future__ import annotations

import contextlib
import threading
from datetime import timedelta

import pytest

import emq
import emq.sync
from emq.errors import LeaseLost
from emq.keys import Keyspace
from emq.testing import held_job, run_until_empty
from emq.worker.claim_loop import ClaimLoop


@emq.App().task
def report(job: emq.SyncJob, pages: int) -> str:
    for page in range(pages):
        job.progress(page + 1)
    return threading.current_thread().name


@pytest.mark.parametrize("turn", [1, 2])
async def test_each_test_starts_with_an_empty_server(emq_conn: emq.Connector, turn: int) -> None:
    mail = emq.Queue(emq_conn, "mail")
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
            raise emq.Again(delay_ms=2 * hour)

    for payload, hours in [("day", 24), ("four", 4), ("retried", 1)]:
        await mail.enqueue_in(emq.mint("JOB"), payload, delay_ms=hours * hour)
    options = emq.WorkerOptions(lifespan=lifespan)
    assert (await run_until_empty(mail, send)).claimed == 0

    stats = await run_until_empty(mail, send, options=options, skip_delays=timedelta(hours=23))

    assert seen == ["start", "retried", "retried", "four", "retried"]
    assert (stats.completed, stats.retried) == (2, 2)
    assert (await run_until_empty(mail, send, options=options, skip_delays=3_600)).completed == 1


async def test_skip_delays_gives_up_on_a_job_that_always_postpones_itself(emq_conn, monkeypatch) -> None:
    async def postpone(job: emq.HeldJob) -> None:
        raise emq.Later(delay_ms=60_000)

    monkeypatch.setattr("emq.testing._runs.MAX_IDLE_SKIPS", 3)
    await emq_conn.queue("mail").enqueue(emq.mint("JOB"), "")

    with pytest.raises(emq.EmqError, match="limit the time"):
        await run_until_empty(emq_conn.queue("mail"), postpone, skip_delays=True)


async def test_run_until_empty_writes_no_heartbeat(jobs: emq.Queue, keys) -> None:
    await jobs.enqueue(*report.job(1))

    await run_until_empty(jobs, emq.tasks(report))

    assert await jobs.conn.command("KEYS", keys.journal + "*") == []


async def test_run_until_empty_keeps_no_unknown_task_for_another_worker(make) -> None:
    id = await make.waiting(b'{"task":"unknown","arguments":{}}')
    await make.jobs.claim()
    await make.expire_lease(id)

    stats = await run_until_empty(make.jobs, emq.tasks(report), options=emq.WorkerOptions(max_attempts=1))

    assert (stats.dead, stats.delayed) == (1, 0)


async def test_a_held_job_can_have_state_and_a_queue(emq_conn: emq.Connector) -> None:
    mail = emq_conn.queue("mail")
    job = held_job(state="pool", source=mail)

    assert (job.state, job.source, job.queue) == ("pool", mail, "mail")
    with pytest.raises(emq.EmqError, match="source="):
        _ = held_job().source


def test_a_def_task_that_reports_progress_can_be_called_directly() -> None:
    job = held_job()

    assert report(job, 2) == threading.current_thread().name  # so it sees the test's database transaction
    assert job.records.progressed == ["1", "2"]

    job.lease.lose()
    with pytest.raises(LeaseLost):
        report(job=job, pages=1)


async def test_an_async_test_can_call_a_def_task_directly() -> None:
    report(job := held_job(), 1)

    assert job.records.progressed == ["1"]


@pytest.fixture
def production_queue(valkey_url: str, queue: str):
    """An application's queue, which has one job and is connected before the test starts."""
    with emq.sync.Producer(valkey_url) as producer:
        mail = producer.queue(queue)
        mail.enqueue(*report.job(1))
        yield mail
        counts = mail.counts()
        assert (counts.pending, counts.completed) == (1, 0)


def test_emq_worker_redirects_an_existing_producer_for_one_test(production_queue, emq_worker) -> None:
    @emq.App().task
    async def order_report() -> None:
        production_queue.enqueue_in(*report.job(1), timedelta(days=1))

    assert production_queue.counts().pending == 0
    id, payload = order_report.job()
    production_queue.enqueue(id, payload)

    assert emq_worker(production_queue, emq.tasks(order_report, report), skip_delays=True).completed == 2
    assert production_queue.status(id) == "completed"


async def test_emq_worker_redirects_new_connections(
    valkey_url: str, queue: str, emq_worker, emq_server
) -> None:
    async with emq.connect(valkey_url, wire=6) as conn:
        assert conn.url == emq_server
        await conn.queue(queue).enqueue(*report.job(1))

    assert emq_worker(queue, emq.tasks(report)).completed == 1


@pytest.fixture
def rate_waits(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """Record each wait of a worker for a rate limit, and let that time pass at once. Fail instead of hanging."""
    waits: list[float] = []

    async def skip_wait(loop: ClaimLoop, max_s: float) -> bool:
        assert max_s < 60, "the helper waits for a long rate limit"
        waits.append(max_s)
        await loop._queue.conn.command("DEL", Keyspace(loop._queue.name).base + "taken")
        return False

    monkeypatch.setattr(ClaimLoop, "_wait_for_work", skip_wait)
    return waits


@pytest.mark.parametrize("skip_delays", [False, True])
@pytest.mark.parametrize("rated", ["task", "lane", "queue"])
def test_emq_worker_leaves_a_job_pending_behind_a_long_rate_limit(
    emq_worker, rate_waits, rated: str, skip_delays: bool
) -> None:
    app, hour, lane = emq.App(), timedelta(hours=1), emq.group("CUS", 7)

    @app.task(**({"rate": (2, hour)} if rated == "task" else {}))
    def deliver() -> None: ...

    @app.task(queue="other")
    def unlimited() -> None: ...

    if rated == "lane":
        deliver.queue.lanes.rate(lane, 2, per_ms=hour)
    elif rated == "queue":
        deliver.queue.admin.rate(2, per_ms=hour)
    handles = [(deliver.using(lane=lane) if rated == "lane" else deliver).enqueue() for _ in range(3)]
    unlimited.enqueue()

    assert [emq_worker(app, skip_delays=skip_delays).completed for _ in range(2)] == [3, 0]
    assert handles[2].status() == "pending"


@pytest.mark.parametrize(("period_s", "completed"), [(5, 3), (10, 1)])
async def test_run_until_empty_waits_only_for_a_short_rate_limit(
    emq_conn: emq.Connector, rate_waits, period_s: int, completed: int
) -> None:
    mail = emq_conn.queue("mail")
    await mail.admin.rate(1, per_ms=timedelta(seconds=period_s))
    await mail.enqueue_many([(id, "") for id in emq.mint_many("JOB", 3)])

    async def send(job: emq.HeldJob) -> None: ...

    assert (await run_until_empty(mail, send)).completed == completed
    assert await mail.pending_size() == 3 - completed
