"""A real worker is interrupted while it runs one task of each kind. `test_workers` does so under a random load."""

from __future__ import annotations

import asyncio
import contextlib
import sys
from pathlib import Path

import pytest

import emq
from tests.emq.core.makers import Maker
from tests.faults.workers import charges
from tests.faults.workers.fleet import ROOT, WITHIN_S
from tests.support.proxy import FaultProxy
from tests.support.waiting import until


@pytest.mark.parametrize("fault", ["kill", "grace", "connection"])
async def test_a_task_with_one_attempt_is_never_called_twice(
    valkey_url: str, queue: str, tmp_path: Path, fault: str
) -> None:
    (ledger := tmp_path / "ledger").touch()
    async with (
        emq.connect(valkey_url) as conn,
        FaultProxy(valkey_url) as proxy,
        contextlib.AsyncExitStack() as cleanup,
    ):
        make = Maker(conn, queue)
        jobs = make.jobs
        plain, in_lane, child = (
            task.job(ledger) for task in (charges.in_process, charges.on_loop, charges.in_thread)
        )
        await jobs.enqueue(*plain)
        await jobs.lanes.enqueue(emq.group("USR", 1), *in_lane)
        parent = charges.quick.job(ledger, "parent")
        await jobs.flows.enqueue(emq.Flow(parent, [emq.Child(child, on_death="ignore")]))
        worker = await asyncio.create_subprocess_exec(
            *(sys.executable, "-m", "emq", "work", f"{charges.__name__}:handler", queue, "--url", proxy.url),
            *("--concurrency", "3", "--grace", "0", "--lease", "600"),
            cwd=ROOT,
        )
        cleanup.push_async_callback(_kill, worker)
        await until(lambda: len(ledger.read_text().split()) == 3)
        await jobs.enqueue(*charges.quick.job(ledger, "waiting"))

        if fault == "kill":
            await _kill(worker)
        elif fault == "grace":
            worker.terminate()
            assert await asyncio.wait_for(worker.wait(), WITHIN_S) == 0
        else:
            await proxy.stop()  # its handlers keep running
        for id in await make.members(make.keys.active):
            await make.expire_lease(id)
        await jobs.reap()
        await emq.Worker(jobs, charges.handler).run(until_empty=True)

        assert sorted(ledger.read_text().split()) == ["loop", "parent", "process", "thread", "waiting"]
        dead = await jobs.dead_letters.browse()
        assert {letter.id for letter in dead} == {plain[0], in_lane[0], child[0]}
        assert all(("shutdown" if fault == "grace" else "lease expired") in letter.reason for letter in dead)


async def _kill(process: asyncio.subprocess.Process) -> None:
    if process.returncode is None:
        process.kill()
    await process.wait()
