"""Compare a worker's drains with those of another commit, in alternating runs: python -m bench.drains COMMIT."""

from __future__ import annotations

import argparse
import asyncio
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import median

import emq

WORKLOADS = ("raw", "batch", "async-task", "def-task")


async def drain(url: str, workload: str, count: int) -> tuple[float, float]:
    """Return the elapsed seconds and the worker's CPU seconds for a backlog of empty jobs."""

    async def noop(payload: object = None) -> None:
        pass

    async def async_task(text: str) -> None:
        pass

    def def_task(text: str) -> None:
        pass

    app = emq.App(url)
    task = app.task(async_task if workload == "async-task" else def_task)
    handler, payload = (emq.tasks(app), task.payload("x")) if workload.endswith("task") else (noop, "x")
    async with emq.connect(url) as conn:
        queue = conn.queue("default")
        await queue.enqueue_many([(id, payload) for id in emq.mint_many("JOB", count)])
        worker = emq.Worker(queue, batch=noop) if workload == "batch" else emq.Worker(queue, handler)
        started_at, cpu_s = time.monotonic(), time.process_time()
        await worker.run(until_empty=True)
        if worker.stats.completed != count:
            sys.exit(f"the worker completed {worker.stats.completed} of {count} jobs")
        return time.monotonic() - started_at, time.process_time() - cpu_s


def main() -> None:
    """Print the median ratios of this checkout's times to the commit's."""
    # Deferred: a measured process has only the emq under test.
    from bench.distant.releases import export
    from bench.everyday.measuring import empty_server
    from bench.records import ROOT
    from bench.rig import tcp_server
    from tests.support.servers import Kind

    parser = argparse.ArgumentParser("python -m bench.drains", description=__doc__)
    parser.add_argument("commit")
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--jobs", type=int, default=50_000)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, tcp_server(Kind.VALKEY, native=False) as url:
        if (other := export(options.commit, Path(folder, "other"))) is None:
            parser.error(f"commit must be in the Git history, not {options.commit}")

        def measure(source: Path, workload: str) -> list[float]:
            empty_server(url)
            words = [sys.executable, "-P", __file__, "--drain", url, workload, str(options.jobs)]
            return [
                *map(
                    float,
                    subprocess.check_output(words, env=os.environ | {"PYTHONPATH": str(source)}).split(),
                )
            ]

        for workload in WORKLOADS:
            pairs = [(measure(ROOT, workload), measure(other, workload)) for _ in range(options.rounds)]
            elapsed, cpu = (median(ours[index] / theirs[index] for ours, theirs in pairs) for index in (0, 1))
            print(
                f"{workload}: {elapsed:.3f} times the elapsed time, {cpu:.3f} times the CPU time", flush=True
            )


if __name__ == "__main__":
    if sys.argv[1:2] == ["--drain"]:
        print(*asyncio.run(drain(sys.argv[2], sys.argv[3], int(sys.argv[4]))))
    else:
        main()
