"""The library's memory use over a million jobs, and its import time.

python -m bench.footprint     # prints the tables
"""

from __future__ import annotations

import asyncio
import gc
import os
import subprocess
import sys
import time
from pathlib import Path

import emq
from bench.queue import PAYLOAD, nothing
from bench.rig import Section, compare, server

STAGES = 10
STAGE = 100_000


def resident_mib(pid: int | None = None) -> float:
    """What a process holds in memory now; None: this one."""
    pages = int(Path(f"/proc/{pid or 'self'}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") / 2**20


async def memory(url: str, queue: str = "footprint") -> str:
    """The section: one worker, a million jobs in ten stages, what the process held after each."""
    held: list[float] = []
    async with emq.connect(url) as conn:
        jobs = conn.queue(queue)

        worker = emq.Worker(conn.queue(queue), batch=nothing)
        async with asyncio.TaskGroup() as group:
            group.create_task(worker.run())
            for stage in range(1, STAGES + 1):
                for _ in range(STAGE // 500):
                    await jobs.enqueue_many([(emq.mint("JOB"), PAYLOAD) for _ in range(500)])
                while worker.stats.completed < stage * STAGE:  # noqa: ASYNC110  # a worker signals no count
                    await asyncio.sleep(0.01)
                gc.collect()
                held.append(resident_mib())
            worker.stop()
    grown = (held[-1] - held[0]) / (STAGES - 1)
    rows = [f"| {at * STAGE:,} | {mib:.1f} |" for at, mib in enumerate(held, 1)]
    return "\n".join(
        [
            "## Memory",
            "",
            "Resident memory of a process that enqueues and processes a million jobs of 100 bytes.",
            "",
            "| jobs processed | MiB |",
            "|---|---:|",
            *rows,
            "",
            f"Memory grew by {grown * 1024:.0f} KiB per {STAGE:,} jobs.",
        ]
    )


async def start() -> Section:
    """How long a program takes that does nothing, and one that only imports."""

    async def program(code: str) -> float:
        began = time.perf_counter()
        await asyncio.to_thread(subprocess.run, [sys.executable, "-c", code], check=True)
        return (time.perf_counter() - began) * 1000

    lines = await compare(
        {
            "`pass`": lambda: program("pass"),
            "`import redis.asyncio`": lambda: program("import redis.asyncio"),
            "`import emq`": lambda: program("import emq"),
            "`import codemojex.process.run`, a worker": lambda: program("import codemojex.process.run"),
            "`import codemojex.process.bot`, a bot": lambda: program("import codemojex.process.bot"),
        },
        rounds=11,
    )
    return Section("Start", "Time to start Python and run one import.", "ms", lines)


async def main() -> None:
    """Print the tables."""
    print((await start()).markdown(), "\n")
    async with server() as url:
        print(await memory(url))


if __name__ == "__main__":
    asyncio.run(main())
