"""Each stage of a job is broken beside a live worker. The operator is told of that, and of no healthy queue."""

from __future__ import annotations

import asyncio
import subprocess
import sys
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from types import SimpleNamespace
from typing import Any

import pytest
import sqlalchemy as sa

import emq
from emq import console
from emq.keys import wake_key
from emq.monitoring.journal import HOUR_MS, MINUTE_MS
from emq.monitoring.metrics import fleet_metrics
from tests.emq.control.command import run_here
from tests.emq.control.console import get, words
from tests.emq.health.stage import OTHER_QUEUE, QUEUE, Stage
from tests.emq.journals import add_worker, problems
from tests.support import releases
from tests.support.releases import NEW, OLD
from tests.support.steps import backdate_calls, extend_now
from tests.support.waiting import until

pytestmark = pytest.mark.slow

LANE = emq.group("CUS", 1)
HOUR = timedelta(hours=1)
WORKERS, REPAIR = f"emq workers {QUEUE}", f"emq repair {QUEUE} --apply"


async def nothing() -> None: ...


@dataclass
class Fault:
    """A fault in progress.

    Attributes:
        job: the job that it holds up.
        end: removes the cause. By default, the workers get their permissions back.
        each_minute: what the application does meanwhile.
        minutes_to_end: how long the job and the finding remain after that. Most go at once.
    """

    job: Any
    end: Callable[[], Awaitable[object]] = nothing
    each_minute: Callable[[], Awaitable[object]] = nothing
    minutes_to_end: int = 0


def app_with_task(stage: Stage, function: Any = nothing, outbox: Any = None, **options: Any) -> Any:
    app = stage.app(outbox=outbox)
    return app, app.task(**{"queue": QUEUE, "name": "send"} | options)(function)


def outbox_of(stage: Stage) -> tuple[sa.Engine, Any]:
    engine, metadata = sa.create_engine(f"sqlite:///{stage.server.folder}/shop.db"), sa.MetaData()
    stage.stack.callback(engine.dispose)
    outbox = emq.sqlalchemy.Outbox(engine, metadata)
    metadata.create_all(engine)
    return engine, outbox


async def commit(stage: Stage, engine: sa.Engine, task: Any, **options: Any) -> Any:
    """Enqueue a job in a transaction, and wait until the producer has told the server."""

    def enqueue() -> Any:
        with engine.begin() as connection:
            return task.using(transaction=connection, **options).enqueue()

    handle = await asyncio.to_thread(enqueue)
    await until(lambda: stage.conn.command("EXISTS", wake_key(QUEUE)))
    return handle


async def run_command(stage: Stage, command: str, code: int = 0) -> str:
    arguments = (*command.split()[1:], "--url", stage.server.url)
    return " ".join((await asyncio.to_thread(run_here, arguments, "", code)).stdout.split())


async def no_relay(stage: Stage) -> Fault:
    engine, outbox = outbox_of(stage)
    app, send = app_with_task(stage, outbox=outbox)
    await stage.start(app_with_task(stage)[0])
    return Fault(await commit(stage, engine, send), partial(stage.start, app))


async def lost_keys(stage: Stage, *names: str) -> Fault:
    app, send = app_with_task(stage, limit=2)
    other = app.task(queue=QUEUE, name="other")(nothing)
    first = await stage.start(app)
    await until(lambda: stage.conn.command("HLEN", stage.keys.glimit))  # a new limit would restore the lane
    await stage.stop(first)
    jobs = [await send.aenqueue() for _ in range(20)]
    assert await stage.conn.command("DEL", *(stage.keys.base + name for name in names)) == len(names)
    await stage.start(app)
    return Fault(jobs[-1], partial(run_command, stage, REPAIR), other.aenqueue)


async def lost_resting_set(stage: Stage) -> Fault:
    app, send = app_with_task(stage, rate=(1, timedelta(minutes=2)))
    await stage.start(app)
    await (await send.aenqueue()).result()
    job = await send.aenqueue()
    await until(lambda: stage.conn.command("DEL", stage.keys.resting))
    return Fault(job, partial(run_command, stage, REPAIR))


