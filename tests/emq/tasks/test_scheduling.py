"""An app's schedules, priorities, limits and rates, with real workers."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
from datetime import timedelta

import pytest

import emq
from emq.queue import repeat_copies
from emq.queue.declarations import SCHEDULE_TTL_S, Declarations, Limit, Rate, Schedule, tasks_of_lanes
from emq.queue.repeat_copies import RepeatCopies
from emq.queue.repeats import Repeats
from emq.testing import run_until_empty
from emq.worker.upkeep import declarer
from tests.emq.runtime.conftest import until_idle
from tests.support.log_events import records
from tests.support.waiting import running, until

MINUTE = timedelta(minutes=1)
DAY_MS = 86_400_000
LANE = emq.group("TSK", "work")


def app_with(jobs: emq.Queue, function=lambda: None, **options) -> emq.App:
    app = emq.App(jobs.conn.url)
    app.task(queue=jobs.name, name="work", **options)(function)
    return app


async def start_and_stop(jobs: emq.Queue, app: emq.App) -> None:
    await emq.Worker(jobs, emq.tasks(app)).run(until_empty=True)


async def settings(jobs: emq.Queue) -> tuple[list[str], list[bytes], list[bytes]]:
    """Return the queue's schedules, lane limits and lane rates."""
    keys = emq.Keyspace(jobs.name)
    schedules = [repeat.cron or str(repeat.every_ms) for repeat in await jobs.repeats.browse()]
    return (
        schedules,
        await jobs.conn.command("HVALS", keys.glimit),
        await jobs.conn.command("HVALS", keys.grate),
    )


async def expire_declarations(jobs: emq.Queue) -> None:
    """Simulate that the workers which declared something have been gone for a minute."""
    keys = emq.Keyspace(jobs.name)
    for name in await jobs.conn.command("SMEMBERS", keys.declarations):
        # A heartbeat, which may or may not have come yet, renews a schedule for longer than a limit.
        limit_s = 60 if name.startswith((b"limit:", b"rate:")) else SCHEDULE_TTL_S
        assert 0 < await jobs.conn.command("PTTL", keys.declared + name.decode()) <= limit_s * 1_000
        await jobs.conn.command("DEL", keys.declared + name.decode())


async def test_declarations_last_while_any_worker_makes_them_and_spare_other_settings(jobs):
    await jobs.repeats.every("task:mine", every_ms=MINUTE * 60, payload="")
    await jobs.lanes.limit(emq.group("TSK", "work"), 9)
    before = await settings(jobs)
    new = app_with(jobs, cron="0 9 29 2 *", tz="Europe/Berlin", limit=2, rate=(100, MINUTE))

    for app in (new, app_with(jobs)):
        await start_and_stop(jobs, app)
        assert await settings(jobs) == (["3600000", "0 9 29 2 * Europe/Berlin"], [b"9", b"2"], [b"100 60000"])

    await expire_declarations(jobs)
    await start_and_stop(jobs, app_with(jobs))
    assert await settings(jobs) == before
    assert not await jobs.conn.command("EXISTS", emq.Keyspace(jobs.name).declarations)


async def test_a_removed_schedule_does_not_fire_when_workers_return(jobs):
    await start_and_stop(jobs, app_with(jobs, every=MINUTE))
    await jobs.conn.command("ZADD", emq.Keyspace(jobs.name).repeat, 1, "task:work")
    await expire_declarations(jobs)

    await start_and_stop(jobs, app_with(jobs))

    assert ((await jobs.counts()).completed, await jobs.repeats.browse()) == (0, [])


async def test_a_restart_keeps_the_next_due_time_and_the_claims_counted_by_a_rate(jobs):
    app = app_with(jobs, every=MINUTE, rate=(1, MINUTE))
    await app.tasks["work"].aenqueue()
    await start_and_stop(jobs, app)
    (first,) = await jobs.repeats.browse()

    await start_and_stop(jobs, app)

    await app.tasks["work"].aenqueue()
    assert (await jobs.repeats.browse(), await jobs.lanes.claim()) == ([first], None)


