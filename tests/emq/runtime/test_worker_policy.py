"""A handler's ``job_policy`` overrides the worker's options for single jobs."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

import emq
from emq.backoff import fixed
from emq.testing import run_until_empty
from emq.worker.options import JobPolicy

OPTIONS = emq.WorkerOptions(max_attempts=3, backoff=fixed(0))


class Failing:
    """Fails every job, or hangs, under the policy that its payload names."""

    def __init__(self, **policies: Any) -> None:
        self.policies = policies
        self.calls: list[bytes] = []

    def job_policy(self, claim: emq.Claim) -> Any:
        return self.policies[claim.payload.decode()]

    async def __call__(self, job: emq.HeldJob) -> None:
        self.calls.append(job.payload)
        if job.payload == b"hangs":
            await asyncio.Event().wait()
        raise ValueError("failed")


async def test_each_policy_field_overrides_its_option(jobs: emq.Queue) -> None:
    handler = Failing(
        once=JobPolicy(max_attempts=1),
        hangs=JobPolicy(timeout_ms=10),
        patient=JobPolicy(backoff=fixed(600_000)),
        plain=None,
    )
    await jobs.enqueue_many([(emq.mint("JOB"), name) for name in handler.policies])

    await emq.Worker(jobs, handler, options=OPTIONS).run(until_empty=True)

    assert [handler.calls.count(name.encode()) for name in handler.policies] == [1, 3, 1, 3]
    counts = await jobs.counts()
    assert (counts.dead, counts.scheduled) == (3, 1)


@pytest.mark.parametrize("payload", ["unknown", "wrong"])
async def test_a_broken_policy_falls_back_to_the_options(jobs: emq.Queue, payload: str) -> None:
    handler = Failing(wrong={"max_attempts": 1})
    await jobs.enqueue(emq.mint("JOB"), payload)

    await emq.Worker(jobs, handler, options=OPTIONS).run(until_empty=True)

    assert len(handler.calls) == 3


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
            names = ["turn", "claim_order", "refusal_for", "on_worker_stop"]
            names += ["enqueue", "payload", "job", "run", "arguments", "returns", "using"]
            vars(self).update(dict.fromkeys(names, value))

        async def __call__(self, job: emq.HeldJob) -> None: ...

    task = emq.task(Handler())
    for handler in (Handler(), emq.tasks(task)):
        await task.enqueue(jobs)

        assert (await run_until_empty(jobs, handler)).completed == 1
