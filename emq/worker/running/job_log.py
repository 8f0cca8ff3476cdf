"""Logs the start and the end of each handler call at ``DEBUG``. Other code logs the errors of failed calls."""

from __future__ import annotations

import logging
import time
from collections.abc import Awaitable, Callable
from typing import Any

from ...app.job import HeldJob
from ...results import Later
from ...support.escaping import sanitize_record
from ..handlers import describe_jobs
from ..options import Middleware

log: logging.Logger = logging.getLogger("emq.jobs")
log.addFilter(sanitize_record)


def middleware() -> list[Middleware]:
    """Return the middleware that logs calls, or an empty list if the logger would discard debug messages."""
    return [_log_call] if log.getEffectiveLevel() <= logging.DEBUG else []


async def _log_call(given: Any, call_next: Callable[[Any], Awaitable[object]]) -> object:
    jobs = [given] if isinstance(given, HeldJob) else given
    subject, started_at = describe_jobs(jobs), time.monotonic()
    log.debug("started %s in queue %s", subject, jobs[0].queue, extra={"event_key": "emq.jobs.started"})
    answer: object = None
    try:
        return (answer := await call_next(given))
    except BaseException as error:
        answer = error
        raise
    finally:
        elapsed_s = time.monotonic() - started_at
        log.debug(
            "%s %s after %.3f s", subject, _verb(answer), elapsed_s, extra={"event_key": "emq.jobs.ended"}
        )


def _verb(answer: object) -> str:
    if isinstance(answer, Later):
        return f"was postponed for {answer.delay_ms / 1_000:g} s"
    if isinstance(answer, Exception):
        return "failed"
    return "was interrupted" if isinstance(answer, BaseException) else "succeeded"
