"""Jobs that a release left in the queue run exactly once, on Valkey and Redis 7. See recorders/jobs.py."""

from __future__ import annotations

import tempfile
from contextvars import ContextVar
from datetime import date, datetime, timedelta
from pathlib import Path
from uuid import UUID

import pytest
import redis

import emq
from emq.monitoring import journal
from emq.monitoring.facts import gather_facts
from emq.queue.repeat_copies import RepeatCopies
from emq.support.stamps import read_stamp
from emq.testing import run_until_empty
from tests.compat.data import queue_dump
from tests.compat.data.recorders.jobs import (
    BERLIN_TIME,
    BINARY,
    GENERATION_KEY,
    LANE_NAME,
    LIMITED,
    ORDER,
    ORDERED,
    PAUSED,
    TASK_KEYS,
    WEIGHTED,
    Order,
    Reminder,
    app_in,
    declare_print,
)
from tests.compat.data.recordings import data_of, for_releases, read, read_json, stored_key
from tests.compat.frozen import RELEASES
from tests.support.servers import REAL_KINDS, ServerProcess, require_server

# Everything recorded for a minute has expired or is due; everything recorded for a day is still in force.
DOWNTIME = timedelta(hours=1)
IDS = {release: read_json(data_of(release) / "emq/report.json") for release in RELEASES}


def releases_with(feature: str):
    return for_releases(lambda release: feature in IDS[release])


@pytest.fixture(scope="module", params=REAL_KINDS, ids=str)
def server(request):
    """A server for this module only, because the recorded queues have fixed names."""
    require_server(request.param)
    with tempfile.TemporaryDirectory(prefix="emq-") as folder:
        server = ServerProcess(request.param, Path(folder)).start()
        yield server
        server.stop()


@pytest.fixture
def empty_server_url(server):
    with redis.Redis.from_url(server.url) as client:
        client.flushall()
    return server.url


@pytest.fixture
async def conn(release, empty_server_url):
    queue_dump.load(data_of(release) / "emq/queue.json", empty_server_url, age=DOWNTIME)
    async with emq.connect(empty_server_url) as conn:
        yield conn


async def run_jobs(queue: emq.Queue) -> list[bytes]:
    """Run every job that is ready; return the payloads, sorted."""
    payloads = []

    async def handle(job: emq.HeldJob) -> None:
        payloads.append(job.payload)

    await queue.reap()  # `until_empty` does not wait for expired leases to be reclaimed
    await emq.Worker(queue, handle).run(until_empty=True)
    return sorted(payloads)


async def test_jobs_in_every_state_run_once(conn, release):
    queue, ids = conn.queue("states"), IDS[release]["states"]
    assert await queue.enqueue(ids["pending"], "sent again") == emq.DUPLICATE
    await queue.complete(ids["held"], 1)  # its lease and fencing token are still valid

    assert await run_jobs(queue) == [BINARY, b"abandoned", b"due", b"pending", b"retried"]
    assert await run_jobs(queue) == []
    assert await queue.admin.states([ids["tomorrow"], ids["dead"]]) == ["scheduled", "dead"]


async def test_dead_letter_keeps_its_error_and_can_be_requeued(conn, release):
    queue, id = conn.queue("states"), IDS[release]["states"]["dead"]
    [letter] = await queue.dead_letters.browse()
    assert (letter.id, letter.reason) == (id, "out of paper")
    assert await queue.admin.logs(id) == ["printing"]

    await queue.dead_letters.requeue(id)

    assert [claim.id for claim in await queue.claim_batch(10)].count(id) == 1


async def test_paused_queue_stays_paused_until_resumed(conn):
    queue = conn.queue("paused")
    assert await queue.claim() is None

    await queue.admin.resume()

    assert await run_jobs(queue) == [b"pending"]


