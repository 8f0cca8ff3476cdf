"""Adapts Django tasks to emq tasks, which gives them emq's payloads, retries and handling of unknown tasks."""

from __future__ import annotations

import asyncio
import functools
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from django.core.exceptions import ImproperlyConfigured

from ..app import Task
from ..app.running.handler import cannot_run, is_only_worker, tasks
from ..app.running.threads import run_in_thread
from ..connection.connector import Connector
from ..outbox.relay import OutboxRelay
from ..outbox.rows import KEPT_ID_MS
from ..queue.dead_letter_log import task_name
from ..queue.declarations import Declarations
from ..queue.jobs import Queue
from ..queue.priorities import DJANGO_RANKS
from ..results import Claim, Result
from ..worker.hooks import Hooks
from ..worker.job import HeldJob
from ..worker.policy import JobPolicy
from .calls import Call
from .declarations import check_arguments, discover, find, options_of
from .execution import Execution, RunBlocking
from .framework import InvalidTask

DEFAULT_ATTEMPTS = 1
"""Django does not retry a task, so code written for it may not be safe to run twice."""


class Handler:
    """A worker handler that runs the project's tasks, highest priority first.

    Args:
        run_blocking: runs a plain ``def`` task.
        one_at_a_time: let the workers that share this handler take turns.
        declarations: returns the schedules of a queue.
        backends: the backends that it works for. It relays the outbox of the first that has one.
    """

    def __init__(
        self,
        run_blocking: RunBlocking = run_in_thread,
        *,
        one_at_a_time: bool = False,
        declarations: Callable[[Queue], Declarations | None] = lambda _: None,
        backends: Sequence[Any] = (),
    ) -> None:
        turn = asyncio.Lock() if one_at_a_time else None

        backend = next((each for each in backends if each.outbox), None)
        self._has_outbox, queue_names = backend is not None, backend.queue_names() if backend else []

        @functools.cache
        def outbox_relay(conn: Connector) -> OutboxRelay | None:
            if backend is None:
                return None
            is_test = is_only_worker.get()  # a test's rows are visible only in its own thread
            in_thread = run_blocking if is_test else None
            return OutboxRelay(
                backend.outbox, conn, queue_names, is_test=is_test, run_blocking=in_thread, turn=turn
            )

        Hooks(
            refusal_for=lambda claim: Hooks.of(self._tasks).refusal_for(claim),
            ranks=DJANGO_RANKS,
            declarations=declarations,
            turn=turn,
            outbox_relay=outbox_relay,
            marks_start=True,
        ).attach(self)
        self._run_blocking = run_blocking
        self._load()

    async def __call__(self, job: HeldJob) -> object:
        if self._has_outbox:
            job.lease.kept_id_ms = KEPT_ID_MS
        return await self._tasks(job)

    def job_policy(self, claim: Claim) -> JobPolicy | None:
        """Return a job's options. The worker asks at each claim, so this first loads a task that it does not know."""
        if (path := task_name(claim.payload)) is not None and path not in self._paths:
            with ThreadPoolExecutor(1) as thread:  # Django refuses a module's queries on an event loop
                if thread.submit(find, path).result() is not None:
                    self._load()
        policy_for: Callable[[Claim], JobPolicy | None] | None = vars(self._tasks).get("job_policy")
        return policy_for(claim) if policy_for else None

    def _load(self) -> None:
        declared = discover()
        self._paths = set(declared)
        self._tasks = tasks(*(adapt(task, self._run_blocking) for task in declared.values()))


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
