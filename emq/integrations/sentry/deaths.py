"""Reports each job that dies to Sentry, if the application uses it. This module never loads the SDK itself."""

from __future__ import annotations

import functools
import logging
from collections import deque
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any

from ...app.job import HeldJob
from ...errors import LeaseLost
from ...queue.dead_letter_log import task_name
from ...results import DONE, Again
from ...worker.fates import Fate, ItemFailed, fate_of
from ...worker.interruptions import was_interrupted
from ...worker.slots import current_call

IS_REPORTED = "emq_is_reported"
"""The attribute that marks another library's log record as being about a dead letter, which has its event already."""

_reported_ids: deque[str] = deque(maxlen=1_000)
"""The latest jobs whose final exception was reported. Their dead letters need no second event."""


async def report_errors(given: Any, call_next: Callable[[Any], Awaitable[object]]) -> object:
    """Run a handler call in a scope of its own, and capture its exception there unless the job will be retried."""
    import sentry_sdk

    if not sentry_sdk.get_client().is_active():
        return await call_next(given)
    jobs = [given] if isinstance(given, HeldJob) else given
    with sentry_sdk.isolation_scope() as scope:
        scope.clear_breadcrumbs()
        scope.add_event_processor(_JobEvents(jobs))
        try:
            answer = await call_next(given)
        except LeaseLost:
            raise
        except (Exception, SystemExit, KeyboardInterrupt) as error:
            will_split = len(jobs) > 1 and (call := current_call()) is not None and call.may_split
            if not (will_split or any(was_interrupted(job, error) for job in jobs)):
                _capture_if_final(error, jobs)
            raise
        for job in jobs if answer is not DONE else ():
            if isinstance(
                outcome := answer.get(job.id) if isinstance(answer, Mapping) else answer, ItemFailed
            ):
                _capture_if_final(outcome.cause, [job])
        return answer


def _capture_if_final(error: BaseException, jobs: Sequence[HeldJob]) -> None:
    import sentry_sdk

    dying_ids = [job.id for job in jobs if fate_of(job, error) is Fate.DEAD]
    if dying_ids and (not isinstance(error, Again) or error.__cause__ or error.__context__):
        sentry_sdk.capture_exception(error)
        _reported_ids.extend(dying_ids)


class _JobEvents:
    """An event processor that describes a call's jobs. Setting that on the scope would cost every job, not only events.

    It also drops an exception's second event, as when Django has already logged it. sentry-sdk 2 does this too, but
    not if the events come from different threads.
    """

    def __init__(self, jobs: Sequence[HeldJob]) -> None:
        self._jobs = jobs
        self._latest: BaseException | None = None

    def __call__(self, event: Any, hint: Any) -> Any:
        error = (hint.get("exc_info") or (None, None))[1]
        if error is not None and error is self._latest:
            return None
        self._latest = error or self._latest
        first, tags = self._jobs[0], event.setdefault("tags", {})
        tags.setdefault("emq.queue", first.queue)
        details = {"job": first.id, "attempt": first.attempt, "batch_size": len(self._jobs)}
        event.setdefault("contexts", {}).setdefault("emq", details)
        if name := task_name(first.payload, strict=True):
            tags.setdefault("emq.task", name)
            if "transaction" not in event:
                event["transaction"], event["transaction_info"] = name, {"source": "task"}
        return event


@functools.cache
def watch_dead_letters() -> None:
    """Report each dead letter that had no exception, as after a timeout or a crash, in place of its log event."""
    import sentry_sdk

    def report(record: Any) -> bool:
        if not _is_dead_letter(record):
            return True
        try:
            _reported_ids.remove(record.job_id)  # if it is requeued and dies again, that is a new event
        except ValueError:
            sentry_sdk.capture_message(
                record.getMessage(),
                "error",
                tags={"emq.task": record.job_task} if record.job_task else {},
                fingerprint=[record.event_key, str(record.job_task)],
            )
        return True

    def drop_log_event(event: Any, hint: Any) -> Any:
        record = hint.get("log_record")
        return None if _is_dead_letter(record) or getattr(record, IS_REPORTED, False) else event

    logging.getLogger("emq.worker").addFilter(report)
    sentry_sdk.get_global_scope().add_event_processor(drop_log_event)


def _is_dead_letter(record: object) -> bool:
    return getattr(record, "event_key", None) == "emq.worker.dead_lettered"
