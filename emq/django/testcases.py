"""Runs a project's queued tasks inside a test."""

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any

from asgiref.sync import async_to_sync, sync_to_async
from django.core.exceptions import ImproperlyConfigured

from ..app.application import App
from ..backoff import fixed
from ..client import connect
from ..durations import Duration
from ..embedded.temporary import empty_process_server
from ..errors import MalformedArgument
from ..outbox.store import store_of
from ..queue.dead_letter_log import task_name
from ..queue.queue import Queue
from ..redirection import url_in_use
from ..testing._parts import LoneWorker
from ..testing._runs import run_queues
from ..worker.options import WorkerOptions
from ..worker.tasks.app_workload import AppWorkload
from .backend import EmqBackend
from .declarations import DEFAULT_ATTEMPTS
from .framework import task_backends
from .project_workload import ProjectWorkload
from .records import of_unsent

_APP_OPTIONS = WorkerOptions(concurrency=1, backoff=fixed(0))
_DJANGO_OPTIONS = WorkerOptions(concurrency=1, max_attempts=DEFAULT_ATTEMPTS, backoff=fixed(0))


class RunTasksMixin:
    """Gives a Django ``TestCase`` an empty private queue for each test, and a method that runs the queued tasks.

    List it before ``TestCase`` in the base classes.
    """

    def run(self, result: Any = None) -> Any:
        """Run the test, without the tasks that earlier tests left behind."""
        empty_process_server()
        return super().run(result)  # type: ignore[misc]

    def run_tasks(self, *apps: App, skip_delays: bool | Duration = False) -> None:
        """Run the queued tasks, and those that they enqueue, with a real worker.

        The tasks run in the test's thread, so they see its transaction. Retries are immediate, unless the task sets a
        backoff.

        Args:
            apps: also run the jobs of these apps. The jobs of any other `emq.App` stay in their queues.
            skip_delays: as for `emq.testing.run_until_empty`.
        """
        run_tasks(*apps, skip_delays=skip_delays)


def run_tasks(*apps: App, skip_delays: bool | Duration = False) -> None:
    """See `RunTasksMixin.run_tasks`."""
    for app in apps:
        if not isinstance(app, App):
            raise MalformedArgument(f"run_tasks takes only emq.App objects, not {app!r:.60}")
        if app.outbox is not None:
            store_of(app.outbox).require_any_loop()
    backends = [backend for backend in task_backends.all() if isinstance(backend, EmqBackend)]
    if not (backends or apps):
        raise ImproperlyConfigured(
            "run_tasks needs an emq.App, or 'emq.django.EmqBackend' in the TASKS setting"
        )

    django_handler = ProjectWorkload(backends, in_test_thread=_in_test_thread)
    app_handler = AppWorkload(apps, in_test_thread=_in_test_thread)
    django_queues = sorted(
        {(backend.active_url, name) for backend in backends for name in backend.queue_names()}
    )
    app_queues = [
        (url_in_use(app.url, for_application=True), name) for app in apps for name in app.queue_names
    ]
    app_task_names = {name for app in apps for name in app.tasks}

    def is_for_apps(payload: bytes) -> bool:
        return task_name(payload) in app_task_names

    def workers_of(queue: Queue, options: WorkerOptions) -> list[Callable[[], LoneWorker]]:
        """Return the workers of a queue. The ``options`` carry the state of the apps' lifespan."""
        in_test = partial(LoneWorker, in_test_thread=_in_test_thread)
        for_apps = partial(in_test, queue, app_handler, options=options, owns=is_for_apps)
        for_django = partial(in_test, queue, django_handler, options=_DJANGO_OPTIONS, owns=_is_for_django)
        has_django_tasks = any(name == queue.name for _, name in django_queues)
        return [*([for_apps] if apps else []), *([for_django] if has_django_tasks else [])]

    async def drain() -> None:
        places = [*dict.fromkeys(app_queues + django_queues)]
        async with contextlib.AsyncExitStack() as stack:
            conns = {url: await stack.enter_async_context(connect(url)) for url in dict(places)}
            queues = [conns[url].queue(name) for url, name in places]
            await run_queues(queues, app_handler, _APP_OPTIONS, skip_delays, workers_of=workers_of)

    async_to_sync(drain)()


def _in_test_thread(function: Callable[[], object]) -> Awaitable[object]:
    return sync_to_async(function)()


def _is_for_django(payload: bytes) -> bool:
    """Return whether a payload is not the call of an app's task. A payload that is no call at all must fail."""
    return task_name(payload, strict=True) is None or of_unsent(payload.decode(errors="replace")) is not None
