"""Names such as "scoring" for the work of queues that carry raw payloads, shown instead of "(no task)".

They are only labels. Links, ``--task`` and JSON keep using :func:`~emq.monitoring.display.task_label`.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from contextvars import ContextVar

from ..queue.labels import NO_TASK

_names: ContextVar[Mapping[str, str]] = ContextVar("work_names")


@contextlib.contextmanager
def naming_work(names: Mapping[str, str]) -> Iterator[None]:
    """Name the work of these queues, within the block and in the tasks that it starts."""
    token = _names.set(names)
    try:
        yield
    finally:
        _names.reset(token)


def work_name(queue: str, task: str) -> str:
    """Return what to call a task, or a queue's jobs that have none."""
    return task if task not in ("", NO_TASK) else _names.get({}).get(queue, NO_TASK)