async def test_lanes_keep_their_limits_pauses_and_weights(conn, release):
    queue = conn.queue("lanes")
    assert await queue.lanes.depths() == {LIMITED: 2, PAUSED: 1, WEIGHTED: 3}

    turn = await queue.lanes.claim_turn()
    rest = await queue.lanes.claim_batch(10)
    assert ([claim.group for claim in turn], [claim.group for claim in rest]) == ([WEIGHTED] * 2, [WEIGHTED])
    await queue.lanes.complete_many([*turn, *rest])

    assert await run_jobs(queue) == [b"due", b"limited 0", b"limited 1", b"limited 2"]
    await queue.lanes.resume(PAUSED)
    assert await run_jobs(queue) == [b"paused"]


@releases_with("results")
async def test_results_cancellations_and_checkpoints_are_kept(conn, release):
    queue, ids = conn.queue("results"), IDS[release]["results"]

    assert await queue.enqueue(ids["completed"], "sent again") == emq.DUPLICATE
    assert await queue.result(ids["completed"]) == BINARY
    with pytest.raises(emq.Cancelled):
        await queue.result(ids["cancelled"])
    assert await queue.restore(ids["checkpointed"]) == b"page 7"
    assert await run_jobs(queue) == [b"checkpointed"]


@releases_with("keys")
async def test_natural_keys_are_held_and_released(conn, release):
    queue, ids = conn.queue("keys"), IDS[release]["keys"]
    for key, id in ids.items():
        assert await queue.enqueue(emq.mint("JOB"), "again", key=key) == (emq.DUPLICATE, id)

    assert await run_jobs(queue) == [b"debounced", b"throttled", b"unique"]

    assert [key for key in ids if await queue.admin.dedup_owner(key)] == ["throttled"]


@releases_with("rates")
async def test_rate_limits_still_apply(conn):
    queue = conn.queue("rates")

    assert len(await queue.lanes.claim_batch(10)) == 1
    assert len(await queue.claim_batch(10)) == 2


@releases_with("flows")
async def test_parent_runs_with_results_from_before_and_after_the_upgrade(conn):
    results = []

    async def handle(job: emq.HeldJob) -> emq.Result:
        if job.payload == b"parent":
            results.extend((await job.children()).results.values())
        return emq.Result(job.payload)

    await conn.queue("flows.other").flows.deliver()
    await emq.Worker(conn.queue("flows"), handle).run(until_empty=True)

    assert sorted(results) == [b"completed", b"pending", b"remote"]


@releases_with("repeats")
async def test_missed_repeats_fire_once_and_stay_registered(release, empty_server_url):
    queue_dump.load(data_of(release) / "emq/queue.json", empty_server_url, age=timedelta(days=7))
    async with emq.connect(empty_server_url) as conn:
        queue = conn.queue("repeats")

        await queue.repeats.fire()

        assert sorted(claim.payload for claim in await queue.claim_batch(10)) == [b"cron", b"interval"]
        assert sorted(repeat.name for repeat in await queue.repeats.browse()) == ["cron", "interval"]


@releases_with("tasks")
async def test_waiting_call_runs_on_an_apps_task_of_that_name(conn, release):
    """Up to 0.11.0, the recorded call was made by a task without an app, which `@emq.task` had declared."""
    app, calls = emq.App(conn.url), []

    @app.task(queue="tasks")
    async def send_letter(to: str, on: date, copies: int = 1) -> None:
        calls.append((to, on, copies))

    await emq.Worker(conn.queue("tasks"), emq.tasks(app)).run(until_empty=True)

    assert calls == [("Вера", date(2026, 5, 14), 2)]
    assert await send_letter.async_handle(IDS[release]["tasks"]["call"]).status() == "completed"


@releases_with("task_options")
async def test_tasks_keep_their_options_typed_arguments_and_results(conn, release):
    queue, ids, calls = conn.queue("task_options"), IDS[release]["task_options"], {}
    app = emq.App(conn.url)

    @app.task(queue=queue.name, name="print")
    async def handle(job: emq.HeldJob, order: Order, label: str) -> None:
        calls[label] = (order, job.attempt, job.group)

    assert await declare_print(queue).async_handle(ids["completed"]).result() == ORDER

    await emq.Worker(queue, emq.tasks(app)).run(until_empty=True)

    first_attempts = dict.fromkeys(("delayed", "throttled", "debounced"), (ORDER, 1, None))
    assert calls == first_attempts | {"retried": (ORDER, 2, None), "in a lane": (ORDER, 1, LIMITED)}
    assert await queue.admin.state(ids["tomorrow"]) == "scheduled"
    assert await queue.admin.dedup_owner(stored_key(release, "print", "throttled")) == ids["throttled"]


