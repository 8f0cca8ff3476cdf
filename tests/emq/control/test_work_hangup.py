"""SIGHUP stops a worker gracefully where it would otherwise kill it, and a closed terminal costs no job an attempt."""

from __future__ import annotations

import asyncio
import errno
import json
import os
import signal
import sys
import time
from types import SimpleNamespace

import pytest

import emq
from emq.cli.runner.shutdown import Shutdown, keeping_process
from emq.results import Unrunnable
from emq.support import output
from emq.support.output import outlive_terminal
from emq.support.signals import hangup_would_kill
from emq.testing import held_job
from emq.worker import interruptions
from tests.emq.control.work_command import WITHIN_S, Running, Work

TASKS = """
import asyncio, contextlib, multiprocessing, os, pathlib, signal, subprocess, sys, time
import emq

def reopen(*_):
    print("reopened")

if os.environ.get("HANDLER") == "import":
    signal.signal(signal.SIGHUP, reopen)

@contextlib.asynccontextmanager
async def lifespan():
    if os.environ.get("HANDLER") == "lifespan":
        asyncio.get_running_loop().add_signal_handler(signal.SIGHUP, reopen)
    yield

app = emq.App(lifespan=lifespan)

@app.task(name="charge", queue=os.environ["QUEUE"], attempts=1, process=bool(os.environ.get("IN_PROCESS")))
def charge() -> None:
    print(os.getpid())
    while not pathlib.Path("paid").exists():
        time.sleep(0.01)
    if os.environ.get("IN_TERMINAL"):
        print("paid")
        os.write(1, b"also after the first failed write")
        print("paid", file=sys.stderr)
    fork = multiprocessing.get_context("fork").Process(target=signal.raise_signal, args=[signal.SIGHUP])
    if not os.environ.get("HANDLER"):
        fork.start()
        fork.join()
        assert fork.exitcode == -signal.SIGHUP

CONVERT = "echo $$; until [ -e paid ]; do sleep 0.01; done; echo converted"
ATTEMPTS = int(os.environ.get("ATTEMPTS", 2))

@app.task(name="convert", queue=os.environ["QUEUE"], attempts=ATTEMPTS, backoff=emq.fixed(ms=0))
def convert(job: emq.SyncJob) -> None:
    if not job.is_last_attempt:
        raise ConnectionError
    subprocess.run(["sh", "-c", CONVERT], check=True)
"""


@pytest.fixture(autouse=True)
def default_handler():
    """The tests may run under ``nohup``."""
    previous = signal.signal(signal.SIGHUP, signal.SIG_DFL)
    yield
    signal.signal(signal.SIGHUP, previous)


async def charging(work: Work, jobs: emq.Queue, *flags: str, **variables: str) -> tuple[Running, int]:
    """Start a worker, and return it with the id of the process in which its job is running."""
    (work.folder / "billing.py").write_text(TASKS)
    work.environment |= {"QUEUE": jobs.name, **variables}
    await jobs.enqueue(emq.mint("JOB"), json.dumps({"task": "charge", "arguments": {}}))
    running = await work.start("billing:app", *flags)
    return running, int(await running.line())


async def assert_finishes(work: Work, running: Running) -> None:
    (work.folder / "paid").touch()
    code, _, log = await running.ended()
    assert (code, "jobs done: 1, retried: 0, dead: 0" in log) == (0, True)


@pytest.mark.slow
@pytest.mark.sampled(1)
@pytest.mark.parametrize(
    "flags", [[], ["--processes=1"], ["--reload"]], ids=["alone", "supervised", "reloaded"]
)
@pytest.mark.parametrize(
    ("first", "second"),
    [(signal.SIGHUP, signal.SIGHUP), (signal.SIGHUP, signal.SIGTERM), (signal.SIGTERM, signal.SIGHUP)],
    ids=lambda signum: signum.name,
)
async def test_a_hangup_lets_a_job_finish_and_never_counts_as_a_second_signal(
    work, jobs, flags, first, second
):
    running, pid = await charging(work, jobs, *flags)

    running.process.send_signal(first)
    await running.logged("must not be interrupted")
    running.process.send_signal(second)
    os.kill(pid, signal.SIGHUP)

    await assert_finishes(work, running)


