"""Tasks with ``process=True``, in real child processes."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import subprocess
import sys
from datetime import date
from pathlib import Path

import pytest

import emq
from emq.errors import Died, MalformedArgument, ResultError
from emq.testing import held_job, run_until_empty
from tests.emq.tasks import process_tasks
from tests.emq.tasks.process_tasks import hang, misbehave, overrun, whoami
from tests.support.forks import Program
from tests.support.processes import alive, children
from tests.support.waiting import until

pytestmark = pytest.mark.slow


DAY = date(2026, 12, 21)
ROOT = Path(__file__).parents[3]


async def reported_pids(report: Path) -> list[int]:
    await until(report.exists)
    return [int(pid) for pid in report.read_text().split()]


async def test_child_process_is_reused_and_exits_with_the_worker(default_queue: emq.Queue) -> None:
    workload, large = emq.tasks(whoami), "ä" * 1_000_000
    handles = [await whoami.aenqueue(DAY, large) for _ in range(2)]

    await run_until_empty(default_queue, workload, options=emq.WorkerOptions(concurrency=1))

    ((pid, day, padding),) = {await handle.result() for handle in handles}
    assert (day, padding) == (DAY, large)
    assert pid != os.getpid()
    with pytest.raises(ProcessLookupError):
        os.kill(pid, 0)


@pytest.mark.thorough
async def test_each_failure_fails_only_its_own_job(default_queue: emq.Queue) -> None:
    reasons = {
        "exit": "ProcessDied: the task's process exited with status 3",
        "kill": "ProcessDied: the task's process was killed by signal 9",
        "sys.exit": "SystemExit: 4",
        "interrupt": "KeyboardInterrupt",
        "raise": "KeyError: 'missing'",
        "custom": "Custom: 7 odd",
        "dead": "on purpose",
    }
    before = set(children(os.getpid()))
    bad, good = {}, []
    for how, reason in reasons.items():
        bad[reason] = await misbehave.aenqueue(how)
        good.append(await whoami.aenqueue(DAY))
    bad["longer than 50 ms, so its process was killed"] = await overrun.aenqueue()
    mistyped = await misbehave.aenqueue("return")

    stats = await run_until_empty(
        default_queue, emq.tasks(process_tasks), options=emq.WorkerOptions(concurrency=2)
    )

    assert (stats.completed, stats.retried, stats.dead) == (len(good) + 1, 0, len(bad))
    for reason, handle in bad.items():
        with pytest.raises(Died, match=reason):
            await handle.result()
    with pytest.raises(ResultError, match="must be int"):
        await mistyped.result()
    assert (
        'raise KeyError("missing")'
        in (await default_queue.dead_letters.peek(bad[reasons["raise"]].id)).traceback
    )
    assert set(children(os.getpid())) <= before


@pytest.mark.parametrize(
    ("ending", "is_reused"),
    [("return", True), ("Dead", True), ("Again", True), ("error", False), ("exit", False)],
)
async def test_the_next_job_gets_the_original_folder_and_after_an_error_a_new_process(
    default_queue: emq.Queue, tmp_path: Path, ending: str, is_reused: bool
) -> None:
    task = process_tasks.leave_behind
    before, _, after = [await task.aenqueue(folder, ending) for folder in (None, tmp_path, None)]

    await run_until_empty(default_queue, emq.tasks(task), options=emq.WorkerOptions(concurrency=1))

    (first_pid, _), (pid, folder) = await before.result(), await after.result()
    assert (folder, pid == first_pid) == (os.getcwd(), is_reused)


async def test_a_child_that_is_replaced_exits_normally_and_leaves_its_programs(
    default_queue, tmp_path, monkeypatch
):
    monkeypatch.setattr("emq.worker.tasks.processes.EXIT_TIMEOUT_S", 60)
    await process_tasks.fail_with_unfinished_work.aenqueue(tmp_path, hangs=False)

    await run_until_empty(default_queue, emq.tasks(process_tasks.fail_with_unfinished_work))

    program = int((tmp_path / "report").read_text())
    assert alive(program)
    os.kill(program, signal.SIGKILL)


async def test_a_child_that_is_replaced_but_does_not_exit_is_killed(default_queue, tmp_path, monkeypatch):
    monkeypatch.setattr("emq.worker.tasks.processes.EXIT_TIMEOUT_S", 0.05)
    await process_tasks.fail_with_unfinished_work.aenqueue(tmp_path, hangs=True)

    stats = await run_until_empty(default_queue, emq.tasks(process_tasks.fail_with_unfinished_work))

    assert (stats.dead, alive(int((tmp_path / "pid").read_text()))) == (1, False)


async def test_jobs_still_run_after_a_deploy_has_deleted_the_workers_folder(
    default_queue: emq.Queue, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (release := tmp_path / "release").mkdir()
    monkeypatch.chdir(release)

    async def delete_release(job, call_next):
        try:
            return await call_next(job)
        finally:
            with contextlib.suppress(FileNotFoundError):
                release.rmdir()

    for _ in range(2):
        await whoami.aenqueue(DAY)
        await process_tasks.leave_behind.aenqueue(tmp_path, "return")
    options = emq.WorkerOptions(concurrency=1, max_attempts=1, middleware=[delete_release])

    assert (await run_until_empty(default_queue, emq.tasks(process_tasks), options=options)).completed == 4


async def test_cancelling_kills_the_child_and_its_subprocess(
    default_queue: emq.Queue, tmp_path: Path
) -> None:
    handle = await hang.aenqueue(tmp_path / "pids")
    working = asyncio.create_task(run_until_empty(default_queue, emq.tasks(hang)))
    pids = await reported_pids(tmp_path / "pids")

    await handle.cancel()

    await working
    await until(lambda: not any(map(alive, pids)))


async def test_child_ignores_sigterm_and_is_replaced_without_failing_a_job_if_it_dies_idle() -> None:
    workload = emq.tasks(whoami)

    async def child() -> int:
        return whoami.decode_result((await workload.run(held_job(whoami.payload(DAY)))).value)[0]

    first = await child()
    os.kill(first, signal.SIGTERM)
    assert await child() == first
    os.kill(first, signal.SIGKILL)
    assert await child() != first
    await workload.close()


async def test_killing_the_worker_leaves_no_process(
    default_queue: emq.Queue, emq_server: str, tmp_path: Path
) -> None:
    await hang.aenqueue(tmp_path / "pids")
    words = ["emq", "work", f"{process_tasks.__name__}:hang", default_queue.name, "--url", emq_server]
    worker = Program.start("worker", words, dict(os.environ), ROOT, tmp_path / "log")
    try:
        pids = await reported_pids(tmp_path / "pids")
    finally:
        worker.kill()

    await until(lambda: not any(map(alive, pids)))


SCRIPT = """
import asyncio, dataclasses, sys, time, emq

