"""The schedules that the project's tasks declare with their ``cron`` option."""

from __future__ import annotations

import logging
from collections.abc import MutableMapping
from dataclasses import replace
from typing import Any

from django.conf import settings

from ..errors import MalformedArgument
from ..queue.declarations import Declarations
from ..queue.queue import Queue
from .calls import Call
from .declarations import check_arguments, check_declaration, discover, name_of, options_of
from .project import PROJECT

_EVENT_KEYS = {
    "emq.declarations.registered": "emq.django.schedule_registered",
    "emq.declarations.withdrawn": "emq.django.schedule_cancelled",
    "emq.declarations.sync_failed": "emq.django.schedule_sync_failed",
}


class _Log(logging.LoggerAdapter[logging.Logger]):
    """Logs under the Django backend's own event keys."""

    def process(self, msg: Any, kwargs: MutableMapping[str, Any]) -> tuple[Any, MutableMapping[str, Any]]:
        return msg, {**kwargs, "extra": {"event_key": _EVENT_KEYS[kwargs["extra"]["event_key"]]}}


def schedules_of(queue: Queue, alias: str) -> Declarations:
    """Return the schedules of one backend's queue.

    Raises:
        MalformedArgument: a scheduled task requires arguments, or `check_declaration` refuses a task of the queue.
    """
    prefix, schedules = f"django:{alias}:", []
    for task in discover().values():
        if (task.backend, task.queue_name) != (alias, queue.name):
            continue
        check_declaration(task)
        if not options_of(task).is_periodic:
            continue
        try:
            check_arguments(task, (), {})
        except TypeError as error:
            raise MalformedArgument(
                f"a task with a cron schedule must not require arguments; {error}"
            ) from None
        name, call = name_of(task), Call.of(task, alias, [], {})
        schedule = options_of(task).schedule(call.payload(name))
        schedules.append(replace(schedule, name=prefix + name, lane=call.lane, tz=settings.TIME_ZONE))
    # A schedule that emq 0.4.0 stored is in no list of declarations, so it is recognized by its prefix.
    return Declarations(queue, schedules, PROJECT, adopts=prefix, log=_Log(logging.getLogger("emq.repeats")))
