"""`emq work` replaces a process that is stuck or has run ``--max-jobs``, and reports its liveness."""

from __future__ import annotations

import asyncio
import json
import signal
from pathlib import Path
from urllib.error import HTTPError
from urllib.parse import urlsplit
from urllib.request import ProxyHandler, build_opener

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.control.work_command import Running, Work
from tests.support.processes import alive

pytestmark = pytest.mark.slow


QUICK = ("--lease", "1.5", "--backoff", "0")
LANE = emq.group("USR", 1)


async def get(port: int, path: str = "/live") -> tuple[int, str]:
    def request() -> tuple[int, str]:
        try:
            response = build_opener(ProxyHandler({})).open(f"http://127.0.0.1:{port}{path}", timeout=60)
        except HTTPError as error:
            response = error
        with response:
            return response.status, response.read().decode()

    return await asyncio.to_thread(request)


async def port_of(running: Running, what: str) -> int:
    return int((await running.logged(f"{what} on port")).split()[-1])


async def next_run(running: Running) -> tuple[str, int, int]:
    """Return the action, attempt and process id of the next job that starts."""
    action, attempt, pid = (await running.line()).split()
    return action, int(attempt), int(pid)


def call(action: str) -> str:
    """Return the payload for an action. Two actions have tasks of their own, because they need other options."""
    task = action if action in ("wait", "thread") else "perform"
    return json.dumps({"task": task, "arguments": {"action": action}})


async def enqueue(jobs: emq.Queue, action: str, lane: str | None = None) -> str:
    id = emq.mint("JOB")
    await (jobs.lanes.enqueue(lane, id, call(action)) if lane else jobs.enqueue(id, call(action)))
    return id


@pytest.mark.thorough
async def test_a_hung_thread_fails_the_probe_and_ends_the_process_after_its_healthy_jobs(
    work: Work, jobs: emq.Queue, valkey_url: str, short_folder: Path
) -> None:
    other = jobs.conn.queue(f"{jobs.name}.other")
    socket = short_folder / "s"  # the server is unavailable until this leads to it
    flags = f"--url unix://{socket} --liveness 0 --metrics 0 --grace 0 --remember 7200".split()
    running = await work.start("letters:actions", other.name, *flags, *QUICK)
    port = await port_of(running, "/live")
    await running.logged("retrying")
    assert await get(port) == (200, "ok\n"), "a server outage is no reason for a restart"
    assert (await get(port, "/other"))[0] == 404

    hung, healthy = await enqueue(jobs, "thread", LANE), await enqueue(other, "wait")
    socket.symlink_to(urlsplit(valkey_url).path)
    metrics_port = await port_of(running, "metrics")
    message = await running.logged("is stuck")

    assert "in 15 s" in message  # ten leases and the grace period
    assert "--processes 1" in message
    assert (await get(port))[0] == 503
    _, metrics = await get(metrics_port, "/metrics")
    assert f'emq_worker_stuck{{queue="{jobs.name}"}} 1.0' in metrics
    assert f'emq_worker_overdue_handlers{{queue="{jobs.name}"}} 1.0' in metrics
    assert await jobs.admin.state(hung) == "active", "it keeps its lane while its thread runs"
    (work.folder / "go").touch()
    code, _, _ = await running.ended()

    assert (code, await other.admin.state(healthy)) == (1, "completed")
    assert await jobs.conn.command("TTL", Keyspace(other.name).job(healthy)) > 3_600
    await jobs.promote()
    assert (await jobs.lanes.claim()).attempt == 2


@pytest.mark.thorough
async def test_a_blocked_loop_ends_the_process_and_charges_only_the_blocking_job(
    work: Work, jobs: emq.Queue
) -> None:
    neighbour = await enqueue(jobs, "wait")
    running = await work.start("letters:actions", "--liveness", "0", *QUICK)
    port = await port_of(running, "/live")
    await next_run(running)
    blocker = await enqueue(jobs, "block")
    await next_run(running)

    assert (await get(port))[0] in (200, 503), "the endpoint answers while the loop is blocked"
    code, _, log = await running.ended()

    assert code == 1
    assert "time.sleep(3600)" in log
    assert b"event loop" in (await jobs.admin.job(blocker))["last_error"]
    assert "last_error" not in await jobs.admin.job(neighbour)


@pytest.mark.thorough
async def test_a_supervisor_replaces_a_process_whose_interpreter_lock_is_held(
    work: Work, jobs: emq.Queue
) -> None:
    await enqueue(jobs, "freeze")
    running = await work.start("letters:actions", "--processes", "1", "--liveness", "0", *QUICK)
    port = await port_of(running, "/live")
    _, _, frozen_pid = await next_run(running)

    await running.logged(" in perform")  # its stack
    assert "process=True" in await running.logged("restarting")
    _, attempt, pid = await next_run(running)

    assert (attempt, alive(frozen_pid), alive(pid)) == (1, False, True)
    assert (await get(port))[0] == 200
    assert (await running.ended(signal.SIGTERM))[0] == 0


@pytest.mark.thorough
async def test_a_supervisor_replaces_a_stuck_process_while_its_long_job_continues(
    work: Work, jobs: emq.Queue
) -> None:
    await jobs.lanes.limit(LANE, 1, ordered=True)
    await enqueue(jobs, "wait")
    await enqueue(jobs, "thread", LANE)
    await enqueue(jobs, "behind", LANE)
    running = await work.start("letters:actions", "--processes", "1", "--grace", "0", *QUICK)
    (stuck_pid,) = {(await next_run(running))[2] for _ in range(2)}
    assert "interrupt" not in await running.logged("is stuck")

    await enqueue(jobs, "other")
    action, _, pid = await next_run(running)
    assert (action, alive(stuck_pid)) == ("other", True)
    (work.folder / "go").touch()

    assert [await next_run(running) for _ in range(2)] == [("thread", 2, pid), ("behind", 1, pid)]
    assert pid != stuck_pid
    await running.ended(signal.SIGTERM)
    assert (await jobs.counts()).dead == 0


async def test_max_jobs_replaces_the_process_after_exactly_that_many_jobs(
    work: Work, jobs: emq.Queue
) -> None:
    await jobs.enqueue_many([(emq.mint("JOB"), call(f"job{number}")) for number in range(5)])

    code, lines, log = await work(
        "letters:actions", "--max-jobs", "3", "--attempts", "1", "--until-empty", "--json"
    )

    actions, attempts, pids = zip(*(line.split() for line in lines[:-1]), strict=True)
    assert actions == tuple(f"job{number}" for number in range(5))
    assert set(attempts) == {"1"}
    assert [pids.count(pid) for pid in dict.fromkeys(pids)] == [3, 2]
    assert (code, json.loads(lines[-1])["completed"], "ERROR" in log) == (0, 5, False)


@pytest.mark.thorough
async def test_max_jobs_counts_each_job_of_a_batch(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many([(emq.mint("JOB"), "") for _ in range(6)])

    code, pids, _ = await work("letters:print_pids", "--max-jobs", "4", "--batch", "2", "--until-empty")

    assert (code, [pids.count(pid) for pid in dict.fromkeys(pids)]) == (0, [4, 2])


@pytest.mark.thorough
async def test_a_shutdown_that_meets_a_retired_process_as_it_exits_succeeds(
    work: Work, jobs: emq.Queue
) -> None:
    await enqueue(jobs, "")
    running = await work.start("letters:exit_slowly", "--max-jobs", "1")
    assert await running.line() == "exiting"

    assert (await running.ended(signal.SIGTERM))[0] == 0
