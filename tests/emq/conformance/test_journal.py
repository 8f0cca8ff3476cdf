"""The journal and the diagnosis, on every kind of server."""

from __future__ import annotations

import asyncio
from datetime import timedelta
from types import SimpleNamespace

import pytest

import emq
from emq.keys import Keyspace
from emq.monitoring import diagnosis
from emq.monitoring.diagnosis import RECENT_MS, diagnose
from emq.monitoring.journal import (
    HOUR_MS,
    queues_with_workers,
    read_last_runs,
    read_tasks,
    read_workers,
    write_heartbeat,
)
from emq.monitoring.metrics import fleet_metrics
from emq.queue.declarations import Declarations, Schedule
from tests.emq.journals import add_last_run, add_runs, add_worker, runs_of, state_of

DAY = timedelta(days=1)
OLD_ID, OTHER_OLD_ID = "JOB0KHTOWnGLuA", "JOB0KHTOWnGLuB"


@pytest.fixture(autouse=True)
def _confirm_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(diagnosis, "CONFIRM_AFTER_S", 0)


async def problems(*queues: emq.Queue) -> list[tuple[str, str]]:
    return [(problem.kind, problem.subject) for problem in await diagnose(*queues)]


async def test_a_process_is_listed_and_reported_once_for_all_its_queues(jobs: emq.Queue) -> None:
    other = jobs.conn.queue(jobs.name + "2")
    await add_worker(jobs, busy=1, running=[(OLD_ID, "mail", 9_000)], outbox="no answer")
    await add_worker(other, outbox="no answer", stuck="its event loop is blocked")

    (worker,) = await read_workers(jobs, other)

    assert (worker.queues, worker.busy, worker.slots) == ((jobs.name, other.name), 1, 32)
    assert [job.started_ms - worker.started_ms for job in worker.running] == [51_000]
    assert await problems(jobs, other) == [("stuck_worker", "web-1:7"), ("stalled_outbox", "web-1:7")]


async def test_runs_add_up_across_workers_and_hours(jobs: emq.Queue) -> None:
    await add_runs(jobs, runs_of("a|b c", [100] * 50, failures=2, ago_ms=3 * HOUR_MS), hours_ago=3)
    await add_runs(jobs, runs_of("a|b c", [100] * 20 + [7_000] * 6, failures=1, outcome="failed"))
    await add_runs(jobs, runs_of("a|b c", [100] * 23 + [3], ago_ms=600_000))

    (task,) = await read_tasks(jobs)

    assert (task.name, task.total.runs, task.total.failures) == ("a|b c", 100, 3)
    assert (task.total.median_ms, task.total.p95_ms) == pytest.approx((100, 7_000), rel=0.1)
    assert sum(hour.runs for hour in task.hours[-2:]) == 50
    assert (task.last_run.outcome, task.last_run.ended_ms) == ("failed", task.last_failure_ms)


async def test_a_resent_batch_counts_once_and_a_late_heartbeat_does_not_revive_a_worker(
    jobs: emq.Queue,
) -> None:
    for state, batch in [(state_of(), 1), (state_of(), 2), (state_of(), 1), (None, 2), (state_of(), 2)]:
        await write_heartbeat(jobs, "worker", state, batch, [runs_of("mail", [5])])

    assert [task.total.runs for task in await read_tasks(jobs)] == [2]
    assert await read_workers(jobs) == []


async def test_records_expire_and_do_not_revive_a_queue(jobs: emq.Queue, keys: Keyspace) -> None:
    await write_heartbeat(
        jobs, "worker", state_of(), 1, [runs_of("mail", [5]), ("repeat", "gone", "0 1 dead x", "")]
    )

    assert jobs.name not in [name async for name in jobs.conn.queues()]
    assert jobs.name in await queues_with_workers(jobs.conn)
    hour = (await read_workers(jobs))[0].seen_ms // HOUR_MS
    for name, hours in [("workers", 1), ("seen", 1), (f"runs:{hour}", 25)]:
        assert (
            max(0, hours - 2) * HOUR_MS
            < await jobs.conn.command("PTTL", keys.journal + name)
            <= hours * HOUR_MS
        )


async def test_unreadable_records_count_as_missing(jobs: emq.Queue, keys: Keyspace) -> None:
    await add_worker(jobs, "broken", running=7)
    await add_runs(jobs, ("task", "broken", "0 x", "- 999 1"), runs_of("mail", [5]))

    assert await read_workers(jobs) == []
    assert [task.name for task in await read_tasks(jobs)] == ["mail"]


