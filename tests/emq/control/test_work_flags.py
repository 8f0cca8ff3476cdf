"""Each flag of `emq work` works with each kind of target, or is refused before a job is claimed."""

from __future__ import annotations

import functools
import signal
from types import SimpleNamespace

import pytest

import emq
from emq.cli.main import _command, app
from emq.cli.runner.handler_checks import check_batch_flag
from emq.cli.runner.loading import LoadError
from tests.support.log_events import records
from tests.support.waiting import until

pytestmark = pytest.mark.slow

TARGETS = """
import contextlib
import emq

app = emq.App()

@app.task(queue={queue!r}, attempts=1)
def send(): ...

task_list = emq.tasks(send)

async def plain(job: emq.HeldJob):
    assert job.payload

async def batch(jobs: list[emq.HeldJob]):
    assert all(job.payload for job in jobs)

async def passing(job, call_next):
    return await call_next(job)

async def with_session(job, call_next):
    return await call_next(job, "session")

async def needs_session(job, session): ...

@contextlib.asynccontextmanager
async def lifespan():
    yield
"""

FLAGS = {
    "--url": None,
    "--until-empty": [],
    "--processes": ["2"],
    "--concurrency": ["2"],
    "--batch": ["2"],
    "--prefetch": ["0"],
    "--lease": ["60"],
    "--timeout": ["60"],
    "--grace": ["60"],
    "--attempts": ["1"],
    "--rerun-interrupted": [],
    "--backoff": ["0.5"],
    "--middleware": ["targets:passing"],
    "--lifespan": ["targets:lifespan"],
    "--metrics": ["0"],
    "--log-level": ["debug"],
    "--json": [],
    "--remember": ["0"],
    "--max-jobs": ["2"],
    "--max-memory": ["1"],
    "--liveness": ["0"],
    "--keep-dead": ["60"],
    "--reload": [],
    "--poll": ["0.05"],
}


@pytest.fixture
async def targets(work, jobs):
    (work.folder / "targets.py").write_text(TARGETS.format(queue=jobs.name))
    await jobs.enqueue_many([emq.App().task(name="send")(lambda: None).job() for _ in range(3)])


def test_every_flag_is_covered():
    options = [each for each in _command(app).commands["work"].params if each.param_type_name == "option"]

    assert {option.opts[0] for option in options} == set(FLAGS)


@pytest.mark.thorough
@pytest.mark.parametrize("target", ["app", "task_list", "plain", "batch"])
@pytest.mark.parametrize("flag", FLAGS)
async def test_a_flag_works_or_is_refused_before_a_claim(work, jobs, targets, flag, target):
    words = [flag, *([jobs.conn.url] if flag == "--url" else FLAGS[flag])]
    words += ["--batch", "5"] * (target == "batch" and flag != "--batch")

    running = await work.start(f"targets:{target}", *words)

    if flag == "--batch" and target != "batch":
        assert (await running.ended())[0] == 2
        assert [claim.token for claim in await jobs.claim_batch(5)] == [1, 1, 1]
    else:
        await until(jobs.counts, holds=lambda counts: counts.completed + counts.failed == 3)
        code, _, log = await running.ended(None if flag == "--until-empty" else signal.SIGTERM)
        assert (code, (await jobs.counts()).completed, "WARNING" in log) == (0, 3, False), log


@pytest.mark.sampled(2)
@pytest.mark.parametrize(
    "words",
    [
        ["targets:app", "--batch", "5"],
        ["targets:send", "--batch", "1"],
        ["targets:task_list", "--batch", "5", "--processes", "2"],
        ["targets:batch"],
        ["targets:needs_session"],
    ],
    ids=" ".join,
)
async def test_a_target_that_would_fail_every_job_is_refused(work, jobs, targets, words):
    code, _, _ = await work(*words, "--until-empty")

    assert code == 2
    assert [claim.token for claim in await jobs.claim_batch(5)] == [1, 1, 1]


async def test_a_middleware_may_pass_further_arguments(work, jobs, targets):
    code, _, _ = await work("targets:needs_session", "--middleware", "targets:with_session", "--until-empty")

    assert (code, (await jobs.counts()).completed) == (0, 3)


async def reads_job(given: emq.HeldJob):
    return given.id


async def reads_jobs(given: list[emq.HeldJob]):
    return [lambda: given]


async def ignores_job(given: emq.HeldJob): ...
async def names_job(job): ...
async def names_jobs(jobs: Unknown): ...  # noqa: F821
async def takes_either(job: emq.HeldJob | list[emq.HeldJob]): ...


@functools.wraps(reads_job)
async def loops(jobs): ...


@functools.wraps(reads_job)
async def forwards(*args): ...


@pytest.mark.parametrize(
    ("handler", "batch", "middleware", "verdict"),
    [
        (reads_job, 5, (), "refused"),
        (reads_jobs, None, (), "refused"),
        (reads_job, 5, ("split",), "warned"),
        (ignores_job, 5, (), "warned"),
        (names_job, 5, (), "warned"),
        (names_jobs, None, (), "warned"),
        (forwards, 5, (), "warned"),
        (loops, 5, (), "accepted"),
        (reads_job, None, (), "accepted"),
        (reads_jobs, 5, (), "accepted"),
        (takes_either, 5, (), "accepted"),
        (takes_either, None, (), "accepted"),
    ],
)
def test_a_raw_handler_is_refused_only_if_the_flag_is_certainly_wrong(
    caplog, handler, batch, middleware, verdict
):
    try:
        check_batch_flag(SimpleNamespace(handler="jobs:handler", batch=batch, middleware=middleware), handler)
    except LoadError:
        assert verdict == "refused"
    else:
        assert verdict == ("warned" if records(caplog, "emq.work.batch_doubtful") else "accepted")


async def test_a_worker_refuses_tasks_as_its_batch_handler_even_if_a_middleware_splits_the_batch(jobs):
    async def one_by_one(given, call_next):
        return {job.id: await call_next(job) for job in given}

    workload = emq.tasks(emq.App().task(name="send")(lambda: None))
    for middleware in ([], [one_by_one]):
        with pytest.raises(emq.MalformedArgument, match="batch"):
            emq.Worker(jobs, batch=workload, options=emq.WorkerOptions(middleware=middleware))
