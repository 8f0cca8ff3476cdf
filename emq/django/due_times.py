"""When the running Django task was due."""

from __future__ import annotations

from contextvars import ContextVar
from datetime import UTC, datetime
from typing import Any

from django.conf import settings
from django.utils import timezone

from ..app.arguments import parse_payload
from ..queue.due_times import read_due_time
from ..support.facts import read_fact
from .progress import job_of_task

dead_job: ContextVar[tuple[str, bytes] | None] = ContextVar("emq_dead_job", default=None)
"""The id and the payload of the job whose ``task_finished`` is being sent after a timeout or a crash."""


def scheduled_at() -> datetime:
    """Return when the running task, or the one that a signal is about, was first due.

    It is the occurrence of the task's ``cron`` schedule, or its ``run_after``, or else the time of its ``enqueue``. If
    missed occurrences have become one job, it is the latest of them. Retries and requeues do not change it. Outside an
    emq worker, as in ``task.call()``, it is the current time.

    The time is in the project's ``TIME_ZONE``. Like ``timezone.now()``, it is naive if ``USE_TZ`` is false.
    """
    zone, job = timezone.get_default_timezone(), job_of_task()
    source = dead_job.get() if job is None else (job.id, job.payload)
    moment = datetime.now(UTC) if source is None else _due_time(*source)
    if timezone.is_naive(moment):  # `enqueue` reads such a `run_after` in the same way
        moment = timezone.make_aware(moment, zone)
    return moment.astimezone(zone) if settings.USE_TZ else timezone.make_naive(moment, zone)


def _due_time(id: str, payload: bytes) -> datetime:
    call: Any = parse_payload(payload)[1]["call"]
    if call.get("run_after") and not read_fact(payload, "scheduled"):
        return datetime.fromisoformat(call["run_after"])
    return read_due_time(id, payload)
