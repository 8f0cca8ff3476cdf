"""An app gains schedules, limits and priorities beside a worker of the previous release, and is rolled back."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
from collections import Counter
from itertools import accumulate

import pytest

import emq
from tests.support import releases
from tests.support.waiting import eventually

TASKS = """
import asyncio, os, emq

app = emq.App()

def task(**options):
    return app.task(**options) if os.environ["HAS_OPTIONS"] else app.task

def note(*words):
    with open("notes", "a") as notes:
        print(*words, file=notes)

@task(every=0.25)
async def tick(job: emq.HeldJob) -> None:
    note("tick", job.id)

@task(limit=2, rate=(1_000, 1))
async def partner() -> str:
    note("partner", 1)
    await asyncio.sleep(0.02)
    note("partner", -1)
    return emq.__version__

@task(priority=5)
async def urgent() -> str:
    return emq.__version__
"""

# A worker checks the declarations more often than usual. None expires during the test.
HURRY = """
from emq.worker.upkeep import declarer
declarer.SYNC_INTERVAL_S = 0.2
"""


@pytest.fixture
def start(tmp_path, emq_server):
    releases.require()
    (tmp_path / "notes").touch()
    (tmp_path / "jobs.py").write_text(TASKS + HURRY)

    @contextlib.contextmanager
    def start(release, has_options=False):
        env = {"PYTHONPATH": str(release.root), "REDIS_URL": emq_server, "HAS_OPTIONS": "1" * has_options}
        command = [sys.executable, "-m", "emq", "work", "jobs:app"]
        with subprocess.Popen(command, cwd=tmp_path, env=os.environ | env) as worker:
            try:
                yield
            finally:
                worker.terminate()
        assert worker.returncode == 0

    return start


def test_new_options_hold_beside_an_old_worker_and_end_when_they_are_removed(
    start, tmp_path, emq_server, monkeypatch
):
    def noted(kind):
        lines = map(str.split, (tmp_path / "notes").read_text().splitlines())
        return [value for name, value in lines if name == kind]

    def settings():
        hashes = [
            queue.call(lambda q, key=key: q.conn.command("HLEN", key)) for key in (keys.glimit, keys.grate)
        ]
        return [len(queue.repeats.browse()), *hashes]

    monkeypatch.setenv("HAS_OPTIONS", "1")
    monkeypatch.setenv("REDIS_URL", emq_server)
    exec(TASKS, module := {})  # noqa: S102
    app, partner, urgent, versions = module["app"], module["partner"], module["urgent"], set()
    queue, keys = partner.queue, emq.Keyspace("default")

    def both_have_called_the_partner():
        versions.update(
            handle.result(60) for handle in app.enqueue_many([partner.prepare() for _ in range(20)])
        )
        return len(versions) == 2

    with start(releases.OLD):
        assert urgent.prepare().after(urgent.prepare()).enqueue().result(60) == releases.OLD.version
        with start(releases.NEW, has_options=True):
            eventually(lambda: settings() == [1, 1, 1])
            eventually(both_have_called_the_partner)
            eventually(lambda: len(noted("tick")) >= 8)
            (repeat,) = queue.repeats.browse()
        assert settings() == [1, 1, 1]
        # After the rollback, the new worker's declarations expire, and the old worker withdraws their settings.
        declarations = queue.call(lambda q: q.conn.command("KEYS", f"{keys.declared}?*"))
        queue.call(lambda q: q.conn.command("DEL", *declarations))
        eventually(lambda: settings() == [0, 0, 0])

    occurrences = Counter((emq.parse(id).unix_ms - repeat.next_ms) // repeat.every_ms for id in noted("tick"))
    assert (max(accumulate(map(int, noted("partner")))), set(occurrences.values())) == (2, {1})
    app._producer.close()
