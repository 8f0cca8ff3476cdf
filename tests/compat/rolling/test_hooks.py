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
"""

app = emq.App()


@app.task(queue="hooks", priority=5)
def division_failed(number: int) -> None: ...


@app.task(attempts=1, on_dead=division_failed)
def divide(number: int) -> float: ...


@pytest.fixture
def work(tmp_path, emq_server, emq_worker):
    """Run a release's worker until it is idle, and return the arguments of all the hooks that have run."""
    (tmp_path / "jobs.py").write_text(TASKS)

    async def work(release, *words):
        releases.require(release)
        process = await asyncio.create_subprocess_exec(
            *(sys.executable, "-B", "-m", "emq", "work", *words, "--until-empty", "--poll", "0.01"),
            cwd=tmp_path,
            env=os.environ | {"PYTHONPATH": str(release.root), "REDIS_URL": emq_server},
        )
        assert await process.wait() == 0
        (deaths := tmp_path / "deaths").touch()
        return sorted(map(int, deaths.read_text().split()))

    return work


async def test_each_death_has_one_hook_beside_a_worker_of_the_previous_release(work):
    await app.aenqueue_many([divide.prepare(number) for number in range(1_000)])

    await asyncio.gather(
        work(releases.OLD, "jobs:app", "default"),
        work(releases.NEW, "jobs:app", "default", "--concurrency=2"),
    )

    assert await work(releases.NEW, "jobs:app", "hooks") == [*range(0, 1_000, 2)]


async def test_the_previous_release_runs_a_job_with_a_lane_name_and_its_hook(work):
    lane = 'Société {"acme"}'
    dead, completed = await app.aenqueue_many([divide.using(lane=lane).prepare(number) for number in (2, 3)])

    assert await work(releases.OLD, "jobs:app") == [2]

    assert await completed.result(10) == 3
    (letter,) = await divide.queue.acall(lambda queue: queue.dead_letters.browse(lane=lane))
    assert (letter.id, letter.lane, letter.arguments) == (dead.id, lane, {"number": 2})
