"""Adds timeouts, hooks and the tasks of the application's release, to the handler in `app.py`."""

from __future__ import annotations

import os

import emq
from emq.worker.options import JobPolicy
from emq.worker.workload import Workload
from tests.faults.workers import hooks, releases
from tests.faults.workers.app import CRASH_CODE, HOOKS_VARIABLE, TOO_OLD, Kind, handler, run_body

_RELEASE = int(os.environ[releases.VARIABLE])
_tasks = releases.workload(_RELEASE, run_body)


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

    async def run(self, job: emq.HeldJob) -> object:
        is_task = hooks.unwrap(job.payload).startswith(b"{")
        return await (_tasks.run(job) if is_task else handler(job))


workload = MixedWorkload()

if workload.queues:
    hooks.crash_while_enqueueing(CRASH_CODE)
