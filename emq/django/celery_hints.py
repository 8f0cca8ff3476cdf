"""The advice of `emq.app.celery_hints`, for Django's tasks."""

from __future__ import annotations

from ..app import celery_hints as for_apps

_CONTEXT = "declare the task with takes_context=True, and give it a first parameter named context"
_RECEIVER = "connect a receiver to Django's task_finished signal"
_NEXT_STEP = "let each task enqueue the next one"

TASK_ATTRIBUTES = {
    "delay": "call task.enqueue(...) with the same arguments",
    "delay_on_commit": "call task.enqueue(...), which waits for the commit",
    "apply_async": "call task.using(run_after=..., queue_name=...).enqueue(*args, **kwargs)",
    "apply": "call task.call(...)",
    "retry": "raise emq.Again(timedelta(...)), and set @emq.django.options(attempts=...)",
    "request": _CONTEXT,
    "update_state": "call emq.django.report_progress(value)",
    "AsyncResult": "call task.get_result(id)",
    **dict.fromkeys(("s", "si", "signature"), _NEXT_STEP),
}

RESULT_ATTRIBUTES = {
    **dict.fromkeys(
        ("get", "wait"), "call result.refresh() until result.is_finished, and read result.return_value"
    ),
    **dict.fromkeys(
        ("state", "ready", "successful", "failed"), "call result.refresh(), and read result.status"
    ),
    "revoke": "call result.cancel()",
    "info": "read result.progress",
    "task_id": "read result.id",
}

TASK_OPTIONS = {
    "queue": "pass queue_name to @task",
    "name": "use @emq.django.options(name=...)",
    "bind": _CONTEXT,
    "max_retries": "use @emq.django.options(attempts=...), which includes the first run",
    "rate_limit": "use a task of an emq.App, because Django's tasks have no rate limits",
    **dict.fromkeys(("base", "on_failure", "on_dead"), _RECEIVER),
    **dict.fromkeys(("time_limit", "soft_time_limit"), "use @emq.django.options(timeout=timedelta(...))"),
    **dict.fromkeys(
        ("default_retry_delay", "retry_backoff", "retry_backoff_max"), "use @emq.django.options(backoff=...)"
    ),
    **{name: for_apps.TASK_OPTIONS[name] for name in ("acks_late", "ignore_result")},
    "autoretry_for": "use @emq.django.options(attempts=...), which retries every exception except emq.Dead",
}

CALL_OPTIONS = {
    **dict.fromkeys(
        ("countdown", "delay"), "call task.using(run_after=timezone.now() + timedelta(...)).enqueue(...)"
    ),
    "eta": "call task.using(run_after=...).enqueue(...)",
    "queue": "call task.using(queue_name=...).enqueue(...)",
    "task_id": "read the id from the result",
    "key": "use a task of an emq.App, because Django's tasks have no deduplication keys",
    "link": _NEXT_STEP,
    "link_error": _RECEIVER,
    "max_retries": TASK_OPTIONS["max_retries"],
    **{name: for_apps.CALL_OPTIONS[name] for name in ("expires", "args", "kwargs")},
}

MISPLACED_OPTIONS = CALL_OPTIONS | {
    name: f"call task.using({name}=...).enqueue(...)" for name in ("priority", "queue_name", "run_after")
}
"""The options that a caller may pass among a task's arguments."""
