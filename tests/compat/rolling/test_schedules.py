"""A schedule through a rolling deploy and a rollback, beside a worker of the previous release."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys

import pytest

import emq
from emq.monitoring.journal import read_workers
from emq.sync import Producer
from tests.support import releases
from tests.support.waiting import eventually

DAY_MS = 86_400_000

# Only the intervals are shortened. Nothing expires during the test, and each occurrence is made due by the test.
TASKS = """
import os, emq
from datetime import timedelta
from emq.worker.upkeep import declarer, heartbeat

heartbeat.NEWS_INTERVAL_S, heartbeat.QUIET_INTERVAL_S, declarer.SYNC_INTERVAL_S = 0.02, 0.05, 0.3
app, days = emq.App(), int(os.environ["DAYS"])

@app.task(every=timedelta(days=days) if days else None)
def report() -> None:
    with open("runs", "a") as runs:
        runs.write(".")
"""


@pytest.fixture
def queue(emq_server):
    with Producer(emq_server) as producer:
        yield producer.queue("default")


@pytest.fixture
def start(tmp_path, emq_server, queue):
    releases.require()
    (tmp_path / "runs").touch()
    (tmp_path / "tasks.py").write_text(TASKS)

    @contextlib.contextmanager
    def start(release, days):
        env = {"PYTHONPATH": str(release.root), "REDIS_URL": emq_server, "DAYS": str(days)}
        command = [sys.executable, "-m", "emq", "work", "tasks:app", "--poll", "0.1"]
        with subprocess.Popen(command, cwd=tmp_path, env=os.environ | env) as worker:
            try:
                eventually(lambda: worker.pid in [row.pid for row in queue.call(read_workers)])
                yield
            finally:
                worker.terminate()
        assert worker.returncode == 0

    return start


def test_each_occurrence_runs_once_through_a_change_a_loss_of_data_and_a_rollback(start, queue, tmp_path):
    keys, occurrences = emq.Keyspace("default"), 0
    declaration = keys.declared + "task:report"

    def command(*words):
        return queue.call(lambda q: q.conn.command(*words))

    def intervals():
        return [repeat.every_ms // DAY_MS for repeat in queue.repeats.browse()]

    def fall_due(days):
        nonlocal occurrences
        eventually(lambda: intervals() == [days])
        occurrences += 1
        assert command("ZADD", keys.repeat, "XX", "CH", 1, "task:report")
        eventually(lambda: len((tmp_path / "runs").read_text()) >= occurrences)
        assert intervals() == [days]

    def wait_for_renewal():
        command("PEXPIRE", declaration, 50_000)
        eventually(lambda: command("PTTL", declaration) > 60_000)

    with contextlib.ExitStack() as new_worker:
        with start(releases.OLD, days=1):
            fall_due(days=1)
            new_worker.enter_context(start(releases.NEW, days=2))
            fall_due(days=2)
            wait_for_renewal()
            fall_due(days=2)
        # A copy that was made just before the last occurrence fired would restore that occurrence. A worker reads the
        # schedule again before it registers a cancelled one, so its copy is then newer.
        queue.repeats.cancel("task:report")
        eventually(lambda: intervals() == [2])
        command("FLUSHALL")
        eventually(lambda: command("EXISTS", declaration))
        with start(releases.OLD, days=0):
            wait_for_renewal()
            fall_due(days=2)
            new_worker.close()
            assert 0 < command("PTTL", declaration) <= 75_000
            command("DEL", declaration)
            eventually(lambda: intervals() == [])

    assert len((tmp_path / "runs").read_text()) == occurrences