async def lane_counts_a_job_that_is_gone(stage: Stage) -> Fault:
    app, send = app_with_task(stage)
    await stage.queue.lanes.limit(LANE, 1)
    _, job = [await send.using(lane=LANE).aenqueue() for _ in range(2)]
    await stage.queue.lanes.claim_any(1)
    await stage.conn.command("DEL", stage.keys.active)
    await stage.start(app)
    return Fault(job, partial(run_command, stage, REPAIR))


async def forbidden(stage: Stage, script: str, delay: timedelta | None = None, **options: Any) -> Fault:
    app, send = app_with_task(stage, **options)
    stage.forbid_script(script)
    await stage.start(app)
    return Fault(await (send.using(delay=delay) if delay else send).aenqueue())


async def schedule_is_refused(stage: Stage) -> Fault:
    app, send = app_with_task(stage, every=HOUR)
    stage.forbid_script("repeat_register")
    await stage.start(app)
    return Fault(await send.aenqueue())


async def lease_is_not_reaped(stage: Stage) -> Fault:
    app, send = app_with_task(stage)
    job = await send.aenqueue()
    await stage.queue.claim()  # by a worker that then crashes
    stage.forbid_script("reap")
    await stage.start(app)
    return Fault(job)


async def lease_is_not_extended(stage: Stage) -> Fault:
    async def export() -> None:
        await may_end.wait()

    async def end() -> None:
        await extend_now(worker)
        may_end.set()

    may_end, (app, send) = asyncio.Event(), app_with_task(stage, export)
    stage.forbid_script("extend_locks")
    worker, job = await stage.start(app, lease_ms=HOUR_MS), await send.aenqueue()
    await until(lambda: worker.stats.running)
    await extend_now(worker)
    return Fault(job, end, partial(extend_now, worker))


async def outcome_is_refused(stage: Stage, script: str) -> Fault:
    """Each job runs again when its lease has expired, so every handler returns, and no job waits."""

    async def send_once(job: emq.HeldJob) -> None:
        if script == "retry" and not has_ended:
            raise ConnectionError

    async def enqueue() -> Any:
        refused_count, job = worker.stats.refused, await send.aenqueue()
        await until(lambda: worker.stats.refused > refused_count)
        return job

    async def end() -> None:
        has_ended.append(True)

    has_ended: list[bool] = []
    app, send = app_with_task(stage, send_once, attempts=99)
    stage.forbid_script(script)
    worker = await stage.start(app)
    return Fault(await enqueue(), end, enqueue, minutes_to_end=2)


async def hook_is_refused(stage: Stage) -> Fault:
    async def die() -> None:
        raise stage.package.Dead("no such address")

    async def hook() -> None:
        has_run.set()

    has_run, (app, cleanup) = asyncio.Event(), app_with_task(stage, hook, queue=OTHER_QUEUE)
    stage.forbid_other_queues()
    dying = app.task(queue=QUEUE, name="die", on_dead=cleanup)(die)
    await stage.start(app)
    await dying.aenqueue()
    return Fault(has_run, partial(stage.start, app, OTHER_QUEUE))


async def parent_is_refused(stage: Stage) -> Fault:
    app, child = app_with_task(stage)
    parent = app.task(queue=OTHER_QUEUE, name="total")(nothing)
    stage.forbid_other_queues()
    await stage.start(app)
    return Fault(
        await parent.prepare().after(child.prepare()).aenqueue(), partial(stage.start, app, OTHER_QUEUE)
    )


def row(name: str, fault: Any, cause: str, command: str = WORKERS, release: Any = NEW) -> Any:
    return pytest.param(fault, cause, command, release, id=name)


