"""Leave jobs in every state that a release offers, and write down their ids.

Usage: python -m recorders.jobs REDIS_URL REPORT_FILE

Each feature has a queue of its own. The report maps queue -> job name -> job id; a job's payload is its name.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import sys
from collections import defaultdict
from collections.abc import AsyncIterator
from contextvars import ContextVar
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from enum import Enum
from importlib.machinery import ModuleSpec
from pathlib import Path
from uuid import UUID
from zoneinfo import ZoneInfo

import pydantic
import redis.asyncio

import emq

MINUTE_MS = 60_000
DAY_MS = 86_400_000
BINARY = bytes(range(256))
LIMITED, PAUSED, WEIGHTED = (emq.group("CUS", number) for number in (1, -2, 3))
ORDERED = emq.group("ACC", 7)
GENERATION_KEY = "{emq}:generation"
LANE_NAME = "Société 株式会社"
BERLIN_TIME = datetime(2026, 5, 14, 9, 30, tzinfo=ZoneInfo("Europe/Berlin"))
# Task names and their keys. The third name needs escaping, and the last key is too long to be stored as it is.
TASK_KEYS = {"mail": "user:7", "sms": "user:7", "push:100%": "user:7", "fax": "7" * 1_000_000}


class Paper(Enum):
    PLAIN = "plain"
    GLOSSY = "glossy"


@dataclass(frozen=True)
class Order:
    """A task argument and result with each type that JSON lacks."""

    id: UUID
    paper: Paper
    price: Decimal
    due: datetime
    within: timedelta
    file: Path
    stamp: bytes
    size: tuple[int, int]
    tags: set[str]


ORDER = Order(
    UUID(int=7),
    Paper.GLOSSY,
    Decimal("1.10"),
    datetime(2026, 5, 14, 9, 30, tzinfo=UTC),
    timedelta(days=1, microseconds=5),
    Path("letters/ada.pdf"),
    BINARY,
    (210, 297),
    {"urgent"},
)


class Reminder(pydantic.BaseModel):
    """A task argument with details that its JSON form lacks: a time zone, and a field that is not set."""

    at: datetime
    note: str = ""


def app_in(module: str, url: str) -> emq.App:
    """Return an app as the module of that name would create it, so that its jobs get that project's stamp."""
    return eval("App(url)", {"__spec__": ModuleSpec(module, None), "App": emq.App, "url": url})  # noqa: S307


async def print_order(order: Order, label: str) -> Order:
    if label == "retried":
        raise emq.Again(error="out of ink")
    return order


def declare_print(queue: emq.Queue) -> emq.AppTask:
    """Return `print_order` as the only task of a new app."""
    app = emq.App(queue.conn.url)
    return app.task(queue=queue.name, name="print", attempts=3, timeout=30, backoff=60)(print_order)


class Ids(dict[str, str]):
    """The ids of one queue's jobs, by name."""

    def job(self, name: str) -> tuple[str, str]:
        """Return the id and payload of a new job."""
        self[name] = str(emq.mint("JOB"))
        return self[name], name


@contextlib.asynccontextmanager
async def working(queue: emq.Queue) -> AsyncIterator[None]:
    """Run a worker whose only task is `print_order`."""
    worker = emq.Worker(queue, emq.tasks(declare_print(queue).app))
    running = asyncio.create_task(worker.run())
    yield
    worker.stop()
    await running