@pytest.mark.parametrize(
    ("old_ms", "rate", "allowed"),
    [
        (DAY_MS, (8, DAY_MS), 0),
        (DAY_MS, (12, DAY_MS), 2),
        (DAY_MS, (12, 60_000), 2),
        (60_000, (12, DAY_MS), 2),
    ],
)
async def test_changing_a_declared_rate_keeps_the_claims_counted_so_far(jobs, old_ms, rate, allowed):
    await jobs.lanes.enqueue_many([(LANE, emq.mint("JOB"), "") for _ in range(30)])
    await Declarations(jobs, [Rate("work", LANE, 10, old_ms)]).sync()
    assert len(await jobs.lanes.claim_batch(30)) == 10

    await Declarations(jobs, [Rate("work", LANE, *rate)]).sync()

    ttl_ms = await jobs.conn.command("PTTL", f"{emq.Keyspace(jobs.name).base}taken:{LANE}")
    assert len(await jobs.lanes.claim_batch(30)) == allowed
    _, wait_ms = await jobs.lanes.claim_any_and_look(30)
    assert [ttl_ms, wait_ms] == pytest.approx([rate[1]] * 2, rel=0.2)
    await jobs.lanes.rate(LANE, 5, per_ms=DAY_MS)
    assert len(await jobs.lanes.claim_batch(30)) == 5


async def test_the_task_of_a_lane_does_not_depend_on_the_stored_setting(jobs):
    declarations = Declarations(jobs, [Limit("work", LANE, 2), Rate("work", LANE, 3, 500)])
    await declarations.sync()
    keys = [f"{emq.Keyspace(jobs.name).declared}{kind}:{LANE}" for kind in ("limit", "rate")]
    # Workers of 0.5.0 compare these with their own.
    assert await jobs.conn.command("MGET", *keys) == [
        b"2 at once for task work",
        b"3 per 0.5 s for task work",
    ]

    await jobs.conn.pipeline([("SET", key, "another version's") for key in keys])

    assert await tasks_of_lanes(jobs, [LANE]) == {LANE: "work"}


async def test_a_periodic_task_runs_in_its_lane(jobs):
    lanes = []

    async def note(job: emq.HeldJob, label: str = "default") -> None:
        lanes.append((job.group, label))

    async with running(emq.Worker(jobs, emq.tasks(app_with(jobs, note, every=0.02, priority=7)))):
        await until(lambda: len(lanes) >= 2)

    assert set(lanes) == {(emq.group("PRY", 7), "default")}


async def test_a_limit_holds_across_workers_from_the_first_claim(jobs):
    active, counts = set(), []

    async def call_partner(job: emq.HeldJob) -> None:
        active.add(job.id)
        counts.append(len(active))
        await until(lambda: len(counts) >= 2)
        await asyncio.sleep(0.005)
        active.remove(job.id)

    app = app_with(jobs, call_partner, limit=2)
    await app.aenqueue_many([app.tasks["work"].prepare() for _ in range(20)])
    async with contextlib.AsyncExitStack() as workers:
        for _ in range(2):
            await workers.enter_async_context(running(emq.Worker(jobs, emq.tasks(app))))
        await until(lambda: len(counts) == 20)

    assert max(counts) == 2


@pytest.mark.slow
async def test_a_limit_holds_from_the_first_claim_after_the_server_has_lost_its_data(
    own_real_server, monkeypatch, caplog
):
    monkeypatch.setattr(declarer, "SYNC_INTERVAL_S", 600)
    limits = []

    async def call_partner() -> None:
        limits.append((await settings(jobs))[1])

    async with emq.connect(own_real_server.url) as conn:
        jobs = conn.queue("partner")
        app = app_with(jobs, call_partner, limit=1)
        async with running(emq.Worker(jobs, emq.tasks(app))) as worker:
            await until_idle(worker)
            own_real_server.kill()
            await until(lambda: records(caplog, "emq.server.unavailable"))
            own_real_server.restart(forget=True)
            await app.tasks["work"].aenqueue()
            await until(lambda: limits)

    assert limits == [[b"1"]]