@releases_with("ordered")
async def test_ordered_lane_waits_for_its_retried_job(conn, release):
    queue = conn.queue("ordered")
    assert await queue.lanes.claim() is None

    await queue.cancel(IDS[release]["ordered"]["first"])

    [second] = await queue.lanes.claim_batch(3)
    assert (second.group, second.payload) == (ORDERED, b"second")
    await queue.lanes.retry(second.id, second.token, delay_ms=60_000)
    assert await queue.lanes.claim() is None


@releases_with("crashes")
async def test_crash_records_and_failure_histories_are_kept(conn, release, caplog):
    queue, attempts = conn.queue("crashes"), []
    [letter] = await queue.dead_letters.browse()
    assert ([each.reason for each in letter.history], letter.traceback) == (["jam 1", "jam 2"], "line 7")
    assert letter.died_ms is not None
    crashes = int((await queue.admin.job(IDS[release]["crashes"]["suspect"]))["attempts"])
    assert crashes >= 3

    async def handle(job: emq.HeldJob) -> None:
        attempts.append(job.attempt)

    await queue.reap()
    await emq.Worker(queue, handle, options=emq.WorkerOptions(max_attempts=crashes + 1)).run(until_empty=True)

    assert attempts == [crashes + 1]  # the last crash happened in isolation, so all of them count
    assert "emq.worker.isolating" in [getattr(record, "event_key", None) for record in caplog.records]


@releases_with("failed_flows")
async def test_parents_of_dead_children_follow_their_policies(conn, release):
    queue, ids, failures = conn.queue("failed_flows"), IDS[release]["failed_flows"], {}

    async def handle(job: emq.HeldJob) -> None:
        if job.payload.endswith(b"parent"):
            failures[job.payload] = dict((await job.children()).failures)

    await queue.reap()
    await emq.Worker(queue, handle).run(until_empty=True)

    assert failures == {b"ignore: parent": {ids["ignore: dead"]: "out of paper"}, b"remove: parent": {}}
    for name in ("fail: dead", "fail: parent"):
        await queue.dead_letters.requeue(ids[name])
    assert await run_jobs(queue) == [b"fail: dead", b"fail: parent"]
    with pytest.raises(emq.WrongState):
        await queue.dead_letters.requeue(ids["abandoned parent"])


@releases_with("cancellations")
async def test_interrupted_cancellation_reaches_the_child(conn, release):
    await conn.queue("cancellations").flows.deliver()

    assert (
        await conn.queue("cancellations.other").admin.state(IDS[release]["cancellations"]["child"])
        == "cancelled"
    )


@releases_with("busy_lanes")
async def test_exhausted_rate_limit_persists_and_a_debounced_job_runs_after_its_predecessor(conn):
    queue, payloads = conn.queue("busy_lanes"), []
    await queue.reap()

    while claims := [*await queue.claim_batch(10), *await queue.lanes.claim_batch(10)]:
        payloads += [claim.payload for claim in claims]
        await queue.complete_many(claims)
        await queue.promote()

    assert sorted(payloads) == [b"follower", b"running", b"weighted 0", b"weighted 1"]
    assert await queue.lanes.depth(LIMITED) == 1


@releases_with("stopping")
async def test_cancelled_jobs_keep_their_lane_places_until_vacated_or_expired(conn, release):
    queue = conn.queue("stopping")
    assert await queue.lanes.claim() is None

    await queue.reap()
    assert [claim.payload for claim in await queue.lanes.claim_batch(2)] == [b"after abandoned"]
    assert await queue.lanes.recount() == 0

    await queue.vacate([(IDS[release]["stopping"]["held"], 1, ORDERED)])
    assert [claim.payload for claim in await queue.lanes.claim_batch(2)] == [b"after held"]


