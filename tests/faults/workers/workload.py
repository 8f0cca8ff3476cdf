"""Adds timeouts, hooks, def tasks and the tasks of the application's release, to the handler in `app.py`."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Sequence
from contextvars import ContextVar

import emq
from emq.support.background import run_now
from emq.worker.options import JobPolicy
from emq.worker.workload import Workload
from tests.faults.workers import hooks, releases
from tests.faults.workers.app import (
    CRASH_CODE,
    HOOKS_VARIABLE,
    TOO_OLD,
    Kind,
    begin_run,
    finish_run,
    handler,
    run_body,
)
from tests.faults.workers.journal import Run, record

_RELEASE = int(os.environ[releases.VARIABLE])
_tasks = releases.workload(_RELEASE, run_body)


_run = ContextVar[Run]("run")

_LOOP_KINDS = {Kind.SLOW, Kind.BLOCKING, Kind.ENDLESS, Kind.HANGING, Kind.BLOCKED_LOOP, Kind.HELD_LOCK}


@emq.App().task
def plain(job: emq.SyncJob, body: str) -> None:
    run_now(finish_run(_run.get(), job, body))


_plain_tasks = emq.tasks(plain)


async def _run_plain(job: emq.HeldJob, body: str) -> object:
    _run.set(run := begin_run(job, body))
    try:
        return await _plain_tasks.run(job._replace(payload=plain.payload(body).encode()))
    except asyncio.CancelledError:
        run.was_cancelled = True
        record(run)
        raise


def _is_plain(payload: bytes) -> bool:
    """Return whether a job runs as a def task. Most do, in long runs and also mixed with async jobs."""
    if (body := hooks.unwrap(payload)).startswith(b"{"):
        return False
    kind, _, serial, _ = body[:60].decode().split(" ")
    return kind not in _LOOP_KINDS and bool(int(serial) // 500 % 2 or int(serial) % 4)


class MixedWorkload(Workload):
    has_policies = True
    queues = os.environ[HOOKS_VARIABLE].split()
    apps = _tasks.apps if queues else ()  # only the worker of an app delivers hooks

    def policy_for(self, payload: bytes) -> JobPolicy | None:
        if (body := hooks.unwrap(payload)).startswith(b"{"):
            if releases.needed_for(payload) > _RELEASE:
                os.write(2, f"{TOO_OLD}\n".encode())
            return _tasks.policy_for(payload)
        # Healthy jobs have no timeout, because a loaded machine could exceed any. The second attempt of a hung
        # thread's job is safe from that, because it returns without giving the event loop a turn to time it out.
        times_out = body[:20].split()[0].decode() in (Kind.HANGING, Kind.HUNG_THREAD)
        return JobPolicy(timeout_ms=100) if times_out else None

    def are_blocking(self, claims: Sequence[emq.Claim]) -> list[bool]:
        return [_is_plain(claim.payload) for claim in claims]

    async def run(self, job: emq.HeldJob) -> object:
        if _is_plain(job.payload):
            return await _run_plain(job, hooks.unwrap(job.payload).decode())
        is_task = hooks.unwrap(job.payload).startswith(b"{")
        return await (_tasks.run(job) if is_task else handler(job))


workload = MixedWorkload()

if workload.queues:
    hooks.crash_while_enqueueing(CRASH_CODE)
