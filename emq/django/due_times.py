"""When the running Django task was due."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

from django.conf import settings
from django.utils import timezone

from ..app.arguments import parse_payload
from ..app.job import HeldJob
from ..queue.due_times import read_due_time
from ..support.facts import read_fact
from .progress import job_of_task


def scheduled_at() -> datetime:
    """Return when the running task was first due. Retries and requeues do not change it.

    It is the occurrence of the task's ``cron`` schedule, or its ``run_after``, or else the time of its ``enqueue``. If
    missed occurrences have become one job, it is the latest of them. Outside an emq worker, as in ``task.call()``, it
    is the current time.

    The time is in the project's ``TIME_ZONE``. Like ``timezone.now()``, it is naive if ``USE_TZ`` is false.
    """
    zone, job = timezone.get_default_timezone(), job_of_task()
    moment = datetime.now(UTC) if job is None else _due_time(job)
    if timezone.is_naive(moment):  # `enqueue` reads such a `run_after` in the same way
        moment = timezone.make_aware(moment, zone)
    return moment.astimezone(zone) if settings.USE_TZ else timezone.make_naive(moment, zone)


def _due_time(job: HeldJob) -> datetime:
    call: Any = parse_payload(job.payload)[1]["call"]
    if call.get("run_after") and not read_fact(job.payload, "scheduled"):
        return datetime.fromisoformat(call["run_after"])
    return read_due_time(job.id, job.payload)