@releases_with("unknown_tasks")
async def test_job_that_waited_for_its_task_has_used_no_attempt(conn):
    app, attempts = emq.App(conn.url), []

    @app.task(queue="unknown_tasks")
    async def scan(job: emq.HeldJob) -> None:
        attempts.append(job.attempt)

    await emq.Worker(conn.queue("unknown_tasks"), emq.tasks(app)).run(until_empty=True)

    assert attempts == [1]


@releases_with("unknown_tasks")
async def test_time_that_a_job_waited_for_its_task_still_counts(conn, release):
    queue, id = conn.queue("unknown_tasks"), IDS[release]["unknown_tasks"]["waiting"]
    claims = int((await queue.admin.job(id))["attempts"])

    handler = emq.tasks(declare_print(queue).app, wait_for_worker=0.001)
    await emq.Worker(queue, handler).run(until_empty=True)

    assert await queue.admin.state(id) == "dead"
    assert int((await queue.admin.job(id))["attempts"]) == claims + 1  # it did not wait again


@releases_with("folded")
async def test_debounced_id_follows_the_job_that_took_its_payload(conn, release):
    queue, ids = conn.queue("folded", remember_ms=60_000), IDS[release]["folded"]
    assert await queue.admin.state(ids["second"]) == "scheduled"

    async def handle(job: emq.HeldJob) -> emq.Result:
        return emq.Result(job.payload)

    await emq.Worker(queue, handle).run(until_empty=True)

    assert await queue.result(ids["second"]) == await queue.result(ids["first"]) == b"second"


@releases_with("generation")
async def test_generation_is_kept_so_that_running_workers_restore_no_cancelled_repeat(conn):
    recorded = await conn.command("GET", GENERATION_KEY)

    await RepeatCopies(conn, "generation").sync()

    assert recorded is not None
    assert await conn.command("GET", GENERATION_KEY) == recorded


@releases_with("lingering")
async def test_completed_task_with_one_attempt_keeps_its_id_but_not_its_result(release, empty_server_url):
    queue_dump.load(data_of(release) / "emq/queue.json", empty_server_url, age=timedelta(0))
    async with emq.connect(empty_server_url) as conn:
        queue, id = conn.queue("lingering"), IDS[release]["lingering"]["completed"]

        assert await queue.admin.state(id) == "absent"
        assert await queue.enqueue(id, "sent again") == emq.DUPLICATE


@releases_with("declarations")
@pytest.mark.parametrize(
    ("age", "is_declared", "is_kept"),
    [(DOWNTIME, True, True), (timedelta(0), False, True), (DOWNTIME, False, False)],
    ids=["declared again", "old worker running", "removed"],
)
async def test_declared_settings_last_until_no_worker_declares_them(
    release, empty_server_url, age, is_declared, is_kept
):
    queue_dump.load(data_of(release) / "emq/queue.json", empty_server_url, age=age)
    app, keys = app_in("recorders.jobs", empty_server_url), emq.Keyspace("declarations")
    options = {"cron": "0 3 29 2 *", "limit": 2, "rate": (100, 60)} if is_declared else {}
    app.task(queue="declarations", name="partner", **options)(lambda: None)
    app.task(queue="declarations", name="urgent", priority=10)(lambda: None)

    async with emq.connect(empty_server_url) as conn:
        queue = conn.queue("declarations")

        async def settings():
            lanes = [lane for key in (keys.glimit, keys.grate) for lane in await conn.command("HKEYS", key)]
            return [*lanes, *(repeat.name for repeat in await queue.repeats.browse())]

        recorded = await settings()
        await emq.Worker(queue, emq.tasks(app)).run(until_empty=True)

        assert len(recorded) == 3
        assert await settings() == (recorded if is_kept else [])
        assert await queue.admin.state(IDS[release]["declarations"]["urgent"]) == "completed"


@releases_with("failure_origins")
async def test_parent_names_the_task_that_died_before_the_upgrade(conn, release):
    await conn.queue("failure_origins.other").flows.deliver()

    [letter] = await conn.queue("failure_origins").dead_letters.browse()
    assert letter.reason.count(IDS[release]["failure_origins"]["child"]) == 1
    assert "print" in letter.reason
    assert letter.reason.endswith("out of paper")


