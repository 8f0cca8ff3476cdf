"""Adapts Django tasks to emq tasks, which gives them emq's payloads, retries and handling of unknown tasks."""

from __future__ import annotations

import functools
from typing import Any

from django.core.exceptions import ImproperlyConfigured

from ..results import Result
from ..worker.handlers import EachHandler
from ..worker.job import HeldJob
from ..worker.tasks import Task, tasks
from ..worker.tasks.handler import cannot_run
from ..worker.tasks.threads import run_in_thread
from .calls import Call
from .declarations import check_arguments, discover, options_of
from .execution import Execution, RunBlocking
from .framework import InvalidTask

DEFAULT_ATTEMPTS = 1
"""Django does not retry a task, so code written for it may not be safe to run twice."""


def build_handler(run_blocking: RunBlocking = run_in_thread) -> EachHandler:
    """Return a worker handler that runs the project's declared tasks."""
    return tasks(*(adapt(declared, run_blocking) for declared in discover().values()))


@functools.cache
def adapt(declared: Any, run_blocking: RunBlocking = run_in_thread) -> Task[..., ..., Any]:
    """Return the emq task that runs a Django task. Its only argument is a `Call`."""

    async def run(job: HeldJob, call: Call) -> Result:
        try:
            check_arguments(declared, call.args, call.kwargs)
            task = call.enqueued_task(declared, job.queue)
        except (
            TypeError,
            InvalidTask,
            ImproperlyConfigured,
        ) as error:  # a newer worker may be able to run it
            raise cannot_run(str(error)) from None
        return await Execution(job, task, call).run(run_blocking)

    options = options_of(declared)
    return Task(
        run,
        name=declared.module_path,
        attempts=options.attempts,
        timeout=options.timeout,
        backoff=options.backoff,
    )