if __name__ != "__main__":
    time.sleep(IMPORT_S)

@dataclasses.dataclass
class Square:
    side: int

app = emq.App(sys.argv[1])

@app.task(queue=sys.argv[2], process=True, attempts=1, timeout=TIMEOUT_S)
def grow(square: Square) -> Square:
    print("growing")
    return Square(square.side + 1)

async def main():
    async with emq.connect(sys.argv[1]) as conn:
        queue = conn.queue(sys.argv[2])
        handle = await grow.aenqueue(Square(1))
        await emq.Worker(queue, emq.tasks(grow)).run(until_empty=True)
        print(await handle.result())

"""


def run_script(folder: Path, text: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    (folder / "script.py").write_text(text)
    command = [sys.executable, "-W", "error", "script.py", *arguments]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=100, check=False)


def test_script_can_define_the_task_and_import_time_is_excluded_from_the_timeout(
    valkey_url: str, queue: str, tmp_path: Path
) -> None:
    script = f"IMPORT_S = TIMEOUT_S = 2\n{SCRIPT}if __name__ == '__main__': asyncio.run(main())"

    run = run_script(tmp_path, script, valkey_url, queue)

    assert (run.stdout, run.stderr) == ("growing\nSquare(side=2)\n", "")


@pytest.mark.thorough
def test_a_script_without_a_main_guard_fails_with_a_hint_to_add_one(
    valkey_url: str, queue: str, tmp_path: Path
) -> None:
    run = run_script(
        tmp_path, f"IMPORT_S, TIMEOUT_S = 0, None\n{SCRIPT}asyncio.run(main())", valkey_url, queue
    )

    assert 'under `if __name__ == "__main__":`' in run.stderr.splitlines()[-1]


def test_tasks_that_a_child_cannot_run_are_refused_when_the_worker_starts() -> None:
    def local() -> None: ...

    with pytest.raises(MalformedArgument, match="top level"):
        emq.tasks(emq.App().task(process=True)(local))


async def test_a_child_receives_only_the_options_that_it_needs(jobs):
    app = emq.App(jobs.conn.url)
    task = app.task(queue=jobs.name, process=True, strict=True, limit=3)(process_tasks.own_options)
    vars(task.options)["retry_on"] = (OSError,)  # as a new option might be, which JSON cannot encode
    handle = await task.aenqueue()

    await run_until_empty(jobs, emq.tasks(app))

    assert await handle.result() == (True, None)