LOST = "lost track of their lane"
delayed = partial(forbidden, script="promote", delay=timedelta(seconds=30))
ROWS = [
    row("outbox: no worker has it", no_relay, "has that outbox. Any jobs that are still in it"),
    row("waiting: the ring is lost", lambda stage: lost_keys(stage, "ring"), LOST, REPAIR),
    row("waiting: the groups are lost too", lambda stage: lost_keys(stage, "ring", "groups"), LOST, REPAIR),
    row("waiting: the resting lanes are lost", lost_resting_set, LOST, REPAIR),
    row("waiting: a lane's count is wrong", lane_counts_a_job_that_is_gone, LOST, REPAIR),
    row("waiting: claims are refused", partial(forbidden, script="claim"), "claiming fails"),
    row("delayed: promotion is refused", delayed, "promoting delayed jobs fails"),
    row("delayed: the previous release does not promote", delayed, "no worker has promoted", release=OLD),
    row("delayed: a schedule is refused", schedule_is_refused, "registering schedules fails"),
    row("claimed: a start is refused", partial(forbidden, script="start", attempts=1), "starting jobs fails"),
    row("claimed: an extension is refused", lease_is_not_extended, "extending leases fails"),
    row("claimed: reaping is refused", lease_is_not_reaped, "reaping expired leases fails"),
    row("claimed: the previous release does not reap", lease_is_not_reaped, "has requeued", release=OLD),
    row("settled: completion is refused", partial(outcome_is_refused, script="complete"), "outcomes of jobs"),
    row("settled: a retry is refused", partial(outcome_is_refused, script="retry"), "outcomes of jobs"),
    row("hook: its queue is forbidden", hook_is_refused, "on_dead tasks of dead jobs fails"),
    row("parent: its queue is forbidden", parent_is_refused, "results to parent queues fails"),
]


async def has_finished(stage: Stage, job: Any) -> bool:
    if isinstance(job, asyncio.Event):
        return job.is_set()
    return "completed" in [await stage.conn.queue(name).admin.state(job.id) for name in (QUEUE, OTHER_QUEUE)]


@pytest.mark.sampled(5)
@pytest.mark.parametrize(("begin", "cause", "command", "release"), ROWS)
async def test_a_stall_is_reported_with_its_cause_until_it_ends(stage: Stage, begin, cause, command):
    async def stalls() -> list[Any]:
        return [each for each in await stage.problems() if each.kind == "stalled_queue"]

    async def are_failing() -> bool:
        return any(worker.failing for worker in (await stage.status()).workers)

    fault, has_error = await begin(stage), cause.endswith(("fails", "outcomes of jobs"))
    for minute in range(1, 7):
        await stage.pass_a_minute()
        await fault.each_minute()
        if has_error:
            await until(are_failing)
            assert "All is well" not in (await stage.status()).summary
        if minute <= 3:
            assert await stalls() == []

    (problem,) = await until(stalls)
    assert (cause in problem.message, "NOPERM" in problem.message) == (True, has_error), problem.message
    assert (f"(queue {OTHER_QUEUE})" in problem.message) == (begin in (hook_is_refused, parent_is_refused))
    assert problem.command() == command
    assert await stalls()  # a check repairs nothing

    stage.allow_everything()
    await fault.end()
    for _ in range(fault.minutes_to_end):
        await stage.pass_a_minute()
    await until(lambda: has_finished(stage, fault.job))
    await until(stalls, holds=lambda found: not found)


@pytest.mark.parametrize(
    ("begin", "advice"),
    [(delayed, "NOPERM"), (lambda stage: lost_keys(stage, "ring"), REPAIR)],
    ids=["a failing step", "a lost lane"],
)
async def test_a_stall_reaches_the_command_the_console_and_prometheus(stage: Stage, begin, advice):
    await begin(stage)
    for _ in range(6):
        await stage.pass_a_minute()
        if begin is delayed:
            await until(stage.status, holds=lambda status: status.workers[0].failing)
    (problem,) = await until(stage.problems)

    site = console.Site(stage.conn, [QUEUE])
    await site.known.sample_all()
    for output in (await run_command(stage, "emq queues --check", 1), words(await get(site, "queue"))):
        assert (problem.message in output, advice in output) == (True, True), output
    (gauge,) = [metric for metric in await fleet_metrics(stage.queue) if metric.name == "emq_problems"]
    assert [labels for labels, count in gauge.samples.items() if count] == [(QUEUE, "stalled_queue")]
    if begin is delayed:
        assert advice in await run_command(stage, WORKERS)
        assert advice in words(await get(site, "workers"))