async def test_a_silent_worker_is_lost_and_then_forgotten(jobs: emq.Queue, keys: Keyspace) -> None:
    await add_worker(jobs, "forgotten", silent_ms=HOUR_MS)
    await add_worker(jobs, "earlier", silent_ms=RECENT_MS)
    await add_worker(jobs, "killed", silent_ms=45_000, stuck="blocked")
    assert await problems(jobs) == [("lost_worker", "earlier:7"), ("lost_worker", "killed:7")]

    await add_worker(jobs, "replacement", silent_ms=16_000, busy=3)

    assert await problems(jobs) == [("lost_worker", "killed:7")]
    assert await jobs.conn.command("HLEN", keys.journal + "workers") == 3
    samples = {
        label: value
        for metric in await fleet_metrics(jobs)
        for (_, label), value in metric.samples.items()
        if value
    }
    assert samples == {"alive": 1, "lost": 2, "busy": 3, "free": 13, "lost_worker": 1}


@pytest.mark.parametrize("excuse", ["heartbeat", "long job", "pause", "rate", "movement"])
async def test_waiting_jobs_are_abandoned_only_without_any_sign_of_a_worker(
    jobs: emq.Queue, excuse: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def run_one(_: object = None) -> None:
        await jobs.complete_many(await jobs.lanes.claim_any(1))

    assert await problems(jobs) == []
    await jobs.enqueue_many([(OLD_ID, b""), (OTHER_OLD_ID, b"")])
    assert await problems(jobs) == [("no_worker", jobs.name)]

    match excuse:
        case "heartbeat":
            await add_worker(jobs)
        case "long job":
            await jobs.lanes.claim_any(1, lease_ms=HOUR_MS)
        case "pause":
            await jobs.admin.pause()
        case "rate":
            await jobs.admin.rate(1, per_ms=HOUR_MS)
            await run_one()
        case "movement":
            monkeypatch.setattr(diagnosis, "asyncio", SimpleNamespace(sleep=run_one, gather=asyncio.gather))

    assert await problems(jobs) == []


async def test_a_schedule_is_reported_when_unrenewed_overdue_or_failed(
    jobs: emq.Queue, keys: Keyspace
) -> None:
    await Declarations(jobs, [Schedule("report", "", None, every_ms=HOUR_MS)]).sync()  # as 0.5.0 does
    assert await problems(jobs) == []

    await jobs.conn.command("PEXPIRE", keys.declared + "report", 14_000)
    await jobs.conn.command("ZINCRBY", keys.repeat, -HOUR_MS - 61_000, "report")
    assert await problems(jobs) == [("no_worker", jobs.name), ("overdue_schedule", "report")]

    await add_worker(jobs, poll_ms=300_000)
    await add_last_run(jobs, "report", "dead", ago_ms=40 * HOUR_MS)
    assert await problems(jobs) == [("failed_schedule", "report")]

    await jobs.repeats.cancel("report")
    assert await read_last_runs(jobs, ["report"]) == {}


async def test_a_task_is_failing_if_it_fails_often_or_its_last_job_died(jobs: emq.Queue) -> None:
    await add_runs(
        jobs,
        runs_of("died", [1], 1, "dead"),
        runs_of("often", [1] * 20, 3),
        runs_of("twice", [1] * 2, 2, "failed"),
        runs_of("rarely", [1] * 31, 3),
        runs_of("recovered", [1] * 4, 3, ago_ms=RECENT_MS + 1),
    )

    assert await problems(jobs) == [("failing_task", "died"), ("failing_task", "often")]


async def test_run_enqueues_an_extra_occurrence_and_respects_overlap(jobs: emq.Queue) -> None:
    await jobs.repeats.every("report", DAY, "go", group=(lane := emq.group("USR", 1)), overlap=False)
    before = await jobs.repeats.browse()

    id, skipped = await jobs.repeats.run("report"), await jobs.repeats.run("report")

    assert [(job.id, job.payload, job.group) for job in await jobs.lanes.claim_any(9)] == [(id, b"go", lane)]
    assert (skipped, await jobs.repeats.browse()) == (None, before)
    with pytest.raises(emq.Gone):
        await jobs.repeats.run("misspelt")
