"""Warns of a task's delay that is in milliseconds but looks like seconds, as in ``emq.Later(60)``."""

from __future__ import annotations

import logging

from ...backoff import _doubtful_ms

log: logging.Logger = logging.getLogger("emq.worker")

_warned_tasks: set[str] = set()


def check_unit(task: str, delay: object) -> None:
    """Warn, once for each task, if a backoff or an outcome was given a plain number below 1,000."""
    if (number := _doubtful_ms(delay)) is not None and task not in _warned_tasks:
        _warned_tasks.add(task)
        log.warning(
            "task %s gives %s as a delay, which means milliseconds; if you meant seconds, pass timedelta(seconds=%s)",
            task,
            number,
            number,
            extra={"event_key": "emq.tasks.delay_in_ms"},
        )
