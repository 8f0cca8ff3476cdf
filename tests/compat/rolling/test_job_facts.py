"""Jobs with a due time, a death and carried variables run once, through an upgrade and through a rollback."""

from __future__ import annotations

import ast
import os
import subprocess
import sys
from datetime import datetime

import pytest

from emq.ids import created_ms
from emq.support.stamps import read_stamp
from emq.sync import Producer
from tests.support.releases import NEW, OLD, require

# Each release runs this module. It uses the new names only if its release has them.
TASKS = """
import contextvars, datetime, emq, sqlalchemy as sa

request_id = contextvars.ContextVar("request_id", default="-")
engine, metadata = sa.create_engine("sqlite:///outbox.db"), sa.MetaData()
IS_NEW = hasattr(emq.HeldJob, "death")
app = emq.App(outbox=emq.sqlalchemy.Outbox(engine, metadata), **({"carry": [request_id]} if IS_NEW else {}))

def note(job, label):
    facts = [job.scheduled_at.isoformat(), job.death and job.death.error] if IS_NEW else []
    with open("notes", "a") as notes:
        notes.write(f"{[label, job.id, request_id.get(), *facts]}\\n")

@app.task(queue="hooks")
def failed(job: emq.SyncJob, label: str) -> None:
    note(job, f"hook of {label}")

@app.task(attempts=1, on_dead=failed)
def work(job: emq.SyncJob, label: str) -> None:
    note(job, label)
    if label.startswith("dying"):
        raise emq.Dead("späť")

@app.task(cron="55 23 1 1 *", tz="Europe/Berlin")
def report(job: emq.SyncJob) -> None:
    note(job, "report")
"""

LEAVE_WORK = """
from jobs import *
from emq.queue.deaths import enqueue_hooks

async def die(queue):
    claim = await queue.claim()
    await queue.retry(claim.id, claim.token, max_attempts=1, error="späť")

async def fire(queue):
    await queue.repeats.cron("yearly", "55 23 1 1 *", report.job()[1], tz="Europe/Berlin")
    await queue.conn.command("ZADD", "emq:{default}:cron", 1, "yearly")
    await queue.repeats.fire()

metadata.create_all(engine)
request_id.set("r1")
work.enqueue("relayed"), work.queue.call(die), work.queue.call(enqueue_hooks)
work.enqueue("recorded"), work.queue.call(die)
at = datetime.datetime(2026, 1, 8, tzinfo=datetime.UTC)
work.using(at=at).enqueue("delayed")
work.using(key="k", debounce=0).enqueue("debounced")
work.prepare("parent").after(work.prepare("dying child")).enqueue()
with engine.begin() as connection:
    work.using(transaction=connection).enqueue("outbox")
    work.using(transaction=connection, at=at).enqueue("dying in the outbox")
work.queue.call(fire)
"""

JOBS = ["delayed", "debounced", "dying child", "outbox", "dying in the outbox", "report"]
HOOKS = [
    f"hook of {label}" for label in ("relayed", "recorded", "dying child", "parent", "dying in the outbox")
]


@pytest.fixture
def queue(emq_server):
    with Producer(emq_server) as producer:
        yield producer.queue("default")


@pytest.fixture
def take_over(tmp_path, emq_server, queue):
    """Let one release leave work of every kind, and another run it. Return what each job noted, by its label."""
    require()
    (tmp_path / "jobs.py").write_text(TASKS, "utf-8")

    def run(release, *words):
        env = os.environ | {"PYTHONPATH": str(release.root), "REDIS_URL": emq_server, "PYTHONUTF8": "1"}
        subprocess.run([sys.executable, "-B", *words], cwd=tmp_path, env=env, check=True)

    def take_over(first, second):
        run(first, "-c", LEAVE_WORK)
        run(second, "-m", "emq", "work", "jobs:app", "--until-empty", "--poll", "0.01")
        notes = [ast.literal_eval(line) for line in (tmp_path / "notes").read_text("utf-8").splitlines()]
        assert sorted(label for label, *_ in notes) == sorted(JOBS + HOOKS)
        return {label: rest for label, *rest in notes}

    return take_over


def test_the_previous_release_runs_all_that_this_one_has_left(take_over, queue):
    take_over(NEW, OLD)

    counts = queue.counts()
    assert (counts.waiting, counts.active, counts.dead) == (0, 0, 5)
    assert {read_stamp(letter.payload) for letter in queue.dead_letters.browse()} == {"jobs"}


def test_this_release_runs_all_that_the_previous_one_has_left(take_over, queue):
    notes = take_over(OLD, NEW)

    dead_ids = {f"hook of {letter.arguments['label']}": letter.id for letter in queue.dead_letters.browse()}
    for label, (own_id, request_id, time, error) in notes.items():
        id = (
            dead_ids[label] if label in HOOKS[2:] else own_id
        )  # 0.12.0 recorded the other deaths without an id
        assert (request_id, datetime.fromisoformat(time).timestamp()) == ("-", created_ms(id) / 1_000)
        assert time.endswith("+00:00") == (label != "report")
        assert (error is None) == (label not in HOOKS[2:])


def test_this_release_knows_the_facts_of_the_same_work(take_over):
    notes = take_over(NEW, NEW)

    assert {label for label, note in notes.items() if note[1] != "r1"} == {"report"}
    assert notes["delayed"][2] == notes["dying in the outbox"][2] == "2026-01-08T00:00:00+00:00"
    assert notes["report"][2].endswith("-01-01T23:55:00+01:00")
    assert all(notes[label][3].endswith("späť") for label in HOOKS)