@pytest.mark.slow
@pytest.mark.sampled(1)
@pytest.mark.parametrize(
    ("flags", "variables"),
    [
        ([], {}),
        ([], {"PYTHONUNBUFFERED": "1"}),
        ([], {"IN_PROCESS": "1"}),
        (["--processes=1"], {}),
        (["--reload"], {}),
    ],
    ids=["alone", "unbuffered", "own process", "supervised", "reloaded"],
)
async def test_a_task_that_prints_finishes_after_its_terminal_has_closed(work, jobs, flags, variables):
    (work.folder / "billing.py").write_text(TASKS)
    environment = (
        work.environment | {"QUEUE": jobs.name, "IN_TERMINAL": "1", "PYTHONUNBUFFERED": ""} | variables
    )
    await jobs.enqueue(emq.mint("JOB"), json.dumps({"task": "charge", "arguments": {}}))
    window, terminal = os.openpty()
    command = [sys.executable, "-m", "emq", "work", "billing:app", *flags]
    process = await asyncio.create_subprocess_exec(
        *command, cwd=work.folder, env=environment, stdout=terminal, stderr=terminal
    )
    work.started.append(running := Running(process))
    os.close(terminal)
    with os.fdopen(window, errors="replace") as screen:
        await asyncio.to_thread(next, (line for line in screen if line.strip().isdigit()))

    process.send_signal(signal.SIGHUP)
    (work.folder / "paid").touch()

    assert await asyncio.wait_for(running.process.wait(), WITHIN_S) == 0
    counts = await jobs.counts()
    assert (counts.waiting, counts.active, counts.dead) == (0, 0, 0)


async def start_piped(work: Work, jobs: emq.Queue, task: str, *flags: str, **variables: str):
    """Start a worker as a shell does in ``emq work | tee``. Return it and its pipe, once the task has printed."""
    (work.folder / "billing.py").write_text(TASKS)
    work.environment |= {"QUEUE": jobs.name, **variables}
    await jobs.enqueue(emq.mint("JOB"), json.dumps({"task": task, "arguments": {}}))
    reader, writer = os.pipe()
    command = [sys.executable, "-m", "emq", "work", "billing:app", *flags]
    process = await asyncio.create_subprocess_exec(
        *command, cwd=work.folder, env=work.environment, stdout=writer, stderr=writer, process_group=0
    )
    work.started.append(Running(process))
    os.close(writer)
    pipe = os.fdopen(reader)
    await asyncio.to_thread(next, (line for line in pipe if line.strip().isdigit()))
    return process, pipe


@pytest.mark.slow
async def test_a_task_that_prints_finishes_after_the_reader_of_its_pipe_has_ended(work, jobs):
    process, pipe = await start_piped(work, jobs, "charge", IN_TERMINAL="1")

    pipe.close()
    os.killpg(process.pid, signal.SIGHUP)
    (work.folder / "paid").touch()

    assert await asyncio.wait_for(process.wait(), WITHIN_S) == 0
    assert (await jobs.counts()).completed == 1


@pytest.mark.slow
@pytest.mark.sampled(1)
@pytest.mark.parametrize(
    ("signum", "attempts", "flags", "expected"),
    [
        (signal.SIGHUP, "2", [], (1, 0)),
        (signal.SIGINT, "2", [], (1, 0)),
        (signal.SIGTERM, "2", [], (1, 0)),
        (signal.SIGHUP, "1", ["--rerun-interrupted"], (1, 0)),
        (signal.SIGHUP, "1", [], (0, 1)),
    ],
    ids=["hangup", "Ctrl-C", "systemd", "rerun", "at most once"],
)
async def test_the_next_worker_completes_a_last_attempt_whose_subprocess_the_signal_killed(
    work, jobs, signum, attempts, flags, expected
):
    process, pipe = await start_piped(work, jobs, "convert", *flags, ATTEMPTS=attempts)

    with pipe:
        os.killpg(process.pid, signum)
        assert await asyncio.wait_for(process.wait(), WITHIN_S) == 0
    (work.folder / "paid").touch()
    await work("billing:app", "--until-empty", *flags)

    counts = await jobs.counts()
    assert (counts.completed, counts.dead) == expected
    assert all("CalledProcessError" in letter.reason for letter in await jobs.dead_letters.browse())


