"""Sends Django's signals from a worker, and keeps the framework's log of a failure from repeating the worker's."""

from __future__ import annotations

import functools
import logging
from contextvars import ContextVar
from typing import Any

from django.utils.module_loading import import_string

from ..errors import Died
from ..results import described
from ..support.escaping import printable
from ..worker.integrations.sentry import IS_REPORTED
from .framework import PACKAGE, signals, task_backends
from .records import Record
from .results import TaskResult, build_result

logged_error: ContextVar[BaseException | None] = ContextVar("emq_logged_error", default=None)
"""The current task's exception, if the worker logs it too."""

_is_after_death: ContextVar[bool] = ContextVar("emq_is_after_death", default=False)

_import_backend = functools.cache(import_string)


def send(signal: Any, task: Any, job_id: str, record: Record) -> TaskResult:
    """Send a signal with a job's current result, and return that result. Django logs a receiver's exception."""
    result = build_result(task, job_id, record)
    # `task.get_backend()` would create a backend for each job's context.
    signal.send_robust(_import_backend(task_backends.settings[task.backend]["BACKEND"]), task_result=result)
    return result


def send_death(task: Any, job_id: str, record: Record) -> None:
    """Send ``task_finished`` for a job that died without an exception, as after a timeout or a crash.

    Django's receivers read a failure from ``sys.exc_info()``, so the signal is sent while an exception is handled.
    """
    last = record.errors[-1]
    try:
        raise TimeoutError(last.traceback) if last.is_timeout else Died(job_id, last.traceback)
    except (TimeoutError, Died) as error:
        logged_error.set(error)
        _is_after_death.set(True)
        send(signals.task_finished, task, job_id, record)


def _omit_repeated_traceback(record: logging.LogRecord) -> bool:
    """Shorten the framework's own record of a failure. Its ``exc_info`` stays, for error mails and trackers."""
    error = logged_error.get()
    if error is not None and record.exc_info:
        if logging.getLogger("emq.worker").isEnabledFor(logging.WARNING):
            record.exc_text = printable(described(error))
        if _is_after_death.get() and record.exc_info[1] is error:
            setattr(record, IS_REPORTED, True)
    return True


logging.getLogger(PACKAGE).addFilter(_omit_repeated_traceback)