@pytest.mark.slow
async def test_a_worker_drains_a_server_that_has_lost_its_limits_and_is_full(own_real_server, caplog):
    async with emq.connect(own_real_server.url) as conn:
        jobs = conn.queue("partner")
        app = app_with(jobs, limit=1)
        async with running(emq.Worker(jobs, emq.tasks(app))) as worker:
            await until_idle(worker)
            await jobs.admin.pause()
            await app.tasks["work"].aenqueue()
            own_real_server.command("CONFIG", "SET", "maxmemory", "1")

            await conn.command("DEL", emq.Keyspace(jobs.name).meta)

            await until(lambda: worker.stats.completed)
    assert records(caplog, "emq.declarations.sync_failed")


@pytest.mark.slow
@pytest.mark.parametrize(
    "schedule", [{"cron": "0 9 29 2 *"}, {"every_ms": DAY_MS, "overlap": False}], ids=["cron", "interval"]
)
async def test_an_occurrence_during_a_loss_fires_once_whichever_step_comes_first(own_real_server, schedule):
    async with emq.connect(own_real_server.url) as conn:
        for steps in sorted(set(itertools.permutations(["declare", "restore", "restore", "fire"]))):
            jobs = conn.queue("-".join(steps))
            declarations = Declarations(jobs, [Schedule("report", "", None, **schedule)])
            await declarations.sync()
            keys, copies = emq.Keyspace(jobs.name), [RepeatCopies(conn, jobs.name) for _ in range(2)]
            await conn.command("ZADD", keys.cron if "cron" in schedule else keys.repeat, 1, "report")
            for copy in copies:
                await copy.sync()
            await conn.command("FLUSHALL")

            for step in (*steps, "fire"):
                if step == "restore":
                    await copies.pop().sync()
                elif step == "declare":
                    await declarations.sync()
                elif await jobs.repeats.fire():
                    await jobs.complete_many(await jobs.claim_batch(9))

            assert (await jobs.counts()).completed == 1, steps


@pytest.mark.slow
@pytest.mark.parametrize("since", ["fired", "changed"])
async def test_a_late_copy_does_not_rewind_a_schedule_that_has_moved_on(own_real_server, since):
    async with emq.connect(own_real_server.url) as conn:
        jobs, copies = conn.queue("reports"), RepeatCopies(conn, "reports")
        await Declarations(jobs, [Schedule("report", "", None, every_ms=DAY_MS)]).sync()
        await copies.sync()
        await conn.command("FLUSHALL")
        every_ms = DAY_MS if since == "fired" else 2 * DAY_MS
        await Declarations(jobs, [Schedule("report", "", None, every_ms=every_ms)]).sync()
        if since == "fired":
            tomorrow_ms = (await jobs.repeats.browse())[0].next_ms
            assert await Repeats(conn, jobs.name, clock=lambda: tomorrow_ms).fire()
        before = await jobs.repeats.browse()

        await copies.sync()

        assert await jobs.repeats.browse() == before


@pytest.mark.slow
async def test_a_stale_copy_does_not_rewind_a_schedule_that_a_newer_one_has_restored(own_real_server):
    async with emq.connect(own_real_server.url) as conn:
        jobs, keys = conn.queue("reports"), emq.Keyspace("reports")
        stale, newer = (RepeatCopies(conn, jobs.name) for _ in range(2))
        await jobs.repeats.every("report", every_ms=DAY_MS, payload="")
        for due_ms, copies in ((1, stale), (2, newer)):
            await conn.command("ZADD", keys.repeat, due_ms, "report")
            await copies.sync()
        await conn.command("FLUSHALL")
        await conn.command("SET", keys.declared + "report", "")  # the first step of a declaration

        await newer.sync()
        await stale.sync()

        assert await jobs.repeats.schedule() == [(b"report", 2)]


@pytest.mark.slow
@pytest.mark.parametrize("fired_by", ["itself", "another worker"])
async def test_a_worker_that_polls_slowly_does_not_restore_an_occurrence_that_has_fired(
    own_real_server, monkeypatch, fired_by
):
    # With this much slack, the daily occurrence counts as about to be due.
    monkeypatch.setattr(repeat_copies, "_CLOCK_SLACK_S", 2 * DAY_MS / 1_000)
    async with emq.connect(own_real_server.url) as conn:
        jobs = conn.queue("reports")
        app, options = app_with(jobs, every=timedelta(days=1)), emq.WorkerOptions(beat_ms=DAY_MS)
        async with running(emq.Worker(jobs, emq.tasks(app), options=options)) as worker:
            copies = worker._upkeep.maintenance._repeat_copies
            (before,) = await until(lambda: [*copies])
            firing = worker._upkeep.maintenance._repeats if fired_by == "itself" else Repeats(conn, jobs.name)
            firing._clock = lambda: before.next_ms
            assert await firing.fire()
            after = await jobs.repeats.browse()

            await worker._upkeep.maintenance.promote_now()  # as every worker does at a due time
            await until(lambda: [*copies] != [before])

        await conn.command("FLUSHALL")
        await copies.sync()
        assert await jobs.repeats.browse() == after