@releases_with("journal")
async def test_journal_lists_the_killed_worker_and_adds_new_runs_to_its_own(release, empty_server_url):
    queue_dump.load(data_of(release) / "emq/queue.json", empty_server_url, age=timedelta(minutes=5))
    async with emq.connect(empty_server_url) as conn:
        queue, ids = conn.queue("journal"), IDS[release]["journal"]
        [worker], [task] = await journal.read_workers(queue), await journal.read_tasks(queue)
        assert (worker.host, worker.alive, worker.busy) == ("recorded.invalid", False, 1)
        assert [(job.id, job.task) for job in worker.running] == [(ids["running"], "report")]
        assert (task.name, task.last_run.id, task.last_run.outcome) == ("tidy", ids["dead"], "dead")
        assert task.last_failure_ms == task.last_run.ended_ms
        assert await journal.read_last_runs(queue, ["task:tidy"]) == {"task:tidy": task.last_run}

        await journal.write_heartbeat(
            queue, "new", None, 1, [("task", "tidy", "0 1.0 completed JOB", "- 0 1")]
        )

        [task] = await journal.read_tasks(queue)
        assert (task.total.runs, task.total.failures, task.last_run.outcome) == (2, 1, "completed")


@releases_with("journal")
async def test_repeat_without_overlap_waits_for_its_unfinished_run(conn, release):
    queue = conn.queue("journal")
    assert await queue.repeats.run("task:report") is None

    await queue.complete(IDS[release]["journal"]["running"], 1)

    assert await queue.repeats.run("task:report") is not None


@releases_with("skipped_repeats")
async def test_repeat_names_the_job_that_made_it_skip_an_occurrence(conn, release):
    facts = await gather_facts(conn.queue("skipped_repeats"))

    assert facts.schedules["sync"].blocker == IDS[release]["skipped_repeats"]["running"]


@for_releases(lambda release: b":journal:streaks" in read(data_of(release) / "emq/queue.json"))
async def test_health_checks_read_the_recorded_streaks_and_samples(release, empty_server_url):
    queue_dump.load(data_of(release) / "emq/queue.json", empty_server_url, age=timedelta(minutes=2))
    async with emq.connect(empty_server_url) as conn:
        failing = await gather_facts(conn.queue("journal"))
        waiting = await gather_facts(conn.queue("unknown_tasks"))

    assert (failing.streaks["tidy"].jobs, failing.streaks["tidy"].runs) == (1, 1)
    assert sum(minute.dead for minute in failing.recent["tidy"]) == 1
    assert list(waiting.unknown) == ["scan"]
    [(age_minutes, sample)] = waiting.samples.items()
    assert 2 <= age_minutes < 10
    assert sample.due == 1


@releases_with("deaths")
async def test_each_recorded_death_and_each_marked_job_runs_its_hook_once(conn, release):
    app, reports = emq.App(conn.url), {}

    @app.task(queue="deaths.hooks", priority=10)
    async def export_failed(job: emq.HeldJob, report: str) -> None:
        reports[job.id] = report

    @app.task(queue="deaths", attempts=1, on_dead=export_failed)
    async def export(report: str) -> None:
        raise emq.Dead("out of paper")

    for name in app.queue_names:
        await emq.Worker(conn.queue(name), emq.tasks(app)).run(until_empty=True)

    assert sorted(reports.values()) == ["recorded", "taken", "waiting"]
    assert reports[IDS[release]["deaths"]["hook"]] == "taken"


@releases_with("job_facts")
async def test_jobs_keep_their_times_deaths_and_carried_variables(conn, release):
    request_id, seen, ids = ContextVar("request_id"), {}, IDS[release]["job_facts"]
    app, queue = emq.App(conn.url, carry=[request_id]), conn.queue("job_facts")

    async def note(job: emq.HeldJob) -> None:
        seen[job.task_name] = (request_id.get(), job.death or job.scheduled_at)

    for name in ("export", "failed"):
        app.task(queue=queue.name, name=name)(note)
    await run_until_empty(queue, emq.tasks(app), skip_delays=True)

    death = emq.results.Death(ids["dead"], queue.name, "out of paper")
    assert seen == {"export": (UUID(int=7), BERLIN_TIME), "failed": (UUID(int=7), death)}


