"""In a mixed fleet with the real intervals, only a killed worker and an abandoned queue are reported."""

from __future__ import annotations

import asyncio
import contextlib
import os
import socket
import subprocess
import sys

import emq
from emq.monitoring.journal import read_workers
from emq.monitoring.metrics import fleet_metrics
from tests.emq.journals import problems
from tests.support import releases
from tests.support.waiting import until

TASKS = """
import os, time, emq

app = emq.App()

@app.task(queue=os.environ["QUEUE"], cron="0 3 29 2 *")
def sleep(seconds: float = 0) -> None:
    time.sleep(seconds)
"""

# Each queue's release, its worker's flags, and the seconds that its jobs take.
FLEET = {
    "old-idle": (releases.OLD, [], [0]),
    "old-busy": (releases.OLD, [], [0.1] * 2_000),
    "old-long": (releases.OLD, [], [3_600] * 2),
    "polling": (releases.NEW, ["--poll", "30"], [0]),
    "long": (releases.NEW, [], [3_600] * 2),
    "killed": (releases.NEW, [], [3_600] * 2),
}


async def test_only_the_killed_worker_of_a_mixed_fleet_is_reported(tmp_path, emq_server):
    releases.require()
    (tmp_path / "jobs.py").write_text(TASKS)
    async with emq.connect(emq_server) as conn, contextlib.AsyncExitStack() as stack:
        queues, workers = {name: conn.queue(name) for name in FLEET}, {}
        for name, (release, flags, durations) in FLEET.items():
            env = os.environ | {"PYTHONPATH": str(release.root), "REDIS_URL": emq_server, "QUEUE": name}
            command = [sys.executable, "-m", "emq", "work", "jobs:app", "--concurrency", "1", *flags]
            workers[name] = stack.enter_context(subprocess.Popen(command, cwd=tmp_path, env=env))
            stack.callback(workers[name].kill)
            await until(queues[name].repeats.browse)
            calls = [f'{{"task":"sleep","arguments":{{"seconds":{seconds}}}}}' for seconds in durations]
            await queues[name].enqueue_many([(emq.mint("JOB"), call) for call in calls])
        await until(lambda: read_workers(queues["killed"]), holds=lambda rows: rows and rows[0].running)
        assert await problems(*queues.values()) == []

        workers["killed"].kill()
        async with asyncio.timeout(120):
            while not (found := await problems(*queues.values())):
                await asyncio.sleep(0.5)

        assert found == [
            ("no_worker", "killed"),
            ("lost_worker", f"{socket.gethostname()}:{workers['killed'].pid}"),
        ]
        metrics = {metric.name: metric.samples for metric in await fleet_metrics(queues["killed"])}
        assert (metrics["emq_workers"]["killed", "lost"], metrics["emq_problems"]["killed", "no_worker"]) == (
            1,
            1,
        )
        assert [(row.alive, row.poll_ms) for row in await read_workers(queues["polling"])] == [(True, 30_000)]
