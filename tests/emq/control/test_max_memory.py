"""``--max-memory`` replaces a process that has grown too large. No job is lost, repeated or charged an attempt."""

from __future__ import annotations

import json
import sys
from collections import Counter
from typing import NamedTuple
from unittest.mock import AsyncMock, Mock

import psutil
import pytest

import emq
from emq.cli.runner.retirement import Retirement
from emq.worker.memory_limit import MemoryLimit
from tests.emq.control.work_command import Work

LIMIT_MIB = 100
LIMIT_KIB = LIMIT_MIB << 10

TASKS = """
import os, emq, psutil

app, leaked = emq.App(), []

def grow(number, kib, attempt=1):
    leaked.append(b"x" * (kib << 10))
    os.write(1, f"{number} {attempt} {os.getpid()} {psutil.Process().memory_info().rss >> 20}\\n".encode())

@app.task(queue=QUEUE)
def in_thread(job: emq.SyncJob, number: int, kib: int) -> None:
    grow(number, kib, job.attempt)

@app.task(queue=QUEUE)
async def on_loop(job: emq.HeldJob, number: int, kib: int) -> None:
    grow(number, kib, job.attempt)

@app.task(queue=QUEUE, attempts=1)
def at_most_once(number: int, kib: int) -> None:
    grow(number, kib)

@app.task(queue=QUEUE, attempts=1, process=True)
def in_child(number: int, kib: int) -> None:
    grow(number, kib)

@app.task(queue=QUEUE)
def failing(number: int, kib: int) -> None:
    grow(number, kib)
    raise emq.Dead("after the leak")

@app.task(queue=QUEUE)
def tidy(number: int, kib: int) -> None:
    grow(number, kib)
    leaked.clear()
"""


class Run(NamedTuple):
    number: int
    attempt: int
    pid: int
    size_mib: int


@pytest.fixture
def leak(work: Work, jobs: emq.Queue):
    """Return a function that runs jobs which each leak some memory, checks that each ran once, and returns the runs."""
    (work.folder / "leaky.py").write_text(f"QUEUE = {jobs.name!r}\n{TASKS}")

    async def leak(task: str, sizes_kib: list[int], *flags: str, limit_mib: int = LIMIT_MIB) -> list[Run]:
        count = len(sizes_kib)
        calls = [{"task": task, "arguments": {"number": n, "kib": kib}} for n, kib in enumerate(sizes_kib)]
        await jobs.enqueue_many([(emq.mint("JOB"), json.dumps(call)) for call in calls])

        code, lines, log = await work(
            "leaky:app", f"--max-memory={limit_mib}", "--until-empty", "--json", *flags
        )

        runs, totals = [Run(*map(int, line.split())) for line in lines[:-1]], json.loads(lines[-1])
        assert sorted(run[:2] for run in runs) == [(number, 1) for number in range(count)]
        assert (code, totals["dead" if task == "failing" else "completed"], totals["retried"]) == (
            0,
            count,
            0,
        )
        assert task == "failing" or ("ERROR" not in log and "WARNING" not in log), log
        return runs

    return leak


def jobs_per_process(runs: list[Run]) -> list[int]:
    return [*Counter(run.pid for run in runs).values()]


@pytest.mark.slow
@pytest.mark.parametrize(
    "task",
    [
        "in_thread",
        *(pytest.param(task, marks=pytest.mark.thorough) for task in ("on_loop", "in_child", "failing")),
    ],
)
async def test_a_process_is_replaced_after_the_job_that_took_it_above_the_limit(leak, task):
    runs = await leak(task, [0, LIMIT_KIB, 0], "--concurrency", "1")

    assert jobs_per_process(runs) == [2, 1]


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("task", "flags"),
    [
        ("in_thread", ()),
        ("in_thread", ("--processes", "2")),
        ("at_most_once", ("--max-jobs", "900")),
        ("in_child", ("--processes", "2")),
    ],
)
async def test_a_thousand_leaking_jobs_stay_near_the_limit(leak, task, flags):
    runs = await leak(task, [400] * 1_000, "--concurrency", "2" if task == "in_child" else "16", *flags)

    assert LIMIT_MIB <= max(run.size_mib for run in runs) <= LIMIT_MIB + 15


@pytest.mark.thorough
async def test_a_limit_below_the_initial_size_still_runs_every_job(leak):
    runs = await leak("in_child", [0, 0], "--concurrency", "1", limit_mib=1)

    assert jobs_per_process(runs) == [1, 1]


@pytest.mark.thorough
async def test_memory_that_a_job_has_freed_does_not_count(leak):
    assert jobs_per_process(await leak("tidy", [LIMIT_KIB, 0], "--concurrency", "1")) == [2]


@pytest.mark.parametrize("is_part", [False, True], ids=["another job", "the rest of a batch"])
async def test_no_job_starts_before_the_event_loop_has_stopped_the_workers(monkeypatch, is_part):
    call, group, handler = Mock(part=[]), Mock(is_stopping=False), AsyncMock()
    monkeypatch.setattr("emq.cli.runner.retirement.current_call", lambda: call)
    (middleware,) = Retirement(Mock(max_memory_mib=1, max_jobs=None), group, Mock(), Mock()).middleware

    await middleware(
        "first", handler
    )  # this does not suspend, so the loop has no turn, as under a busy thread
    call.part = ["item"] * is_part
    await middleware("second", handler)

    assert not group.stop_claiming.called
    assert (handler.await_count, call.decline.call_count) == ((2, 0) if is_part else (1, 1))


def test_a_process_that_cannot_be_measured_counts_as_within_the_limit(monkeypatch):
    def fail(process):
        raise OSError("too many open files")

    limit = MemoryLimit(1)
    assert limit.exceeding_mib() > 1
    assert limit.exceeding_mib(2**31 - 1) is None  # no such process
    monkeypatch.setattr(psutil.Process, "memory_info", fail)
    assert limit.exceeding_mib() is None


def test_a_missing_psutil_is_named(monkeypatch):
    monkeypatch.setitem(sys.modules, "psutil", None)

    with pytest.raises(emq.EmqError, match="pip install psutil"):
        MemoryLimit(1)