@pytest.mark.thorough
async def test_the_previous_release_reads_a_heartbeat_that_names_a_failing_step(stage: Stage):
    await forbidden(stage, "claim")
    await until(stage.status, holds=lambda status: status.workers[0].failing)
    releases.require(OLD)

    command = [sys.executable, "-m", "emq", "queues", "--url", stage.server.url]
    done = await asyncio.to_thread(subprocess.run, command, cwd=OLD.root, capture_output=True, text=True)

    assert "1 worker ran 0 jobs" in done.stdout, done.stderr


async def test_a_job_for_a_time_in_the_past_is_late_only_since_its_creation(jobs: emq.Queue):
    await add_worker(jobs)
    await jobs.enqueue_at(id := emq.mint("JOB"), b"", emq.parse(id).unix_ms - HOUR_MS)

    assert (await jobs.admin.ages()).overdue >= HOUR_MS
    assert await problems(jobs) == []


# Queues in which no worker reports


async def worker_stops(stage: Stage, begin: Any, key: str) -> Fault:
    """The queue's only worker is shut down while it cannot write to the other queue."""
    fault = await begin(stage)
    await until(lambda: stage.conn.command("EXISTS", stage.keys.base + key))
    (worker,) = stage.workers
    await stage.stop(worker)
    stage.allow_everything()
    await stage.start(app := stage.apps[0], OTHER_QUEUE)
    return Fault(fault.job, partial(stage.start, app))


async def heartbeats_and_outcomes_are_refused(stage: Stage) -> Fault:
    async def run_again() -> None:
        refused_count = len(runs) + 1
        await stage.queue.reap()
        await until(lambda: worker.stats.refused >= refused_count)
        runs.append(True)

    runs, (app, send) = [True], app_with_task(stage)
    worker = await stage.start(app)
    stage.forbid_script("heartbeat", "complete", "reap")
    stage.workers.clear()
    job = await send.aenqueue()
    await until(lambda: worker.stats.refused)
    return Fault(job, partial(stage.start, app), run_again, minutes_to_end=2)


@pytest.mark.sampled(2)
@pytest.mark.parametrize("release", [NEW, pytest.param(OLD, marks=pytest.mark.thorough)], ids=["new", "old"])
@pytest.mark.parametrize(
    ("begin", "work", "minutes"),
    [
        (partial(worker_stops, begin=parent_is_refused, key="flow:outbox"), "undelivered results", 1),
        (partial(worker_stops, begin=hook_is_refused, key="hooks"), "undelivered results", 1),
        (heartbeats_and_outcomes_are_refused, "a repeatedly interrupted job", 3),
    ],
    ids=["a parent waits", "a hook waits", "a job runs again and again"],
)
async def test_work_without_a_reporting_worker_is_a_problem_until_it_ends(stage: Stage, begin, work, minutes):
    fault = await begin(stage)
    for _ in range(minutes):
        assert await stage.problems() == []
        await stage.pass_a_minute()
        await fault.each_minute()

    problem, *_ = await stage.problems()
    assert (problem.kind, work in problem.message) == ("no_worker", True), problem.message
    for output in (problem.message, await run_command(stage, WORKERS)):
        assert "unable to write heartbeats" in output

    stage.allow_everything()
    await fault.end()
    for _ in range(fault.minutes_to_end):
        await stage.pass_a_minute()
    await until(lambda: has_finished(stage, fault.job))
    await until(stage.problems, holds=lambda found: not found)


@pytest.mark.parametrize("has_pump", [True, False])
@pytest.mark.parametrize("key", ["outbox", "cancels"])
async def test_a_signal_is_undelivered_unless_it_leaves_during_the_check(
    jobs, keys, monkeypatch, key, has_pump
):
    async def tick(_: float) -> None:
        if has_pump:  # EchoMQ's, which sends no heartbeats
            await jobs.conn.command("LPOP", getattr(keys, key))

    old_ids = [f"JOB{number:011}" for number in range(3)]
    await jobs.conn.command(
        "RPUSH", getattr(keys, key), *(f"other\0{old_ids[0]}\0{id}\0" for id in old_ids[1:])
    )
    monkeypatch.setattr("emq.monitoring.stalls.asyncio", SimpleNamespace(sleep=tick))

    assert await problems(jobs) == ([] if has_pump else [("no_worker", jobs.name)])


