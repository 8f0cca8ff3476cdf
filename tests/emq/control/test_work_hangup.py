"""SIGHUP stops a worker gracefully, but only where it would otherwise kill it."""

from __future__ import annotations

import asyncio
import errno
import json
import os
import signal
import sys
from types import SimpleNamespace

import pytest

import emq
from emq.cli.runner.shutdown import Shutdown, keeping_process
from emq.support.output import outlive_terminal
from emq.support.signals import hangup_would_kill
from tests.emq.control.work_command import WITHIN_S, Running, Work

TASKS = """
import asyncio, contextlib, multiprocessing, os, pathlib, signal, sys, time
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

@app.task(name="charge", queue=os.environ["QUEUE"], attempts=1, finish=True, process=bool(os.environ.get("IN_PROCESS")))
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


@pytest.mark.skipif(sys.platform != "linux", reason="needs /dev/full")
def test_a_write_that_fails_for_another_reason_still_raises(monkeypatch):
    with open("/dev/full", "wb", buffering=0) as device, monkeypatch.context() as patch:
        for name in ("stdout", "stderr"):
            patch.setattr(sys, name, SimpleNamespace(buffer=device, fileno=device.fileno))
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
