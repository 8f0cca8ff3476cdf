"""Builds Django's ``TaskResult`` from a stored record."""

from __future__ import annotations

import json
from dataclasses import asdict
from datetime import UTC, datetime, tzinfo
from typing import TYPE_CHECKING, Any

from django.conf import settings
from django.utils import timezone

from ..app.celery_hints import getattr_with
from ..ids import created_ms
from .calls import ResultId
from .celery_hints import RESULT_ATTRIBUTES
from .framework import base
from .records import Record


class TaskResult(base.TaskResult):  # type: ignore[misc]
    """Django's ``TaskResult``, with the task's progress and a way to cancel it."""

    progress: Any = None
    """The last value that the task passed to `report_progress`, or ``None``."""

    _is_cancelled = False

    @property
    def return_value(self) -> Any:
        """What the task returned. Like Django's, this raises ``ValueError`` unless the task has succeeded."""
        _ = super().return_value
        return self._return_value  # emq sets this, so it works even if Django renames its own attribute

    def refresh(self) -> None:
        """Reload the result, including its progress."""
        self._copy(self.task.get_backend().get_result(self.id))

    async def arefresh(self) -> None:
        """See `refresh`."""
        self._copy(await self.task.get_backend().aget_result(self.id))

    def cancel(self) -> None:
        """Cancel the task, whether it is unsent, waiting or running. Cancelling it again has no effect.

        A cancelled task has no result and sends no ``task_finished``. A running async task is cancelled at its next
        ``await``. A running ``def`` task continues in its thread, and its outcome is discarded.

        Raises:
            Gone: the task has succeeded, or is unknown.
            WrongState: the task has failed.
            NotSent, Uncertain: the queue server is unavailable. Repeat the call.
        """
        if not self._is_cancelled:  # the server has no record of a task that was cancelled before it was sent
            self.task.get_backend()._cancel(ResultId.parse(self.id))  # noqa: SLF001
            object.__setattr__(self, "_is_cancelled", True)

    cancel.alters_data = True  # type: ignore[attr-defined]

    if not TYPE_CHECKING:
        __getattr__ = getattr_with(RESULT_ATTRIBUTES)

    def _copy(self, latest: TaskResult) -> None:
        for name in (*base.TASK_REFRESH_ATTRS, "progress", "_return_value"):
            object.__setattr__(self, name, getattr(latest, name))


def build_result(task: Any, job_id: str, record: Record) -> TaskResult:
    """Return the result of a job. ``task`` is the Django task as it was enqueued."""
    attempts, zone = record.attempts, None if settings.USE_TZ else timezone.get_default_timezone()
    starts = [_to_datetime(attempt.started_ms, zone) for attempt in attempts]
    result = TaskResult(
        task=task,
        id=str(ResultId(task.queue_name, job_id, record.call.secret)),
        status=base.TaskResultStatus[record.status],
        enqueued_at=_to_datetime(created_ms(job_id), zone),
        started_at=starts[0] if starts else None,
        last_attempted_at=starts[-1] if starts else None,
        finished_at=None if record.finished_ms is None else _to_datetime(record.finished_ms, zone),
        args=record.call.args,
        kwargs=record.call.kwargs,
        backend=task.backend,
        errors=[base.TaskError(**asdict(error)) for error in record.errors],
        worker_ids=[attempt.worker_id for attempt in attempts],
    )
    object.__setattr__(result, "_return_value", record.return_value)
    object.__setattr__(result, "progress", json.loads(record.progress) if record.progress else None)
    return result


def _to_datetime(unix_ms: int, naive_in: tzinfo | None) -> datetime:
    """Return a time in the same form as ``timezone.now()``: in UTC, or naive if the project uses no time zones."""
    moment = datetime.fromtimestamp(unix_ms / 1_000, UTC)
    return moment if naive_in is None else timezone.make_naive(moment, naive_in)
