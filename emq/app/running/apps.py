"""What the tasks of an `emq.App` ask of their worker, such as priorities, declarations and a lifespan."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import lru_cache
from typing import Any

from ...connection.connector import Connector
from ...errors import MalformedArgument
from ...outbox.relay import OutboxRelay
from ...queue.declarations import Declaration, Declarations
from ...queue.priorities import APP_RANKS
from ...worker.hooks import Hooks
from .. import AppTask


def with_apps(hooks: Hooks, tasks: Sequence[AppTask[..., ..., Any]], is_test: Callable[[], bool]) -> Hooks:
    """Add what these tasks and their apps need to a handler's hooks.

    Args:
        is_test: returns whether a new worker belongs to a test. It then registers no schedules, because one that
            came due would add a job to the test.

    Raises:
        MalformedArgument: a periodic task requires arguments, or the apps have different lifespans or outboxes.
    """
    if not tasks:
        return hooks
    limits: dict[str, list[Declaration]] = defaultdict(list)
    schedules: dict[str, list[Declaration]] = defaultdict(list)
    for task in tasks:
        limits[task.queue_name] += task.scheduling.limits()
        if task.scheduling.is_periodic:
            if required := task.parameters.required:
                raise MalformedArgument(
                    f"task {task.name} has a schedule, so its parameter {min(required)} needs a default"
                )
            schedules[task.queue_name].append(task.scheduling.schedule(task.payload()))
    apps = {task.app for task in tasks}
    for app in apps:
        app._check()
    lifespans, outboxes = {app.lifespan for app in apps} - {None}, {app.outbox for app in apps} - {None}
    if len(lifespans) > 1 or len(outboxes) > 1:
        raise MalformedArgument(
            "the apps of one worker must have the same lifespan and outbox; run a worker for each"
        )
    outbox, queues = (
        outboxes.pop() if outboxes else None,
        sorted({name for app in apps for name in app.queue_names}),
    )

    @lru_cache(maxsize=1)
    def outbox_relay(conn: Connector) -> OutboxRelay | None:
        return None if outbox is None else OutboxRelay(outbox, conn, queues, is_test=is_test())

    finishing = {task.name for task in tasks if task.must_finish}
    return replace(
        hooks,
        ranks=APP_RANKS,
        declarations=lambda queue: Declarations(
            queue, limits[queue.name] + ([] if is_test() else schedules[queue.name])
        ),
        outbox_relay=outbox_relay,
        lifespan=lifespans.pop() if lifespans else None,
        must_finish=(lambda job: job.task_name in finishing) if finishing else None,
    )
