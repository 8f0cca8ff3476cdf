"""A task's attempts, timeout and backoff override the worker's options for its jobs."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

import emq
from emq.backoff import fixed
from emq.testing import run_until_empty
from emq.worker.options import JobPolicy

OPTIONS = emq.WorkerOptions(max_attempts=3, backoff=fixed(0))


async def test_each_option_of_a_task_overrides_that_of_the_worker(jobs: emq.Queue) -> None:
    app, calls = emq.App(), list[str | None]()

    async def fail(job: emq.HeldJob) -> None:
        calls.append(job.task_name)
        if job.task_name == "hangs":
            await asyncio.Event().wait()
        raise ValueError("failed")

    app.task(name="once", attempts=1)(fail)
    app.task(name="hangs", timeout=0.01)(fail)
    app.task(name="patient", backoff=600)(fail)
    app.task(name="plain")(fail)
    await jobs.enqueue_many([task.job() for task in app.tasks.values()])

    await emq.Worker(jobs, emq.tasks(app), options=OPTIONS).run(until_empty=True)

    assert [calls.count(name) for name in app.tasks] == [1, 3, 1, 3]
    counts = await jobs.counts()
    assert (counts.dead, counts.scheduled) == (3, 1)


@pytest.mark.parametrize("fields", [{"max_attempts": 0}, {"timeout_ms": 1.5}, {"backoff": 5}])
def test_a_policy_rejects_invalid_fields(fields: dict[str, Any]) -> None:
    with pytest.raises(emq.MalformedArgument, match=next(iter(fields))):
        JobPolicy(**fields)


@pytest.mark.parametrize("value", [True, "mine", lambda *_: 1 / 0], ids=["bool", "str", "function"])
async def test_the_attributes_of_a_handler_or_task_object_mean_nothing_to_emq(
    jobs: emq.Queue, value: object
) -> None:
    class Handler:
        def __init__(self) -> None:
            names = ["turn", "claim_order", "refusal_for", "policy_for", "on_stop"]
            names += ["enqueue", "payload", "job", "run", "arguments", "returns", "using"]
            vars(self).update(dict.fromkeys(names, value))

        async def __call__(self, job: emq.HeldJob) -> None: ...

    task = emq.App().task(Handler())
    for handler in (Handler(), emq.tasks(task)):
        await jobs.enqueue(*task.job())

        assert (await run_until_empty(jobs, handler)).completed == 1
