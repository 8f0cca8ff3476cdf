"""What the tasks of an `emq.App` ask of their worker: priorities, declarations, a lifespan and time to finish."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from ...app import AppTask
from ...errors import MalformedArgument
from ...queue.declarations import Declaration, Declarations
from ...queue.priorities import APP_RANKS
from ..hooks import Hooks


def with_apps(
    hooks: Hooks, tasks: Sequence[AppTask[..., ..., Any]], has_schedules: Callable[[], bool]
) -> Hooks:
    """Add what these tasks and their apps need to a handler's hooks.

    Args:
        has_schedules: returns whether a new worker registers the schedules.

    Raises:
        MalformedArgument: a periodic task requires arguments, or the apps have different lifespans.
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
    if len(lifespans := {app.lifespan for app in apps} - {None}) > 1:
        raise MalformedArgument("the apps of one worker must have the same lifespan; run a worker for each")
    finishing = {task.name for task in tasks if task.must_finish}
    return replace(
        hooks,
        ranks=APP_RANKS,
        declarations=lambda queue: Declarations(
            queue, limits[queue.name] + (schedules[queue.name] if has_schedules() else [])
        ),
        lifespan=lifespans.pop() if lifespans else None,
        must_finish=(lambda job: job.task_name in finishing) if finishing else None,
    )
