"""Tasks with a single attempt. Each appends its name to a ledger, and hangs if this is its first entry."""

import asyncio
import time
from pathlib import Path

import emq

app = emq.App()


def _is_first(ledger: Path, name: str) -> bool:
    first = name not in ledger.read_text().split()
    with ledger.open("a") as file:
        file.write(f"{name}\n")
    return first


@app.task(attempts=1)
async def on_loop(ledger: Path) -> None:
    if _is_first(ledger, "loop"):
        await asyncio.Event().wait()


@app.task(attempts=1)
def in_thread(job: emq.SyncJob, ledger: Path) -> None:
    if _is_first(ledger, "thread"):
        while job.lease.held:
            time.sleep(0.01)


@app.task(attempts=1, process=True)
def in_process(ledger: Path) -> None:
    if _is_first(ledger, "process"):
        time.sleep(600)


@app.task(attempts=1)
async def quick(ledger: Path, name: str) -> None:
    _is_first(ledger, name)


handler = emq.tasks(app)
