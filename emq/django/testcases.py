"""Runs a project's queued tasks inside a test."""

from __future__ import annotations

import contextlib
from importlib.util import find_spec
from typing import Any

from asgiref.sync import async_to_sync, sync_to_async
from django.core.exceptions import ImproperlyConfigured

from ..backoff import fixed
from ..connection.connector import connect
from ..durations import Duration
from ..embedded.temporary import empty_process_server
from ..worker.options import WorkerOptions
from .backend import EmqBackend
from .framework import task_backends
from .handler import DEFAULT_ATTEMPTS, project_handler


class RunTasksMixin:
    """Gives a Django ``TestCase`` an empty private queue for each test, and a method that runs the queued tasks.

    List it before ``TestCase`` in the base classes.
    """

    def run(self, result: Any = None) -> Any:
        """Run the test, without the tasks that earlier tests left behind."""
        empty_process_server()
        return super().run(result)  # type: ignore[misc]

    def run_tasks(self, *, skip_delays: bool | Duration = False) -> None:
        """Run the queued tasks, and those that they enqueue, with a real worker.

        The tasks run in the test's thread, so they see its transaction. Retries are immediate, unless the task sets a
        backoff. ``skip_delays`` is as for `emq.testing.run_until_empty`.
        """
        run_tasks(skip_delays=skip_delays)


def run_tasks(*, skip_delays: bool | Duration = False) -> None:
    """See `RunTasksMixin.run_tasks`."""
    if find_spec("pytest") is None:
        raise ImproperlyConfigured("run_tasks needs pytest, which emq's testing extra installs")
    from ..testing import _run_queues  # deferred: it imports pytest

    options = WorkerOptions(concurrency=1, max_attempts=DEFAULT_ATTEMPTS, backoff=fixed(0))
    backends = [backend for backend in task_backends.all() if isinstance(backend, EmqBackend)]
    if not backends:
        raise ImproperlyConfigured("run_tasks needs 'emq.django.EmqBackend' in the TASKS setting")
    handler = project_handler(backends, in_test_thread=lambda function: sync_to_async(function)())
    queues = sorted({(backend.active_url, name) for backend in backends for name in backend.queue_names()})

    async def drain() -> None:
        async with contextlib.AsyncExitStack() as stack:
            conns = {url: await stack.enter_async_context(connect(url)) for url in dict(queues)}
            await _run_queues([conns[url].queue(name) for url, name in queues], handler, options, skip_delays)

    async_to_sync(drain)()
