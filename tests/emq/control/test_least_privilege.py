"""A workload that uses each of emq's features is refused nothing under the account of the deployment guide."""

from __future__ import annotations

import asyncio
import contextlib

import pytest
import sqlalchemy as sa

import emq
from emq import console
from emq.scripts import script
from emq.worker.upkeep.permissions import OPTIONAL_COMMANDS
from tests.emq.control.command import run_here
from tests.emq.control.console import get
from tests.emq.control.work_command import work_command
from tests.emq.core.script_calls import COROUTINES, VERBS
from tests.support import accounts
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

COMMANDS = """
queues; stats cm; watch cm --looks 1; workers; tasks; peek cm; browse cm; dead cm; lanes cm; repeats cm; job cm {dead};
repeats cm --run task:report; limit cm CUS:7 1 --ordered; rate cm 100; pause cm --lane CUS:7; resume cm --lane CUS:7;
browse cm completed --text a; browse cm retrying; lanes cm --retrying; requeue cm --task plain --retries;
 remove cm --task plain;
requeue cm --all; cancel cm {later}; remove cm {dead} --yes; purge cm --older 1s --yes; repair cm --apply; recount cm;
drain cm --scheduled --yes; pause cm; obliterate cm --force --yes
"""


async def run_tasks(conn: emq.Connector, engine: sa.Engine) -> dict[str, str]:
    """Run a job of every kind through a worker, and return the ids of a dead letter and of a delayed job."""
    metadata = sa.MetaData()
    app = emq.App(conn.url, outbox=emq.sqlalchemy.Outbox(engine, metadata))
    metadata.create_all(engine)

    @app.task(queue="cm", name="long", attempts=2, backoff=0.001)
    async def long(job: emq.HeldJob) -> bytes:
        if (saved := await job.restore()) is None:
            await job.progress(50)
            await job.log("halfway")
            await job.checkpoint("saved")
            raise emq.Again
        return saved

    plain = app.task(queue="cm", name="plain", history=3_600)(lambda: None)
    elsewhere = app.task(queue="other", name="elsewhere")(lambda: None)
    unserved = app.task(queue="unserved", name="unserved")(lambda: None)
    limited = app.task(queue="cm", name="limited", limit=1, rate=(100, 1))(lambda: None)
    failing = app.task(queue="cm", name="failing", attempts=1)(lambda: 1 / 0)
    app.task(queue="cm", name="report", cron="0 9 29 2 *", overlap=False)(lambda: None)

    def produce() -> dict[str, str]:
        with engine.begin() as connection:
            for options in ({}, {"key": "a", "ttl": 60}, *[{"key": "b", "debounce": 0}] * 2, {"priority": 5}):
                plain.using(transaction=connection, **options).enqueue()
        app.enqueue_many([plain.prepare() for _ in range(40)])
        flow = plain.prepare().after(limited.prepare(), elsewhere.prepare()).enqueue()
        assert (long.enqueue().result(60), flow.result(60)) == (b"saved", None)
        plain.prepare().after(unserved.prepare()).enqueue().cancel()
        with pytest.raises(emq.errors.Died):
            (dead := failing.enqueue()).result(60)
        return {"dead": dead.id, "later": plain.using(delay=3_600).enqueue().id}

    options = emq.WorkerOptions(events=True, keep_dead_ms=3_600_000)
    workers = [emq.Worker(conn.queue(name), emq.tasks(app), options=options) for name in ("cm", "other")]
    with contextlib.closing(app._producer):
        async with running(workers[0]), running(workers[1]):
            ids = await asyncio.to_thread(produce)
            await until(conn.queue("unserved").pending_size, holds=lambda size: size == 0)
            with engine.connect() as connection:
                await until(lambda: not connection.scalar(sa.text("SELECT count(*) FROM emq_outbox")))
    assert await conn.queue("cm").admin.forget_completed(id=(await conn.queue("cm").admin.completed())[0].id)
    return ids


async def test_no_feature_is_refused_under_the_guide_s_account(own_real_server, tmp_path, monkeypatch):
    monkeypatch.setenv("REDIS_URL", url := accounts.create(own_real_server, accounts.EMQ))
    engine = sa.create_engine(f"sqlite:///{tmp_path}/shop")
    async with emq.connect(url + "&client_name=shop") as conn:
        ids = await run_tasks(conn, engine)
        engine.dispose()
        for path in ("queue", "tasks", "workers", "queue/cm"):
            assert (await get(console.Site(conn), path)).status == 200, path
        for line in COMMANDS.format(**ids).split(";"):
            await asyncio.to_thread(run_here, line.split(), "", 0)
        for *_, call in COROUTINES:
            jobs = emq.Queue(conn, "cm")
            # Most of these calls name a job that does not exist, and a few expect a fake connector.
            with contextlib.suppress(emq.EmqError, AttributeError):
                await call(jobs, jobs.admin)

    assert accounts.refusals(own_real_server) == set()
    unused = [
        verb for verb in VERBS if b":0" in own_real_server.command("SCRIPT", "EXISTS", script(verb).sha)
    ]
    assert unused == []


async def test_jobs_of_every_kind_run_without_the_optional_permissions(
    own_real_server, tmp_path, monkeypatch
):
    monkeypatch.setattr("emq.queue.result_waiter.POLL_INTERVAL_S", 0.02)  # no event announces a result
    url = accounts.create(own_real_server, accounts.EMQ, *(f"-{name}" for name in OPTIONAL_COMMANDS))
    engine = sa.create_engine(f"sqlite:///{tmp_path}/shop")
    async with emq.connect(url) as conn:
        ids = await run_tasks(conn, engine)
        engine.dispose()

        assert await conn.queue("cm").admin.states(ids.values()) == ["dead", "scheduled"]


@pytest.mark.parametrize("flags", [(), pytest.param(("--processes", "1"), marks=pytest.mark.thorough)])
async def test_emq_work_exits_before_its_lifespan_if_a_permission_is_missing(
    own_real_server, tmp_path, flags
):
    async with work_command(tmp_path, accounts.create(own_real_server, accounts.EMQ, "-del"), "mail") as work:
        code, lines, log = await work("letters:send", "--lifespan", "letters:lifespan", *flags)

    assert (code, lines) == (1, [])
    assert "Add +del to its ACL" in log
    assert "Traceback" not in log
