"""A server that dying jobs have filled recovers by the steps in the manual, and loses no hook."""

from __future__ import annotations

import asyncio
import contextlib
import re
import shlex
from pathlib import Path

import pytest

import emq
from tests.emq.control.command import lines, run_here
from tests.emq.control.work_command import work_command

pytestmark = pytest.mark.slow

MANUAL = Path(emq.__file__).parents[1] / "docs/emq/operating.md"

TASKS = """
import emq

app = emq.App()

@app.task({})
def export_failed(number: int, text: str) -> None:
    print(number)

@app.task(attempts=1, on_dead=export_failed)
def export(number: int, text: str) -> None:
    raise emq.Dead("no hope")
"""


async def fill(queue: emq.Queue, export, size: int) -> int:
    """Enqueue until the server refuses, and dead-letter every job without enqueueing a hook. Return their number."""
    count = 0
    with contextlib.suppress(emq.ServerRefused):
        while True:
            await queue.enqueue(*export.job(count, "x" * size))
            count += 1
    while claims := await queue.claim_batch(5):
        await asyncio.gather(*(queue.retry(claim.id, claim.token, max_attempts=1) for claim in claims))
    return count


@pytest.mark.sampled(1)
@pytest.mark.parametrize("hook_options", ["", "queue='alerts', limit=2", "priority=5, attempts=1"])
@pytest.mark.parametrize("size", [200_000, 4_000])
async def test_the_manual_s_steps_empty_the_server_and_run_every_hook(
    own_real_server, tmp_path, monkeypatch, size, hook_options
):
    async def command(line: str):
        return await asyncio.to_thread(run_here, tuple(shlex.split(line, comments=True)[1:]), "", 0)

    monkeypatch.setenv("REDIS_URL", url := own_real_server.url)
    own_real_server.command("CONFIG", "SET", "maxmemory", "8mb", "appendonly", "no")
    (tmp_path / "jobs.py").write_text(source := TASKS.format(hook_options))
    exec(source, module := {"__name__": "jobs"})  # noqa: S102
    steps = re.search(r"## A full server.*?```sh\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1].splitlines()

    async with emq.connect(url) as conn, work_command(tmp_path, url, "default") as work:
        count = await fill(conn.queue("default"), module["export"], size)
        for step in steps:
            await command(step)
        (full,) = lines(await command("emq stats default --json"))
        work.queues = ()
        code, hooks, _ = await work("jobs:app", "--until-empty", "--concurrency=1")
        (recovered,) = lines(await command("emq stats default --json"))

        assert (full["dead"], full["pending_hooks"]) == (0, count)
        assert any("pending on_dead hooks" in note for note in full["notes"])
        assert (code, sorted(map(int, hooks))) == (0, [*range(count)])
        assert (recovered["pending_hooks"], recovered["problems"]) == (0, [])
        assert await conn.queue("default").enqueue(*module["export"].job(0, "x" * size)) is emq.ENQUEUED
