"""The workers of a process share one lease thread and one guard, and none of them can delay another."""

from __future__ import annotations

import asyncio
import contextlib
import os
import resource
import signal
import subprocess
import sys
import threading
from contextvars import ContextVar

import pytest

import emq
from emq.cli.runner import group
from emq.keys import Keyspace, slot
from emq.worker.leasing.lease_thread import LeaseThread
from emq.worker.running import loop_guard
from tests.emq.runtime.conftest import enqueued
from tests.support.log_events import records
from tests.support.servers import Kind
from tests.support.steps import block_for, extend_now
from tests.support.topologies import clustered, queues_by_node
from tests.support.waiting import eventually, running, until

PATIENT = "socket_timeout=600&socket_connect_timeout=600"
OPTIONS = emq.WorkerOptions(lease_ms=3_600_000, grace_ms=1)


def lease_threads():
    return {thread for thread in threading.enumerate() if thread.name == "emq-leases"}


async def hold(job):
    await asyncio.Future()


@contextlib.asynccontextmanager
async def holding_a_job(jobs):
    await enqueued(jobs, 1)
    async with running(emq.Worker(jobs, hold, options=OPTIONS)) as worker:
        await until(lambda: worker.stats.running)
        yield worker


async def start_extending(worker):
    """Return once the worker has begun an extension, which is never answered."""
    extension = asyncio.create_task(extend_now(worker))
    await until(lambda: worker._keeper._lease_table._wake_at < 0)
    extension.cancel()


async def test_workers_share_a_thread_and_a_guard_that_end_with_the_last_of_them(conn, queue):
    others, loop = lease_threads(), asyncio.get_running_loop()

    async with contextlib.AsyncExitStack() as stack:
        async with holding_a_job(conn.queue(queue)) as first:
            last = await stack.enter_async_context(holding_a_job(conn.queue(f"{queue}.last")))
            assert len(lease_threads() - others) == 1
            assert first._deputy.guard is last._deputy.guard
        await extend_now(last)
        assert last.stats.leases.extended == 1

    await until(lambda: lease_threads() <= others)
    assert loop not in loop_guard._guards


async def test_a_stalled_queue_does_not_delay_the_leases_of_another(proxy, direct_jobs):
    async with (
        emq.connect(f"{proxy.url}&{PATIENT}") as distant,
        holding_a_job(distant.queue(f"{direct_jobs.name}.stalled")) as stalled,
        holding_a_job(direct_jobs) as healthy,
    ):
        proxy.freeze()
        await until(lambda: stalled._keeper._lease_table._wake_at > 0)
        await start_extending(stalled)
        await extend_now(healthy)

        assert (healthy.stats.leases.extended, stalled.stats.leases.extended) == (1, 0)
        proxy.heal()
        proxy.cut()


@pytest.mark.slow
async def test_a_frozen_cluster_node_does_not_cost_another_node_s_queue_its_leases():
    with clustered(Kind.VALKEY) as cluster:
        for node in (*cluster.primaries, cluster.spare):
            node.command("CONFIG", "SET", "cluster-node-timeout", "600000")  # no failover
        first, second, _ = queues_by_node(cluster, "mail")
        pid = cluster.owner(slot(Keyspace(first).base)).pid
        async with (
            emq.connect(f"{cluster.url}?{PATIENT}") as conn,
            holding_a_job(conn.queue(first)) as stalled,
            holding_a_job(conn.queue(second)) as healthy,
        ):
            await until(lambda: stalled._keeper._lease_table._wake_at > 0)
            os.kill(pid, signal.SIGSTOP)
            try:
                await start_extending(stalled)
                for _ in range(3):
                    await extend_now(healthy)
                assert (healthy.stats.leases.extended, stalled.stats.leases.extended) == (3, 0)
            finally:
                os.kill(pid, signal.SIGCONT)


async def test_a_blocking_job_is_failed_only_in_its_own_queue(conn, jobs, caplog):
    async def block(job):
        block_for(bystander, 4 * 3_600)
        eventually(lambda: worker.stuck)

    async with holding_a_job(conn.queue(f"{jobs.name}.bystander")) as bystander:
        (id,) = await enqueued(jobs, 1)
        async with running(worker := emq.Worker(jobs, block, options=OPTIONS)):
            await until(jobs.counts, holds=lambda counts: counts.scheduled)

        assert "was blocked" in str(await conn.command("HGETALL", Keyspace(jobs.name).job(id)))
        assert (await bystander._queue.counts()).scheduled == 0

    # Each deputy reports its queue and the number of jobs that it has failed.
    reports = {(each.args[0], each.args[2]) for each in records(caplog, "emq.worker.loop_blocked")}
    assert {report for report in reports if report[1]} == {(jobs.name, 1)}


async def test_only_a_few_workers_start_at_once_and_a_stop_ends_the_wait(proxy, queue, monkeypatch):
    monkeypatch.setattr(group, "MAX_STARTING", 2)
    monkeypatch.setattr(group, "MAX_START_S", 600)
    starting_counts, workers = [], []

    def make_worker(jobs):
        starting_counts.append(sum(worker.stats.claimed_at is None for worker in workers))
        workers.append(group.GroupedWorker(jobs, hold, options=OPTIONS))
        if len(workers) == 5:
            asyncio.get_running_loop().call_soon(all_workers.stop)
        return workers[-1]

    async with emq.connect(proxy.url) as conn:
        all_workers = group.WorkerGroup([conn.queue(f"{queue}.{n}") for n in range(9)], make_worker)
        await asyncio.wait_for(all_workers.run(until_empty=False), 60)

    assert max(starting_counts) == 1
    assert 5 <= len(workers) <= 6


def test_a_lease_thread_starts_again_and_passes_on_no_context():
    thread, variable, seen = LeaseThread(), ContextVar("variable", default="unset"), []

    async def work():
        seen.append(variable.get())

    variable.set("the caller's")
    for _ in range(2):
        errand = thread.start(work)
        errand.ended.result(60)
        assert errand.loop.is_closed()

    assert seen == ["unset", "unset"]


APP = """
import os, emq

app = emq.App()

async def work() -> None:
    with open(os.devnull):
        done.append(True)
    if len(done) == len(tasks):
        os.kill(os.getpid(), 15)

done = []
tasks = [app.task(name=f"task{n}", queue=f"{os.environ['QUEUE']}.{n}")(work) for n in range(130)]
for task in tasks:
    task.enqueue()
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("hard_limit", "expected"), [(4_096, "jobs done: 130,"), (256, "needs 292 open files")]
)
def test_a_worker_raises_its_limit_on_open_files_or_says_why_it_cannot(
    valkey_url, queue, tmp_path, hard_limit, expected
):
    (tmp_path / "many.py").write_text(APP)

    worker = subprocess.run(
        [sys.executable, "-m", "emq", "work", "many:app"],
        cwd=tmp_path,
        env={**os.environ, "REDIS_URL": valkey_url, "QUEUE": queue},
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (256, hard_limit)),
        capture_output=True,
        text=True,
        timeout=200,
        check=False,
    )

    assert expected in worker.stderr
    assert "Too many open files" not in worker.stderr
