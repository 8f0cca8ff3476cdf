"""A pytest plugin for Django projects. Enable it with ``addopts = -p emq.django.testing``."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from asgiref.sync import async_to_sync, sync_to_async

from ..backoff import fixed
from ..connection.connector import connect
from ..durations import Duration
from ..worker.options import WorkerOptions

pytest_plugins = ["emq.testing"]


@pytest.fixture
def run_tasks(emq_worker: object) -> Callable[..., None]:
    """Send the project's tasks to a private queue server, and return a function that runs them with a real worker.

    The tasks run in the test's thread, so they see its transaction. Tasks that they enqueue run too. Retries are
    immediate, unless the task sets a backoff. The function accepts ``skip_delays``, as `emq.testing.run_until_empty`
    does.
    """
    return _run_tasks


def _run_tasks(*, skip_delays: bool | Duration = False) -> None:
    # Imported late: pytest must load the emq.testing plugin itself, and pytest-django must configure the settings.
    from ..testing import run_until_empty
    from .backend import EmqBackend
    from .framework import task_backends
    from .handler import DEFAULT_ATTEMPTS, build_handler

    handler = build_handler(_run_in_test_thread)
    options = WorkerOptions(concurrency=1, max_attempts=DEFAULT_ATTEMPTS, backoff=fixed(0))
    backends = [backend for backend in task_backends.all() if isinstance(backend, EmqBackend)]
    if not backends:
        pytest.fail("run_tasks needs 'emq.django.EmqBackend' in the TASKS setting", pytrace=False)
    queue_names = sorted({name for backend in backends for name in backend.queue_names()})

    async def drain() -> None:
        async with connect(backends[0].url) as conn:
            # A task can enqueue into a queue that was already drained. Later passes skip no more time, unless all
            # delays are skipped.
            claimed, skip = 1, skip_delays
            while claimed:
                claimed = 0
                for name in queue_names:
                    stats = await run_until_empty(
                        conn.queue(name), handler, options=options, skip_delays=skip
                    )
                    claimed += stats.claimed
                skip = skip is True

    async_to_sync(drain)()


async def _run_in_test_thread(function: Callable[[], object]) -> object:
    return await sync_to_async(function)()
