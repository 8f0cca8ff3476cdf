"""Keeps a queue's repeats in step with the tasks that declare a ``cron`` option."""

from __future__ import annotations

from django.conf import settings

from ..errors import MalformedArgument
from ..sync import Queue
from .calls import Call
from .declarations import check_arguments, discover, options_of
from .handler import adapt


def sync_schedules(queue: Queue, backend_alias: str) -> None:
    """Register the schedules of this backend and queue, and cancel those that are no longer declared.

    Raises:
        MalformedArgument: a scheduled task requires arguments.
    """
    prefix, declared_names = f"django:{backend_alias}:", set()
    for path, task in discover().items():
        cron = options_of(task).cron
        if cron is None or (task.backend, task.queue_name) != (backend_alias, queue.name):
            continue
        try:
            check_arguments(task, (), {})
        except TypeError as error:
            raise MalformedArgument(
                f"a task with a cron schedule must not require arguments; {error}"
            ) from None
        declared_names.add(prefix + path)
        queue.repeats.cron(
            prefix + path, cron, adapt(task).payload(Call(backend_alias)), tz=settings.TIME_ZONE
        )
    for repeat in queue.repeats.browse():
        if repeat.name.startswith(prefix) and repeat.name not in declared_names:
            queue.repeats.cancel(repeat.name)
