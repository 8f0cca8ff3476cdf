"""Nothing that holds leases starts in a process that gevent or eventlet has patched."""

from __future__ import annotations

import subprocess
import sys

import pytest

import emq

pytestmark = pytest.mark.slow

FULL = "import gevent.monkey; gevent.monkey.patch_all()"
REAL_THREADS = "import gevent.monkey; gevent.monkey.patch_all(thread=False)"
GREQUESTS = "import gevent.monkey; gevent.monkey.patch_all(thread=False, select=False)"  # as grequests does
EVENTLET = (
    "import sys, types; "
    "sys.modules['eventlet.patcher'] = types.SimpleNamespace(is_monkey_patched='socket'.__eq__)"
)

PROGRAM = """
import asyncio, contextlib, sys, emq

async def handle(job): ...

async def worker(queue):
    await emq.Worker(queue, handle).run(until_empty=True)

async def keeper(queue):
    emq.LeaseKeeper(queue.conn.url, queue.name).start()

async def helper(queue):
    import emq.testing
    await emq.testing.run_until_empty(queue, handle)

@contextlib.asynccontextmanager
async def patching():
    import gevent.monkey
    gevent.monkey.patch_all(thread=False)
    yield

async def late(queue):
    await emq.Worker(queue, handle, options=emq.WorkerOptions(lifespan=patching)).run(until_empty=True)

async def main(start, url, queue):
    async with emq.connect(url) as conn:
        await globals()[start](conn.queue(queue))

if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
"""


@pytest.fixture
async def run_python(jobs, tmp_path):
    """Enqueue a job, and provide a function that runs Python beside `shop.py`, whose first line is the patch."""
    pytest.importorskip("gevent")
    await jobs.enqueue(emq.mint("JOB"), "")

    def run(patch, *arguments):
        (tmp_path / "shop.py").write_text(patch + PROGRAM)
        command = [sys.executable, *arguments]
        return subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False, timeout=60)

    return run


async def assert_untouched(jobs):
    claim = await jobs.claim()
    assert claim.token == 1


@pytest.mark.parametrize(
    ("patch", "flags", "library"),
    [
        (FULL, ["--until-empty"], "gevent"),
        (FULL, ["--processes", "1"], "gevent"),
        (REAL_THREADS, ["--until-empty"], "gevent"),
        (REAL_THREADS, ["--processes", "1"], "gevent"),
        (GREQUESTS, ["--until-empty"], "gevent"),
        (EVENTLET, ["--until-empty"], "eventlet"),
    ],
    ids=["full", "full supervised", "real threads", "real threads supervised", "grequests", "eventlet"],
)
async def test_emq_work_refuses_to_start(run_python, valkey_url, jobs, patch, flags, library):
    run = run_python(patch, "-m", "emq", "work", "shop:handle", jobs.name, "--url", valkey_url, *flags)

    assert run.returncode == 2
    assert f"that {library} has monkey-patched" in run.stderr
    assert "Traceback" not in run.stderr
    await assert_untouched(jobs)


@pytest.mark.parametrize(
    ("patch", "start"),
    [(FULL, "worker"), (REAL_THREADS, "worker"), ("", "late"), (FULL, "keeper"), (FULL, "helper")],
    ids=["worker", "worker with real threads", "patch in the lifespan", "keeper", "test helper"],
)
async def test_a_program_cannot_start_its_own(run_python, valkey_url, jobs, patch, start):
    run = run_python(patch, "shop.py", start, valkey_url, jobs.name)

    assert run.returncode == 1
    assert "EmqError: a worker cannot run in a process that gevent has monkey-patched" in run.stderr
    await assert_untouched(jobs)


async def test_a_worker_runs_if_gevent_is_only_imported(run_python, valkey_url, jobs):
    run = run_python("import gevent.monkey", "shop.py", "worker", valkey_url, jobs.name)

    assert run.returncode == 0, run.stderr
    assert (await jobs.counts()).completed == 1