async def test_the_result_of_a_new_child_has_not_waited_long(jobs, keys):
    await jobs.conn.command("RPUSH", keys.outbox, f"other\0{emq.mint('JOB')}\0{emq.mint('JOB')}\0")

    assert await problems(jobs) == []


async def test_a_raw_payload_s_hook_needs_no_worker(stage: Stage):
    await stage.queue.enqueue(emq.mint("JOB"), b'{"task":"a","on_dead":"mail//b","arguments":{}}')
    (claim,) = await stage.queue.claim_batch(1)
    await stage.queue.retry(claim.id, claim.token, max_attempts=1)
    await stage.pass_a_minute()

    status = await stage.status()
    assert (status.facts[0].pending_hooks, status.problems) == (1, [])


@pytest.mark.parametrize(("holder", "kinds"), [(4, ["no_worker"]), (3, [])], ids=["emq", "EchoMQ"])
async def test_only_an_emq_worker_that_holds_an_interrupted_job_should_report(jobs, keys, holder, kinds):
    await jobs.enqueue(id := emq.mint("JOB"), b"")
    await jobs.claim()
    await jobs.conn.command("HSET", keys.job(id), "strikes", 3, "attempts", 4, "holder", holder)

    assert [kind for kind, _ in await problems(jobs)] == kinds


async def test_a_row_that_a_queue_refuses_is_reported_with_its_error(stage: Stage):
    engine, outbox = outbox_of(stage)
    app, send = app_with_task(stage, outbox=outbox)
    stage.forbid_other_queues()
    with engine.begin() as connection:
        send.using(transaction=connection, queue=OTHER_QUEUE).enqueue()
    await stage.start(app)

    (problem,) = await until(stage.problems)
    for output in (problem.message, await run_command(stage, WORKERS)):
        assert f"cannot be sent to queue {OTHER_QUEUE}: NOPERM" in output


# Healthy situations


async def busy(stage: Stage, count: int, concurrency: int = 16, **options: Any) -> tuple[Any, Any]:
    """Start a worker on jobs that never end, but have a timeout. Return the app and the worker."""

    async def export() -> None:
        await asyncio.Event().wait()

    app, send = app_with_task(stage, export, timeout=10 * HOUR, **options)
    worker = await stage.start(app, lease_ms=HOUR_MS, concurrency=concurrency)
    for _ in range(count):
        await send.using(lane=LANE).aenqueue() if not options else await send.aenqueue()
    await until(lambda: worker.stats.running)
    backdate_calls(worker, 600)
    return app, worker


async def a_backlog_behind_long_jobs(stage: Stage) -> None:
    await busy(stage, 40, concurrency=2)


async def a_limit_in_use(stage: Stage) -> None:
    await busy(stage, 9, limit=2)


async def a_low_priority(stage: Stage) -> None:
    app, _ = await busy(stage, 40, concurrency=2, priority=5)
    await app.task(queue=QUEUE, name="digest", priority=-5)(nothing).aenqueue()


async def a_paused_queue(stage: Stage) -> None:
    app, send = app_with_task(stage)
    await stage.queue.admin.pause()
    await send.using(lane=LANE).aenqueue()
    await stage.conn.command("DEL", stage.keys.ring)  # that matters only once the queue is resumed
    await send.using(delay=timedelta(seconds=30)).aenqueue()
    await stage.start(app)


async def a_queue_s_rate(stage: Stage) -> None:
    app, send = app_with_task(stage)
    await stage.queue.admin.rate(1, per_ms=HOUR_MS)
    for _ in range(3):
        await send.using(lane=LANE).aenqueue()
    await stage.start(app)