@pytest.mark.slow
@pytest.mark.sampled(1)
@pytest.mark.parametrize("flags", [[], ["--processes=1"]], ids=["alone", "supervised"])
async def test_a_subprocess_that_dies_of_the_closed_output_before_any_signal_costs_no_attempt(
    work, jobs, flags
):
    process, pipe = await start_piped(work, jobs, "convert", "--until-empty", *flags)

    pipe.close()
    (work.folder / "paid").touch()

    assert await asyncio.wait_for(process.wait(), WITHIN_S) == 0
    assert (await jobs.counts()).completed == 1


@pytest.mark.parametrize(
    ("error", "attempt", "expected"),
    [
        (OSError(), 1, True),
        (emq.Again(), 2, True),
        (emq.Again(delay_ms=60_000), 1, False),
        (emq.Later(0), 2, False),
        (emq.Dead("no such order"), 1, False),
        (Unrunnable("unknown task"), 2, False),
    ],
)
def test_after_a_signal_a_handler_s_own_choice_of_outcome_still_applies(error, attempt, expected):
    job = held_job(attempt=attempt, max_attempts=2)

    with interruptions.recognizing(reruns_single_attempts=False):
        assert not interruptions.was_interrupted(job, error)
        interruptions.note_stop_signal()
        assert interruptions.was_interrupted(job, error) == expected

    assert not interruptions.was_interrupted(job, error)


def test_a_closed_output_excuses_only_one_run_of_a_job_and_only_for_a_while(monkeypatch):
    job = held_job(max_attempts=2)
    monkeypatch.setattr(interruptions, "output_closed_at", time.monotonic)

    with interruptions.recognizing(reruns_single_attempts=False):
        runs = [job, job, job._replace(token=job.token + 1)]
        assert [interruptions.was_interrupted(run, OSError()) for run in runs] == [True, True, False]
        monkeypatch.setattr(interruptions, "output_closed_at", lambda: time.monotonic() - 60)
        assert not interruptions.was_interrupted(held_job(max_attempts=2), OSError())


@pytest.mark.skipif(sys.platform != "linux", reason="needs /dev/full")
def test_a_write_that_fails_for_another_reason_still_raises(monkeypatch):
    with open("/dev/full", "wb", buffering=0) as device, monkeypatch.context() as patch:
        for name in ("stdout", "stderr"):
            patch.setattr(sys, name, SimpleNamespace(buffer=device, fileno=device.fileno))
        patch.setattr(output, "_watched_fds", set())
        outlive_terminal()

        with pytest.raises(OSError, match=rf"Errno {errno.ENOSPC}\b"):
            device.write(b"lost")


@pytest.mark.thorough
async def test_a_task_s_own_process_leaves_a_hangup_to_its_worker(work, jobs):
    running, pid = await charging(work, jobs, IN_PROCESS="1")

    os.kill(pid, signal.SIGHUP)
    running.process.send_signal(signal.SIGHUP)

    await assert_finishes(work, running)


@pytest.mark.thorough
@pytest.mark.parametrize("where", ["import", "lifespan"])
async def test_an_application_keeps_its_own_handler(work, jobs, where):
    running, _ = await charging(work, jobs, HANDLER=where)

    running.process.send_signal(signal.SIGHUP)
    assert await running.line() == "reopened"
    running.process.send_signal(signal.SIGTERM)

    await assert_finishes(work, running)


@pytest.mark.parametrize(
    ("handler", "pid", "would_kill"),
    [(signal.SIG_DFL, 2, True), (signal.SIG_DFL, 1, False), (signal.SIG_IGN, 2, False), (print, 2, False)],
    ids=["by default", "as process 1", "under nohup", "with a handler"],
)
async def test_a_hangup_is_handled_only_where_it_would_kill_and_only_while_the_worker_runs(
    monkeypatch, handler, pid, would_kill
):
    signal.signal(signal.SIGHUP, handler)

    with monkeypatch.context() as patch, keeping_process():
        patch.setattr(os, "getpid", lambda: pid)
        assert hangup_would_kill() == would_kill
        shutdown = Shutdown(60, escalate=True)
        shutdown.on_signal(lambda: None)
        shutdown.stop_on_hangup()
        assert (signal.getsignal(signal.SIGHUP) is not handler) == would_kill

    assert signal.getsignal(signal.SIGHUP) is handler