@pytest.mark.slow
async def test_a_copy_is_read_again_once_for_each_due_time(own_real_server):
    async def is_read_again(due_in_ms=None):
        if due_in_ms is not None:
            await conn.command("ZADD", keys.repeat, await conn.clock(keys.base) + due_in_ms, "report")
        await copies.sync()
        return [copies.take_due(), copies.take_due()]

    async with emq.connect(own_real_server.url) as conn:
        keys, copies = emq.Keyspace("reports"), RepeatCopies(conn, "reports")
        await conn.queue("reports").repeats.every("report", every_ms=DAY_MS, payload="")

        assert await is_read_again() == [False, False]
        assert await is_read_again(-1) == [True, False]
        assert await is_read_again() == [False, False], "a repeat that cannot be fired must not cause a loop"
        await conn.command("FLUSHALL")
        assert await is_read_again() == [True, False], "a restored occurrence is about to fire"
        assert await is_read_again(500) == [True, False]


async def test_operators_see_the_age_and_the_task_of_a_lane_that_is_at_its_limit(jobs):
    app = app_with(jobs, limit=1)
    task = app.tasks["work"]
    await start_and_stop(jobs, app)
    await app.aenqueue_many([task.prepare(), task.prepare()])
    lane = (await jobs.lanes.claim()).group

    assert (await jobs.admin.ages()).in_lanes is not None
    assert await tasks_of_lanes(jobs, [lane, emq.group("TSK", 1)]) == {lane: "work"}
    await jobs.lanes.pause(lane)
    assert (await jobs.admin.ages()).in_lanes is None


@pytest.mark.slow
async def test_a_worker_on_a_full_server_drains_it_and_declares_later(own_real_server, monkeypatch, caplog):
    monkeypatch.setattr(declarer, "SYNC_INTERVAL_S", 0.01)
    async with emq.connect(own_real_server.url) as conn:
        jobs = conn.queue("full")
        app = app_with(jobs, every=MINUTE)
        await jobs.enqueue(*app.tasks["work"].job())
        own_real_server.command("CONFIG", "SET", "maxmemory", "1")
        caplog.set_level("INFO", "emq.repeats")

        async with running(emq.Worker(jobs, emq.tasks(app))) as worker:
            await until(lambda: worker.stats.completed and records(caplog, "emq.declarations.sync_failed"))
            own_real_server.command("CONFIG", "SET", "maxmemory", "0")
            await until(lambda: records(caplog, "emq.declarations.registered"))


@pytest.mark.slow
async def test_a_worker_that_starts_on_a_full_server_obeys_its_limits(own_real_server):
    async with emq.connect(own_real_server.url) as conn:
        jobs = conn.queue("full")
        app = app_with(jobs, rate=(2, timedelta(hours=1)), limit=1)

        @app.task(queue="full", every=MINUTE)
        async def report() -> None: ...

        for _ in range(5):
            await app.tasks["work"].aenqueue()
        own_real_server.command("CONFIG", "SET", "maxmemory", "1")

        async with running(emq.Worker(jobs, emq.tasks(app))) as worker:
            await until(lambda: worker.stats.completed >= 2)
            await until_idle(worker)

        (lane,) = await jobs.admin.browse_lanes(1)
        assert (worker.stats.completed, lane.limit, lane.rate.jobs) == (2, 1, 2)


@pytest.mark.slow
async def test_a_worker_that_cannot_reach_the_server_to_declare_still_stops(own_real_server, caplog):
    async with emq.connect(own_real_server.url) as conn:
        jobs = conn.queue("down")
        own_real_server.kill()
        async with running(emq.Worker(jobs, emq.tasks(app_with(jobs, limit=1)))) as worker:
            await until(lambda: records(caplog, "emq.server.unavailable"))

    assert worker.stats.claimed_at is None