async def paused_resting_blocked_and_empty_lanes(stage: Stage) -> None:
    app, send = app_with_task(stage)
    lanes, (paused, resting, blocked, empty) = stage.queue.lanes, (emq.group("CUS", n) for n in range(4))
    await lanes.pause(paused)
    await lanes.rate(resting, 1, per_ms=HOUR_MS)
    for lane in (blocked, empty):
        await lanes.limit(lane, 1, ordered=True)
    await send.using(lane=blocked).aenqueue()
    (first,) = await lanes.claim_any(1)
    await lanes.delay(first.id, first.token, delay_ms=HOUR_MS)
    for lane in 2 * (paused, resting, blocked):
        await send.using(lane=lane).aenqueue()
    await stage.conn.command("SADD", stage.keys.groups, empty)  # as if another client had removed its jobs
    await stage.start(app)
    await until(lambda: stage.conn.command("LLEN", stage.keys.ring), holds=lambda length: not length)


async def a_long_poll(stage: Stage) -> None:
    app, send = app_with_task(stage)
    await send.aenqueue()
    await stage.queue.claim()  # by a worker that then crashes
    await send.using(delay=timedelta(seconds=50)).aenqueue()
    await stage.start(app, beat_ms=10 * MINUTE_MS)
    await stage.conn.command("RPUSH", stage.keys.outbox, f"{OTHER_QUEUE}\0JOB00000000001\0JOB00000000002\0")


async def a_deploy(stage: Stage) -> Callable[[], Awaitable[None]]:
    async def replace_worker() -> None:
        await stage.stop(workers.pop())
        await send.using(delay=timedelta(seconds=10)).aenqueue()
        await send.aenqueue()
        workers.append(await stage.start(app))

    app, send = app_with_task(stage, limit=2)
    workers = [await stage.start(app)]
    return replace_worker


async def an_account_that_cannot_wait_or_tick(stage: Stage) -> None:
    stage.forbid_script("tick")
    stage.forbid_command("blpop")
    app, send = app_with_task(stage)
    await stage.start(app)
    job = await send.aenqueue()
    await until(lambda: has_finished(stage, job))


async def a_relay_in_the_worker_of_another_queue(stage: Stage) -> None:
    engine, outbox = outbox_of(stage)
    app, send = app_with_task(stage, outbox=outbox, queue=OTHER_QUEUE)
    await stage.start(app_with_task(stage)[0])
    job = await commit(stage, engine, send, queue=QUEUE)
    await stage.start(app, OTHER_QUEUE)
    await until(lambda: has_finished(stage, job))
    await until(lambda: stage.conn.command("EXISTS", wake_key(QUEUE)), holds=lambda exists: not exists)


async def a_relay_that_takes_no_token(stage: Stage) -> None:
    engine, outbox = outbox_of(stage)
    app, send = app_with_task(stage, outbox=outbox)
    stage.forbid_command("blpop")
    await commit(stage, engine, send)
    await stage.start(app)


ON_BOTH_RELEASES = (
    a_backlog_behind_long_jobs,
    a_limit_in_use,
    a_low_priority,
    a_paused_queue,
    a_queue_s_rate,
    paused_resting_blocked_and_empty_lanes,
    a_long_poll,
    a_deploy,
)
ON_THIS_RELEASE = (
    an_account_that_cannot_wait_or_tick,
    a_relay_in_the_worker_of_another_queue,
    a_relay_that_takes_no_token,
)


@pytest.mark.sampled(3)
@pytest.mark.parametrize(
    ("begin", "release"),
    [
        *(pytest.param(each, NEW, id=each.__name__) for each in ON_BOTH_RELEASES + ON_THIS_RELEASE),
        *(
            pytest.param(each, OLD, id=f"{each.__name__}-previous", marks=pytest.mark.thorough)
            for each in ON_BOTH_RELEASES
        ),
    ],
)
async def test_a_healthy_queue_is_not_stalled(stage: Stage, begin):
    each_minute = await begin(stage) or nothing
    for _ in range(6):
        await stage.pass_a_minute()
        await each_minute()
        status = await stage.status()
        assert (status.problems, [worker.failing for worker in status.workers]) == ([], [()])
