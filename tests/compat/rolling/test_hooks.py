"""An app's hooks run once for each death, whichever release's worker sees the death or enqueues the hook."""

from __future__ import annotations

import asyncio
import os
import sys

import pytest

import emq
from tests.support import releases

TASKS = """
import emq

app = emq.App()

@app.task(queue="hooks", priority=5)
def division_failed(number: int) -> None:
    with open("deaths", "a") as file:
        file.write(f"{number}\\n")

@app.task(attempts=1, on_dead=division_failed)
def divide(number: int) -> float:
    return number / (number % 2)

tasks = emq.tasks(app)

async def wrapper(job):
    return await tasks(job)
"""

TASKS_WITHOUT_HOOKS = TASKS.replace(", on_dead=division_failed", "")

app = emq.App()


@app.task(queue="hooks", priority=5)
def division_failed(number: int) -> None: ...


@app.task(attempts=1, on_dead=division_failed)
def divide(number: int) -> float: ...


@pytest.fixture
def work(tmp_path, emq_server, emq_worker):
    """Run a release's worker until it is idle, and return the arguments of all the hooks that have run."""

    async def work(release, *words, tasks=None):
        releases.require(release)
        if not (module := tmp_path / "jobs.py").exists() or tasks:
            module.write_text(tasks or TASKS)
        process = await asyncio.create_subprocess_exec(
            *(sys.executable, "-B", "-m", "emq", "work", *words, "--until-empty", "--poll", "0.01"),
            cwd=tmp_path,
            env=os.environ | {"PYTHONPATH": str(release.root), "REDIS_URL": emq_server},
        )
        assert await process.wait() == 0
        (deaths := tmp_path / "deaths").touch()
        return sorted(map(int, deaths.read_text().split()))

    return work


async def test_a_worker_of_0_7_0_runs_marked_jobs_and_leaves_the_records_alone(work):
    await divide.aenqueue(2)
    await divide.queue.acall(_dead_letter_one)
    calls = [divide.prepare(1), divide.using(queue="urgent").prepare(3), divide.prepare(4)]
    first, routed, dying = await app.aenqueue_many(calls)

    assert await work(releases.VERSION_0_7, "jobs:app", "default", "urgent", tasks=TASKS_WITHOUT_HOOKS) == []
    assert await work(releases.NEW, "jobs:app", tasks=TASKS) == [2]
    assert (await first.result(), await routed.result(), await dying.status()) == (1, 3, "dead")


# Every worker of 0.8.0 enqueues hooks. From 0.9.0, only an app's worker does.
@pytest.mark.parametrize("old", [releases.OLD, releases.VERSION_0_8], ids=lambda release: release.version)
@pytest.mark.parametrize("handler", ["jobs:app", "jobs:wrapper"])
async def test_each_death_has_one_hook_beside_a_worker_of_an_earlier_release(work, handler, old):
    await app.aenqueue_many([divide.prepare(number) for number in range(1_000)])

    await asyncio.gather(
        work(old, "jobs:app", "default"), work(releases.NEW, handler, "default", "--concurrency=2")
    )

    assert await work(releases.NEW, "jobs:app", "hooks") == [*range(0, 1_000, 2)]


async def _dead_letter_one(queue: emq.Queue) -> None:
    claim = await queue.claim()
    await queue.retry(claim.id, claim.token, max_attempts=1)