async def run_in_order(jobs: emq.Queue, calls: list[tuple[str, dict]]) -> list[str]:
    """Enqueue labelled calls with these options, and return the labels in the order in which they ran."""
    order = []

    async def note(label: str) -> None:
        order.append(label)

    app = app_with(jobs, note)
    await app.aenqueue_many([app.tasks["work"].using(**options).prepare(label) for label, options in calls])
    await run_until_empty(jobs, emq.tasks(app), options=emq.WorkerOptions(concurrency=1, prefetch=0))
    return order


async def test_priority_0_keeps_alternating_between_lanes_and_plain_jobs(jobs):
    calls = [("low", {"priority": -1}), *[("plain", {})] * 3, *[("lane", {"lane": emq.group("CUS", 1)})] * 3]

    order = await run_in_order(jobs, [*calls, ("high", {"priority": 1}), ("highest", {"priority": 100})])

    assert order == ["highest", "high", *["lane", "plain"] * 3, "low"]


async def test_lanes_that_an_earlier_app_named_pri_still_take_turns(jobs):
    calls = [(str(number), {"lane": emq.group("PRI", number)}) for number in (1, 1, 2, 2)]

    assert await run_in_order(jobs, calls) == ["1", "2", "1", "2"]


@pytest.mark.parametrize(
    "options",
    [
        {"cron": "every day"},
        {"cron": 5},
        {"cron": "0 9 * * *", "tz": "Berlin"},
        {"cron": "0 9 * * *", "every": 60},
        {"every": 60, "tz": "UTC"},
        {"every": 0},
        {"priority": 101},
        {"priority": "high"},
        {"priority": 1, "limit": 2},
        {"priority": 1, "rate": (1, 1)},
        {"limit": 0},
        {"rate": "100/m"},
        {"rate": (0, MINUTE)},
        {"rate": (1, timedelta(days=2))},
    ],
    ids=str,
)
def test_invalid_options_are_refused_at_the_definition(options):
    with pytest.raises(emq.MalformedArgument):
        emq.App().task(**options)(lambda: None)


@pytest.mark.parametrize(
    ("declared", "given"),
    [
        ({"limit": 1}, {"priority": 1}),
        ({"rate": (1, 1)}, {"lane": emq.group("CUS", 1)}),
        ({"priority": 1}, {"lane": emq.group("CUS", 1)}),
        ({}, {"priority": 1, "lane": emq.group("CUS", 1)}),
    ],
)
def test_a_call_that_would_need_two_lanes_is_refused(declared, given):
    task = emq.App().task(**declared)(lambda: None)

    with pytest.raises(emq.MalformedArgument, match="one lane"):
        task.using(**given)


def test_a_periodic_task_must_not_require_arguments():
    with pytest.raises(emq.MalformedArgument, match="day needs a default"):
        emq.tasks(emq.App().task(every=60)(lambda day: None))


def test_the_fixture_registers_limits_but_no_schedules(emq_worker):
    app = emq.App()
    task = app.task(every=0.001, limit=1, name="tick")(lambda: None)
    task.enqueue()

    assert (emq_worker(app).completed, task.queue.repeats.browse()) == (1, [])
    assert task.queue.lanes.unlimit(task.scheduling.lane)


async def test_a_task_keeps_its_limit_but_not_its_schedule_in_the_queue_that_it_has_left(jobs):
    await start_and_stop(jobs, app_with(jobs.conn.queue(f"{jobs.name}.new"), limit=2, every=MINUTE))

    assert await settings(jobs) == ([], [b"2"], [])


async def test_overlap_follows_the_last_worker_to_start(jobs):
    for overlap in (True, False, True):
        await start_and_stop(jobs, app_with(jobs, every=MINUTE, overlap=overlap))

        assert [repeat.overlap for repeat in await jobs.repeats.browse()] == [overlap]


@pytest.mark.parametrize("options", [{"overlap": False}, {"overlap": "no", "every": 60}])
async def test_overlap_must_be_a_flag_of_a_schedule(jobs, options):
    with pytest.raises(emq.MalformedArgument, match="overlap"):
        app_with(jobs, **options)