@releases_with("details")
async def test_arguments_keep_their_time_zones_and_unset_fields(conn):
    app, calls = emq.App(conn.url), []

    @app.task(queue="details")
    async def remind(times: list[datetime], reminder: Reminder) -> None:
        calls.append((times, reminder))

    await emq.Worker(conn.queue("details"), emq.tasks(app)).run(until_empty=True)

    [([time], reminder)] = calls
    assert [(each, each.tzinfo) for each in (time, reminder.at)] == [(BERLIN_TIME, BERLIN_TIME.tzinfo)] * 2
    assert reminder.model_fields_set == {"at"}


@releases_with("completed_history")
async def test_completed_job_keeps_its_record(conn):
    (job,) = await conn.queue("completed_history").admin.completed(text="ada@")

    assert (job.lane, job.arguments, job.result, job.log) == (
        LANE_NAME,
        {"to": "ada@example.org"},
        "sent",
        ["accepted"],
    )


@releases_with("lane_names")
async def test_lane_keeps_its_name_and_is_resumed_by_it(conn):
    app, queue, lanes = emq.App(conn.url), conn.queue("lane_names"), []

    @app.task(queue=queue.name)
    async def report(job: emq.HeldJob) -> None:
        lanes.append(job.lane)

    assert [row.name for row in await queue.admin.browse_lanes()] == [LANE_NAME]
    assert await queue.lanes.claim() is None

    await queue.lanes.resume(LANE_NAME)

    await emq.Worker(queue, emq.tasks(app)).run(until_empty=True)
    assert lanes == [LANE_NAME]


@releases_with("task_keys")
async def test_each_task_holds_its_own_key_until_its_job_has_run(conn, release):
    app = emq.App(conn.url)
    tasks = {name: app.task(queue="task_keys", name=name)(lambda: None) for name in TASK_KEYS}

    async def enqueue_each():
        return {name: await tasks[name].using(key=key).aenqueue() for name, key in TASK_KEYS.items()}

    assert {name: handle.id for name, handle in (await enqueue_each()).items()} == IDS[release]["task_keys"]

    await emq.Worker(conn.queue("task_keys"), emq.tasks(app)).run(until_empty=True)

    assert [name for name, handle in (await enqueue_each()).items() if handle.duplicate] == []


@releases_with("task_markers")
async def test_only_its_own_task_finds_a_finished_job(conn, release):
    ids, own = IDS[release]["task_markers"], declare_print(conn.queue("task_markers"))
    other = own.app.task(queue="task_markers", name="scan")(lambda: None)

    for state, id in ids.items():
        assert [await task.async_handle(id).status() for task in (own, other)] == [state, "absent"]
    assert await own.async_handle(ids["completed"]).result() == ORDER


@releases_with("projects")
@pytest.mark.parametrize(("own", "other"), [("shop", "blog"), ("blog", "shop")])
async def test_project_runs_only_its_own_job_and_keeps_its_schedule(release, empty_server_url, own, other):
    queue_dump.load(data_of(release) / "emq/queue.json", empty_server_url, age=timedelta(0))
    app, ids, ran = app_in(f"{own}.tasks", empty_server_url), IDS[release]["projects"], []

    @app.task(queue="projects", cron="0 3 29 2 *")
    async def cleanup(job: emq.HeldJob) -> None:
        ran.append(job.id)

    async with emq.connect(empty_server_url) as conn:
        queue = conn.queue("projects")

        await emq.Worker(queue, emq.tasks(app)).run(until_empty=True)

        assert ran == [ids[own]]
        assert await queue.admin.state(ids[other]) == "scheduled"
        repeats = {repeat.name: read_stamp(repeat.payload) for repeat in await queue.repeats.browse()}
        assert repeats == {"task:cleanup": "shop.tasks", "task:cleanup@blog": "blog.tasks"}