async def states(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("states")
    await queue.enqueue_many(
        [ids.job(name) for name in ("completed", "dead", "retried", "abandoned", "held")]
    )
    completed, dead, retried, _, held = await queue.claim_batch(5, lease_ms=MINUTE_MS)
    await queue.complete(completed.id, completed.token)
    await queue.retry(dead.id, dead.token, max_attempts=1, error="out of paper")
    await queue.retry(retried.id, retried.token, delay_ms=MINUTE_MS, error="try later")
    await queue.extend_lock(held.id, held.token, DAY_MS)
    await queue.admin.add_log(dead.id, "printing")
    await queue.enqueue(*ids.job("pending"))
    await queue.enqueue(ids.job("binary")[0], BINARY)
    await queue.enqueue_in(*ids.job("due"), delay_ms=MINUTE_MS)
    await queue.enqueue_in(*ids.job("tomorrow"), delay_ms=DAY_MS)


async def paused(conn: emq.Connector, ids: Ids) -> None:
    await conn.queue("paused").enqueue(*ids.job("pending"))
    await conn.queue("paused").admin.pause()


async def lanes(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("lanes").lanes
    await queue.limit(LIMITED, 1)
    await queue.enqueue_many([(LIMITED, *ids.job(f"limited {n}")) for n in range(3)])
    await queue.claim(lease_ms=MINUTE_MS)
    await queue.enqueue(PAUSED, *ids.job("paused"))
    await queue.pause(PAUSED)
    await queue.weight(WEIGHTED, 2)
    await queue.enqueue_many([(WEIGHTED, *ids.job(f"weighted {n}")) for n in range(3)])
    await queue.enqueue_in(WEIGHTED, *ids.job("due"), delay_ms=MINUTE_MS)


async def results(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("results", remember_ms=DAY_MS)
    await queue.enqueue_many([ids.job(name) for name in ("completed", "checkpointed", "cancelled")])
    completed, checkpointed = await queue.claim_batch(2)
    await queue.complete(completed.id, completed.token, BINARY)
    await queue.checkpoint(checkpointed.id, checkpointed.token, "page 7", MINUTE_MS)
    await queue.cancel(ids["cancelled"])


async def keys(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("keys")
    await queue.enqueue(*ids.job("unique"), key="unique")
    await queue.enqueue(*ids.job("throttled"), key="throttled", ttl_ms=DAY_MS)
    await queue.enqueue(*ids.job("debounced"), key="debounced", debounce_ms=MINUTE_MS)


async def rates(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("rates")
    await queue.admin.rate(3, per_ms=DAY_MS)
    await queue.lanes.rate(LIMITED, 1, per_ms=DAY_MS)
    await queue.enqueue_many([ids.job(f"plain {n}") for n in range(3)])
    await queue.lanes.enqueue_many([(LIMITED, *ids.job(f"lane {n}")) for n in range(2)])


async def flows(conn: emq.Connector, ids: Ids) -> None:
    queue, other = conn.queue("flows"), conn.queue("flows.other")
    children = [ids.job("completed"), ids.job("pending"), emq.Child(ids.job("remote"), queue=other.name)]
    await queue.flows.enqueue_many([emq.Flow(ids.job("parent"), children)])
    for each in (queue, other):  # the remote child's result stays undelivered
        [child] = await each.claim_batch(1)
        await each.complete(child.id, child.token, child.payload)


async def repeats(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("repeats")
    await queue.repeats.every("interval", every_ms=40 * MINUTE_MS, payload="interval")
    await queue.repeats.cron("cron", "0 9 * * 1-5", "cron", tz="Europe/Berlin")


async def tasks(conn: emq.Connector, ids: Ids) -> None:
    @emq.App(conn.url).task(queue="tasks")
    async def send_letter(to: str, on: date, copies: int = 1) -> None: ...

    ids["call"] = (await send_letter.aenqueue("Вера", date(2026, 5, 14), copies=2)).id


async def task_options(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("task_options", remember_ms=DAY_MS)
    options = {
        "completed": {},
        "retried": {},
        "delayed": {"delay": 60},
        "tomorrow": {"at": datetime.now(UTC) + timedelta(days=1)},
        "throttled": {"key": "throttled", "ttl": timedelta(days=1)},
        "debounced": {"key": "debounced", "debounce": 60},
        "in a lane": {"lane": LIMITED},
    }
    task = declare_print(queue)
    for label, chosen in options.items():
        ids[label] = (await task.using(**chosen).aenqueue(ORDER, label)).id
        if label == "retried":
            async with working(queue):
                while await queue.admin.states(list(ids.values())) != ["completed", "scheduled"]:
                    await asyncio.sleep(0.01)


async def ordered(conn: emq.Connector, ids: Ids) -> None:
    lanes = conn.queue("ordered").lanes
    await lanes.limit(ORDERED, 1, ordered=True)
    await lanes.enqueue_many([(ORDERED, *ids.job(name)) for name in ("first", "second", "third")])
    [first] = await lanes.claim_batch(3)
    await lanes.retry(first.id, first.token, delay_ms=DAY_MS, error="account locked")


async def crashes(conn: emq.Connector, ids: Ids) -> None:
    """One job has crashed several workers and is now running alone. Another has died with a history and a traceback."""
    queue = conn.queue("crashes")
    await queue.enqueue(*ids.job("dead"))
    for attempt in (1, 2):
        [dead] = await queue.claim_batch(1)
        await queue.admin.update_progress(dead.id, f"{attempt} of 3")
        await queue.retry(
            dead.id, dead.token, delay_ms=0, max_attempts=2, error=f"jam {attempt}", traceback="line 7"
        )
        await queue.promote()

    await queue.enqueue(*ids.job("suspect"))
    while "isolated" not in await queue.admin.job(ids["suspect"]):
        process = await asyncio.create_subprocess_exec(sys.executable, "-c", _CRASHING_WORKER, sys.argv[1])
        assert await process.wait() == 9


_CRASHING_WORKER = """
import asyncio, os, sys, emq

async def crash(job):
    os._exit(9)

async def main():
    async with emq.connect(sys.argv[1]) as conn:
        await emq.Worker(conn.queue("crashes"), crash, options=emq.WorkerOptions(lease_ms=1000)).run()

asyncio.run(main())
"""


async def failed_flows(conn: emq.Connector, ids: Ids) -> None:
    """Each parent has a dead child with another `on_death` policy, and a child that has not run."""
    queue = conn.queue("failed_flows")
    for policy in ("fail", "ignore", "remove"):
        children = [emq.Child(ids.job(f"{policy}: dead"), on_death=policy), ids.job(f"{policy}: sibling")]
        await queue.flows.enqueue(emq.Flow(ids.job(f"{policy}: parent"), children))
    for child in await queue.claim_batch(6, lease_ms=MINUTE_MS):
        if child.payload.endswith(b"dead"):
            await queue.retry(child.id, child.token, max_attempts=1, error="out of paper")

    await queue.flows.enqueue(emq.Flow(ids.job("abandoned parent"), [ids.job("cancelled child")]))
    await queue.cancel(ids["cancelled child"])


async def cancellations(conn: emq.Connector, ids: Ids) -> None:
    """A parent is cancelled while the queue of its child is unavailable."""
    queue = conn.queue("cancellations")
    child = emq.Child(ids.job("child"), queue="cancellations.other")
    await queue.flows.enqueue(emq.Flow(ids.job("parent"), [child]))
    async with redis.asyncio.from_url(sys.argv[1]) as server:
        await server.execute_command("ACL", "SETUSER", "default", "resetkeys", "~emq:{cancellations}:*")
        with contextlib.suppress(emq.ServerRefused):
            await queue.cancel(ids["parent"])
        await server.execute_command("ACL", "SETUSER", "default", "allkeys")


async def busy_lanes(conn: emq.Connector, ids: Ids) -> None:
    """One lane is at its rate limit, another is halfway through its turn, and a debounced job follows an active one."""
    queue = conn.queue("busy_lanes")
    await queue.enqueue(*ids.job("running"), key="report", debounce_ms=0)
    await queue.promote()
    await queue.claim(lease_ms=MINUTE_MS)
    await queue.enqueue(*ids.job("follower"), key="report", debounce_ms=0)
    await queue.promote()

    await queue.admin.rate(100, per_ms=DAY_MS)
    await queue.lanes.rate(LIMITED, 1, per_ms=DAY_MS)
    await queue.lanes.enqueue_many([(LIMITED, *ids.job(f"limited {n}")) for n in range(2)])
    await queue.lanes.claim_batch(2, lease_ms=DAY_MS)
    await queue.lanes.weight(WEIGHTED, 3)
    await queue.lanes.enqueue_many([(WEIGHTED, *ids.job(f"weighted {n}")) for n in range(2)])
    await queue.lanes.claim_any(1, lease_ms=MINUTE_MS)


async def stopping(conn: emq.Connector, ids: Ids) -> None:
    """In each lane, a job was cancelled while its handler ran. The worker that holds the shorter lease has died."""
    queue = conn.queue("stopping", remember_ms=DAY_MS)
    for name, lane, lease_ms in (("abandoned", LIMITED, MINUTE_MS), ("held", ORDERED, DAY_MS)):
        await queue.lanes.limit(lane, 1)
        await queue.lanes.enqueue_many([(lane, *ids.job(name)), (lane, *ids.job(f"after {name}"))])
        await queue.lanes.claim_any_and_look(1, lease_ms=lease_ms, vacates=True)
        await queue.cancel(ids[name])


async def unknown_tasks(conn: emq.Connector, ids: Ids) -> None:
    """A job waits for a worker that has its task."""

    @emq.App(conn.url).task(queue="unknown_tasks")
    async def scan() -> None: ...

    queue = conn.queue("unknown_tasks")
    ids["waiting"] = (await scan.aenqueue()).id
    async with working(queue):
        while "waited" not in await queue.admin.job(ids["waiting"]):
            await asyncio.sleep(0.01)


async def folded(conn: emq.Connector, ids: Ids) -> None:
    """Debouncing has passed the second job's payload to the first."""
    queue = conn.queue("folded", remember_ms=DAY_MS)
    for name in ("first", "second"):
        await queue.enqueue(*ids.job(name), key="report", debounce_ms=MINUTE_MS)


async def generation(conn: emq.Connector, _: Ids) -> None:
    """A worker has copied a repeat, and has left the key by which workers detect a loss of data."""
    queue = conn.queue("generation")
    await queue.repeats.cron("leap day", "0 3 29 2 *", "leap day")
    async with working(queue):
        while not await conn.command("EXISTS", GENERATION_KEY):
            await asyncio.sleep(0.01)


async def lingering(conn: emq.Connector, ids: Ids) -> None:
    """A task with one attempt has completed. Its result has expired, but its id is taken for another minute."""
    app, queue = emq.App(conn.url), conn.queue("lingering", remember_ms=0)
    charge = app.task(queue=queue.name, name="charge", attempts=1)(lambda: "paid")
    ids["completed"] = (await charge.aenqueue()).id
    await emq.Worker(queue, emq.tasks(app)).run(until_empty=True)


async def declarations(conn: emq.Connector, ids: Ids) -> None:
    """A worker has registered a schedule, a limit and a rate. A job waits with a priority."""
    app = emq.App(conn.url)
    app.task(queue="declarations", name="partner", cron="0 3 29 2 *", limit=2, rate=(100, 60))(lambda: None)
    urgent = app.task(queue="declarations", name="urgent", priority=10)(lambda: None)
    await emq.Worker(conn.queue("declarations"), emq.tasks(app)).run(until_empty=True)
    ids["urgent"] = (await urgent.aenqueue()).id


async def failure_origins(conn: emq.Connector, ids: Ids) -> None:
    """A task has died, and the signal that names it has not reached its parent's queue."""
    queue, other = conn.queue("failure_origins"), conn.queue("failure_origins.other")
    id, payload = declare_print(other).job(ORDER, "child")
    ids["child"] = str(id)
    await queue.flows.enqueue(emq.Flow(ids.job("parent"), [emq.Child((id, payload), queue=other.name)]))
    [child] = await other.claim_batch(1)
    await other.retry(child.id, child.token, max_attempts=1, error="out of paper")


async def skipped_repeats(conn: emq.Connector, ids: Ids) -> None:
    """A repeat that must not overlap has skipped an occurrence, because its first job is still running."""
    queue = conn.queue("skipped_repeats")
    await queue.repeats.every("sync", every_ms=1, payload="sync", overlap=False)
    for _ in ("enqueued", "skipped"):
        while not await queue.repeats.fire():
            await asyncio.sleep(0.01)
    [running] = await queue.claim_batch(2, lease_ms=DAY_MS)
    ids["running"] = running.id


async def deaths(conn: emq.Connector, ids: Ids) -> None:
    """Two jobs have died, and the hook of the first has an id but was not enqueued. A third job has not run."""
    from emq.queue.deaths import take_deaths  # no public call stops between taking a record and enqueueing

    app, queue = emq.App(conn.url), conn.queue("deaths")
    failed = app.task(queue="deaths.hooks", name="export_failed", priority=10)(lambda report: None)
    export = app.task(queue=queue.name, name="export", attempts=1, on_dead=failed)(lambda report: None)
    for report in ("taken", "recorded"):
        await export.aenqueue(report)
        [job] = await queue.claim_batch(1)
        await queue.retry(job.id, job.token, max_attempts=1, error="out of paper")
        if report == "taken":
            [ids["hook"]] = await take_deaths(queue)
    ids["waiting"] = (await export.aenqueue("waiting")).id


async def job_facts(conn: emq.Connector, ids: Ids) -> None:
    """A call waits with a time and a carried variable, and a hook with that variable and a death."""
    from emq.queue.deaths import enqueue_hooks  # a worker would also run the hook

    request_id = ContextVar[UUID]("request_id")
    app, queue = emq.App(conn.url, carry=[request_id]), conn.queue("job_facts")
    failed = app.task(queue=queue.name, name="failed")(lambda: None)
    export = app.task(queue=queue.name, name="export", on_dead=failed)(lambda: None)
    request_id.set(UUID(int=7))
    ids["dead"] = (await export.aenqueue()).id
    [job] = await queue.claim_batch(1)
    await queue.retry(job.id, job.token, max_attempts=1, error="out of paper")
    await enqueue_hooks(queue)
    ids["waiting"] = (await export.using(at=BERLIN_TIME).aenqueue()).id


async def details(conn: emq.Connector, ids: Ids) -> None:
    """A call waits with arguments that have details."""

    @emq.App(conn.url).task(queue="details")
    async def remind(times: list[datetime], reminder: Reminder) -> None: ...

    ids["waiting"] = (await remind.aenqueue([BERLIN_TIME], Reminder(at=BERLIN_TIME))).id


async def result_details(conn: emq.Connector, ids: Ids) -> None:
    """Two children have results with details. One's parent has them, and the other's signal is undelivered."""
    app, queue = emq.App(conn.url), conn.queue("result_details", remember_ms=DAY_MS)

    @app.task(queue=queue.name)
    async def next_reminder() -> Reminder:
        return Reminder(at=BERLIN_TIME)

    collect = app.task(name="collect")(lambda: None)
    for label, name in (("near", queue.name), ("far", f"{queue.name}.other")):
        child = next_reminder.prepare()
        parent = await collect.using(queue=name).prepare().after(child).aenqueue()
        ids[f"{label} parent"], ids[f"{label} child"] = parent.id, child.id
    for claim in await queue.claim_batch(2):
        await queue.complete(
            claim.id, claim.token, next_reminder.returns.outcome(await next_reminder()).value
        )


async def lane_names(conn: emq.Connector, ids: Ids) -> None:
    """A call waits in a lane that has a name, and that was paused by that name."""
    report = emq.App(conn.url).task(queue="lane_names", name="report")(lambda: None)
    ids["waiting"] = (await report.using(lane=LANE_NAME).aenqueue()).id
    await conn.queue("lane_names").lanes.pause(LANE_NAME)


async def task_keys(conn: emq.Connector, ids: Ids) -> None:
    """Each task's waiting call holds a key of that task."""
    app = emq.App(conn.url)
    for name, key in TASK_KEYS.items():
        task = app.task(queue="task_keys", name=name)(lambda: None)
        ids[name] = (await task.using(key=key).aenqueue()).id


async def task_markers(conn: emq.Connector, ids: Ids) -> None:
    """A completed and a cancelled job have left markers that name their task."""
    queue = conn.queue("task_markers", remember_ms=DAY_MS)
    task = declare_print(queue)
    for label in ("completed", "cancelled"):
        ids[label] = (await task.aenqueue(ORDER, label)).id
    await queue.cancel(ids["cancelled"])
    await emq.Worker(queue, emq.tasks(task.app)).run(until_empty=True)


async def completed_history(conn: emq.Connector, ids: Ids) -> None:
    """A completed job has left a record, which does not expire while this release is tested."""
    app = emq.App(conn.url)

    @app.task(queue="completed_history", name="send", history=timedelta(days=36_500))
    async def send(job: emq.HeldJob, to: str) -> str:
        await job.log("accepted")
        return "sent"

    ids["completed"] = (await send.using(lane=LANE_NAME).aenqueue("ada@example.org")).id
    await emq.Worker(conn.queue("completed_history"), emq.tasks(app)).run(until_empty=True)


async def projects(conn: emq.Connector, ids: Ids) -> None:
    """Two projects share a queue and the name of a scheduled task. Each has had a worker, and has a waiting call."""
    apps = {project: app_in(f"{project}.tasks", conn.url) for project in ("shop", "blog")}
    tasks = {}
    for project, app in apps.items():
        tasks[project] = app.task(queue="projects", name="cleanup", cron="0 3 29 2 *")(lambda: None)
        await emq.Worker(conn.queue("projects"), emq.tasks(app)).run(until_empty=True)
    for project, task in tasks.items():
        ids[project] = (await task.aenqueue()).id


async def journal(conn: emq.Connector, ids: Ids) -> None:
    """One schedule's run has died, and another's must not overlap. Its worker keeps running, so this scene is last."""
    app, queue = emq.App(conn.url), conn.queue("journal")

    @app.task(queue=queue.name, name="tidy", cron="0 3 29 2 *", attempts=1)
    async def tidy(job: emq.HeldJob) -> None:
        ids["dead"] = job.id
        raise emq.Again(error="out of bins")

    @app.task(queue=queue.name, name="report", cron="0 3 29 2 *", overlap=False)
    async def report(job: emq.HeldJob) -> None:
        ids["running"] = job.id
        await asyncio.Event().wait()

    worker = asyncio.create_task(emq.Worker(queue, emq.tasks(app)).run())
    while len(repeats := await queue.repeats.browse()) < 2:
        await asyncio.sleep(0.01)
    for repeat in repeats:
        await queue.repeats.run(repeat.name)
    while not (
        await conn.command("HEXISTS", "emq:{journal}:repeat:task:tidy", "run")
        and b'"report"' in b"".join(await conn.command("HVALS", "emq:{journal}:journal:workers"))
    ):
        assert not worker.done()
        await asyncio.sleep(0.01)


async def main(redis_url: str, report_file: str) -> None:
    features = [states, paused, lanes, results, keys, rates, flows, repeats, tasks]
    features += [task_options, ordered, crashes, failed_flows, cancellations, busy_lanes]
    features += [
        stopping,
        unknown_tasks,
        folded,
        generation,
        lingering,
        declarations,
        failure_origins,
        skipped_repeats,
        deaths,
        job_facts,
        details,
        result_details,
        lane_names,
        task_keys,
        task_markers,
        completed_history,
        projects,
        journal,
    ]
    report: dict[str, Ids] = defaultdict(Ids)
    async with await emq.connect(redis_url) as conn:
        for feature in features:
            await feature(conn, report[feature.__name__])
        Path(report_file).write_text(json.dumps(report, indent=1) + "\n", "utf-8")
        os._exit(0)  # a graceful stop would withdraw the last worker's heartbeat


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
